"""Repeats each message until it is answered, instead of giving up. It saves nothing."""

from ordem import Node


class Repeats(Node):
    def on_start(self):
        self.votes = {}
        self.outcome = None
        self.informed = set()

    def on_request(self, body):
        self.on_timer("repeat")

    def on_timer(self, name):
        for node in self.nodes:
            if node not in self.votes:
                self.send(node, {"type": "prepare"})
            elif self.outcome and node not in self.informed:
                self.send(node, {"type": "decision", "outcome": self.outcome})
        if len(self.informed) < len(self.nodes):
            self.set_timer("repeat", 200)

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            self.send(sender, {"type": "vote", "vote": self.given["vote"]})
        elif body["type"] == "vote":
            self.votes[sender] = body["vote"]
            if len(self.votes) == len(self.nodes):
                self.outcome = "abort" if "no" in self.votes.values() else "commit"
        elif body["type"] == "decision":
            self.output({"type": "decide", "outcome": body["outcome"]})
            self.send(sender, {"type": "done"})
        else:
            self.informed.add(sender)
