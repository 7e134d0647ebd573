"""Last writer wins by Lamport's clock, and a count for each node. A node sends its state to all others."""

from ordem import Node

EMPTY = [[0, ""], None]


class Store(Node):
    def on_start(self):
        self.copies = self.load("copies", {})
        self.counts = self.load("counts", {})
        self.set_timer("gossip", 500)

    def on_request(self, body):
        if body["type"] == "increment":
            self.counts[self.id] = self.counts.get(self.id, 0) + 1
        elif body["type"] in ("write", "delete"):
            version, _ = self.copies.get(body["key"], EMPTY)
            self.copies[body["key"]] = [[version[0] + 1, self.id], body.get("value")]
        self.save_all()
        value = self.copies.get(body["key"], EMPTY)[1] if "key" in body else sum(self.counts.values())
        self.output({"type": "answer", "id": body["id"], "value": value})

    def on_timer(self, name):
        for other in self.others:
            self.send(other, {"type": "state", "copies": self.copies, "counts": self.counts})
        self.set_timer(name, 500)

    def on_message(self, sender, body):
        for key, copy in body["copies"].items():
            if copy[0] > self.copies.get(key, EMPTY)[0]:
                self.copies[key] = copy
        for node, count in body["counts"].items():
            self.counts[node] = max(self.counts.get(node, 0), count)
        self.save_all()

    def save_all(self):
        self.save("copies", self.copies)
        self.save("counts", self.counts)
