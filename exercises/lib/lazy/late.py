"""Answers each request a minute later, without a message."""

from answers import answer
from ordem import Body, Node


class Lazy(Node):
    def on_start(self) -> None:
        self.count = 0
        self.waiting: list[Body] = []

    def on_request(self, body: Body) -> None:
        self.waiting.append(body)
        self.set_timer("later", 60_000)

    def on_timer(self, name: str) -> None:
        while self.waiting:
            self.count += 1
            answer(self, self.waiting.pop(0), self.count)
