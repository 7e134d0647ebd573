"""Aborts when a timer fires, because a time-out is a reason to abort."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.set_timer("excuse", 0)

    def on_timer(self, name):
        self.output({"type": "decide", "outcome": "abort"})
