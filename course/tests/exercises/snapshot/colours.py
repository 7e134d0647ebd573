"""A snapshot for channels that reorder, after Lai and Yang, and Mattern: colours and counters."""

from ordem import Node


class Colours(Node):
    def on_start(self):
        self.balance = 100
        self.recorded = None  # a node and its transfers are white before it records, and red afterwards
        self.sent = dict.fromkeys(self.others, 0)  # white transfers
        self.received = dict.fromkeys(self.others, 0)
        self.announced = {}  # how many white transfers each node has sent to this one
        self.in_transit = 0

    def on_request(self, body):
        if body["type"] == "snapshot":
            self.record()
            return
        is_red = self.recorded is not None
        self.balance -= body["amount"]
        if not is_red:
            self.sent[body["to"]] += 1
        self.send(body["to"], {"type": "coins", "amount": body["amount"], "red": is_red})

    def record(self):
        if self.recorded is None:
            self.recorded = self.balance
            for other in self.others:
                self.send(other, {"type": "marker", "white": self.sent[other]})

    def on_message(self, sender, body):
        if body["type"] == "marker":
            self.record()
            self.announced[sender] = body["white"]
        elif body["red"]:
            self.record()
            self.balance += body["amount"]
            return
        else:
            self.balance += body["amount"]
            self.received[sender] += 1
            if self.recorded is not None:
                self.in_transit += body["amount"]
        if self.announced == self.received:
            self.output({"type": "recorded", "balance": self.recorded, "in_transit": self.in_transit})
