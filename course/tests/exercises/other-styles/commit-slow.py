"""Right: two-phase commit with time-outs of up to 5 s. A ready participant asks all other nodes."""

from ordem import Node

INIT_MS = 5000  # until a node that has not voted aborts
READY_MS = 3000  # until a participant that has voted yes asks for the decision
REPLY_MS = 500  # for votes, and for answers to that question


class SlowCommit(Node):
    def on_start(self):
        self.state = self.load("log", "INIT")  # INIT, WAIT (the coordinator), READY, commit or abort
        self.votes = {}
        if self.has_decided():
            self.output({"type": "decide", "outcome": self.state})
        elif self.restarted and self.state != "READY":
            self.decide("abort")
        else:
            self.set_timer("patience", INIT_MS)

    def has_decided(self):
        return self.state in ("commit", "abort")

    def set_state(self, state):
        self.state = state
        self.save("log", state)

    def to_others(self, body):
        for other in self.others:
            self.send(other, body)

    def decide(self, outcome):
        if self.has_decided():
            return
        self.set_state(outcome)
        self.cancel_timer("patience")
        self.output({"type": "decide", "outcome": outcome})
        if self.id == self.nodes[0]:
            self.to_others({"type": "GLOBAL", "outcome": outcome})

    def on_request(self, body):
        if self.state != "INIT":
            return
        if self.given["vote"] == "yes":
            self.set_state("WAIT")
            self.to_others({"type": "VOTE_REQUEST"})
            self.set_timer("patience", REPLY_MS)
        else:
            self.decide("abort")

    def on_timer(self, name):
        if self.state == "READY":
            self.to_others({"type": "DECISION_REQUEST"})
            self.set_timer("patience", REPLY_MS)
        else:
            self.decide("abort")

    def on_message(self, sender, body):
        if body["type"] == "VOTE_REQUEST":
            self.on_vote_request(sender)
        elif body["type"] == "VOTE" and self.state == "WAIT":
            self.on_vote(sender, body["ok"])
        elif body["type"] == "GLOBAL":
            self.decide(body["outcome"])
        elif body["type"] == "DECISION_REQUEST":
            self.on_decision_request(sender)

    def on_vote_request(self, coordinator):
        if self.state == "INIT" and self.given["vote"] == "yes":
            self.set_state("READY")
            self.set_timer("patience", READY_MS)
        elif self.state == "INIT":
            self.decide("abort")
        self.send(coordinator, {"type": "VOTE", "ok": self.state != "abort"})

    def on_vote(self, sender, is_yes):
        self.votes[sender] = is_yes
        if not is_yes:
            self.decide("abort")
        elif len(self.votes) == len(self.others):
            self.decide("commit")

    def on_decision_request(self, sender):
        if self.state == "INIT":
            self.decide("abort")
        if self.has_decided():
            self.send(sender, {"type": "GLOBAL", "outcome": self.state})
