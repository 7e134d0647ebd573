"""Asks the highest node to announce itself. No other node ever leads."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send(self.nodes[-1], body)

    def on_message(self, sender, body):
        if body["type"] == "suspect":
            for node in self.nodes:
                self.send(node, {"type": "leader", "id": self.id})
        else:
            self.output(body)
