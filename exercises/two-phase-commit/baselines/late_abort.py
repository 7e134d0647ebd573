"""Each node aborts when its timer fires, without a message."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.set_timer("give up", 10)

    def on_request(self, body: Body) -> None:
        """No node collects votes."""

    def on_timer(self, name: str) -> None:
        self.output({"type": "decide", "outcome": "abort"})
