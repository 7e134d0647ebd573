"""Suzuki and Kasami without the numbers of requests: the token lists the nodes that its holder heard ask.

A node that does not have the token ignores a request, so one that arrives while the token travels is lost."""

from ordem import Node


class Mutex(Node):
    def on_start(self):
        self.queue = [] if self.id == "node1" else None  # None without the token
        self.inside = False

    def on_request(self, body):
        if body["type"] == "release":
            self.inside = False
            self.pass_token()
        elif self.queue is not None:
            self.enter()
        else:
            for other in self.others:
                self.send(other, {"type": "want"})

    def on_message(self, sender, body):
        if body["type"] == "token":
            self.queue = list(body["queue"])
            self.enter()
        elif self.queue is not None and sender not in self.queue:
            self.queue.append(sender)
            self.pass_token()

    def enter(self):
        self.inside = True
        self.output({"type": "enter"})

    def pass_token(self):
        if self.queue and not self.inside:
            self.send(self.queue[0], {"type": "token", "queue": self.queue[1:]})
            self.queue = None
