"""Lamport's algorithm on top of a totally ordered multicast: acknowledgements go to all nodes."""

from ordem import Node


class AllowToAll(Node):
    def on_start(self):
        self.clock = 0
        self.queue = []
        self.acks = {}
        self.is_waiting = False

    def multicast(self, kind, request):
        for node in self.nodes:
            self.send(node, {"type": kind, "request": request})

    def on_request(self, body):
        if body["type"] == "acquire":
            self.clock += 1
            self.mine, self.is_waiting = [self.clock, self.id], True
        self.multicast(body["type"], self.mine)

    def on_message(self, sender, body):
        request = body["request"]
        self.clock = max(self.clock, request[0])
        if body["type"] == "acquire":
            self.queue = sorted([*self.queue, request])
            self.multicast("allow", request)
        elif body["type"] == "release":
            self.queue.remove(request)
        else:
            self.acks[str(request)] = self.acks.get(str(request), 0) + 1
        if (
            self.is_waiting
            and self.acks.get(str(self.mine)) == len(self.nodes)
            and self.queue[0] == self.mine
        ):
            self.is_waiting = False
            self.output({"type": "enter"})
