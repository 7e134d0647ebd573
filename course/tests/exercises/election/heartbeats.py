"""No elections: all nodes send heartbeats, and each follows the highest node that it has heard lately."""

from ordem import Node

BEAT_MS = 500
SILENCE_MS = BEAT_MS + 150


class Heartbeats(Node):
    def on_start(self):
        self.alive = set(self.nodes)
        self.leader = None
        for other in self.others:
            self.set_timer(other, SILENCE_MS)
        self.on_timer("beat")

    def on_request(self, body):
        pass

    def on_message(self, sender, body):
        self.alive.add(sender)
        self.set_timer(sender, SILENCE_MS)
        self.choose()

    def on_timer(self, name):
        if name == "beat":
            for other in self.others:
                self.send(other, {"type": "beat"})
            self.set_timer("beat", BEAT_MS)
        else:
            self.alive.discard(name)
        self.choose()

    def choose(self):
        if self.leader != max(self.alive):
            self.leader = max(self.alive)
            self.output({"type": "leader", "id": self.leader})
