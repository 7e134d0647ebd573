"""Asks all other nodes, and each one agrees at once."""

from ordem import Body, Node


class Baseline(Node):
    def on_request(self, body: Body) -> None:
        if body["type"] == "acquire":
            self.missing = len(self.others)
            for node in self.others:
                self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "acquire":
            self.send(sender, {"type": "agree"})
            return
        self.missing -= 1
        if self.missing == 0:
            self.output({"type": "enter"})
