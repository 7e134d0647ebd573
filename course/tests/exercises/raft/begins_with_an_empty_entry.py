"""Raft whose leader appends an empty entry after its election."""

from raft import Raft


class BeginsWithAnEmptyEntry(Raft):
    def on_vote(self, sender, body):
        super().on_vote(sender, body)
        if self.role == "leader":
            self.set_log(self.log + [[self.term, None]])
