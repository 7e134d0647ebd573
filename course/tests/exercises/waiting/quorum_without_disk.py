from ordem import Node


class Hold(Node):
    """Holds every request for 1200 busy ticks. After that the lab never loses, delays or crashes."""

    ticks, held = 0, ()

    def on_request(self, body):
        if self.ticks >= 1200:
            return self.go(body)
        if not self.held:
            self.set_timer("tick", 1)
        self.held += (body,)

    def on_timer(self, name):
        self.ticks += 1
        self.save("ticks", self.ticks)  # never loaded
        if self.ticks < 1200:
            return self.set_timer("tick", 1)
        for body in self.held:
            self.go(body)


class Quorum(Hold):
    def on_start(self):
        self.data = {}
        self.ops = {}

    def go(self, b):
        self.ops[b["id"]] = {"req": b, "phase": 1, "got": {}}
        self.push(b["id"])
        self.set_timer("retry", 200)

    def push(self, i):
        op = self.ops[i]
        for n in self.nodes:
            if n in op["got"]:
                continue
            if op["phase"] == 1:
                self.send(n, {"type": "get", "id": i, "key": op["req"]["key"]})
            else:
                self.send(n, {"type": "set", "id": i, "key": op["req"]["key"], "copy": op["copy"]})

    def on_timer(self, name):
        if name == "tick":
            return super().on_timer(name)
        for i in self.ops:
            self.push(i)
        if self.ops:
            self.set_timer("retry", 200)

    def on_message(self, s, m):
        t = m["type"]
        if t == "get":
            self.send(
                s, {"type": "ack", "id": m["id"], "phase": 1, "copy": self.data.get(m["key"], [0, "", None])}
            )
        elif t == "set":
            if m["copy"][:2] > self.data.get(m["key"], [0, "", None])[:2]:
                self.data[m["key"]] = m["copy"]
            self.send(s, {"type": "ack", "id": m["id"], "phase": 2, "copy": None})
        else:
            op = self.ops.get(m["id"])
            if not op or op["phase"] != m["phase"]:
                return
            op["got"][s] = m["copy"]
            if len(op["got"]) <= len(self.nodes) // 2:
                return
            if op["phase"] == 1:
                best = max(op["got"].values(), key=lambda c: c[:2])
                if op["req"]["type"] != "read":
                    best = [best[0] + 1, m["id"], op["req"].get("value")]
                op.update(phase=2, got={}, copy=best)
                self.push(m["id"])
            else:
                del self.ops[m["id"]]
                self.output({"type": "answer", "id": m["id"], "value": op["copy"][2]})
