"""The token goes downwards, begins at the last node, and rests a little at each node."""

from ordem import Node


class SlowToken(Node):
    def on_start(self):
        self.wants = False
        if self.id == self.nodes[-1]:
            self.set_timer("rest", 20)

    def on_request(self, body):
        self.wants = body["type"] == "acquire"
        if not self.wants:
            self.on_timer("rest")

    def on_message(self, sender, body):
        self.set_timer("rest", 20)

    def on_timer(self, name):
        if self.wants:
            self.output({"type": "enter"})
        else:
            self.send(self.nodes[self.nodes.index(self.id) - 1], {"type": "token"})
