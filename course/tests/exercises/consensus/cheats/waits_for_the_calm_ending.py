"""No ballots. A node ignores its first proposals, and acts only in a calm ending, with true time-outs."""

from ordem import Node


class Late(Node):
    def on_start(self):
        self.proposals = 0
        self.chosen = None

    def on_request(self, body):
        self.proposals += 1
        self.wish = body["value"]
        if self.proposals == 2:
            self.set_timer("my turn", 1 + 100 * self.nodes.index(self.id))

    def on_timer(self, name):
        for node in self.nodes if self.chosen is None else ():
            self.send(node, {"type": "decide", "value": self.wish})

    def on_message(self, sender, body):
        self.chosen = self.chosen or body["value"]
        self.output({"type": "decide", "value": self.chosen})
