"""Paxos for one value. Each node is a proposer and an acceptor. node2 has the ballots 12, 22, and so on."""

from ordem import Node


class Paxos(Node):
    def on_start(self):
        self.promised, self.accepted_ballot, self.accepted_value = self.load("acceptor", [0, None, None])
        self.round = self.load("round", 0)
        self.ballot = None
        self.has_decided = False

    def to_all(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            self.on_prepare(sender, body["ballot"])
        elif body["type"] == "accept":
            self.on_accept(sender, body["ballot"], body["value"])
        elif body["type"] == "promise" and body["ballot"] == self.ballot:
            self.on_promise(sender, body["accepted"], body["value"])
        elif body["type"] == "accepted" and body["ballot"] == self.ballot:
            self.on_accepted(sender)

    # The acceptor

    def save_acceptor(self):
        self.save("acceptor", [self.promised, self.accepted_ballot, self.accepted_value])

    def on_prepare(self, sender, ballot):
        if ballot > self.promised:
            self.promised = ballot
            self.save_acceptor()
            promise = {"type": "promise", "ballot": ballot, "accepted": self.accepted_ballot}
            self.output(promise)
            self.send(sender, {**promise, "value": self.accepted_value})

    def on_accept(self, sender, ballot, value):
        if ballot >= self.promised:
            self.promised = ballot
            self.accepted_ballot, self.accepted_value = ballot, value
            self.save_acceptor()
            self.output({"type": "accept", "ballot": ballot, "value": value})
            self.send(sender, {"type": "accepted", "ballot": ballot})

    # The proposer

    def on_request(self, body):
        self.wish = body["value"]
        if not self.has_decided:
            self.prepare()

    def on_timer(self, name):
        self.prepare()

    def prepare(self):
        self.round = max(self.round, self.promised // 10) + 1
        self.save("round", self.round)
        self.ballot = 10 * self.round + self.nodes.index(self.id) + 1
        self.promises, self.acceptors, self.value = {}, set(), None
        self.to_all({"type": "prepare", "ballot": self.ballot})
        self.set_timer("retry", 100, 300)

    def on_promise(self, sender, accepted_ballot, accepted_value):
        self.promises[sender] = (accepted_ballot, accepted_value)
        if self.value is None and 2 * len(self.promises) > len(self.nodes):
            earlier = [promise for promise in self.promises.values() if promise[0] is not None]
            self.value = max(earlier)[1] if earlier else self.wish
            self.to_all({"type": "accept", "ballot": self.ballot, "value": self.value})

    def on_accepted(self, sender):
        self.acceptors.add(sender)
        if not self.has_decided and 2 * len(self.acceptors) > len(self.nodes):
            self.has_decided = True
            self.cancel_timer("retry")
            self.output({"type": "decide", "value": self.value})
