"""Each node waits, in the hope that no coins are on their way, and then reports its balance."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.balance = 100
        self.has_timer = False

    def on_request(self, body: Body) -> None:
        if body["type"] == "snapshot":
            for node in self.nodes:
                self.send(node, body)
        else:
            self.balance -= body["amount"]
            self.send(body["to"], body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "transfer":
            self.balance += body["amount"]
        elif not self.has_timer:
            self.has_timer = True
            self.set_timer("rest", 10_000)

    def on_timer(self, name: str) -> None:
        self.output({"type": "recorded", "balance": self.balance, "in_transit": 0})
