"""Last writer wins, by gossip, for the scene gossip-partition. Keep it out of handouts."""

from __future__ import annotations

from ordem import Body, Node

EMPTY = [0, "", None]  # a copy: the number of its version, the writer, and the value


class Store(Node):
    """It has only the key x."""

    def on_start(self) -> None:
        self.set_timer("gossip", 500)

    def on_request(self, body: Body) -> None:
        if body["type"] != "read":
            self.save("x", [self.load("x", EMPTY)[0] + 1, self.id, body.get("value")])
        self.output({"type": "answer", "id": body["id"], "value": self.load("x", EMPTY)[2]})

    def on_timer(self, name: str) -> None:
        for other in self.others:
            self.send(other, {"type": "state", "x": self.load("x", EMPTY)})
        self.set_timer("gossip", 500)

    def on_message(self, sender: str, body: Body) -> None:
        if body["x"][:2] > self.load("x", EMPTY)[:2]:
            self.save("x", body["x"])
