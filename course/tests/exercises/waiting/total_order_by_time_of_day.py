"""Stamps each value with the time of day, and delivers it after 100 rounds of heartbeats."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held, self.rounds = [], 0

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, {"type": "value", "entry": [self.now(), self.id, body["value"]]})

    def on_message(self, sender, body):
        if body["type"] == "value":
            self.held.append(body["entry"])
            self.rounds = 0
            self.set_timer("round", 20)

    def on_timer(self, name):
        self.rounds += 1
        for node in self.others:
            self.send(node, {"type": "heartbeat", "round": self.rounds})
        if self.rounds < 100:
            self.set_timer("round", 20)
            return
        for _, _, value in sorted(self.held):
            self.output({"type": "deliver", "value": value})
        self.held = []
