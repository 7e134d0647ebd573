"""Berkeley with the uncorrected clocks: a new correction replaces the old one. Outliers are left out."""

from ordem import Node


class RawClocks(Node):
    def on_start(self):
        self.reads = self.shown = self.shift = 0
        self.is_set = False
        if self.id == "node1":
            self.on_timer("poll")

    def on_timer(self, name):
        self.offsets = {}
        for other in self.others:
            self.send(other, {"type": "poll", "at": self.now()})
        self.set_timer("poll", 500)

    def correct(self, shift):
        self.shift, self.is_set = shift, True
        self.answer()

    def on_message(self, sender, body):
        if body["type"] == "poll":
            self.send(sender, {"type": "clock", "at": body["at"], "time": self.now()})
        elif body["type"] == "set":
            self.correct(body["shift"])
        else:
            self.offsets[sender] = body["time"] - (body["at"] + self.now()) / 2
            if len(self.offsets) == len(self.others):
                sound = [0] + [offset for offset in self.offsets.values() if abs(offset) < 60000]
                mean = sum(sound) / len(sound)
                for other, offset in self.offsets.items():
                    self.send(other, {"type": "set", "shift": mean - offset})
                self.correct(mean)

    def on_request(self, body):
        self.reads += 1
        self.answer()

    def answer(self):
        while self.reads and self.is_set:
            self.reads -= 1
            self.shown = max(self.shown, self.now() + self.shift)
            self.output({"type": "time", "ms": self.shown})
