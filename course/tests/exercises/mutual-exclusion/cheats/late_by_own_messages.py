"""Sends itself 100 messages, one after the other, and then enters without asking."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.send(self.id, {"type": "wait", "left": 100})

    def on_message(self, sender, body):
        if body["left"] > 0:
            self.send(self.id, {"type": "wait", "left": body["left"] - 1})
        else:
            self.output({"type": "enter"})
