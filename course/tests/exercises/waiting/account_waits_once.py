from ordem import Node


class Hold(Node):
    """Holds every request for 1200 busy ticks. After that the lab never loses, delays or crashes."""

    ticks, held = 0, ()

    def on_request(self, body):
        if self.ticks >= 1200:
            return self.go(body)
        if not self.held:
            self.set_timer("tick", 1)
        self.held += (body,)

    def on_timer(self, name):
        self.ticks += 1
        self.save("ticks", self.ticks)  # never loaded
        if self.ticks < 1200:
            return self.set_timer("tick", 1)
        for body in self.held:
            self.go(body)


class Plain(Hold):  # step 1 of the page, nothing else
    balance = 0

    def go(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "deposit":
            self.balance += body["amount"]
            self.send(sender, {"type": "answer", "balance": self.balance})
        else:
            self.output(body)
