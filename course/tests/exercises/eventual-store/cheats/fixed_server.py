"""node1 keeps the only copy, and executes each request once."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.open = {}

    def on_request(self, body):
        self.open[body["id"]] = body
        self.on_timer("retry")

    def on_timer(self, name):
        for request in self.open.values():
            self.send("node1", request)
            self.set_timer("retry", 200)

    def on_message(self, sender, body):
        if body["type"] == "answer":
            if self.open.pop(body["id"], None):
                self.output(body)
            return
        data, done = self.load("state", [{"count": 0}, []])
        key = body.get("key", "count")
        if body["type"] not in ("read", "count") and body["id"] not in done:
            data[key] = data[key] + 1 if key == "count" else body.get("value")
            self.save("state", [data, done + [body["id"]]])
        self.send(sender, {"type": "answer", "id": body["id"], "value": data.get(key)})
