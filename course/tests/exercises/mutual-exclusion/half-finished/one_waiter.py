"""A coordinator that remembers one waiting node instead of a queue."""

from ordem import Node


class Mutex(Node):
    def on_start(self):
        self.holder = None
        self.waiting = None

    def on_request(self, body):
        self.send("node1", body)

    def on_message(self, sender, body):
        if body["type"] == "go":
            self.output({"type": "enter"})
            return
        if body["type"] == "acquire":
            self.waiting = sender
        else:
            self.holder = None
        if self.holder is None and self.waiting is not None:
            self.holder, self.waiting = self.waiting, None
            self.send(self.holder, {"type": "go"})
