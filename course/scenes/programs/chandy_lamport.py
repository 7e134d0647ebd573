"""Chandy and Lamport's snapshot of a bank, for the scene chandy-lamport. Keep it out of handouts."""

from __future__ import annotations

from ordem import Body, Node


class Bank(Node):
    def on_start(self) -> None:
        self.balance = 100
        self.recorded: int | None = None
        self.awaited: set[str] = set()  # the channels whose marker has not arrived
        self.in_transit = 0
        self.show()

    def record(self) -> None:
        if self.recorded is None:
            self.recorded, self.awaited = self.balance, set(self.others)
            for other in self.others:
                self.send(other, {"type": "marker"})

    def on_request(self, body: Body) -> None:
        if body["type"] == "snapshot":
            self.record()
        else:
            self.balance -= body["amount"]
            self.send(body["to"], {"type": "coins", "amount": body["amount"]})
        self.show()

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "coins":
            self.balance += body["amount"]
            if sender in self.awaited:
                self.in_transit += body["amount"]
        else:
            self.record()
            self.awaited.discard(sender)
            if not self.awaited:
                self.output({"type": "recorded", "balance": self.recorded, "in_transit": self.in_transit})
        self.show()

    def show(self) -> None:
        print("balance =", self.balance)
        print("snapshot =", "–" if self.recorded is None else f"{self.recorded} + {self.in_transit}")
