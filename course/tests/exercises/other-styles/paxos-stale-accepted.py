"""Wrong: the proposer counts an `accepted` that answers an earlier ballot."""

from made_simple import Paxos


class StaleAccepted(Paxos):
    def counts_accepted(self, ballot):
        return self.phase == 2
