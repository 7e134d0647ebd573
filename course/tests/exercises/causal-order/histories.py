"""Causal broadcast without waiting: each message carries all values that its sender has delivered."""

from ordem import Node


class Histories(Node):
    def on_start(self):
        self.delivered = []

    def on_request(self, body):
        self.deliver([body["value"]])
        for other in self.others:
            self.send(other, {"type": "history", "values": self.delivered})

    def on_message(self, sender, body):
        self.deliver(body["values"])

    def deliver(self, values):
        for value in values:
            if value not in self.delivered:
                self.delivered.append(value)
                self.output({"type": "deliver", "value": value})
