"""Each client numbers its calls. The server keeps the last call of each client, with its reply."""

from ordem import Node

SERVER = "node1"


class Account(Node):
    def on_start(self):
        self.balance, self.last = self.load("account", [0, {}])
        self.number = self.load("number", 0)
        self.call = None

    def on_message(self, sender, body):
        if body["type"] == "call":
            self.on_call(sender, body)
        elif self.call and body["number"] == self.number:
            self.call = None
            self.cancel_timer("retry")
            self.output({"type": "answer", "balance": body["balance"]})

    # The client

    def on_request(self, body):
        self.number += 1
        self.save("number", self.number)
        self.call = {"type": "call", "number": self.number, "amount": body["amount"]}
        self.send_call()

    def on_timer(self, name):
        self.send_call()

    def send_call(self):
        self.send(SERVER, self.call)
        self.set_timer("retry", 100)

    # The server

    def on_call(self, client, body):
        number, result = self.last.get(client, [0, None])
        if body["number"] > number:
            self.balance += body["amount"]
            number, result = body["number"], self.balance
            self.last[client] = [number, result]
            self.save("account", [self.balance, self.last])
        self.send(client, {"type": "reply", "number": number, "balance": result})
