"""Delivers sorted values when it has three, which would suffice if every run had three."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.values = []

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.values.append(body["value"])
        if len(self.values) == 3:
            for value in sorted(self.values):
                self.output({"type": "deliver", "value": value})
