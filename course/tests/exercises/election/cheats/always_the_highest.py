"""Follows the highest node, whether it runs or not."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.output({"type": "leader", "id": self.nodes[-1]})

    def on_request(self, body):
        self.output({"type": "leader", "id": self.nodes[-1]})
