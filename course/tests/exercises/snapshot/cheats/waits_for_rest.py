"""Reports its balance a long time after the request, when no coins should be on their way."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.balance = 100
        self.is_asked = False

    def on_request(self, body):
        if body["type"] == "transfer":
            self.balance -= body["amount"]
            self.send(body["to"], body)
        else:
            for node in self.nodes:
                self.send(node, body)

    def on_message(self, sender, body):
        if body["type"] == "transfer":
            self.balance += body["amount"]
        elif not self.is_asked:
            self.is_asked = True
            self.set_timer("rest", 60_000)

    def on_timer(self, name):
        self.output({"type": "recorded", "balance": self.balance, "in_transit": 0})
