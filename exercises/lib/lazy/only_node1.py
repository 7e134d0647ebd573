"""Only node1 answers, always as it answered its first request. No node sends a message."""

from answers import answer
from ordem import Body, Node


class Lazy(Node):
    def on_request(self, body: Body) -> None:
        if self.id == self.nodes[0]:
            first = self.load("first", body)
            self.save("first", first)
            answer(self, first, 1)
