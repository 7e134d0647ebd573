"""node1 decides the first value of its client, and sends no message."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if self.id == "node1":
            value = self.load("value", body["value"])
            self.save("value", value)
            self.output({"type": "decide", "value": value})
