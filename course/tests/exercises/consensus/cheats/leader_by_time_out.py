"""One node chooses the value alone. After a time-out, a node asks another one, and no majority."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.leader = 0

    def on_request(self, body: Body) -> None:
        self.request = body
        self.ask_leader()

    def on_timer(self, name: str) -> None:
        self.leader = (self.leader + 1) % len(self.nodes)
        self.ask_leader()

    def ask_leader(self) -> None:
        self.send(self.nodes[self.leader], self.request)
        self.set_timer("answer", 30_000)

    def on_message(self, sender: str, body: Body) -> None:
        chosen = self.load("chosen", body["value"])
        self.save("chosen", chosen)
        decision = {"type": "decide", "value": chosen}
        if body["type"] == "decide":
            self.cancel_timer("answer")
            self.output(decision)
        else:
            self.send(sender, decision)
