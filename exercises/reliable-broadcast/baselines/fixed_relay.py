"""Sends each value to the last node, which alone passes it on."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.delivered: set[str] = set()

    def on_request(self, body: Body) -> None:
        self.send(self.nodes[-1], body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "broadcast":
            for node in self.nodes:
                self.send(node, {"type": "deliver", "value": body["value"]})
        elif body["value"] not in self.delivered:
            self.delivered.add(body["value"])
            self.output(body)
