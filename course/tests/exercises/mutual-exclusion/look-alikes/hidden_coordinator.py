"""Requests and releases go to all nodes, and all answer at once. But only node1 has a queue, and grants."""

from ordem import Body, Node


class HiddenCoordinator(Node):
    def on_start(self) -> None:
        self.queue: list[str] = []
        self.missing = 0

    def on_request(self, body: Body) -> None:
        if body["type"] == "acquire":
            self.missing = len(self.nodes) + 1
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "yes":
            self.missing -= 1
            if self.missing == 0:
                self.output({"type": "enter"})
            return
        head = self.queue[:1]
        if body["type"] == "acquire":
            self.send(sender, {"type": "yes"})
            self.queue.append(sender)
        else:
            self.queue.remove(sender)
        if self.id == "node1" and self.queue and self.queue[:1] != head:
            self.send(self.queue[0], {"type": "yes"})
