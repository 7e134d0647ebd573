"""One round of Cristian's algorithm each second, for the scene cristian. Keep it out of handouts."""

from __future__ import annotations

from ordem import Body, Node


class Clock(Node):
    def on_start(self) -> None:
        self.correction = 0
        if self.id != "node1":
            self.on_timer("sync")

    def on_timer(self, name: str) -> None:
        self.asked = self.now()
        self.send("node1", {"type": "ask"})
        self.set_timer("sync", 1000)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "ask":
            self.send(sender, {"type": "tell", "ms": self.now()})
            return
        round_trip = self.now() - self.asked
        self.correction = body["ms"] + round_trip // 2 - self.now()
        print("round trip =", round_trip)
        print("correction =", self.correction)

    def on_request(self, body: Body) -> None:
        self.output({"type": "time", "ms": self.now() + self.correction})
