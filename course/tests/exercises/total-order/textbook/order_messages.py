"""As in Coulouris: a value goes to all nodes, and the sequencer sends only its number."""

from ordem import Node


class OrderMessages(Node):
    def on_start(self):
        self.held = set()
        self.order = {}
        self.numbered = self.delivered = 0

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, {"type": "data", "value": body["value"]})

    def on_message(self, sender, body):
        if body["type"] == "order":
            self.order[body["number"]] = body["value"]
        else:
            self.held.add(body["value"])
            if self.id == self.nodes[-1]:
                for node in self.nodes:
                    self.send(node, {"type": "order", "value": body["value"], "number": self.numbered})
                self.numbered += 1
        while self.order.get(self.delivered) in self.held:
            self.output({"type": "deliver", "value": self.order[self.delivered]})
            self.delivered += 1
