"""Ricart and Agrawala as in van Steen and Tanenbaum: a node also asks itself, and denies at once."""

from ordem import Node


class AlwaysAnswers(Node):
    def on_start(self):
        self.time = 0
        self.mine = None
        self.oks = set()
        self.queued = []

    def on_request(self, body):
        if body["type"] == "acquire":
            self.time += 1
            self.mine, self.oks = [self.time, self.id], set()
            for node in self.nodes:
                self.send(node, {"type": "may-i", "stamp": self.mine})
        else:
            self.mine = None
            while self.queued:
                self.send(self.queued.pop(), {"type": "ok"})

    def on_message(self, sender, body):
        if body["type"] == "may-i":
            self.time = max(self.time, body["stamp"][0])
            if self.mine is not None and self.mine < body["stamp"]:
                self.queued.append(sender)
                self.send(sender, {"type": "denied"})
            else:
                self.send(sender, {"type": "ok"})
        elif body["type"] == "ok":
            self.oks.add(sender)
            if self.oks == set(self.nodes):
                self.output({"type": "enter"})
