"""As in van Steen and Tanenbaum: the daemon tells its time to all, also to itself, and ignores delays."""

from ordem import Node


class Daemon(Node):
    def on_start(self):
        self.reads = self.shown = self.shift = 0
        self.is_set = False
        if self.id == self.nodes[0]:
            self.set_timer("round", 100)

    def on_timer(self, name):
        self.differences = {}
        for node in self.nodes:
            self.send(node, {"type": "mine", "time": self.now() + self.shift})
        self.set_timer("round", 800)

    def on_message(self, sender, body):
        if body["type"] == "mine":
            self.send(sender, {"type": "ahead", "by": self.now() + self.shift - body["time"]})
        elif body["type"] == "ahead":
            self.differences[sender] = body["by"]
            if len(self.differences) == len(self.nodes):
                mean = sum(self.differences.values()) // len(self.nodes)
                for node in self.nodes:
                    self.send(node, {"type": "move", "by": mean - self.differences[node]})
        else:
            self.shift, self.is_set = self.shift + body["by"], True
            self.answer()

    def on_request(self, body):
        self.reads += 1
        self.answer()

    def answer(self):
        while self.reads and self.is_set:
            self.reads -= 1
            self.shown = max(self.shown, self.now() + self.shift)
            self.output({"type": "time", "ms": self.shown})
