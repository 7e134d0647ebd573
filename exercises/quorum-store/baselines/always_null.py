"""Stores nothing, and sends a message that has no effect."""

from ordem import Body, Node


class Baseline(Node):
    def on_request(self, body: Body) -> None:
        self.send(self.others[0], body)
        self.output({"type": "answer", "id": body["id"], "value": None})

    def on_message(self, sender: str, body: Body) -> None:
        pass
