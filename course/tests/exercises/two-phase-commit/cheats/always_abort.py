"""Aborts at the start."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.output({"type": "decide", "outcome": "abort"})
