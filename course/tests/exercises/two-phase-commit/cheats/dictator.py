"""node1 decides as it votes, and tells the others."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        for node in self.nodes:
            self.send(
                node, {"type": "decide", "outcome": "commit" if self.given["vote"] == "yes" else "abort"}
            )

    def on_message(self, sender, body):
        self.output(body)
