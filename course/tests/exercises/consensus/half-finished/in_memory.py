"""Paxos with refusals, and a message that announces the decision. It counts answers, and saves nothing."""

from ordem import Node


class Paxos(Node):
    def on_start(self):
        self.promised = self.seen = self.ballot = 0
        self.vote = [0, None]
        self.decided = False

    def to_all(self, body):
        for node in self.nodes:
            self.send(node, body)

    def on_request(self, body):
        self.wish = body["value"]
        self.on_timer("again")

    def on_timer(self, name):
        if not self.decided:
            self.ballot = self.seen = (self.seen // 10 + 1) * 10 + int(self.id[-1])
            self.votes, self.acks = [], 0
            self.to_all({"type": "prepare", "ballot": self.ballot})
            self.set_timer("again", 100, 400)

    def on_message(self, sender, body):
        self.seen = max(self.seen, body["ballot"])
        if body["type"] == "decided":
            self.decided = True
            self.output({"type": "decide", "value": body["value"]})
        elif body["type"] in ("prepare", "accept"):
            self.answer(sender, body)
        elif body["type"] != "refused" and body["ballot"] == self.ballot:
            self.count(body)

    def answer(self, proposer, body):
        if body["ballot"] < self.promised:
            self.send(proposer, {"type": "refused", "ballot": self.promised})
            return
        self.promised = body["ballot"]
        if body["type"] == "accept":
            self.vote = [body["ballot"], body["value"]]
        self.send(proposer, {"type": body["type"] + "-ok", "ballot": body["ballot"], "vote": self.vote})

    def count(self, body):
        majority = len(self.nodes) // 2 + 1
        if body["type"] == "prepare-ok":
            self.votes.append(body["vote"])
            if len(self.votes) == majority:
                _, value = max(self.votes, key=lambda vote: vote[0])
                self.to_all({"type": "accept", "ballot": self.ballot, "value": value or self.wish})
        else:
            self.acks += 1
            if self.acks == majority:
                self.to_all({"type": "decided", "ballot": self.ballot, "value": body["vote"][1]})
