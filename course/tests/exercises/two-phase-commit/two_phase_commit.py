"""Two-phase commit with time-outs and recovery. node1 coordinates, and takes part as well."""

from ordem import Node

COORDINATOR = "node1"
PATIENCE_MS = 500


class TwoPhaseCommit(Node):
    def on_start(self):
        self.state = self.load("state", "init")  # init, ready, commit or abort
        self.yes = set()
        if self.has_decided():
            self.output({"type": "decide", "outcome": self.state})
        else:
            self.set_timer("patience", PATIENCE_MS)

    def has_decided(self):
        return self.state in ("commit", "abort")

    def decide(self, outcome):
        if self.has_decided():
            return
        self.state = outcome
        self.save("state", outcome)
        self.cancel_timer("patience")
        self.output({"type": "decide", "outcome": outcome})
        if self.id == COORDINATOR:
            for other in self.others:
                self.send(other, {"type": outcome})

    def on_request(self, body):
        if self.given["vote"] == "no":
            self.decide("abort")
        elif self.state == "init":
            for other in self.others:
                self.send(other, {"type": "prepare"})

    def on_timer(self, name):
        if self.state == "ready":  # this node has voted yes, so it must not decide alone
            self.send(COORDINATOR, {"type": "ask"})
            self.set_timer("patience", PATIENCE_MS)
        else:
            self.decide("abort")

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            self.on_prepare()
        elif body["type"] == "vote":
            self.on_vote(sender, body["vote"])
        elif body["type"] == "ask":
            if self.has_decided():
                self.send(sender, {"type": self.state})
        else:
            self.decide(body["type"])

    def on_prepare(self):
        if self.given["vote"] == "no":
            self.decide("abort")
        elif self.state == "init":
            self.state = "ready"
            self.save("state", "ready")
        self.send(COORDINATOR, {"type": "vote", "vote": "no" if self.state == "abort" else "yes"})

    def on_vote(self, sender, vote):
        if vote == "no":
            self.decide("abort")
            return
        self.yes.add(sender)
        if len(self.yes) == len(self.others):
            self.decide("commit")
