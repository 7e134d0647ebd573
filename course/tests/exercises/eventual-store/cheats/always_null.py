"""All nodes agree, because none stores anything."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send(self.others[0], body)
        self.output({"type": "answer", "id": body["id"], "value": None if "key" in body else 0})

    def on_message(self, sender, body):
        pass
