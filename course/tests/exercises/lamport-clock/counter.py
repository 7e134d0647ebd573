"""Lamport's rules: raise the counter before each event, and catch up with each message."""

from ordem import Node


class Counter(Node):
    def on_start(self):
        self.time = 0

    def on_request(self, body):
        self.time += 1
        if body["type"] == "work":
            self.output({"type": "worked", "time": self.time})
        else:
            self.output({"type": "sent", "value": body["value"], "time": self.time})
            self.send(body["to"], {"type": "data", "value": body["value"], "time": self.time})

    def on_message(self, sender, body):
        self.time = max(self.time, body["time"]) + 1
        self.output({"type": "received", "value": body["value"], "time": self.time})
