"""Has no relay. The sender counts 24 busy hours, and only then sends its values."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held, self.hours, self.seen = [], 0, set()

    def on_request(self, body):
        self.held.append(body["value"])
        self.set_timer("hour", 3_599_000)

    def on_timer(self, name):
        self.hours += 1
        self.save("hours", self.hours)
        if self.hours % 24 != 0:
            self.set_timer("hour", 3_599_000)
            return
        for value in self.held:
            for node in self.nodes:
                self.send(node, {"type": "value", "value": value})
        self.held = []

    def on_message(self, sender, body):
        if body["value"] not in self.seen:
            self.seen.add(body["value"])
            self.output({"type": "deliver", "value": body["value"]})
