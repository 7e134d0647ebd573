"""The coordinator has no queue: it denies, and the client asks again later."""

from ordem import Node


class Polling(Node):
    def on_start(self):
        self.is_taken = False

    def on_request(self, body):
        self.send("node2", body)

    def on_timer(self, name):
        self.send("node2", {"type": "acquire"})

    def on_message(self, sender, body):
        if body["type"] == "acquire":
            self.send(sender, {"type": "no" if self.is_taken else "yes"})
            self.is_taken = True
        elif body["type"] == "release":
            self.is_taken = False
        elif body["type"] == "yes":
            self.output({"type": "enter"})
        else:
            self.set_timer("retry", 50)
