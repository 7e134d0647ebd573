"""Passes each read on to the server, and answers what the server has answered."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "read":
            self.send(sender, {"type": "time", "ms": self.now()})
        else:
            self.output(body)
