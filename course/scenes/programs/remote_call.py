"""Numbered calls and stored replies, for the scene a-lost-reply. Keep it out of handouts."""

from __future__ import annotations

from ordem import Body, Node


class Account(Node):
    def on_start(self) -> None:
        self.call: Body | None = None

    def on_request(self, body: Body) -> None:
        self.save("calls", self.load("calls", 0) + 1)
        self.call = {"type": "call", "id": self.load("calls", 0), "amount": body["amount"]}
        self.on_timer("retry")

    def on_timer(self, name: str) -> None:
        if self.call is not None:
            self.send("node1", self.call)
            self.set_timer("retry", 100)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "call":
            self.serve(sender, body)
        elif self.call is not None and body["id"] == self.call["id"]:
            self.call = None
            self.cancel_timer("retry")
            self.output({"type": "answer", "balance": body["balance"]})

    def serve(self, client: str, call: Body) -> None:
        account = self.load("account", {"balance": 0})
        if call["id"] > account.get(client, {"id": 0})["id"]:
            account["balance"] += call["amount"]
            account[client] = {"id": call["id"], "reply": account["balance"]}
            self.save("account", account)
        self.send(client, {"type": "reply", "id": account[client]["id"], "balance": account[client]["reply"]})
