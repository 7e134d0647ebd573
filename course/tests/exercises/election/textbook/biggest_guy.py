"""The bully of van Steen and Tanenbaum, with time-outs of seconds.

Even the highest node waits for an OK. The winner tells all nodes, and learns the result from its own message.
"""

from ordem import Body, Node


def number(name: str) -> int:
    return int(name[4:])


class BiggestGuy(Node):
    def on_start(self) -> None:
        self.boss = self.nodes[-1]
        self.holding = False
        if self.restarted:
            self.hold_election()

    def on_request(self, body: Body) -> None:
        if not self.holding:
            self.hold_election()

    def hold_election(self) -> None:
        self.holding = True
        for node in self.others:
            if number(node) > number(self.id):
                self.send(node, {"type": "ELECTION", "from": number(self.id)})
        self.cancel_timer("no winner")
        self.set_timer("no ok", 1000)

    def on_message(self, sender: str, body: Body) -> None:
        getattr(self, "got_" + body["type"].lower())(sender)

    def got_election(self, sender: str) -> None:
        self.send(sender, {"type": "OK"})
        if not self.holding:
            self.hold_election()

    def got_ok(self, sender: str) -> None:
        if self.holding:
            self.cancel_timer("no ok")
            self.set_timer("no winner", 5000)

    def got_coordinator(self, sender: str) -> None:
        if number(sender) < number(self.id):
            self.hold_election()
            return
        doubtful = number(sender) < number(self.boss)
        self.boss = sender
        self.holding = False
        self.cancel_timer("no ok")
        self.cancel_timer("no winner")
        self.output({"type": "leader", "id": sender})
        if doubtful:
            self.hold_election()

    def on_timer(self, name: str) -> None:
        if name == "no winner":
            self.hold_election()
            return
        for node in self.nodes:
            self.send(node, {"type": "COORDINATOR"})
