"""Has read in a story when each run begins."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.correction = 1_767_268_800_000 - self.now()

    def on_request(self, body):
        self.output({"type": "time", "ms": self.now() + self.correction})
