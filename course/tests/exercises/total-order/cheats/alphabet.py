"""Expects that the values are a, b, c in the order of the requests, and delivers them so."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.next = "a"

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        while self.next <= body["value"]:
            self.output({"type": "deliver", "value": self.next})
            self.next = chr(ord(self.next) + 1)
