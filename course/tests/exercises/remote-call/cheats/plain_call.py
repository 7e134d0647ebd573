"""One message to the server, and one back."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "deposit":
            self.save("balance", self.load("balance", 0) + body["amount"])
            self.send(sender, {"type": "answer", "balance": self.load("balance", 0)})
        else:
            self.output(body)
