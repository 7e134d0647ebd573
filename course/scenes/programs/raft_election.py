"""Raft's election without its log, for the scene raft-election. Keep it out of handouts."""

from __future__ import annotations

from ordem import Body, Node


class Election(Node):
    def on_start(self) -> None:
        self.set_vote(self.load("term", 0), self.load("voted", None))
        self.follow()

    def set_vote(self, term: int, voted: str | None) -> None:
        self.term, self.voted = term, voted
        self.save("term", term)
        self.save("voted", voted)

    def set_role(self, role: str) -> None:
        self.role = role
        print("role =", role)

    def follow(self) -> None:
        self.set_role("follower")
        self.cancel_timer("heartbeat")
        self.set_timer("election", 150, 300)

    def send_to_others(self, kind: str) -> None:
        for other in self.others:
            self.send(other, {"type": kind, "term": self.term})

    def beat(self) -> None:
        self.send_to_others("heartbeat")
        self.set_timer("heartbeat", 50)

    def on_timer(self, name: str) -> None:
        if name == "heartbeat":
            self.beat()
            return
        self.set_vote(self.term + 1, self.id)
        self.set_role("candidate")
        self.votes = {self.id}
        self.set_timer("election", 150, 300)
        self.send_to_others("ask")

    def on_message(self, sender: str, body: Body) -> None:
        if body["term"] > self.term:
            self.set_vote(body["term"], None)
            self.follow()
        is_current = body["term"] == self.term
        if body["type"] == "ask":
            is_granted = is_current and self.voted in (None, sender)
            if is_granted:
                self.set_vote(self.term, sender)
                self.follow()
            self.send(sender, {"type": "yes" if is_granted else "no", "term": self.term})
        elif body["type"] == "heartbeat" and is_current:
            self.follow()
        elif body["type"] == "yes" and is_current and self.role == "candidate":
            self.count_vote(sender)

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if 2 * len(self.votes) > len(self.nodes):
            self.set_role("leader")
            self.cancel_timer("election")
            self.output({"type": "leader", "term": self.term})
            self.beat()
