"""Numbers its calls and retries them, but the server executes each copy."""

from ordem import Node


class Account(Node):
    def on_start(self):
        self.balance = 0
        self.serial = 0
        self.pending = {}

    def on_request(self, body):
        self.serial += 1
        self.pending[self.serial] = body["amount"]
        self.on_timer("again")

    def on_timer(self, name):
        for serial, amount in self.pending.items():
            self.send("node1", {"type": "add", "serial": serial, "amount": amount})
            self.set_timer("again", 250)

    def on_message(self, sender, body):
        if body["type"] == "add":
            self.balance += body["amount"]
            self.send(sender, {"type": "added", "serial": body["serial"], "balance": self.balance})
        elif self.pending.pop(body["serial"], None) is not None:
            self.output({"type": "answer", "balance": body["balance"]})
