"""The stamp is the node's physical clock."""

from ordem import Node


class Stamps(Node):
    def on_start(self):
        self.time = 0

    def on_request(self, body):
        self.time = self.now()
        if body["type"] == "work":
            self.output({"type": "worked", "time": self.time})
        else:
            self.output({"type": "sent", "value": body["value"], "time": self.time})
            self.send(body["to"], body)

    def on_message(self, sender, body):
        self.time = self.now()
        self.output({"type": "received", "value": body["value"], "time": self.time})
