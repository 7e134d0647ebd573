"""Raft with the long field names of the paper, for test_pictures.py."""

from ordem import Node


class Raft(Node):
    def on_start(self):
        self.currentTerm, self.votedFor, self.log = (
            self.load("currentTerm", 0),
            self.load("votedFor", None),
            self.load("log", []),
        )
        self.commitIndex = self.lastApplied = 0
        self.become("follower")
        self.set_timer("election", 150, 300)

    def become(self, role):
        self.role = role
        print("role =", role)

    def persist(self):
        self.save("currentTerm", self.currentTerm)
        self.save("votedFor", self.votedFor)
        self.save("log", self.log)

    def last(self):
        return [self.log[-1]["term"] if self.log else 0, len(self.log)]

    def on_timer(self, name):
        if name == "heartbeat":
            if self.role == "leader":
                self.replicate()
            return
        self.set_timer("election", 150, 300)
        if self.role == "leader":
            return
        self.currentTerm += 1
        self.votedFor, self.votes = self.id, {self.id}
        self.become("candidate")
        self.persist()
        for o in self.others:
            self.send(
                o,
                {
                    "type": "RequestVote",
                    "term": self.currentTerm,
                    "candidateId": self.id,
                    "lastLogIndex": len(self.log),
                    "lastLogTerm": self.last()[0],
                },
            )

    def replicate(self):
        for o in self.others:
            p = self.nextIndex[o] - 1
            self.send(
                o,
                {
                    "type": "AppendEntries",
                    "term": self.currentTerm,
                    "leaderId": self.id,
                    "prevLogIndex": p,
                    "prevLogTerm": self.log[p - 1]["term"] if p else 0,
                    "entries": self.log[p:],
                    "leaderCommit": self.commitIndex,
                },
            )
        self.set_timer("heartbeat", 50)

    def on_request(self, body):
        if self.role == "leader":
            self.log.append({"term": self.currentTerm, "value": body["value"]})
            self.persist()
            self.replicate()

    def on_message(self, sender, m):
        if m["term"] > self.currentTerm:
            self.currentTerm, self.votedFor = m["term"], None
            self.become("follower")
            self.persist()
        kind, now = m["type"], m["term"] == self.currentTerm
        if kind == "RequestVote":
            ok = (
                now
                and self.votedFor in (None, sender)
                and [m["lastLogTerm"], m["lastLogIndex"]] >= self.last()
            )
            if ok:
                self.votedFor = sender
                self.persist()
                self.set_timer("election", 150, 300)
            self.send(sender, {"type": "RequestVoteReply", "term": self.currentTerm, "voteGranted": ok})
        elif kind == "RequestVoteReply" and now and self.role == "candidate" and m["voteGranted"]:
            self.votes.add(sender)
            if len(self.votes) > len(self.nodes) // 2:
                self.become("leader")
                self.output({"type": "leader", "term": self.currentTerm})
                self.nextIndex = {o: len(self.log) + 1 for o in self.others}
                self.matchIndex = {o: 0 for o in self.others}
                self.replicate()
        elif kind == "AppendEntries":
            p = m["prevLogIndex"]
            ok = now and p <= len(self.log) and (p == 0 or self.log[p - 1]["term"] == m["prevLogTerm"])
            if now:
                self.become("follower")
                self.set_timer("election", 150, 300)
            if ok:
                for i, e in enumerate(m["entries"], p):
                    if i >= len(self.log) or self.log[i]["term"] != e["term"]:
                        self.log[i:] = [e]
                self.persist()
                self.commit(min(m["leaderCommit"], p + len(m["entries"])))
            self.send(
                sender,
                {
                    "type": "AppendEntriesReply",
                    "term": self.currentTerm,
                    "success": ok,
                    "matchIndex": p + len(m["entries"]),
                },
            )
        elif kind == "AppendEntriesReply" and now and self.role == "leader":
            if m["success"]:
                self.matchIndex[sender] = max(self.matchIndex[sender], m["matchIndex"])
                self.nextIndex[sender] = self.matchIndex[sender] + 1
                n = sorted([len(self.log), *self.matchIndex.values()])[len(self.nodes) // 2]
                if n and self.log[n - 1]["term"] == self.currentTerm:
                    self.commit(n)
            else:
                self.nextIndex[sender] = max(1, self.nextIndex[sender] - 1)

    def commit(self, n):
        self.commitIndex = max(self.commitIndex, n)
        while self.lastApplied < self.commitIndex:
            self.lastApplied += 1
            self.output(
                {"type": "apply", "index": self.lastApplied, "value": self.log[self.lastApplied - 1]["value"]}
            )
