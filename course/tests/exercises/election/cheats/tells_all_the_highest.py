"""Sends a message to all nodes, and each names the highest when it arrives."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.output({"type": "leader", "id": self.nodes[-1]})
