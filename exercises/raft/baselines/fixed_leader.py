"""The last node keeps the only log. Each node claims a term of its own, without an election."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.applied = 0
        self.output({"type": "leader", "term": self.nodes.index(self.id) + 1})

    def on_request(self, body: Body) -> None:
        self.send(self.nodes[-1], body)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] == "append":
            log = self.load("log", [])
            if body["value"] not in log:
                log.append(body["value"])
            self.save("log", log)
            for node in self.nodes:
                self.send(node, {"type": "log", "values": log})
            return
        for value in body["values"][self.applied :]:
            self.applied += 1
            self.output({"type": "apply", "index": self.applied, "value": value})
