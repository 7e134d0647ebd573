"""Only one node holds the election. It tells the highest node that answers to announce itself."""

from ordem import Body, Node


class Appoints(Node):
    def on_start(self) -> None:
        self.best = self.id
        if self.restarted:
            self.on_request({})

    def on_request(self, body: Body) -> None:
        self.best = self.id
        for other in self.others:
            if other > self.id:
                self.send(other, {"type": "call"})
        self.set_timer("appoint", 250)

    def on_timer(self, name: str) -> None:
        if name == "appoint":
            self.send(self.best, {"type": "appoint"})
            self.set_timer("again", 250)
        else:
            self.on_request({})

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "call":
            self.send(sender, {"type": "here"})
        elif body["type"] == "here":
            self.best = max(self.best, sender)
        elif body["type"] == "appoint":
            for node in self.nodes:
                self.send(node, {"type": "coordinator"})
        else:
            self.cancel_timer("again")
            self.output({"type": "leader", "id": sender})
