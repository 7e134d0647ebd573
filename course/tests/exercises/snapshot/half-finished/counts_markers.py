"""Counts the markers, but not their senders. So it also records coins that follow a channel's marker."""

from ordem import Node


class Bank(Node):
    def on_start(self):
        self.coins, self.state, self.markers, self.late = 100, None, 0, 0

    def on_request(self, body):
        if body["type"] == "snapshot":
            self.begin()
        else:
            self.coins -= body["amount"]
            self.send(body["to"], body)

    def begin(self):
        if self.state is None:
            self.state = self.coins
            for node in self.others:
                self.send(node, {"type": "marker"})

    def on_message(self, sender, body):
        if body["type"] == "transfer":
            self.coins += body["amount"]
            self.late += body["amount"] if self.state is not None else 0
            return
        self.begin()
        self.markers += 1
        if self.markers == len(self.others):
            self.output({"type": "recorded", "balance": self.state, "in_transit": self.late})
