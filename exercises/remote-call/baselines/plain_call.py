"""One message to the server, and one back."""

from ordem import Body, Node


class Baseline(Node):
    def on_request(self, body: Body) -> None:
        self.send("node1", body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "deposit":
            self.save("balance", self.load("balance", 0) + body["amount"])
            self.send(sender, {"type": "answer", "balance": self.load("balance", 0)})
        else:
            self.output(body)
