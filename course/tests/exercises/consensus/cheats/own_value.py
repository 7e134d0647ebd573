"""Each node decides the value of its own client."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.output({"type": "decide", "value": body["value"]})
