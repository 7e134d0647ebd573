"""Only the receivers of the sender's own copies relay. A node remembers what it has delivered."""

from ordem import Node


class OneHop(Node):
    def on_start(self):
        self.delivered = []

    def on_request(self, body):
        for node in self.nodes:
            self.send(node, {"type": "first", "value": body["value"]})

    def on_message(self, sender, body):
        if body["type"] == "first":
            for other in self.others:
                self.send(other, {"type": "echo", "value": body["value"]})
        if body["value"] not in self.delivered:
            self.delivered.append(body["value"])
            self.output({"type": "deliver", "value": body["value"]})
