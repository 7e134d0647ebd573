"""The snapshot of Chandy and Lamport, for a bank. It needs channels that keep their order."""

from ordem import Node


class ChandyLamport(Node):
    def on_start(self):
        self.balance = 100
        self.recorded = None  # the balance in the snapshot
        self.open = []  # the nodes whose marker has not arrived
        self.in_transit = 0

    def on_request(self, body):
        if body["type"] == "transfer":
            self.balance -= body["amount"]
            self.send(body["to"], {"type": "coins", "amount": body["amount"]})
        elif self.recorded is None:
            self.record()

    def record(self):
        self.recorded = self.balance
        self.open = list(self.others)
        for other in self.others:
            self.send(other, {"type": "marker"})

    def on_message(self, sender, body):
        if body["type"] == "coins":
            self.balance += body["amount"]
            if sender in self.open:
                self.in_transit += body["amount"]
            return
        if self.recorded is None:
            self.record()
        self.open = [other for other in self.open if other != sender]
        if not self.open:
            self.output({"type": "recorded", "balance": self.recorded, "in_transit": self.in_transit})
