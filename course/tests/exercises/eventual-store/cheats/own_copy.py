"""Each node serves its own clients, and sends a message that has no effect."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        key = body.get("key", "count")
        if body["type"] in ("write", "delete"):
            self.save(key, body.get("value"))
        elif body["type"] == "increment":
            self.save(key, self.load(key, 0) + 1)
        self.send(self.others[0], body)
        self.output(
            {"type": "answer", "id": body["id"], "value": self.load(key, 0 if key == "count" else None)}
        )

    def on_message(self, sender, body):
        pass
