"""As in van Steen and Tanenbaum, each clock has its own rate. This one also survives a restart."""

from ordem import Node


class SavedRates(Node):
    def stamp(self, kind, at_least=0, **fields):
        time = max(self.load("time", 0) + 6 + 2 * self.nodes.index(self.id), at_least)
        self.save("time", time)
        self.output({"type": kind, "time": time, **fields})
        return time

    def on_request(self, body):
        if body["type"] == "work":
            self.stamp("worked")
        else:
            self.send(body["to"], {**body, "time": self.stamp("sent", value=body["value"])})

    def on_message(self, sender, body):
        self.stamp("received", body["time"] + 1, value=body["value"])
