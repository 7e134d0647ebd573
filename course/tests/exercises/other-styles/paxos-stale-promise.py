"""Wrong: the proposer counts a promise that answers an earlier ballot."""

from made_simple import Paxos


class StalePromise(Paxos):
    def counts_promise(self, ballot):
        return self.phase == 1
