"""Vector clocks, with a variable in place of the queue: a second early message replaces the first."""

from ordem import Node


class OneSlot(Node):
    def on_start(self):
        self.seen = dict.fromkeys(self.nodes, 0)
        self.early = None

    def on_request(self, body):
        self.seen[self.id] += 1
        self.output({"type": "deliver", "value": body["value"]})
        for other in self.others:
            self.send(other, {"type": "data", "value": body["value"], "seen": self.seen})

    def on_message(self, sender, body):
        if not self.deliver(sender, body):
            self.early = (sender, body)
        elif self.early and self.deliver(*self.early):
            self.early = None

    def deliver(self, sender, body):
        if any(count > self.seen[node] + (node == sender) for node, count in body["seen"].items()):
            return False
        self.seen[sender] += 1
        self.output({"type": "deliver", "value": body["value"]})
        return True
