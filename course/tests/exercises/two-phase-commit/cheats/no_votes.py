"""The first node decides by its own vote. The others ask it until they know the outcome."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.on_timer("ask")

    def on_request(self, body):
        self.save("outcome", "commit" if self.given["vote"] == "yes" else "abort")

    def on_timer(self, name):
        self.send(self.nodes[0], {"type": "ask"})
        self.set_timer("ask", 100)

    def on_message(self, sender, body):
        if body["type"] == "decide":
            self.cancel_timer("ask")
            self.output(body)
        elif self.load("outcome"):
            self.send(sender, {"type": "decide", "outcome": self.load("outcome")})
