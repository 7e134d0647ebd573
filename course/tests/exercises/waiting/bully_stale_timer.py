"""A bully whose wait for an answer is a sleeping thread: it cannot be cancelled, and reads a shared flag
when it wakes. Wrong: the sleeper of a finished election wakes just after a new election has cleared the
flag, and takes the lead."""

from ordem import Node

WAIT = 1000


class Bully(Node):
    def on_start(self):
        self.busy, self.answered, self.count, self.leader = False, False, 0, self.nodes[-1]
        self.higher = self.nodes[self.nodes.index(self.id) + 1 :]
        if self.restarted:
            self.on_request(None)

    def on_request(self, body):
        if self.busy:
            return
        if not self.higher:
            return self.win()
        self.busy, self.answered, self.count = True, False, self.count + 1
        for node in self.higher:
            self.send(node, {"type": "election"})
        self.set_timer(f"sleeper{self.count}", WAIT * len(self.higher))

    def on_message(self, sender, body):
        if body["type"] == "election":
            self.send(sender, {"type": "answer"})
            self.on_request(None)
        elif body["type"] == "answer":
            self.answered = True
            if self.busy:
                self.set_timer("announcement", 4 * WAIT)
        elif sender < self.id:
            self.on_request(None)
        else:
            doubtful = sender < self.leader
            self.follow(sender)
            if doubtful:
                self.on_request(None)

    def on_timer(self, name):
        if name == "announcement":
            self.busy = False
            self.on_request(None)
        elif self.busy and not self.answered:
            self.win()

    def follow(self, node):
        self.busy, self.leader = False, node
        self.cancel_timer("announcement")
        self.output({"type": "leader", "id": node})

    def win(self):
        self.follow(self.id)
        for node in self.others:
            self.send(node, {"type": "won"})
