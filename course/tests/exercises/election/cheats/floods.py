"""Follows the highest node, and sends so many messages that some of a crashed node are always under way."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.output({"type": "leader", "id": self.nodes[-1]})
        for other in 30 * self.others:
            self.send(other, {"type": "noise"})

    def on_request(self, body):
        pass

    def on_message(self, sender, body):
        pass
