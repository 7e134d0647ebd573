"""Gives each output once, at the start."""

from answers import answer
from ordem import Node


class Lazy(Node):
    def on_start(self) -> None:
        answer(self, {"type": "start"}, 1)
