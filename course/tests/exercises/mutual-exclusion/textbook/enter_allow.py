"""Lamport's mutual exclusion with the ENTER, ALLOW and RELEASE of van Steen and Tanenbaum.

Requests and permissions share one sorted queue. A node enters when its request heads the queue, and each
other node has a later entry in it.
"""

from ordem import Body, Node

ENTER, ALLOW, RELEASE = "ENTER", "ALLOW", "RELEASE"


class Process(Node):
    def on_start(self) -> None:
        self.queue: list[tuple[int, str, str]] = []
        self.clock = 0
        self.waiting = False

    def multicast(self, kind: str) -> None:
        for other in self.others:
            self.send(other, {"type": kind, "clock": self.clock})

    def on_request(self, body: Body) -> None:
        self.clock += 1
        if body["type"] == "acquire":
            self.waiting = True
            self.queue.append((self.clock, self.id, ENTER))
            self.clean_up()
            self.multicast(ENTER)
        else:
            self.queue = [entry for entry in self.queue[1:] if entry[2] == ENTER]
            self.multicast(RELEASE)

    def on_message(self, sender: str, body: Body) -> None:
        self.clock = max(self.clock, body["clock"]) + 1
        if body["type"] == RELEASE:
            self.queue = [entry for entry in self.queue if entry[1:] != (sender, ENTER)]
        self.queue.append((body["clock"], sender, ENTER if body["type"] == ENTER else ALLOW))
        if body["type"] == ENTER:
            self.clock += 1
            self.send(sender, {"type": ALLOW, "clock": self.clock})
        self.clean_up()
        if self.waiting and self.allowed():
            self.waiting = False
            self.output({"type": "enter"})

    def clean_up(self) -> None:
        self.queue.sort()
        while self.queue and self.queue[0][2] == ALLOW:
            del self.queue[0]

    def allowed(self) -> bool:
        return self.queue[0][1] == self.id and {entry[1] for entry in self.queue[1:]} == set(self.others)
