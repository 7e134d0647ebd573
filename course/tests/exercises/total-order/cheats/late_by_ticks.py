"""Counts 200 ticks without a message, and then delivers what it has, sorted."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held = set()

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        self.held.add(body["value"])
        self.ticks = 0
        self.set_timer("tick", 1)

    def on_timer(self, name):
        self.ticks += 1
        if self.ticks < 200:
            self.set_timer("tick", 1)
            return
        for value in sorted(self.held):
            self.output({"type": "deliver", "value": value})
        self.held.clear()
