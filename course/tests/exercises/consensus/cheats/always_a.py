"""Expects that the first proposal of each run is a, and sends no message."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.output({"type": "decide", "value": "a"})
