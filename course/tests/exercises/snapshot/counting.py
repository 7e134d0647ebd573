"""A snapshot by counting: a marker has the sum that was sent on its channel. No coins are in transit."""

from ordem import Node


class Counting(Node):
    def on_start(self):
        self.sent = dict.fromkeys(self.others, 0)
        self.received = {}  # from each node, before its cut
        self.left = None  # of the first 100 coins, at this node's cut

    def on_request(self, body):
        if body["type"] == "transfer":
            self.sent[body["to"]] += body["amount"]
        else:
            self.record()

    def record(self):
        if self.left is None:
            self.left = 100 - sum(self.sent.values())
            for other in self.others:
                self.send(other, {"type": "marker", "sum": self.sent[other]})

    def on_message(self, sender, body):
        self.record()
        self.received[sender] = body["sum"]
        if len(self.received) == len(self.others):
            balance = self.left + sum(self.received.values())
            self.output({"type": "recorded", "balance": balance, "in_transit": 0})
