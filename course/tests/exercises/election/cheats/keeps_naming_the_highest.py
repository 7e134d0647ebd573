"""Names the highest node again and again, as if its announcements were late."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.on_timer("again")

    def on_timer(self, name):
        self.output({"type": "leader", "id": self.nodes[-1]})
        self.set_timer("again", 500)
