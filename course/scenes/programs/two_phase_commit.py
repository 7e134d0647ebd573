"""Two-phase commit, for the scene two-phase-commit-blocks. node1 coordinates. Keep it out of handouts."""

from ordem import Body, Node

COORDINATOR = "node1"
OUTCOMES = ("commit", "abort")


class TwoPhaseCommit(Node):
    def on_start(self) -> None:
        self.state = self.load("state", "working")
        self.votes: set[str] = set()
        if self.state in OUTCOMES:
            self.announce()
        else:
            self.set_timer("patience", 300)

    def announce(self) -> None:
        self.output({"type": "decide", "outcome": self.state})
        print("status = decided")
        if self.id == COORDINATOR:
            for other in self.others:
                self.send(other, {"type": self.state})

    def set_state(self, state: str) -> None:
        self.state = state
        self.save("state", state)

    def decide(self, outcome: str) -> None:
        if self.state not in OUTCOMES:
            self.set_state(outcome)
            self.cancel_timer("patience")
            self.announce()

    def on_request(self, body: Body) -> None:
        if self.given["vote"] == "no":
            self.decide("abort")
        elif self.state == "working":
            for other in self.others:
                self.send(other, {"type": "prepare"})

    def on_timer(self, name: str) -> None:
        """A node that has not voted may abort. One that has voted yes can only ask."""
        if self.state == "working":
            self.decide("abort")
        else:
            for other in self.others:
                self.send(other, {"type": "ask"})
            print("status = BLOCKED")
            self.set_timer("patience", 300)

    def on_message(self, sender: str, body: Body) -> None:
        kind = body["type"]
        if kind == "prepare":
            if self.given["vote"] == "no":
                self.decide("abort")
            elif self.state == "working":
                self.set_state("ready")
            self.send(sender, {"type": "no" if self.state == "abort" else "yes"})
        elif kind == "yes":
            self.votes.add(sender)
            if len(self.votes) == len(self.others):
                self.decide("commit")
        elif kind == "ask":
            if self.state in OUTCOMES:
                self.send(sender, {"type": self.state})
        else:
            self.decide("commit" if kind == "commit" else "abort")
