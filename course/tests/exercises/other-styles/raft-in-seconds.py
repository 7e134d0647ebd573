"""Wrong: the times of its timers are meant in seconds."""

from ordem import Node

NOOP = PREVOTE = STICKY = TICKS = FORWARD = False


class Raft(Node):
    def on_start(s):
        s.term, s.vote, s.log = s.load("state", [0, None, []])
        s.role, s.commit, s.leader = "follower", 0, None
        s.arm()
        if TICKS:
            s.set_timer("tick", 10)
        # START

    def persist(s):
        s.save("state", [s.term, s.vote, s.log])

    def arm(s):
        if TICKS:
            s.left = 15 + 4 * s.nodes.index(s.id)
        else:
            s.set_timer("election", 1.5, 3.0)

    def last(s):
        return [s.log[-1][0] if s.log else 0, len(s.log)]

    def campaign(s):
        s.role = "candidate"
        s.term += 1
        s.vote = s.id
        s.votes = {s.id}
        s.persist()
        for o in s.others:
            s.send(o, {"type": "rv", "term": s.term, "last": s.last()})

    def beat(s):
        for o in s.others:
            p = s.next[o] - 1
            s.send(
                o,
                {
                    "type": "ae",
                    "term": s.term,
                    "prev": p,
                    "pt": s.log[p - 1][0] if p else 0,
                    "es": s.log[p:],
                    "commit": s.commit,
                },
            )
        if TICKS:
            s.left = 5
        else:
            s.set_timer("beat", 0.5)

    def on_timer(s, t):
        if t == "tick":
            s.set_timer("tick", 10)
            s.left -= 1
            if s.left > 0:
                return
            t = "beat" if s.role == "leader" else "election"
        if t == "beat":
            if s.role == "leader":
                s.beat()
            return
        s.arm()
        if s.role == "leader":
            return
        s.leader = None
        if not PREVOTE:
            return s.campaign()
        s.role = "pre"
        s.votes = {s.id}
        for o in s.others:
            s.send(o, {"type": "pv", "term": s.term, "last": s.last()})

    def on_request(s, b):
        if s.role == "leader":
            s.log.append([s.term, b["value"]])
            s.persist()
        elif FORWARD and s.leader:
            s.send(s.leader, {"type": "fw", "term": 0, "value": b["value"]})

    def apply(s, n):
        while s.commit < n:
            s.commit += 1
            s.output({"type": "apply", "index": s.commit, "value": s.log[s.commit - 1][1]})

    def on_message(s, p, m):
        t = m["type"]
        # MSG
        if t == "fw":
            if s.role == "leader":
                s.on_request(m)
            return
        if STICKY and t in ("rv", "pv") and s.leader:
            return
        if m["term"] > s.term:
            s.term, s.vote, s.role, s.leader = m["term"], None, "follower", None
            s.persist()
        now = m["term"] == s.term
        if t == "pv":
            s.send(p, {"type": "pr", "term": s.term, "ok": now and m["last"] >= s.last()})
        elif t == "pr":
            if now and s.role == "pre" and m["ok"]:
                s.votes.add(p)
                if 2 * len(s.votes) > len(s.nodes):
                    s.campaign()
        elif t == "rv":
            ok = now and s.vote in (None, p) and m["last"] >= s.last()
            if ok:
                s.vote = p
                s.persist()
                s.arm()
            s.send(p, {"type": "vr", "term": s.term, "ok": ok})
        elif t == "vr":
            if now and s.role == "candidate" and m["ok"]:
                s.votes.add(p)
                if 2 * len(s.votes) > len(s.nodes):
                    s.role, s.leader = "leader", s.id
                    s.output({"type": "leader", "term": s.term})
                    s.next = dict.fromkeys(s.others, len(s.log) + 1)
                    s.match = dict.fromkeys(s.others, 0)
                    if NOOP:
                        s.log.append([s.term, None])
                        s.persist()
                    s.beat()
        elif t == "ae":
            k = m["prev"]
            if now:
                s.role, s.leader = "follower", p
                s.arm()
            ok = now and k <= len(s.log) and (k == 0 or s.log[k - 1][0] == m["pt"])
            if ok:
                for i, e in enumerate(m["es"], k):
                    if i < len(s.log) and s.log[i][0] != e[0]:
                        del s.log[i:]
                    if i == len(s.log):
                        s.log.append(e)
                if m["es"]:
                    s.persist()
                s.apply(min(m["commit"], k + len(m["es"])))
            s.send(p, {"type": "ar", "term": s.term, "for": m["term"], "ok": ok, "upto": k + len(m["es"])})
        elif m["for"] == s.term and s.role == "leader":
            if not m["ok"]:
                s.next[p] = max(s.match[p] + 1, s.next[p] - 1)
                return
            s.match[p] = max(s.match[p], m["upto"])
            s.next[p] = s.match[p] + 1
            n = sorted([len(s.log), *s.match.values()])[len(s.nodes) // 2]
            if n and s.log[n - 1][0] == s.term:
                s.apply(n)
