"""One node keeps the only copy. After a long time-out, a node asks the next one."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.open = {}
        self.server = 0

    def on_request(self, body):
        self.open[body["id"]] = body
        self.ask(body)

    def on_timer(self, name):
        self.server += bool(self.open)
        for request in self.open.values():
            self.ask(request)

    def ask(self, request):
        self.send(self.nodes[self.server % len(self.nodes)], request)
        self.set_timer("retry", 30_000)

    def on_message(self, sender, body):
        if body["type"] == "answer":
            if self.open.pop(body["id"], None):
                self.output(body)
            return
        data, done = self.load("state", [{}, []])
        if body["type"] != "read" and body["id"] not in done:
            data[body["key"]] = body.get("value")
            self.save("state", [data, done + [body["id"]]])
        self.send(sender, {"type": "answer", "id": body["id"], "value": data.get(body["key"])})
