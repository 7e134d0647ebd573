"""All nodes acknowledge each value to all. No node has a clock: the order is that of node1's messages."""

from collections import Counter

from ordem import Body, Node


class HiddenSequencer(Node):
    def on_start(self) -> None:
        self.order: list[str] = []
        self.acks: Counter[str] = Counter()

    def on_request(self, body: Body) -> None:
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "broadcast":
            for node in self.nodes:
                self.send(node, {"type": "ack", "value": body["value"]})
            return
        self.acks[body["value"]] += 1
        if sender == "node1":
            self.order.append(body["value"])
        while self.order and self.acks[self.order[0]] == len(self.nodes):
            self.output({"type": "deliver", "value": self.order.pop(0)})
