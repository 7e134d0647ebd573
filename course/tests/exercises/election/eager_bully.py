"""The bully algorithm with an election at every start. The highest node wins without waiting."""

from ordem import Node


class EagerBully(Node):
    def on_start(self):
        self.leader = None
        self.is_electing = False
        self.elect()

    def on_request(self, body):
        self.elect()

    def elect(self):
        higher = [other for other in self.others if other > self.id]
        if not higher:
            self.win()
        elif not self.is_electing:
            self.is_electing = True
            for other in higher:
                self.send(other, {"type": "election"})
            self.set_timer("win", 300)

    def win(self):
        self.follow(self.id)
        for other in self.others:
            self.send(other, {"type": "coordinator"})

    def follow(self, leader):
        self.leader = leader
        self.is_electing = False
        self.cancel_timer("win")
        self.cancel_timer("again")
        self.output({"type": "leader", "id": leader})

    def on_timer(self, name):
        if name == "win":
            self.win()
        else:
            self.is_electing = False
            self.elect()

    def on_message(self, sender, body):
        if body["type"] == "election":
            self.send(sender, {"type": "ok"})
            self.elect()
        elif body["type"] == "ok" and self.is_electing:
            self.cancel_timer("win")
            self.set_timer("again", 1000)
        elif body["type"] == "coordinator" and sender < self.id:
            self.elect()
        elif body["type"] == "coordinator":
            is_lower = self.leader is not None and sender < self.leader
            self.follow(sender)
            if is_lower:
                self.elect()
