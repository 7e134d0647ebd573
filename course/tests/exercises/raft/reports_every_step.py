"""Raft that also outputs what it may leave out: index 0, and an index that it has reported before."""

from raft import Raft


class ReportsEveryStep(Raft):
    def report_stored(self, index):
        self.output({"type": "stored", "term": self.term, "index": index})

    def on_vote(self, sender, body):
        super().on_vote(sender, body)
        for other in self.others if self.role == "leader" else []:
            self.set_match(other, 0)
