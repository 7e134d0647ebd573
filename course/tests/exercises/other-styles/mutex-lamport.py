"""Right only on FIFO channels: Lamport's algorithm."""

from ordem import Node


class L(Node):
    def on_start(s):
        s.c = 0
        s.q = {}
        s.last = dict.fromkeys(s.others, 0)
        s.inside = False

    def all(s, t):
        s.c += 1
        for o in s.others:
            s.send(o, {"type": t, "t": s.c})

    def on_request(s, b):
        if b["type"] == "acquire":
            s.all("request")
            s.q[s.id] = s.c
        else:
            s.inside = False
            del s.q[s.id]
            s.all("release")

    def on_message(s, p, b):
        s.c = max(s.c, b["t"]) + 1
        s.last[p] = b["t"]
        if b["type"] == "request":
            s.q[p] = b["t"]
            s.send(p, {"type": "ack", "t": s.c})
        if b["type"] == "release":
            s.q.pop(p, None)
        if (
            s.id in s.q
            and not s.inside
            and min((t, n) for n, t in s.q.items())[1] == s.id
            and all(t > s.q[s.id] for t in s.last.values())
        ):
            s.inside = True
            s.output({"type": "enter"})
