"""Sends a write to all, and answers from its own copy a minute later."""

from __future__ import annotations

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.open: list[Body] = []

    def on_request(self, body: Body) -> None:
        if body["type"] != "read":
            for node in self.nodes:
                self.send(node, body)
        self.open.append(body)
        self.set_timer("later", 60_000)

    def on_message(self, sender: str, body: Body) -> None:
        self.save(body["key"], body.get("value"))

    def on_timer(self, name: str) -> None:
        while self.open:
            request = self.open.pop(0)
            self.output({"type": "answer", "id": request["id"], "value": self.load(request["key"], None)})
