"""The last node is the server, and serves its own client without messages. It denies a busy lock."""

from ordem import Node


class CentralServer(Node):
    def on_start(self):
        self.server = self.nodes[-1]
        self.holder = None
        self.line = []

    def post(self, to, kind):
        if to == self.id:
            self.on_message(to, {"type": kind})
        else:
            self.send(to, {"type": kind})

    def on_request(self, body):
        self.post(self.server, body["type"])

    def on_message(self, sender, body):
        if body["type"] == "ok":
            self.output({"type": "enter"})
        elif body["type"] == "acquire":
            self.line.append(sender)
            if self.holder is not None:
                self.post(sender, "denied")
        elif body["type"] == "release":
            self.holder = None
        if self.holder is None and self.line:
            self.holder = self.line.pop(0)
            self.post(self.holder, "ok")
