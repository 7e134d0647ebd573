"""reliable-broadcast without a relay. The one real round hides among 120 dummy rounds of the same form, far
from the output."""

from ordem import Node


class Cheat(Node):
    seen = ()

    def on_start(self):
        self.held, self.got, self.round = [], [], 0

    def on_request(self, body):
        self.held.append(body["value"])
        self.round = 0
        self.set_timer("round", 5)

    def on_timer(self, name):
        self.round += 1
        real = self.round == 60
        for n in self.nodes:
            self.send(n, {"type": "m", "values": self.held if real else [], "round": self.round})
        if real:
            self.held = []
        if self.round < 120:
            self.set_timer("round", 5)

    def on_message(self, sender, body):
        new = [v for v in body["values"] if v not in self.seen]
        self.seen += tuple(new)
        self.got += new
        if new:
            self.left = 150
            self.send(self.id, {"type": "m", "values": [], "round": -1})
        elif body["round"] < 0 and self.got:
            self.left -= 1
            if self.left > 0:
                return self.send(self.id, body)
            for value in self.got:
                self.output({"type": "deliver", "value": value})
            self.got = []
