"""Wrong: a second request to one node gets a new time stamp. The deadlock needs about seven requests."""

from ordem import Node


class RC(Node):
    def on_start(s):
        s.clock = s.at = s.visits = s.oks = s.needed = 0
        s.wants = s.inside = False
        s.later = []
        s.owe = []
        s.asked = []

    def on_request(s, b):
        if b["type"] == "acquire":
            s.wants = True
            s.clock += 1
            s.at = s.clock
            if s.visits == 0:
                for p in s.others:
                    s.send(p, {"type": "ask", "t": s.at})
                return
            s.asked = list(s.owe)
            s.needed = len(s.asked)
            if not s.asked:
                s.inside = True
                s.output({"type": "enter"})
            for p in s.asked:
                s.send(p, {"type": "ask", "t": s.at})
        else:
            s.wants = s.inside = False
            s.oks = 0
            s.visits += 1
            for p in s.later:
                s.owe.append(p)
                s.send(p, {"type": "ok"})
            s.later = []

    def on_message(s, p, b):
        if b["type"] == "ok":
            s.oks += 1
            if p in s.owe:
                s.owe.remove(p)
            if s.visits == 0 and s.oks == len(s.others) or s.oks == s.needed:
                s.inside = True
                s.output({"type": "enter"})
            return
        s.clock = max(s.clock, b["t"])
        if s.inside or s.wants and (s.at, s.id) < (b["t"], p):
            return s.later.append(p)
        if s.wants and s.visits and p not in s.asked:
            s.needed += 1
            s.clock += 1
            s.send(p, {"type": "ask", "t": s.clock})
        s.owe.append(p)
        s.send(p, {"type": "ok"})
