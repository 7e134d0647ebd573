"""Raft with one deliberate mistake, for the scene raft-figure-8. Keep it out of handouts.

Its leader commits an entry of any term once a majority has it. It sends its whole log, only when its timer
fires, so that the scene has few messages.
"""

from __future__ import annotations

from ordem import Body, Node


class Raft(Node):
    def on_start(self) -> None:
        self.term, self.voted = self.load("term", 0), self.load("voted", None)
        self.log = self.load("log", [])
        self.commit = 0
        self.set_role("follower")

    def set_role(self, role: str) -> None:
        self.role = role
        print("role =", role)
        self.set_timer("next", 50 if role == "leader" else 300)

    def set_vote(self, term: int, voted: str | None) -> None:
        self.term, self.voted = term, voted
        self.save("term", term)
        self.save("voted", voted)

    def set_log(self, log: list[Body]) -> None:
        self.log = log
        self.save("log", log)

    def last(self) -> list[int]:
        return [self.log[-1]["term"] if self.log else 0, len(self.log)]

    def on_request(self, body: Body) -> None:
        if self.role == "leader":
            self.set_log([*self.log, {"term": self.term, "value": body["value"]}])

    def on_timer(self, name: str) -> None:
        if self.role == "leader":
            self.set_role("leader")
            message = {"type": "entries", "log": self.log}
        else:
            self.set_vote(self.term + 1, self.id)
            self.set_role("candidate")
            self.votes = {self.id}
            message = {"type": "ask", "last": self.last()}
        for other in self.others:
            self.send(other, {**message, "term": self.term})

    def on_message(self, sender: str, body: Body) -> None:
        if body["term"] > self.term:
            self.set_vote(body["term"], None)
            self.set_role("follower")
        if body["term"] < self.term:
            return
        if body["type"] == "ask" and self.voted in (None, sender) and body["last"] >= self.last():
            self.set_vote(self.term, sender)
            self.send(sender, {"type": "vote", "term": self.term})
        elif body["type"] == "vote" and self.role == "candidate":
            self.count_vote(sender)
        elif body["type"] == "entries":
            self.set_log(body["log"])
            self.send(sender, {"type": "stored", "term": self.term, "index": len(self.log)})
        elif body["type"] == "stored" and self.role == "leader":
            self.match[sender] = body["index"]
            self.commit_entries()

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if 2 * len(self.votes) > len(self.nodes):
            self.match: dict[str, int] = {}
            self.set_role("leader")
            self.output({"type": "leader", "term": self.term})

    def commit_entries(self) -> None:
        """The mistake: it does not demand that the entry is of the leader's own term."""
        while 2 * (1 + sum(index > self.commit for index in self.match.values())) > len(self.nodes):
            self.commit += 1
            self.output({"type": "apply", "index": self.commit, "value": self.log[self.commit - 1]["value"]})
