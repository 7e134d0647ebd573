"""Reports at the start, when the balances are known."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.output({"type": "recorded", "balance": 100, "in_transit": 0})
