"""Sends each value to all nodes once. No node passes it on."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.delivered: set[str] = set()

    def on_request(self, body: Body) -> None:
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["value"] not in self.delivered:
            self.delivered.add(body["value"])
            self.output({"type": "deliver", "value": body["value"]})
