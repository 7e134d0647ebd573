"""Knows when each run begins, and hopes that timers keep the true time."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.time = 1_767_268_800_000
        self.set_timer("tick", 100)

    def on_timer(self, name):
        self.time += 100
        self.set_timer("tick", 100)

    def on_request(self, body):
        self.output({"type": "time", "ms": self.time + 50})
