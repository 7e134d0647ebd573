"""Paxos whose proposer tells the other nodes of its decision."""

from paxos import Paxos


class TellsTheOthers(Paxos):
    def on_accepted(self, sender):
        had_decided = self.has_decided
        super().on_accepted(sender)
        if self.has_decided and not had_decided:
            self.to_all({"type": "decided", "value": self.value})

    def on_message(self, sender, body):
        if body["type"] != "decided":
            super().on_message(sender, body)
        elif not self.has_decided:
            self.has_decided = True
            self.cancel_timer("retry")
            self.output({"type": "decide", "value": body["value"]})
