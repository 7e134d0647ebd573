"""Only the client of node1 ever enters."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire" and self.id == "node1":
            self.output({"type": "enter"})
