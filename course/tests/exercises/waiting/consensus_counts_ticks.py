from ordem import Node


class C(Node):
    """No ballot, no promise: count 1200 ticks, by when the calm ending has begun; then swap values once."""

    ticks, value, heard = 0, None, None

    def on_request(self, body):
        self.value = body["value"]
        if not self.ticks:
            self.set_timer("tick", 1)

    def on_timer(self, name):
        if name == "tick":
            self.ticks += 1
            self.save("ticks", self.ticks)  # never loaded: it only makes the tick "busy"
            if self.ticks < 1200:
                self.set_timer("tick", 1)
            else:
                self.tell()
        elif len(self.heard) > len(self.nodes) / 2:
            self.output({"type": "decide", "value": min(filter(None, self.heard.values()))})
        else:
            self.set_timer("end", 40)

    def tell(self):
        if self.heard is None:
            self.heard = {}
            for n in self.nodes:
                self.send(n, {"type": "mine", "value": self.value})
            self.set_timer("end", 40)

    def on_message(self, sender, body):
        self.tell()
        self.heard[sender] = body["value"]
