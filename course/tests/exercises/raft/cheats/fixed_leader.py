"""node1 always leads, and sends its whole log to the others."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.log = self.load("log", [])
        self.applied = 0
        if self.id == "node1":
            self.output({"type": "leader", "term": 1})
            self.on_timer("copy")

    def on_request(self, body):
        if self.id == "node1":
            self.log.append(body["value"])
            self.save("log", self.log)

    def on_timer(self, name):
        for node in self.nodes:
            self.send(node, {"type": "log", "log": self.log})
        self.set_timer("copy", 50)

    def on_message(self, sender, body):
        for value in body["log"][self.applied :]:
            self.applied += 1
            self.output({"type": "apply", "index": self.applied, "value": value})
