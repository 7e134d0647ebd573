"""Delivers only its own values."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.output({"type": "deliver", "value": body["value"]})
