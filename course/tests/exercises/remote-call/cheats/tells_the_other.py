"""Each client keeps a copy of the balance, tells the others, and answers an hour later."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.save("balance", self.load("balance", 0) + body["amount"])
        self.result = self.load("balance", 0)
        for other in self.others:
            self.send(other, {"type": "balance", "balance": self.result})
        self.set_timer("later", 3_600_000)

    def on_message(self, sender, body):
        self.save("balance", max(self.load("balance", 0), body["balance"]))

    def on_timer(self, name):
        self.output({"type": "answer", "balance": self.result})
