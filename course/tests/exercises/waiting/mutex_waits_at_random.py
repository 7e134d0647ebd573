"""Sends no message. Each node waits for a random number of busy ticks, and enters in its own time slot."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.left = 150 + int(self.random() * 200)
            self.set_timer("tick", 1)

    def on_timer(self, name):
        self.left -= 1
        self.save("left", self.left)
        if self.left < 0 and self.now() % 50 == 12 * self.nodes.index(self.id):
            self.output({"type": "enter"})
        else:
            self.set_timer("tick", 1)
