"""The ring election of Chang and Roberts, as the textbook prints it. It assumes that no node crashes."""

from ordem import Node


class ChangRoberts(Node):
    def on_start(self):
        self.successor = self.nodes[(self.nodes.index(self.id) + 1) % len(self.nodes)]
        self.is_participant = False

    def on_request(self, body):
        if not self.is_participant:
            self.nominate(self.id)

    def nominate(self, candidate):
        self.is_participant = True
        self.send(self.successor, {"type": "election", "id": candidate})

    def on_message(self, sender, body):
        candidate = body["id"]
        if body["type"] == "elected":
            self.is_participant = False
            self.output({"type": "leader", "id": candidate})
            if candidate != self.id:
                self.send(self.successor, body)
        elif candidate == self.id:
            self.send(self.successor, {"type": "elected", "id": self.id})
        elif candidate > self.id:
            self.nominate(candidate)
        elif not self.is_participant:
            self.nominate(self.id)
