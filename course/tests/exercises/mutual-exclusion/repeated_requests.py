"""Ricart and Agrawala for loss and duplicates: requests are repeated, and replies name them."""

from ordem import Node


class RepeatedRequests(Node):
    def on_start(self):
        self.clock = 0
        self.asked_at = None  # while the client waits or is inside
        self.missing = []  # the nodes that have not replied
        self.deferred = {}  # the time of each node's newest request

    def on_request(self, body):
        if body["type"] == "acquire":
            self.clock += 1
            self.asked_at = self.clock
            self.missing = list(self.others)
            self.ask()
        else:
            self.asked_at = None
            for other, time in self.deferred.items():
                self.send(other, {"type": "reply", "time": time})
            self.deferred = {}

    def on_timer(self, name):
        self.ask()

    def ask(self):
        for other in self.missing:
            self.send(other, {"type": "request", "time": self.asked_at})
        self.set_timer("repeat", 200)

    def must_defer(self, time, sender):
        if self.asked_at is None:
            return False
        is_inside = not self.missing
        return is_inside or (self.asked_at, self.id) < (time, sender)

    def on_message(self, sender, body):
        time = body["time"]
        if body["type"] == "request":
            self.clock = max(self.clock, time)
            if self.must_defer(time, sender):
                self.deferred[sender] = max(time, self.deferred.get(sender, 0))
            else:
                self.send(sender, {"type": "reply", "time": time})
        elif time == self.asked_at and sender in self.missing:
            self.missing.remove(sender)
            if not self.missing:
                self.cancel_timer("repeat")
                self.output({"type": "enter"})
