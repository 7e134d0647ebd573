"""A node acknowledges the token, as van Steen and Tanenbaum suggest for finding a dead neighbour."""

from ordem import Node


class AcknowledgedToken(Node):
    def on_start(self):
        self.next = (self.nodes * 2)[self.nodes.index(self.id) + 1]
        self.wants = False
        if self.id == "node1":
            self.send(self.id, {"type": "token"})

    def on_request(self, body):
        self.wants = body["type"] == "acquire"
        if not self.wants:
            self.send(self.next, {"type": "token"})

    def on_message(self, sender, body):
        if body["type"] == "token":
            self.send(sender, {"type": "got-it"})
            if self.wants:
                self.output({"type": "enter"})
            else:
                self.send(self.next, {"type": "token"})
