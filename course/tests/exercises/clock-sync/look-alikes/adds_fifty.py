"""It measures no round trip, and adds half of the longest delay instead."""

from ordem import Body, Node


class AddsFifty(Node):
    def on_start(self) -> None:
        self.correction = 0 if self.id == "node1" else None
        self.reads = 0
        self.shown = 0
        if self.id != "node1":
            self.on_timer("ask")

    def on_timer(self, name: str) -> None:
        self.send("node1", {"type": "ask"})
        self.set_timer("ask", 1000)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "ask":
            self.send(sender, {"type": "tell", "time": self.now()})
        else:
            self.correction = body["time"] + 50 - self.now()
            self.answer()

    def on_request(self, body: Body) -> None:
        self.reads += 1
        self.answer()

    def answer(self) -> None:
        while self.reads and self.correction is not None:
            self.reads -= 1
            self.shown = max(self.shown, self.now() + self.correction)
            self.output({"type": "time", "ms": self.shown})
