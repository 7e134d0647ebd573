"""Total order with Lamport's clocks and acknowledgements. It needs channels that keep their order."""

from ordem import Node


class Lamport(Node):
    def on_start(self):
        self.clock = 0
        self.queue = []  # (time, sender, value)
        self.last_times = dict.fromkeys(self.others, 0)  # the time of each node's last message

    def on_request(self, body):
        self.clock += 1
        self.queue.append((self.clock, self.id, body["value"]))
        for other in self.others:
            self.send(other, {"type": "data", "time": self.clock, "value": body["value"]})

    def on_message(self, sender, body):
        self.clock = max(self.clock, body["time"]) + 1
        self.last_times[sender] = body["time"]
        if body["type"] == "data":
            self.queue.append((body["time"], sender, body["value"]))
            for other in self.others:
                self.send(other, {"type": "ack", "time": self.clock})
        self.deliver()

    def deliver(self):
        self.queue.sort()
        while self.queue:
            time, _, value = self.queue[0]
            if min(self.last_times.values()) < time:
                return  # an earlier value may still be on its way
            self.queue.pop(0)
            self.output({"type": "deliver", "value": value})
