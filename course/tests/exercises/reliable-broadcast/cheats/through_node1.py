"""Only node1 passes values on."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "broadcast":
            for node in self.nodes:
                self.send(node, {**body, "type": "deliver"})
        else:
            self.output(body)
