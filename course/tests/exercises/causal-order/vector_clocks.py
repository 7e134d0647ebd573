"""Causal broadcast with vector clocks and a hold-back queue (Birman, Schiper and Stephenson)."""

from ordem import Node


class VectorClocks(Node):
    def on_start(self):
        self.clock = [0] * len(self.nodes)  # how many values of each node this one has delivered
        self.held = []

    def on_request(self, body):
        self.clock[self.nodes.index(self.id)] += 1
        for other in self.others:
            self.send(other, {"type": "data", "value": body["value"], "clock": self.clock})
        self.output({"type": "deliver", "value": body["value"]})

    def on_message(self, sender, body):
        self.held.append((self.nodes.index(sender), body["clock"], body["value"]))
        while self.deliver_one():
            pass

    def is_next(self, origin, clock):
        others = [k for k in range(len(clock)) if k != origin]
        return clock[origin] == self.clock[origin] + 1 and all(clock[k] <= self.clock[k] for k in others)

    def deliver_one(self):
        for message in self.held:
            origin, clock, value = message
            if self.is_next(origin, clock):
                self.held.remove(message)
                self.clock[origin] += 1
                self.output({"type": "deliver", "value": value})
                return True
        return False
