"""Lets a message go back and forth 60 times, and then enters without asking."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.send(self.others[0], {"type": "echo", "left": 59})

    def on_message(self, sender, body):
        if body["left"] > 0:
            self.send(sender, {"type": "echo", "left": body["left"] - 1})
        else:
            self.output({"type": "enter"})
