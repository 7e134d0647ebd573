"""Total order as in ISIS: each node proposes a number for a value, and the highest proposal wins."""

from ordem import Node


class AgreedNumbers(Node):
    def on_start(self):
        self.highest = 0  # of all proposed and agreed numbers
        self.queue = {}  # for each value: (number, proposer, whether the number is agreed)
        self.proposals = {}  # for each value of this node's client

    def on_request(self, body):
        self.proposals[body["value"]] = []
        for node in self.nodes:
            self.send(node, {"type": "data", "value": body["value"]})

    def on_message(self, sender, body):
        value = body["value"]
        if body["type"] == "data":
            self.highest += 1
            self.queue[value] = (self.highest, self.id, False)
            self.send(sender, {"type": "propose", "value": value, "number": self.highest})
        elif body["type"] == "propose":
            self.proposals[value].append((body["number"], sender))
            if len(self.proposals[value]) == len(self.nodes):
                number, proposer = max(self.proposals[value])
                for node in self.nodes:
                    self.send(node, {"type": "agreed", "value": value, "number": number, "by": proposer})
        else:
            self.highest = max(self.highest, body["number"])
            self.queue[value] = (body["number"], body["by"], True)
            self.deliver()

    def deliver(self):
        for value in sorted(self.queue, key=self.queue.get):
            _, _, is_agreed = self.queue[value]
            if not is_agreed:
                break
            del self.queue[value]
            self.output({"type": "deliver", "value": value})
