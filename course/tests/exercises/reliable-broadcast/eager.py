"""Eager reliable broadcast: a node relays each new value to all others, and then delivers it."""

from ordem import Node


class Eager(Node):
    def on_start(self):
        self.seen = set()

    def on_request(self, body):
        self.spread(body["value"])

    def on_message(self, sender, body):
        self.spread(body["value"])

    def spread(self, value):
        if value in self.seen:
            return
        self.seen.add(value)
        for other in self.others:
            self.send(other, {"type": "data", "value": value})
        self.output({"type": "deliver", "value": value})
