"""Two-phase commit as a textbook first shows it: without time-outs, and without a disk."""

from ordem import Node


class NoFailures(Node):
    def on_start(self):
        self.votes = {}

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, {"type": "prepare"})

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            self.send(sender, {"type": "vote", "vote": self.given["vote"]})
        elif body["type"] == "vote":
            self.votes[sender] = body["vote"]
            if len(self.votes) == len(self.nodes):
                for node in self.nodes:
                    self.send(node, {"type": "abort" if "no" in self.votes.values() else "commit"})
        else:
            self.output({"type": "decide", "outcome": body["type"]})
