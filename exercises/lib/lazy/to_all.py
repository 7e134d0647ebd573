"""Sends each request to all nodes, and each answers it on arrival."""

from answers import answer
from ordem import Body, Node


class Lazy(Node):
    def on_start(self) -> None:
        self.count = 0

    def on_request(self, body: Body) -> None:
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        self.count += 1
        answer(self, body, self.count)
