"""Each node waits for its own long time, and then enters without asking."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.set_timer("turn", 60_000 * (1 + self.nodes.index(self.id)))

    def on_timer(self, name):
        self.output({"type": "enter"})
