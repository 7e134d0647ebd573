"""Lamport's footnote: no acknowledgement if the node has sent a later message already."""

from ordem import Node


class SavesAcknowledgements(Node):
    def on_start(self):
        self.clock = 0
        self.told = 0  # the time of this node's last message to all
        self.heard = dict.fromkeys(self.others, 0)
        self.requests = {}
        self.is_waiting = False

    def on_request(self, body):
        self.clock = self.told = self.clock + 1
        self.is_waiting = body["type"] == "acquire"
        self.note(self.id, body["type"], self.clock)
        for other in self.others:
            self.send(other, {"type": body["type"], "time": self.clock})

    def note(self, node, kind, time):
        if kind == "acquire":
            self.requests[node] = (time, node)
        elif kind == "release":
            del self.requests[node]

    def on_message(self, sender, body):
        self.heard[sender] = body["time"]
        self.clock = max(self.clock, body["time"]) + 1
        self.note(sender, body["type"], body["time"])
        if body["type"] == "acquire" and self.told <= body["time"]:
            self.send(sender, {"type": "ack", "time": self.clock})
        if self.is_waiting and min(self.requests.values())[1] == self.id:
            if min(self.heard.values()) > self.requests[self.id][0]:
                self.is_waiting = False
                self.output({"type": "enter"})
