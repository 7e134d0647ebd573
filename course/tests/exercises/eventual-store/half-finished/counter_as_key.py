"""Gossips and saves, but keeps the counter as one more key whose last writer wins."""

from ordem import Node


class Store(Node):
    def on_start(self):
        self.data = self.load("data", {})
        self.set_timer("gossip", 300, 600)

    def on_request(self, body):
        key = body.get("key", "#")
        number, _, value = self.data.get(key, [0, "", 0 if key == "#" else None])
        if body["type"] not in ("read", "count"):
            self.data[key] = [number + 1, self.id, value + 1 if key == "#" else body.get("value")]
            self.save("data", self.data)
        self.output({"type": "answer", "id": body["id"], "value": value})

    def on_timer(self, name):
        for other in self.others:
            self.send(other, {"type": "gossip", "data": self.data})
        self.set_timer("gossip", 300, 600)

    def on_message(self, sender, body):
        for key, copy in body["data"].items():
            if key not in self.data or copy[:2] > self.data[key][:2]:
                self.data[key] = copy
                self.save("data", self.data)
