"""Right: two-phase commit in which only the coordinator has timers, and none before `begin`.

The coordinator repeats its decision until all participants have acknowledged it.
"""

from ordem import Node


class TwoPhaseCommit(Node):
    def on_start(self):
        self.outcome = self.load("outcome")
        self.votes = set()
        self.acks = set()
        if self.outcome:
            self.output({"type": "decide", "outcome": self.outcome})
        if self.id == "node1" and self.restarted:
            self.announce("abort")

    def decide(self, outcome):
        """An earlier decision stays."""
        if self.outcome is None:
            self.outcome = outcome
            self.save("outcome", outcome)
            self.output({"type": "decide", "outcome": outcome})

    def announce(self, outcome):
        """Decides, unless the coordinator has decided already, and sends its decision."""
        self.decide(outcome)
        self.cancel_timer("votes")
        for other in self.others:
            if other not in self.acks:
                self.send(other, {"type": "decision", "outcome": self.outcome})
                self.set_timer("again", 200)

    def on_request(self, body):
        if self.outcome:
            return
        if self.given["vote"] == "no":
            self.announce("abort")
            return
        for other in self.others:
            self.send(other, {"type": "prepare"})
        self.set_timer("votes", 500)

    def on_timer(self, name):
        self.announce("abort" if name == "votes" else self.outcome)

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            if self.given["vote"] == "no":
                self.decide("abort")
            self.send(sender, {"type": "vote", "vote": self.given["vote"]})
        elif body["type"] == "vote" and self.outcome is None:
            self.on_vote(sender, body["vote"])
        elif body["type"] == "decision":
            self.decide(body["outcome"])
            self.send(sender, {"type": "ack"})
        elif body["type"] == "ack":
            self.acks.add(sender)

    def on_vote(self, sender, vote):
        if vote == "no":
            self.announce("abort")
            return
        self.votes.add(sender)
        if len(self.votes) == len(self.others):
            self.announce("commit")
