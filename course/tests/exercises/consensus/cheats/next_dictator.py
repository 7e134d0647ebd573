"""Asks node1 for the value. After a long silence, it asks the next node."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.asked = 0

    def on_request(self, body):
        self.proposal = body
        self.ask()

    def ask(self):
        self.send(self.nodes[self.asked % len(self.nodes)], self.proposal)
        self.set_timer("silence", 60_000)

    def on_timer(self, name):
        self.asked += 1
        self.ask()

    def on_message(self, sender, body):
        value = self.load("value", body["value"])
        self.save("value", value)
        if body["type"] == "propose":
            self.send(sender, {"type": "decide", "value": value})
        else:
            self.cancel_timer("silence")
            self.output({"type": "decide", "value": value})
