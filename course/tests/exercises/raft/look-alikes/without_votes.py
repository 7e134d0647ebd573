"""No majority: a node that hears nothing leads in a term of its own, and the longest log wins."""

from ordem import Node


class WithoutVotes(Node):
    def on_start(self):
        self.term = self.nodes.index(self.id) + 1
        self.log = []
        self.leads = False
        self.set_timer("election", 3000 * self.term)

    def on_timer(self, name):
        if name == "election":
            self.leads = True
            self.output({"type": "term", "term": self.term})
            self.output({"type": "vote", "term": self.term, "candidate": self.id})
            self.output({"type": "leader", "term": self.term})
        for other in self.others:
            self.send(other, {"type": "log", "log": self.log})
        self.set_timer("heartbeat", 50)

    def on_request(self, body):
        if self.leads:
            self.append(body["value"])

    def on_message(self, sender, body):
        for value in body["log"][len(self.log) :]:
            self.append(value)
        if not self.leads:
            self.set_timer("election", 3000 * self.term)

    def append(self, value):
        self.log.append(value)
        self.output({"type": "apply", "index": len(self.log), "value": value})
