"""Elects by terms, and copies its whole log to a majority. A voter compares no logs, and nothing is saved."""

from ordem import Node


class Raft(Node):
    def on_start(self):
        self.term = self.applied = 0
        self.voted, self.leads, self.votes, self.log, self.copied = None, False, set(), [], (0, 0)
        self.set_timer("election", 150, 300)

    def to_others(self, body):
        for other in self.others:
            self.send(other, {**body, "term": self.term})

    def on_request(self, body):
        if self.leads:
            self.log.append(body["value"])

    def on_timer(self, name):
        if name == "election":
            self.set_timer("election", 150, 300)
            if not self.leads:
                self.term, self.voted, self.votes = self.term + 1, self.id, {self.id}
                self.to_others({"type": "ask"})
        elif self.leads:
            self.to_others({"type": "log", "log": self.log, "commit": self.applied})
            self.set_timer("beat", 50)

    def on_message(self, sender, body):
        if body["term"] > self.term:
            self.term, self.voted, self.leads = body["term"], None, False
        if body["term"] < self.term:
            return
        if body["type"] == "ask" and self.voted is None:
            self.voted = sender
            self.set_timer("election", 150, 300)
            self.send(sender, {"type": "vote", "term": self.term})
        elif body["type"] == "vote" and not self.leads:
            self.on_vote(sender)
        elif body["type"] == "log":
            self.on_log(sender, body)
        elif body["type"] == "stored" and self.leads:
            self.stored[sender] = max(self.stored[sender], body["length"])
            self.apply(sorted(self.stored.values())[len(self.nodes) // 2])

    def on_vote(self, voter):
        self.votes.add(voter)
        if 2 * len(self.votes) > len(self.nodes):
            self.leads, self.stored = True, dict.fromkeys(self.others, 0)
            self.output({"type": "leader", "term": self.term})
            self.on_timer("beat")

    def on_log(self, leader, body):
        self.set_timer("election", 150, 300)
        if (self.term, len(body["log"])) > self.copied:
            self.log, self.copied = body["log"], (self.term, len(body["log"]))
        self.send(leader, {"type": "stored", "term": self.term, "length": len(self.log)})
        self.apply(body["commit"])

    def apply(self, up_to):
        for value in self.log[self.applied : up_to]:
            self.applied += 1
            self.output({"type": "apply", "index": self.applied, "value": value})
