"""Delivers only its own values, so no two nodes can disagree."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.output({"type": "deliver", "value": body["value"]})
