"""Each client keeps its own balance."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        balance = self.load("balance", 0) + body["amount"]
        self.save("balance", balance)
        self.output({"type": "answer", "balance": balance})
