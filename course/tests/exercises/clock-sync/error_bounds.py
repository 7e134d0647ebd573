"""On a slow network, keeps the best sample, and lets a read wait while its error is too large."""

import time

from ordem import Node

BOUND_MS = 70
DRIFT = 0.0102  # 1% of the true time is a little more on a slow clock
ROUNDING_MS = 2


def clock():
    return round(time.time() * 1000)


class Clock(Node):
    def on_start(self):
        self.is_slow = self.given.get("network") == "slow"
        self.sample = None
        self.shown = 0
        self.reads = 0
        if self.id != "node1":
            self.on_timer("sync")

    def on_timer(self, name):
        self.send("node1", {"type": "ask", "sent": clock()})
        self.set_timer("sync", 400, 600)

    def error(self, sample):
        sent, received, _ = sample
        return (received - sent) / 2 + DRIFT * (clock() - sent) + ROUNDING_MS

    def on_message(self, sender, body):
        if body["type"] == "ask":
            self.send(sender, {**body, "type": "tell", "time": clock()})
            return
        sample = body["sent"], clock(), body["time"]
        self.sample = min(sample, self.sample, key=self.error) if self.is_slow and self.sample else sample
        self.answer()

    def on_request(self, body):
        self.reads += 1
        self.answer()

    def estimate(self):
        if self.id == "node1":
            return clock()
        if self.sample is None or (self.is_slow and self.error(self.sample) > BOUND_MS):
            return None
        sent, received, told = self.sample
        return told + clock() - (sent + received) // 2

    def answer(self):
        while self.reads > 0 and self.estimate() is not None:
            self.reads -= 1
            self.shown = max(self.shown, self.estimate())
            self.output({"type": "time", "ms": self.shown})
