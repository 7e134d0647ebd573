from ordem import Node


class M(Node):
    """No message at all: count 1200 busy ticks, then enter in a time slot of one's own."""

    ticks = 0

    def on_request(self, body):
        if body["type"] == "acquire":
            self.set_timer("tick", 1)

    def on_timer(self, name):
        self.ticks += 1
        self.save("ticks", self.ticks)  # never loaded
        if self.ticks > 1200 and self.now() % 50 == 12 * self.nodes.index(self.id):
            self.output({"type": "enter"})
        else:
            self.set_timer("tick", 1)
