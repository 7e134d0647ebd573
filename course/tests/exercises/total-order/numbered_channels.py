"""Total order with Lamport's clocks and acknowledgements, on channels that it puts in order itself."""

from ordem import Node


class NumberedChannels(Node):
    def on_start(self):
        self.clock = 0
        self.queue = []  # (time, sender, value)
        self.last_times = dict.fromkeys(self.others, 0)
        self.sent = 0  # each message goes to all others, so one count serves all channels
        self.received = dict.fromkeys(self.others, 0)
        self.early = {}  # by (sender, number)

    def tell_others(self, body):
        self.sent += 1
        for other in self.others:
            self.send(other, {**body, "time": self.clock, "number": self.sent})

    def on_request(self, body):
        self.clock += 1
        self.queue.append((self.clock, self.id, body["value"]))
        self.tell_others({"type": "data", "value": body["value"]})

    def on_message(self, sender, body):
        self.early[sender, body["number"]] = body
        while (sender, self.received[sender] + 1) in self.early:
            self.received[sender] += 1
            self.receive(sender, self.early[sender, self.received[sender]])

    def receive(self, sender, body):
        self.clock = max(self.clock, body["time"]) + 1
        self.last_times[sender] = body["time"]
        if body["type"] == "data":
            self.queue.append((body["time"], sender, body["value"]))
            self.tell_others({"type": "ack"})
        self.queue.sort()
        while self.queue and self.queue[0][0] <= min(self.last_times.values()):
            self.output({"type": "deliver", "value": self.queue.pop(0)[2]})
