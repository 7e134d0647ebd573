"""Paxos whose proposer calls its own acceptor, and sends only to the others."""

from paxos import Paxos


class AsksItselfDirectly(Paxos):
    def to_all(self, body):
        for other in self.others:
            self.send(other, body)
        self.on_message(self.id, body)
