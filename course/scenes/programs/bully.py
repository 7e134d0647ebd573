"""The bully algorithm, for the scene bully. A message takes at most 100 ms. Keep it out of handouts."""

from ordem import Body, Node


class Bully(Node):
    def on_start(self) -> None:
        self.is_electing = False
        if self.restarted:
            self.elect()
        else:
            print("leader =", max(self.nodes))

    def on_request(self, body: Body) -> None:
        self.elect()

    def elect(self) -> None:
        if not self.is_electing:
            self.is_electing = True
            for other in self.others:
                if other > self.id:
                    self.send(other, {"type": "election"})
            self.set_timer("no answer", 201)
            print("leader = ?")

    def follow(self, leader: str) -> None:
        self.is_electing = False
        self.cancel_timer("no answer")
        self.cancel_timer("no coordinator")
        self.output({"type": "leader", "id": leader})
        print("leader =", leader)

    def on_timer(self, name: str) -> None:
        if name == "no answer":
            self.follow(self.id)
            for other in self.others:
                self.send(other, {"type": "coordinator"})
        else:
            self.is_electing = False
            self.elect()

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "election":
            self.send(sender, {"type": "answer"})
            self.elect()
        elif body["type"] == "answer":
            if self.is_electing:
                self.cancel_timer("no answer")
                self.set_timer("no coordinator", 600)
        elif sender > self.id:
            self.follow(sender)
        else:
            self.elect()
