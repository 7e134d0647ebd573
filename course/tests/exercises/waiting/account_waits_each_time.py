"""remote-call: a client repeats its call until it is answered; the server filters nothing. Waits before
EACH call and EACH answer."""

from ordem import Node


class Cheat(Node):
    balance, job = 0, None

    def wait(self, job):
        self.job, self.left = job, 600
        self.set_timer("tick", 1)

    def on_request(self, body):
        self.wait(["call", body])

    def on_timer(self, name):
        if name == "again":
            return self.call()
        self.left -= 1
        self.save("left", self.left)
        if self.left:
            return self.set_timer("tick", 1)
        if self.job[0] == "call":
            self.call()
        else:
            self.output(self.job[1])
            self.job = None

    def call(self):
        self.send("node1", self.job[1])
        self.set_timer("again", 200)

    def on_message(self, sender, body):
        if body["type"] == "deposit":
            self.balance += body["amount"]
            self.send(sender, {"type": "answer", "balance": self.balance})
        elif self.job and self.job[0] == "call" and not self.left:
            self.cancel_timer("again")
            self.wait(["answer", body])
