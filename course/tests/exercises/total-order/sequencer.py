"""Total order with a fixed sequencer: node1 numbers the values, and all nodes deliver them by number."""

from ordem import Node


class Sequencer(Node):
    def on_start(self):
        self.numbered = []  # at the sequencer
        self.held = {}  # by number
        self.next = 1

    def on_request(self, body):
        self.send(self.nodes[0], {"type": "submit", "value": body["value"]})

    def on_message(self, sender, body):
        if body["type"] == "order":
            self.held[body["number"]] = body["value"]
            while self.next in self.held:
                self.output({"type": "deliver", "value": self.held[self.next]})
                self.next += 1
        elif body["value"] not in self.numbered:
            self.numbered.append(body["value"])
            for node in self.nodes:
                self.send(node, {"type": "order", "number": len(self.numbered), "value": body["value"]})
