"""A token ring that never rests: a node keeps the token only while its client is inside."""

from ordem import Node


class TokenRing(Node):
    def on_start(self):
        self.is_waiting = False
        if self.id == self.nodes[0]:
            self.pass_token()

    def on_request(self, body):
        if body["type"] == "acquire":
            self.is_waiting = True
        else:
            self.pass_token()

    def on_message(self, sender, body):
        if self.is_waiting:
            self.is_waiting = False
            self.output({"type": "enter"})
        else:
            self.pass_token()

    def pass_token(self):
        successor = self.nodes[(self.nodes.index(self.id) + 1) % len(self.nodes)]
        self.send(successor, {"type": "token"})
