"""A right Paxos, in the terms of "Paxos Made Simple": `n` is a ballot, and `v` a value.

A ballot is [round, node]. Messages to the node itself go through the network. Three files in this folder
override one method each with a mistake.
"""

from ordem import Node


class Paxos(Node):
    def on_start(self):
        self.promised = self.load("promised", [0, ""])
        self.accepted = self.load("accepted")  # [ballot, value]
        self.round = self.load("round", 0)
        self.ballot = None
        self.phase = None
        self.decided = False
        self.majority = len(self.nodes) // 2 + 1

    def to_all(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_message(self, sender, body):
        if body["type"] == "prepare":
            self.on_prepare(sender, body["n"])
        elif body["type"] == "accept":
            self.on_accept(sender, body["n"], body["v"])
        elif body["type"] == "promise" and self.counts_promise(body["n"]):
            self.on_promise(sender, body["acc"])
        elif body["type"] == "accepted" and self.counts_accepted(body["n"]):
            self.on_accepted(sender)
        elif body["type"] == "chosen" and not self.decided:
            self.decided = True
            self.cancel_timer("retry")
            self.output({"type": "decide", "value": body["v"]})

    # The acceptor

    def promise(self, ballot):
        self.promised = ballot
        self.save("promised", ballot)

    def on_prepare(self, sender, ballot):
        if ballot > self.promised:
            self.promise(ballot)
            self.send(sender, {"type": "promise", "n": ballot, "acc": self.accepted})

    def on_accept(self, sender, ballot, value):
        if ballot >= self.promised:
            self.promise(ballot)
            self.accepted = [ballot, value]
            self.save("accepted", self.accepted)
            self.send(sender, {"type": "accepted", "n": ballot})

    # The proposer

    def on_request(self, body):
        self.wish = body["value"]
        self.attempt()

    def on_timer(self, name):
        self.attempt()

    def attempt(self):
        if self.decided:
            return
        self.round = max(self.round, self.promised[0]) + 1
        self.save_round()
        self.ballot = [self.round, self.id]
        self.phase = 1
        self.promises = {}
        self.acceptors = set()
        self.to_all({"type": "prepare", "n": self.ballot})
        self.set_timer("retry", 200, 400)

    def save_round(self):
        self.save("round", self.round)

    def counts_promise(self, ballot):
        return self.phase == 1 and ballot == self.ballot

    def on_promise(self, sender, accepted):
        self.promises[sender] = accepted
        if len(self.promises) >= self.majority:
            self.phase = 2
            earlier = [each for each in self.promises.values() if each]
            _, self.proposal = max(earlier, default=(None, self.wish))
            self.to_all({"type": "accept", "n": self.ballot, "v": self.proposal})

    def counts_accepted(self, ballot):
        return self.phase == 2 and ballot == self.ballot

    def on_accepted(self, sender):
        self.acceptors.add(sender)
        if len(self.acceptors) >= self.majority:
            self.phase = None
            self.to_all({"type": "chosen", "v": self.proposal})
