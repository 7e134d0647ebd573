"""Cristian's algorithm, once a second."""

from ordem import Node


class Clock(Node):
    def on_start(self):
        self.correction = 0 if self.id == "node1" else None
        self.last = 0
        self.is_asked = False
        if self.id != "node1":
            self.on_timer("sync")

    def on_timer(self, name):
        self.send("node1", {"type": "ask", "sent": self.now()})
        self.set_timer("sync", 1000)

    def on_message(self, sender, body):
        if body["type"] == "ask":
            self.send(sender, {"type": "tell", "sent": body["sent"], "time": self.now()})
        else:
            round_trip = self.now() - body["sent"]
            self.correction = body["time"] + round_trip / 2 - self.now()
            self.answer()

    def on_request(self, body):
        self.is_asked = True
        self.answer()

    def answer(self):
        if self.is_asked and self.correction is not None:
            self.is_asked = False
            self.last = max(self.last, self.now() + self.correction)
            self.output({"type": "time", "ms": self.last})
