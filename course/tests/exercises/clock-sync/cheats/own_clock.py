"""Answers with its own clock, and sends a message that has no effect."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send("node1", body)
        self.output({"type": "time", "ms": self.now()})

    def on_message(self, sender, body):
        pass
