"""The Berkeley algorithm: node1 measures all clocks, and sends each node its distance to the average."""

from ordem import Node


class Berkeley(Node):
    def on_start(self):
        self.reads = self.shown = self.shift = 0
        self.is_set = False
        if self.id == "node1":
            self.on_timer("poll")

    def on_timer(self, name):
        self.leads = {self.id: 0}
        self.polled = self.now()
        for other in self.others:
            self.send(other, {"type": "poll"})
        self.set_timer("poll", 1000)

    def on_message(self, sender, body):
        if body["type"] == "poll":
            self.send(sender, {"type": "clock", "time": self.now() + self.shift})
        elif body["type"] == "clock":
            round_trip = self.now() - self.polled
            self.leads[sender] = body["time"] + round_trip / 2 - (self.now() + self.shift)
            if len(self.leads) == len(self.nodes):
                average = sum(self.leads.values()) / len(self.leads)
                for node, lead in self.leads.items():
                    self.send(node, {"type": "adjust", "by": average - lead})
        else:
            self.shift += body["by"]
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
