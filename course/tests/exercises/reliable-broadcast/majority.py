"""Uniform broadcast on a network that loses: repeat each value, and deliver it once a majority has it."""

from ordem import Node


class Majority(Node):
    def on_start(self):
        self.holders = {}  # for each value, the nodes that are known to have it
        self.delivered = set()

    def on_request(self, body):
        self.learn(body["value"], self.id)

    def on_message(self, sender, body):
        if body["type"] == "data":
            self.send(sender, {"type": "ack", "value": body["value"]})
        self.learn(body["value"], sender)

    def on_timer(self, name):
        for value in self.holders:
            self.spread(value)

    def learn(self, value, holder):
        is_new = value not in self.holders
        self.holders.setdefault(value, {self.id}).add(holder)
        if is_new:
            self.spread(value)
        if 2 * len(self.holders[value]) > len(self.nodes) and value not in self.delivered:
            self.delivered.add(value)
            self.output({"type": "deliver", "value": value})

    def spread(self, value):
        for other in self.others:
            if other not in self.holders[value]:
                self.send(other, {"type": "data", "value": value})
                self.set_timer("repeat", 200)
