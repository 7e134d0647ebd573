"""The ring election that collects all ranks, and skips a silent successor. It assumes no restarts."""

from ordem import Node


class Ring(Node):
    def on_start(self):
        self.unacknowledged = {}
        self.count = 0
        self.me = [self.given.get("rank", self.id), self.id]

    def on_request(self, body):
        self.elect()

    def elect(self):
        self.pass_on({"type": "election", "seen": [self.me]}, self.id)
        self.set_timer("lost", 3000)

    def pass_on(self, body, after):
        successor = self.nodes[(self.nodes.index(after) + 1) % len(self.nodes)]
        self.count += 1
        self.unacknowledged[str(self.count)] = (body, successor)
        self.send(successor, {**body, "n": str(self.count)})
        self.set_timer(str(self.count), 250)

    def on_timer(self, name):
        if name == "lost":
            self.elect()
        else:
            self.pass_on(*self.unacknowledged.pop(name))

    def on_message(self, sender, body):
        if body["type"] == "ack":
            self.cancel_timer(body["n"])
            self.unacknowledged.pop(body["n"], None)
            return
        self.send(sender, {"type": "ack", "n": body["n"]})
        if body["type"] == "election" and self.me not in body["seen"]:
            self.pass_on({"type": "election", "seen": body["seen"] + [self.me]}, self.id)
            self.set_timer("lost", 3000)
        elif body["type"] == "election":
            self.announce(max(body["seen"])[1], [])
        elif self.me not in body["seen"]:
            self.announce(body["id"], body["seen"])

    def announce(self, leader, seen):
        self.cancel_timer("lost")
        self.output({"type": "leader", "id": leader})
        self.pass_on({"type": "coordinator", "id": leader, "seen": seen + [self.me]}, self.id)
