"""Each node asks node1, which answers with the first value that it got."""

from ordem import Node


class Cheat(Node):
    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "propose":
            value = self.load("value", body["value"])
            self.save("value", value)
            self.send(sender, {"type": "decide", "value": value})
        else:
            self.output(body)
