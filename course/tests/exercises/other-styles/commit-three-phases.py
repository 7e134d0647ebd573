"""Wrong if messages may take any time: three-phase commit."""

from ordem import Node


class ThreePC(Node):
    """Skeen's 3PC as in Tanenbaum: a time-out in PRECOMMIT commits, a time-out before it aborts."""

    def on_start(s):
        s.st = s.load("st", "init")
        s.yes = set()
        s.acks = set()
        if s.st in ("commit", "abort"):
            s.output({"type": "decide", "outcome": s.st})
        else:
            s.set_timer("t", 200)

    def to(s, st):
        if s.st in ("commit", "abort"):
            return
        s.st = st
        s.save("st", st)
        s.set_timer("t", 200)
        if s.id == "node1":
            for o in s.others:
                s.send(o, {"type": st})
        if st in ("commit", "abort"):
            s.output({"type": "decide", "outcome": st})

    def on_timer(s, _):
        s.to("commit" if s.st == "pre" else "abort")

    def on_request(s, b):
        s.to("ready" if s.given["vote"] == "yes" else "abort")

    def on_message(s, p, b):
        t = b["type"]
        if t == "ready":
            if s.st == "init":
                s.to("ready" if s.given["vote"] == "yes" else "abort")
            s.send(p, {"type": "abort" if s.st == "abort" else "yes"})
        elif t == "yes":
            s.yes.add(p)
            if len(s.yes) == 2 and s.st == "ready":
                s.to("pre")
        elif t == "pre":
            s.to("pre")
            s.send(p, {"type": "ack"})
        elif t == "ack":
            s.acks.add(p)
            if len(s.acks) == 2:
                s.to("commit")
        else:
            s.to(t)
