"""Ricart and Agrawala, as the textbook prints it: ask all nodes, and enter when all have replied."""

from ordem import Node


class RicartAgrawala(Node):
    def on_start(self):
        self.clock = 0
        self.state = "released"
        self.deferred = []

    def on_request(self, body):
        if body["type"] == "acquire":
            self.state = "wanted"
            self.clock += 1
            self.asked_at = self.clock
            self.missing = len(self.others)
            for other in self.others:
                self.send(other, {"type": "request", "time": self.asked_at})
        else:
            self.state = "released"
            for other in self.deferred:
                self.send(other, {"type": "reply"})
            self.deferred.clear()

    def on_message(self, sender, body):
        if body["type"] == "request":
            self.clock = max(self.clock, body["time"]) + 1
            is_first = self.state == "wanted" and (self.asked_at, self.id) < (body["time"], sender)
            if self.state == "held" or is_first:
                self.deferred.append(sender)
            else:
                self.send(sender, {"type": "reply"})
        else:
            self.missing -= 1
            if self.missing == 0:
                self.state = "held"
                self.output({"type": "enter"})
