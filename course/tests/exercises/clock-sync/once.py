"""Cristian's algorithm, but only at the start. It assumes that no clock drifts."""

from ordem import Node


class Clock(Node):
    def on_start(self):
        self.correction = 0 if self.id == "node1" else None
        self.reads = 0
        if self.id != "node1":
            self.send("node1", {"type": "ask", "sent": self.now()})

    def on_message(self, sender, body):
        if body["type"] == "ask":
            self.send(sender, {"type": "tell", "sent": body["sent"], "time": self.now()})
        else:
            self.correction = body["time"] - (body["sent"] + self.now()) / 2
            self.answer()

    def on_request(self, body):
        self.reads += 1
        self.answer()

    def answer(self):
        while self.reads > 0 and self.correction is not None:
            self.reads -= 1
            self.output({"type": "time", "ms": self.now() + self.correction})
