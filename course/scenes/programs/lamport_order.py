"""Total order with Lamport clocks on FIFO channels, for the scene lamport-clocks. Keep it out of handouts."""

from ordem import Body, Node


class TotalOrder(Node):
    def on_start(self) -> None:
        self.clock = 0
        self.heard = dict.fromkeys(self.others, 0)  # the time of each node's last message
        self.queue: list[tuple[int, str, str]] = []  # time, sender and value
        self.show()

    def send_to_others(self, body: Body) -> None:
        for other in self.others:
            self.send(other, {**body, "time": self.clock})

    def on_request(self, body: Body) -> None:
        self.clock += 1
        self.queue = sorted([*self.queue, (self.clock, self.id, body["value"])])
        self.send_to_others({"type": "post", "value": body["value"]})
        self.show()

    def on_message(self, sender: str, body: Body) -> None:
        self.clock = max(self.clock, body["time"]) + 1
        self.heard[sender] = body["time"]
        if body["type"] == "post":
            self.queue = sorted([*self.queue, (body["time"], sender, body["value"])])
            self.send_to_others({"type": "ack"})
        while self.queue and min(self.heard.values()) >= self.queue[0][0]:
            self.output({"type": "deliver", "value": self.queue.pop(0)[2]})
        self.show()

    def show(self) -> None:
        print("clock =", self.clock)
        print("queue =", ", ".join(value for _, _, value in self.queue) or "–")
