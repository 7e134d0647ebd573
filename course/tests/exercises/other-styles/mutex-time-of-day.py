"""Wrong: Ricart-Agrawala with the time of day in place of a logical clock."""

import time

from ordem import Node


class Mutex(Node):
    def on_start(self):
        self.asked_at, self.missing, self.deferred = None, set(), []

    def on_request(self, body):
        if body["type"] == "acquire":
            self.asked_at, self.missing = time.time(), set(self.others)
            for node in self.others:
                self.send(node, {"type": "ask", "at": self.asked_at})
        else:
            for node in self.deferred:
                self.send(node, {"type": "ok"})
            self.asked_at, self.deferred = None, []

    def on_message(self, sender, body):
        if body["type"] == "ok":
            self.missing.remove(sender)
            if not self.missing:
                self.output({"type": "enter"})
        elif self.asked_at and (not self.missing or (self.asked_at, self.id) < (body["at"], sender)):
            self.deferred.append(sender)
        else:
            self.send(sender, {"type": "ok"})
