"""Ricart and Agrawala with stamps such as "9.node2", which compare wrongly from time 10 on."""

from ordem import Node


class Mutex(Node):
    def on_start(self):
        self.clock = 0
        self.stamp = None
        self.pending = set()
        self.later = set()

    def on_request(self, body):
        if body["type"] == "acquire":
            self.clock += 1
            self.stamp = f"{self.clock}.{self.id}"
            self.pending = set(self.others)
            for other in self.others:
                self.send(other, {"type": "request", "stamp": self.stamp})
        else:
            self.stamp = None
            for other in sorted(self.later):
                self.send(other, {"type": "reply"})
            self.later = set()

    def on_message(self, sender, body):
        if body["type"] == "reply":
            self.pending.discard(sender)
            if not self.pending:
                self.output({"type": "enter"})
            return
        self.clock = max(self.clock, int(body["stamp"].split(".")[0])) + 1
        if self.stamp is not None and (not self.pending or self.stamp < body["stamp"]):
            self.later.add(sender)
        else:
            self.send(sender, {"type": "reply"})
