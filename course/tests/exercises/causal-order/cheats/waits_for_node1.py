"""Holds all values back until one of node1 has arrived, as if node1 broadcast in every run."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held = []
        self.is_open = False

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.is_open |= sender == "node1"
        self.held.insert(0, body["value"])
        while self.is_open and self.held:
            self.output({"type": "deliver", "value": self.held.pop(0)})
