"""Lamport's algorithm of 1978: each node has a queue of all requests. It needs FIFO channels."""

from ordem import Node


class LamportQueue(Node):
    def on_start(self):
        self.clock = 0
        self.requests = {}  # the time of each node's request
        self.last_times = dict.fromkeys(self.others, 0)  # the time of each node's last message
        self.is_waiting = False

    def on_request(self, body):
        self.clock += 1
        self.is_waiting = body["type"] == "acquire"
        if self.is_waiting:
            self.requests[self.id] = self.clock
        else:
            del self.requests[self.id]
        for other in self.others:
            self.send(other, {"type": "request" if self.is_waiting else "release", "time": self.clock})

    def on_message(self, sender, body):
        self.clock = max(self.clock, body["time"]) + 1
        self.last_times[sender] = body["time"]
        if body["type"] == "request":
            self.requests[sender] = body["time"]
            self.send(sender, {"type": "ack", "time": self.clock})
        elif body["type"] == "release":
            self.requests.pop(sender, None)
        if self.is_waiting and self.may_enter():
            self.is_waiting = False
            self.output({"type": "enter"})

    def may_enter(self):
        """This node's request is the first, and no earlier one can still be on its way."""
        time, first = min((time, node) for node, time in self.requests.items())
        return first == self.id and min(self.last_times.values()) > time
