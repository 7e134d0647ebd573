"""Ricart and Agrawala with a named tuple as the stamp. It compares a stamp with a list."""

from collections import namedtuple

from ordem import Node

Stamp = namedtuple("Stamp", "time node")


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
                self.send(other, {"type": "request", "stamp": Stamp(self.asked_at, self.id)})
        else:
            self.state = "released"
            for other in self.deferred:
                self.send(other, {"type": "reply"})
            self.deferred.clear()

    def on_message(self, sender, body):
        if body["type"] == "request":
            self.clock = max(self.clock, body["stamp"][0]) + 1
            is_first = self.state == "wanted" and [self.asked_at, self.id] < body["stamp"]
            if self.state == "held" or is_first:
                self.deferred.append(sender)
            else:
                self.send(sender, {"type": "reply"})
        else:
            self.missing -= 1
            if self.missing == 0:
                self.state = "held"
                self.output({"type": "enter"})
