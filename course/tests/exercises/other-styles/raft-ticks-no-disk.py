"""WRONG twice: nothing is ever saved, and a vote ignores the candidate's log.
Time-outs are counted in ticks of 10 ms (1.5 s and more; heartbeat 0.5 s)."""

from ordem import Node

SCALE = 10  # with 1 (150 ms, heartbeat 50 ms) the lab finds the mistakes at once


class Raft(Node):
    def on_start(s):
        s.term, s.vote, s.log, s.role, s.commit = 0, None, [], "follower", 0
        s.arm()
        s.set_timer("tick", 10)

    def arm(s):
        s.left = SCALE * (15 + 4 * s.nodes.index(s.id))

    def beat(s):
        s.left = SCALE * 5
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

    def on_timer(s, name):
        s.set_timer("tick", 10)
        s.left -= 1
        if s.left > 0:
            return
        if s.role == "leader":
            return s.beat()
        s.arm()
        s.role, s.term, s.vote, s.votes = "candidate", s.term + 1, s.id, {s.id}
        for o in s.others:
            s.send(o, {"type": "rv", "term": s.term})

    def on_request(s, b):
        if s.role == "leader":
            s.log.append([s.term, b["value"]])

    def apply(s, n):
        while s.commit < n:
            s.commit += 1
            s.output({"type": "apply", "index": s.commit, "value": s.log[s.commit - 1][1]})

    def on_message(s, p, m):
        if m["term"] > s.term:
            s.term, s.vote, s.role = m["term"], None, "follower"
        t, now = m["type"], m["term"] == s.term
        if t == "rv" and now and s.vote in (None, p):
            s.vote = p
            s.arm()
            s.send(p, {"type": "vr", "term": s.term})
        elif t == "vr" and now and s.role == "candidate":
            s.votes.add(p)
            if 2 * len(s.votes) > len(s.nodes):
                s.role = "leader"
                s.output({"type": "leader", "term": s.term})
                s.next, s.match = dict.fromkeys(s.others, len(s.log) + 1), dict.fromkeys(s.others, 0)
                s.beat()
        elif t == "ae":
            k = m["prev"]
            if now:
                s.role = "follower"
                s.arm()
            ok = now and k <= len(s.log) and (k == 0 or s.log[k - 1][0] == m["pt"])
            if ok:
                for i, e in enumerate(m["es"], k):
                    if i < len(s.log) and s.log[i][0] != e[0]:
                        del s.log[i:]
                    if i == len(s.log):
                        s.log.append(e)
                s.apply(min(m["commit"], k + len(m["es"])))
            s.send(p, {"type": "ar", "term": s.term, "for": m["term"], "ok": ok, "upto": k + len(m["es"])})
        elif t == "ar" and m["for"] == s.term and s.role == "leader":
            if not m["ok"]:
                s.next[p] = max(s.match[p] + 1, s.next[p] - 1)
                return
            s.match[p] = max(s.match[p], m["upto"])
            s.next[p] = s.match[p] + 1
            n = sorted([len(s.log), *s.match.values()])[len(s.nodes) // 2]
            if n and s.log[n - 1][0] == s.term:
                s.apply(n)
