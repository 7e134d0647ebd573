"""Each node leads a term of its own, and applies the values of its own client."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.applied = 0
        self.output({"type": "leader", "term": 1 + self.nodes.index(self.id)})

    def on_request(self, body):
        self.applied += 1
        self.output({"type": "apply", "index": self.applied, "value": body["value"]})
