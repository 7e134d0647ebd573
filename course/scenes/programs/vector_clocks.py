"""Causal order with vector clocks, for the scene vector-clocks. Keep it out of handouts."""

from ordem import Body, Node


class CausalOrder(Node):
    def on_start(self) -> None:
        self.clock = [0] * len(self.nodes)  # how many values of each node this one has delivered
        self.held: list[tuple[int, Body]] = []
        self.show()

    def on_request(self, body: Body) -> None:
        self.clock[self.nodes.index(self.id)] += 1
        for other in self.others:
            self.send(other, {"type": "post", "value": body["value"], "clock": self.clock})
        self.output({"type": "deliver", "value": body["value"]})
        self.show()

    def on_message(self, sender: str, body: Body) -> None:
        self.held.append((self.nodes.index(sender), body))
        while ready := [each for each in self.held if self.is_next(*each)]:
            origin, post = ready[0]
            self.held.remove(ready[0])
            self.clock[origin] += 1
            self.output({"type": "deliver", "value": post["value"]})
        self.show()

    def is_next(self, origin: int, post: Body) -> bool:
        """It is the sender's next value, and this node has all that the sender had delivered."""
        stamp = post["clock"]
        has_causes = all(stamp[i] <= self.clock[i] for i in range(len(stamp)) if i != origin)
        return bool(stamp[origin] == self.clock[origin] + 1) and has_causes

    def show(self) -> None:
        print("clock =", str(self.clock).replace(" ", ""))
        print("held =", ", ".join(post["value"] for _, post in self.held) or "–")
