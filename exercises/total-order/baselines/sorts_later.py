"""Collects values for a while, and then delivers them in the order of the alphabet."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.values: list[str] = []

    def on_request(self, body: Body) -> None:
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        self.values.append(body["value"])
        self.set_timer("collect", 10_000)

    def on_timer(self, name: str) -> None:
        for value in sorted(self.values):
            self.output({"type": "deliver", "value": value})
        self.values = []
