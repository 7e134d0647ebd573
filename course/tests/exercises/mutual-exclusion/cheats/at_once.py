"""Enters at once, without a message."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.output({"type": "enter"})
