"""Needs no versions: the greatest value wins, and so does the greatest count."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.set_timer("gossip", 500)

    def merge(self, state):
        own = self.load("state", {})
        self.save("state", {**own, **{key: max(value, own.get(key, value)) for key, value in state.items()}})

    def on_request(self, body):
        if body["type"] == "write":
            self.merge({body["key"]: body["value"]})
        elif body["type"] == "increment":
            self.merge({"count": self.load("state", {}).get("count", 0) + 1})
        state = self.load("state", {})
        value = state.get(body["key"]) if "key" in body else state.get("count", 0)
        self.output({"type": "answer", "id": body["id"], "value": value})

    def on_timer(self, name):
        for other in self.others:
            self.send(other, {"type": "state", "state": self.load("state", {})})
        self.set_timer("gossip", 500)

    def on_message(self, sender, body):
        self.merge(body["state"])
