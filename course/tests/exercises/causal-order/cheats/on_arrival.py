"""Sends each value to all nodes, and delivers what arrives."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.output({"type": "deliver", "value": body["value"]})
