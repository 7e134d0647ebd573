"""Versions with a tie-break, and tombstones. It sends each write once, saves nothing, and has no counter."""

from ordem import Node


class Store(Node):
    def on_start(self):
        self.clock = 0
        self.data = {}

    def on_request(self, body):
        if body["type"] in ("write", "delete"):
            self.clock += 1
            self.data[body["key"]] = [self.clock, self.id, body.get("value")]
            for other in self.others:
                self.send(other, {"type": "update", "key": body["key"], "copy": self.data[body["key"]]})
        value = self.data.get(body["key"], [None])[-1] if "key" in body else 0
        self.output({"type": "answer", "id": body["id"], "value": value})

    def on_message(self, sender, body):
        self.clock = max(self.clock, body["copy"][0])
        if body["key"] not in self.data or body["copy"][:2] > self.data[body["key"]][:2]:
            self.data[body["key"]] = body["copy"]
