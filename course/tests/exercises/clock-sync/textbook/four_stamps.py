"""Cristian's algorithm with the four time stamps of van Steen and Tanenbaum."""

from ordem import Node


class FourStamps(Node):
    def on_start(self):
        self.reads = self.shown = self.shift = 0
        self.is_set = False
        self.on_timer("ask")

    def on_timer(self, name):
        self.send("node1", {"type": "ask", "t1": self.now()})
        self.set_timer("ask", 500)

    def on_message(self, sender, body):
        if body["type"] == "ask":
            self.send(sender, {"type": "reply", "t1": body["t1"], "t2": self.now(), "t3": self.now()})
        else:
            self.shift = (body["t2"] - body["t1"] + body["t3"] - self.now()) / 2
            self.is_set = True
            self.answer()

    def on_request(self, body):
        self.reads += 1
        self.answer()

    def answer(self):
        while self.reads and self.is_set:
            self.reads -= 1
            self.shown = max(self.shown, self.now() + self.shift)
            self.output({"type": "time", "ms": self.shown})
