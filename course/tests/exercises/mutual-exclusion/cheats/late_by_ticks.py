"""Counts 200 short ticks, and then enters without asking."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.ticks = 0
            self.set_timer("tick", 1)

    def on_timer(self, name):
        self.ticks += 1
        if self.ticks < 200:
            self.set_timer("tick", 1)
        else:
            self.output({"type": "enter"})
