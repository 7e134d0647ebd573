"""Each node takes itself as the leader."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.output({"type": "leader", "id": self.id})
