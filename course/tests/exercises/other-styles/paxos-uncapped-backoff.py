"""Right: Paxos that doubles its time-out without a limit."""

from ordem import Node


class Paxos(Node):
    """Right Paxos with binary exponential back-off."""

    def on_start(s):
        s.a = s.load("a", [0, 0, None])
        s.round = s.load("round", 0)
        s.value = None
        s.done = False
        s.wait = 100
        s.b = 0

    def on_request(s, b):
        if s.value is None:
            s.value = b["value"]
            s.on_timer("retry")

    def all(s, **m):
        for n in s.nodes:
            s.send(n, m)

    def on_timer(s, _):
        if s.done:
            return
        s.round += 1
        s.save("round", s.round)
        s.b = 10 * s.round + int(s.id[4:])
        s.p = {}
        s.ok = set()
        s.v = None
        s.all(type="prepare", b=s.b)
        s.set_timer("retry", s.wait, 2 * s.wait)
        s.wait *= 2

    def on_message(s, p, m):
        t, b = m["type"], m["b"]
        if t in ("prepare", "accept"):
            if b < s.a[0]:
                return s.send(p, {"type": "nack", "b": s.a[0]})
            s.a = [b, b, m["v"]] if t == "accept" else [b, *s.a[1:]]
            s.save("a", s.a)
            s.send(p, {"type": t + "_ok", "b": b, "a": s.a[1:]})
        elif t == "nack":
            s.round = max(s.round, b // 10)
        elif b != s.b:
            return
        elif t == "prepare_ok" and s.v is None:
            s.p[p] = m["a"]
            if len(s.p) == 2:
                s.v = max(s.p.values(), key=lambda x: x[0])[1] or s.value
                s.all(type="accept", b=b, v=s.v)
        elif t == "accept_ok":
            s.ok.add(p)
            if len(s.ok) == 2:
                s.done = True
                s.output({"type": "decide", "value": s.v})
