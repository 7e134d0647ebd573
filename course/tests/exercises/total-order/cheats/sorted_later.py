"""Waits for a long silence, and then delivers what it has, sorted."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held = set()

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.held.add(body["value"])
        self.set_timer("silence", 60_000)

    def on_timer(self, name):
        for value in sorted(self.held):
            self.output({"type": "deliver", "value": value})
        self.held.clear()
