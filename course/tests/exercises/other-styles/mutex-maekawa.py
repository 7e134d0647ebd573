"""Right: Maekawa's algorithm with Sanders's correction. Without it, four nodes can deadlock."""

from ordem import Node

SANDERS = True


class M(Node):
    def on_start(s):
        i = s.nodes.index(s.id)
        n = len(s.nodes)
        s.Q = [
            s.nodes[(i + d) % n] for d in {2: (0, 1), 3: (0, 1), 4: (0, 1, 2), 5: (0, 1, 2), 7: (0, 1, 3)}[n]
        ]
        s.clock = 0
        s.at = None
        s.inside = False
        s.votes = set()
        s.fails = set()
        s.inq = set()
        s.holder = None
        s.wait = []
        s.inquired = False
        s.told = set()

    def tell(s, p, t, at):
        s.send(p, {"type": t, "t": at})

    def on_request(s, b):
        if b["type"] == "acquire":
            s.clock += 1
            s.at = s.clock
            for q in s.Q:
                s.tell(q, "request", s.at)
        else:
            for q in s.Q:
                s.tell(q, "release", s.at)
            s.at = None
            s.inside = False
            s.votes.clear()
            s.fails.clear()
            s.inq.clear()

    def grant(s):
        s.inquired = False
        s.wait.sort()
        s.holder = s.wait.pop(0) if s.wait else None
        if s.holder:
            s.told.discard(s.holder)
            s.tell(s.holder[1], "locked", s.holder[0])

    def fail(s, r):
        if r not in s.told:
            s.told.add(r)
            s.tell(r[1], "failed", r[0])

    def on_message(s, p, b):
        t, r = b["type"], (b["t"], p)
        s.clock = max(s.clock, b["t"])
        if t == "request":
            if s.holder is None:
                s.wait.append(r)
                return s.grant()
            if r > min(s.wait + [s.holder]):
                s.fail(r)
            else:
                if SANDERS:
                    for w in s.wait:
                        s.fail(w)
                if not s.inquired:
                    s.inquired = True
                    s.tell(s.holder[1], "inquire", s.holder[0])
            s.wait.append(r)
        elif t == "release":
            s.grant()
        elif t == "yield":
            s.told.add(s.holder)
            s.wait.append(s.holder)
            s.grant()
        elif b["t"] == s.at and not s.inside:
            if t == "locked":
                s.votes.add(p)
                s.fails.discard(p)
            elif t == "failed":
                s.fails.add(p)
            else:
                s.inq.add(p)
            if len(s.votes) == len(s.Q):
                s.inside = True
                return s.output({"type": "enter"})
            if s.fails:
                for q in sorted(s.inq & s.votes):
                    s.votes.discard(q)
                    s.inq.discard(q)
                    s.fails.add(q)
                    s.tell(q, "yield", s.at)
