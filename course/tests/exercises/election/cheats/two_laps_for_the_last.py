"""Sends a message twice round the ring, and names the last node."""

from ordem import Node


class TwoLaps(Node):
    def on_request(self, body):
        self.on_message(self.id, {"hops": 0})

    def on_message(self, sender, body):
        if body["hops"] >= len(self.nodes):
            self.output({"type": "leader", "id": self.nodes[-1]})
        if body["hops"] < 2 * len(self.nodes):
            successor = self.nodes[(self.nodes.index(self.id) + 1) % len(self.nodes)]
            self.send(successor, {"type": "lap", "hops": body["hops"] + 1})
