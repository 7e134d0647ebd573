"""The bully algorithm (Garcia-Molina): a node leads if no higher node answers it."""

from ordem import Node

ANSWER_MS = 250  # more than a round trip
COORDINATOR_MS = 600  # enough for the election of a higher node


class Bully(Node):
    def on_start(self):
        self.leader = self.nodes[-1]
        self.is_electing = False
        if self.restarted:
            self.elect()

    def on_request(self, body):
        self.elect()

    def elect(self):
        if self.is_electing:
            return
        self.is_electing = True
        for other in self.others:
            if other > self.id:
                self.send(other, {"type": "election"})
        self.set_timer("answer", ANSWER_MS)

    def follow(self, leader):
        self.leader = leader
        self.is_electing = False
        self.cancel_timer("answer")
        self.cancel_timer("coordinator")
        self.output({"type": "leader", "id": leader})

    def on_timer(self, name):
        if name == "answer":
            self.follow(self.id)
            for other in self.others:
                self.send(other, {"type": "coordinator"})
        else:
            self.is_electing = False
            self.elect()

    def on_message(self, sender, body):
        if body["type"] == "election":
            self.send(sender, {"type": "answer"})
            self.elect()
        elif body["type"] == "answer":
            if self.is_electing:
                self.cancel_timer("answer")
                self.set_timer("coordinator", COORDINATOR_MS)
        elif sender < self.id:
            self.elect()
        else:
            may_be_late = sender < self.leader  # a higher node's announcement may have overtaken this one
            self.follow(sender)
            if may_be_late:
                self.elect()
