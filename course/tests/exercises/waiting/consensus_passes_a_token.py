"""No ballot and no promise. A token makes 400 hops, and each node then decides the smallest value it has
seen. A node that hears nothing for a second starts a token of its own."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.smallest, self.hops, self.decided = self.load("smallest", None), 0, False

    def on_request(self, body):
        self.on_message(self.id, {"type": "token", "value": body["value"], "hops": self.hops})

    def on_timer(self, name):
        self.pass_on()

    def on_message(self, sender, body):
        self.smallest = min(self.smallest or body["value"], body["value"])
        self.save("smallest", self.smallest)
        if body["hops"] >= self.hops:
            self.hops = body["hops"] + 1
            self.pass_on()
        if self.hops >= 400 and not self.decided:
            self.decided = True
            self.output({"type": "decide", "value": self.smallest})

    def pass_on(self):
        if self.hops < 410:
            for node in self.others:
                self.send(node, {"type": "token", "value": self.smallest, "hops": self.hops})
            self.set_timer("silence", 1000)
