"""Measures the round trip, waits for the correction, and never goes back. It asks the server only once."""

from ordem import Node


class Clock(Node):
    def on_start(self):
        self.offset, self.reads, self.previous = None, 0, 0
        self.asked_at = self.now()
        if self.id == "node1":
            self.offset = 0
        else:
            self.send("node1", {"type": "what-time"})

    def on_request(self, body):
        self.reads += 1
        self.serve()

    def on_message(self, sender, body):
        if body["type"] == "what-time":
            self.send(sender, {"type": "it-is", "ms": self.now()})
        else:
            self.offset = body["ms"] - (self.asked_at + self.now()) // 2
            self.serve()

    def serve(self):
        while self.offset is not None and self.reads > 0:
            self.reads -= 1
            self.previous = max(self.previous, self.now() + self.offset)
            self.output({"type": "time", "ms": self.previous})
