"""Always answers with the time at which node1 started."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.time = self.now()

    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "read":
            self.send(sender, {"type": "time", "ms": self.time})
        else:
            self.output(body)
