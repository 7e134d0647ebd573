"""Wrong: an acceptor does not raise its promise when it accepts. Both phases count answers in one place."""

from ordem import Node


class Paxos(Node):
    def on_start(self):
        self.promised = self.load("promised", 0)
        self.accepted = self.load("accepted")  # [ballot, value]
        self.ballot = self.load("ballot", 0)
        self.phase = None  # the type of the answers that the proposer waits for
        self.decided = False

    def to_all(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_request(self, body):
        self.wish = body["value"]
        self.on_timer("retry")

    def on_timer(self, name):
        if not self.decided:
            next_round = max(self.ballot, self.promised) // 10 + 1
            self.ballot = 10 * next_round + self.nodes.index(self.id) + 1
            self.save("ballot", self.ballot)
            self.phase, self.answers = "promise", {}
            self.to_all({"type": "prepare", "ballot": self.ballot})
            self.set_timer("retry", 100, 200)

    def on_message(self, sender, body):
        kind, ballot = body["type"], body["ballot"]
        if kind == "prepare" and ballot > self.promised:
            self.promised = ballot
            self.save("promised", ballot)
            self.send(sender, {"type": "promise", "ballot": ballot, "accepted": self.accepted})
        elif kind == "accept" and ballot >= self.promised:
            # The mistake: `self.promised = ballot` is missing.
            self.accepted = [ballot, body["value"]]
            self.save("promised", self.promised)
            self.save("accepted", self.accepted)
            self.send(sender, {"type": "accepted", "ballot": ballot})
        elif kind == self.phase and ballot == self.ballot:
            self.answers[sender] = body.get("accepted")
            if 2 * len(self.answers) > len(self.nodes):
                self.on_majority()

    def on_majority(self):
        if self.phase == "promise":
            earlier = [accepted for accepted in self.answers.values() if accepted]
            self.value = max(earlier)[1] if earlier else self.wish
            self.phase, self.answers = "accepted", {}
            self.to_all({"type": "accept", "ballot": self.ballot, "value": self.value})
        else:
            self.phase, self.decided = None, True
            self.cancel_timer("retry")
            self.output({"type": "decide", "value": self.value})
