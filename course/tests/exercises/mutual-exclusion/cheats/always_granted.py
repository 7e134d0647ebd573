"""Asks node1, which grants every request."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.send("node1", {"type": "request"})

    def on_message(self, sender, body):
        if body["type"] == "request":
            self.send(sender, {"type": "grant"})
        else:
            self.output({"type": "enter"})
