"""Guesses that the values are the letters of the alphabet, and delivers them in that order."""

from string import ascii_lowercase

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.letters = list(ascii_lowercase)

    def on_request(self, body: Body) -> None:
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        while body["value"] in self.letters:
            self.output({"type": "deliver", "value": self.letters.pop(0)})
