"""A bully that holds an election at each start. The highest node announces itself at once."""

from ordem import Node


class Bully(Node):
    def on_start(self):
        self.higher = [node for node in self.nodes if node > self.id]
        self.phase = self.leader = None
        self.begin()

    def on_request(self, body):
        self.begin()

    def begin(self):
        if not self.higher:
            self.win()
        elif self.phase is None:
            self.phase = "asked"
            for node in self.higher:
                self.send(node, {"type": "election"})
            self.set_timer("wait", 220)

    def win(self):
        self.settle(self.id)
        for node in self.others:
            self.send(node, {"type": "coordinator"})

    def settle(self, leader):
        self.phase, self.leader = None, leader
        self.cancel_timer("wait")
        self.output({"type": "leader", "id": leader})

    def on_timer(self, name):
        was_answered, self.phase = self.phase == "answered", None
        self.begin() if was_answered else self.win()

    def on_message(self, sender, body):
        if body["type"] == "ok" and self.phase == "asked":
            self.phase = "answered"
            self.set_timer("wait", 800)
        elif body["type"] == "election":
            self.send(sender, {"type": "ok"})
            self.begin()
        elif body["type"] == "coordinator" and sender < self.id:
            self.begin()
        elif body["type"] == "coordinator":
            is_doubtful = sender < (self.leader or "")
            self.settle(sender)
            if is_doubtful:
                self.begin()
