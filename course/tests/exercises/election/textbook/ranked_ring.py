"""Chang and Roberts, as in Coulouris: only the highest rank gets round the ring."""

from ordem import Node


class Ring(Node):
    def on_start(self):
        self.rank = self.given.get("rank", self.id)
        self.successor = self.nodes[(self.nodes.index(self.id) + 1) % len(self.nodes)]
        self.is_participant = False

    def on_request(self, body):
        self.propose(self.rank)

    def propose(self, rank):
        self.is_participant = True
        self.send(self.successor, {"type": "election", "rank": rank})

    def follow(self, leader):
        self.is_participant = False
        self.output({"type": "leader", "id": leader})
        self.send(self.successor, {"type": "elected", "id": leader})

    def on_message(self, sender, body):
        if body["type"] == "elected":
            if body["id"] != self.id:
                self.follow(body["id"])
        elif body["rank"] == self.rank:
            self.follow(self.id)
        elif body["rank"] > self.rank:
            self.propose(body["rank"])
        elif not self.is_participant:
            self.propose(self.rank)
