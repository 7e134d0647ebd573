"""Answers each request at once, without a message."""

from answers import answer
from ordem import Body, Node


class Lazy(Node):
    def on_start(self) -> None:
        self.count = 0

    def on_request(self, body: Body) -> None:
        self.count += 1
        answer(self, body, self.count)
