"""Sends a write to all, and answers from its own copy a minute later."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.open = []

    def on_request(self, body):
        if body["type"] != "read":
            for node in self.nodes:
                self.send(node, body)
        self.open.append(body)
        self.set_timer("later", 60_000)

    def on_message(self, sender, body):
        self.save(body["key"], body.get("value"))

    def on_timer(self, name):
        while self.open:
            request = self.open.pop(0)
            self.output({"type": "answer", "id": request["id"], "value": self.load(request["key"], None)})
