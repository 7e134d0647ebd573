"""A sender first gets a number from the sequencer, and then sends its value to all."""

from ordem import Node


class Tickets(Node):
    def on_start(self):
        self.unsent = []
        self.held = {}
        self.tickets = self.turn = 0

    def on_request(self, body):
        self.unsent.append(body["value"])
        self.send("node1", {"type": "ticket?"})

    def on_message(self, sender, body):
        if body["type"] == "ticket?":
            self.send(sender, {"type": "ticket", "number": self.tickets})
            self.tickets += 1
        elif body["type"] == "ticket":
            value = self.unsent.pop(0)
            for node in self.nodes:
                self.send(node, {"type": "data", "number": body["number"], "value": value})
        else:
            self.held[body["number"]] = body["value"]
            while self.turn in self.held:
                self.output({"type": "deliver", "value": self.held.pop(self.turn)})
                self.turn += 1
