"""Asks the nodes one after the other, from the highest down, to lead. A node that restarts does nothing."""

from ordem import Node


class Election(Node):
    def on_start(self):
        self.candidates = []

    def on_request(self, body):
        if not self.candidates:
            self.candidates = [node for node in self.nodes if node >= self.id]
            self.ask()

    def ask(self):
        self.send(self.candidates[-1], {"type": "lead"})
        self.set_timer("silence", 300)

    def on_timer(self, name):
        self.candidates.pop()
        self.ask()

    def on_message(self, sender, body):
        if body["type"] == "lead":
            for node in self.nodes:
                self.send(node, {"type": "leader"})
        else:
            self.candidates = []
            self.cancel_timer("silence")
            self.output({"type": "leader", "id": sender})
