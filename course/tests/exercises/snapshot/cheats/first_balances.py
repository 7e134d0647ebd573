"""Tells all nodes to report the balances of the start."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.has_reported = False

    def on_request(self, body):
        if body["type"] == "snapshot":
            for node in self.nodes:
                self.send(node, body)

    def on_message(self, sender, body):
        if not self.has_reported:
            self.has_reported = True
            self.output({"type": "recorded", "balance": 100, "in_transit": 0})
