"""Sends each request to node1, which tells all nodes to answer the first one that it got."""

from answers import answer
from ordem import Body, Node


class Lazy(Node):
    def on_request(self, body: Body) -> None:
        self.send(self.nodes[0], {"type": "ask", "request": body})

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "tell":
            answer(self, body["request"], 1)
            return
        first = self.load("first", body["request"])
        self.save("first", first)
        for node in self.nodes:
            self.send(node, {"type": "tell", "request": first})
