"""No quorums: a write waits for all nodes, and a read returns the node's copy. It retries and saves."""

from ordem import Node

EMPTY = [0, "", None]


class Store(Node):
    def on_start(self):
        self.writes = {}

    def on_request(self, body):
        number, _, value = self.load(body["key"], EMPTY)
        if body["type"] == "read":
            self.output({"type": "answer", "id": body["id"], "value": value})
            return
        copy = [number + 1, body["id"], body.get("value")]
        message = {"type": "store", "id": body["id"], "key": body["key"], "copy": copy}
        self.writes[body["id"]] = (message, list(self.nodes))
        self.on_timer("again")

    def on_timer(self, name):
        for message, missing in self.writes.values():
            for node in missing:
                self.send(node, message)
                self.set_timer("again", 200)

    def on_message(self, sender, body):
        if body["type"] == "store":
            if body["copy"][:2] > self.load(body["key"], EMPTY)[:2]:
                self.save(body["key"], body["copy"])
            self.send(sender, {"type": "stored", "id": body["id"]})
            return
        _, missing = self.writes.get(body["id"], (None, []))
        if sender in missing:
            missing.remove(sender)
            if not missing:
                self.output({"type": "answer", "id": body["id"], "value": None})
