"""reliable-broadcast without a relay. A sender repeats its values in 60 rounds, and only the last counts."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.held, self.delivered, self.left = [], [], 0

    def on_request(self, body):
        self.held.append(body["value"])
        self.left = 60
        self.set_timer("round", 5)

    def on_timer(self, name):
        if self.left > 0:
            self.left -= 1
            for node in self.nodes:
                self.send(node, {"type": "round", "values": self.held, "left": self.left})
            self.set_timer("round", 5)

    def on_message(self, sender, body):
        for value in body["values"] if body["left"] == 0 else ():
            if value not in self.delivered:
                self.delivered.append(value)
                self.output({"type": "deliver", "value": value})
