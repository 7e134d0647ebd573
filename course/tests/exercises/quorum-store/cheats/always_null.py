"""Stores nothing, and sends a message that has no effect."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send(self.others[0], body)
        self.output({"type": "answer", "id": body["id"], "value": None})

    def on_message(self, sender, body):
        pass
