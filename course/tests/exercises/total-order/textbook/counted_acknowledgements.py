"""As in van Steen and Tanenbaum: the head of the queue needs an acknowledgement from every node."""

from ordem import Node


class CountedAcknowledgements(Node):
    def on_start(self):
        self.clock = 0
        self.queue = []
        self.acks = []

    def multicast(self, body):
        self.clock += 1
        for node in self.nodes:
            self.send(node, {**body, "time": self.clock})

    def on_request(self, body):
        self.multicast(body)

    def on_message(self, sender, body):
        self.clock = max(self.clock, body["time"]) + 1
        if body["type"] == "broadcast":
            self.queue = sorted([*self.queue, (body["time"], sender, body["value"])])
            self.multicast({"type": "ack", "value": body["value"]})
        else:
            self.acks.append(body["value"])
        while self.queue and self.acks.count(self.queue[0][2]) == len(self.nodes):
            self.output({"type": "deliver", "value": self.queue.pop(0)[2]})
