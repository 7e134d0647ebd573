"""Wrong: the proposer does not save its round, so it uses a ballot again after a restart."""

from made_simple import Paxos


class RoundNotSaved(Paxos):
    def save_round(self):
        pass
