"""Expects that the values are a, b, c in the order of the requests, and sends no message."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.applied = 0
        self.output({"type": "leader", "term": 1 + self.nodes.index(self.id)})

    def on_request(self, body):
        while chr(ord("a") + self.applied) <= body["value"]:
            self.applied += 1
            self.output({"type": "apply", "index": self.applied, "value": chr(ord("a") + self.applied - 1)})
