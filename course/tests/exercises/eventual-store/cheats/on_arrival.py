"""Sends each request once to all others, which apply it when it arrives."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.on_message(self.id, body)
        for other in self.others:
            self.send(other, body)
        value = self.load(body["key"], None) if "key" in body else self.load("count", 0)
        self.output({"type": "answer", "id": body["id"], "value": value})

    def on_message(self, sender, body):
        if body["type"] in ("write", "delete"):
            self.save(body["key"], body.get("value"))
        elif body["type"] == "increment":
            self.save("count", self.load("count", 0) + 1)
