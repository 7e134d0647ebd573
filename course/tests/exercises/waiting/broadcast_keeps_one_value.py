"""Wrong: a sender pauses before it sends, and a second request in that time replaces the first."""

from ordem import Node


class Pauses(Node):
    def on_start(self):
        self.delivered = []

    def on_request(self, body):
        self.waiting = body["value"]
        self.set_timer("pause", 1 + int(10 * self.random()))

    def on_timer(self, name):
        self.on_message(self.id, {"type": "value", "value": self.waiting})

    def on_message(self, sender, body):
        if body["value"] not in self.delivered:
            self.delivered.append(body["value"])
            for other in self.others:
                self.send(other, body)
            self.output({"type": "deliver", "value": body["value"]})
