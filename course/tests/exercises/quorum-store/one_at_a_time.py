"""Serves its requests in turn, uses its own copy without a message, and skips a needless write-back."""

from collections import deque

from ordem import Node


class Store(Node):
    def on_start(self):
        self.data = self.load("data", {})
        self.queue = deque()

    def copy_of(self, key):
        return self.data.get(key, (0, "", None))

    def keep(self, key, copy):
        if copy[:2] > self.copy_of(key)[:2]:
            self.data[key] = copy
            self.save("data", self.data)

    def on_request(self, body):
        self.queue.append(body)
        if len(self.queue) == 1:
            self.begin("query", None)

    def begin(self, phase, copy):
        self.round = self.load("round", 0) + 1
        self.save("round", self.round)
        key = self.queue[0]["key"]
        self.message = {"type": phase, "round": self.round, "key": key, "copy": copy}
        self.heard = {self.id: self.copy_of(key)}
        self.on_timer("resend")

    def on_timer(self, name):
        for other in self.others:
            if other not in self.heard:
                self.send(other, self.message)
        self.set_timer("resend", 1000)

    def on_message(self, sender, body):
        if body["type"] == "update":
            self.keep(body["key"], body["copy"])
        if body["type"] != "ack":
            self.send(sender, {"type": "ack", "round": body["round"], "copy": self.copy_of(body["key"])})
        elif self.queue and body["round"] == self.round:
            self.heard[sender] = body["copy"]
            if len(self.heard) == len(self.nodes) // 2 + 1:
                self.end_phase(self.queue[0])

    def end_phase(self, request):
        if self.message["type"] == "update":
            self.finish(self.message["copy"])
            return
        newest = max(self.heard.values(), key=lambda copy: copy[:2])
        if request["type"] != "read":
            number = max(newest[0], self.copy_of(request["key"])[0]) + 1
            newest = (number, self.id, request.get("value"))
        elif all(copy[:2] == newest[:2] for copy in self.heard.values()):
            self.finish(newest)
            return
        self.keep(request["key"], newest)
        self.begin("update", newest)

    def finish(self, copy):
        self.cancel_timer("resend")
        self.output({"type": "answer", "id": self.queue.popleft()["id"], "value": copy[2]})
        if self.queue:
            self.begin("query", None)
