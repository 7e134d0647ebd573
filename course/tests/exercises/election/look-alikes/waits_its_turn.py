"""No node answers. Each higher node waits, the longer the lower it is, and then announces itself."""

from ordem import Body, Node


class WaitsItsTurn(Node):
    def on_start(self) -> None:
        self.leader = self.nodes[-1]
        self.announced_at = 0
        if self.restarted:
            self.on_request({})

    def on_request(self, body: Body) -> None:
        for other in self.others:
            if other > self.id:
                self.send(other, {"type": "election"})
        self.wait()

    def wait(self) -> None:
        self.set_timer("turn", 1 + 500 * sum(other > self.id for other in self.others))

    def on_message(self, sender: str, body: Body) -> None:
        if sender < self.id:
            if self.now() - self.announced_at > 100:
                self.wait()
            return
        self.announced_at = self.now()
        self.cancel_timer("turn")
        is_doubtful = sender < self.leader
        self.follow(sender)
        if is_doubtful:
            self.on_request({})

    def on_timer(self, name: str) -> None:
        self.follow(self.id)
        for other in self.others:
            if other < self.id:
                self.send(other, {"type": "coordinator"})

    def follow(self, leader: str) -> None:
        self.leader = leader
        self.output({"type": "leader", "id": leader})
