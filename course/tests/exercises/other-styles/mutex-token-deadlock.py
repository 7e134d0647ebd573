"""Wrong: Suzuki and Kasami, but a node broadcasts its served request instead of writing it into the token.

The token can overtake that message, and then goes to a node that no longer waits."""

from ordem import Node


class Token(Node):
    def on_start(self):
        self.has_token = self.id == "node1"
        self.is_busy = False
        self.queue = []
        self.asked = dict.fromkeys(self.nodes, 0)
        self.served = dict(self.asked)

    def waits(self, node):
        return self.asked[node] == self.served[node] + 1

    def give(self, node):
        if self.has_token and self.waits(node):
            self.send(node, {"type": "token", "q": self.queue})
            self.queue, self.has_token = [], False

    def to_others(self, body):
        for other in self.others:
            self.send(other, body)

    def on_request(self, body):
        self.is_busy = body["type"] == "acquire"
        if self.is_busy and self.has_token:
            self.output({"type": "enter"})
        elif self.is_busy:
            self.asked[self.id] += 1
            self.to_others({"type": "req", "n": self.asked[self.id]})
        else:
            self.served[self.id] = self.asked[self.id]
            self.to_others({"type": "ln", "n": self.served[self.id]})
            self.queue += [node for node in self.nodes if self.waits(node) and node not in self.queue]
            if self.queue:
                self.give(self.queue.pop(0))

    def on_message(self, sender, body):
        if body["type"] == "req":
            self.asked[sender] = max(self.asked[sender], body["n"])
            if self.has_token and not self.is_busy:
                self.give(sender)
            else:
                self.queue.append(sender)
        elif body["type"] == "ln":
            self.served[sender] = body["n"]
        else:
            self.queue, self.has_token = body["q"], True
            if self.is_busy:
                self.output({"type": "enter"})
