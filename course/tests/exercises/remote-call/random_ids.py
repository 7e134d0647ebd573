"""Calls have random ids, and the server keeps every reply. Time-outs double."""

import uuid
from dataclasses import dataclass, field

from ordem import Node


@dataclass
class Ledger:
    balance: int = 0
    replies: dict = field(default_factory=dict)


class Account(Node):
    pending = None

    def on_request(self, body):
        self.pending = {"type": "deposit", "id": str(uuid.uuid4()), "amount": body["amount"]}
        self.patience = 500
        self.on_timer("again")

    def on_timer(self, name):
        if self.pending is not None:
            self.send(self.nodes[0], self.pending)
            self.set_timer("again", self.patience)
            self.patience *= 2

    def on_message(self, sender, body):
        if body["type"] == "deposit":
            ledger = self.load("ledger", Ledger())
            if body["id"] not in ledger.replies:
                ledger.balance += body["amount"]
                ledger.replies[body["id"]] = ledger.balance
                self.save("ledger", ledger)
            self.send(sender, {"type": "done", "id": body["id"], "balance": ledger.replies[body["id"]]})
        elif self.pending is not None and body["id"] == self.pending["id"]:
            self.pending = None
            self.output({"type": "answer", "balance": body["balance"]})
