"""A right Raft, with the names of figure 2 of its paper.

An entry is [term, value], and index 0 holds an empty one. Two files in this folder make variants of it.
"""

from ordem import Node


class Raft(Node):
    ELECTION_MS = (150, 300)
    HEARTBEAT_MS = 50

    def on_start(self):
        self.current_term, self.voted_for = self.load("meta", [0, None])
        self.log = self.load("log", [[0, None]])
        self.commit_index = 0
        self.last_applied = 0
        self.role = "follower"
        self.votes = set()
        self.next_index = {}
        self.match_index = {}
        self.reset_election_timer()

    def on_timer(self, name):
        if name == "election" and self.role != "leader":
            self.become_candidate()
        elif name == "heartbeat" and self.role == "leader":
            self.heartbeat()

    def on_message(self, sender, body):
        if body["term"] > self.current_term:
            if self.role == "leader":
                self.reset_election_timer()
            self.role = "follower"
            self.set_vote(body["term"], None)
        handlers = {
            "RequestVote": self.on_request_vote,
            "Vote": self.on_vote,
            "AppendEntries": self.on_append_entries,
            "Appended": self.on_appended,
        }
        handlers[body["type"]](sender, body)

    def post(self, to, type, **fields):
        self.send(to, {"type": type, "term": self.current_term, **fields})

    def is_majority(self, count):
        return count > len(self.nodes) // 2

    def last_index(self):
        return len(self.log) - 1

    def term_at(self, index):
        return self.log[index][0]

    # Elections

    def reset_election_timer(self):
        self.set_timer("election", *self.ELECTION_MS)

    def set_vote(self, term, candidate):
        self.current_term, self.voted_for = term, candidate
        self.save("meta", [term, candidate])

    def become_candidate(self):
        self.role = "candidate"
        self.set_vote(self.current_term + 1, self.id)
        self.votes = {self.id}
        self.reset_election_timer()
        last = self.last_index()
        for other in self.others:
            self.post(other, "RequestVote", lastLogIndex=last, lastLogTerm=self.term_at(last))

    def on_request_vote(self, sender, body):
        last = self.last_index()
        is_up_to_date = (body["lastLogTerm"], body["lastLogIndex"]) >= (self.term_at(last), last)
        granted = body["term"] == self.current_term and self.voted_for in (None, sender) and is_up_to_date
        if granted:
            self.set_vote(self.current_term, sender)
            self.reset_election_timer()
        self.post(sender, "Vote", granted=granted)

    def on_vote(self, sender, body):
        if self.role == "candidate" and body["term"] == self.current_term and body["granted"]:
            self.votes.add(sender)
            if self.is_majority(len(self.votes)):
                self.become_leader()

    def become_leader(self):
        self.role = "leader"
        self.cancel_timer("election")
        self.output({"type": "leader", "term": self.current_term})
        self.next_index = dict.fromkeys(self.others, len(self.log))
        self.match_index = dict.fromkeys(self.others, 0)
        self.heartbeat()

    # Replication

    def on_request(self, body):
        if self.role == "leader":
            self.log.append([self.current_term, body["value"]])
            self.save("log", self.log)
            self.heartbeat()

    def heartbeat(self):
        for other in self.others:
            self.replicate(other)
        self.set_timer("heartbeat", self.HEARTBEAT_MS)

    def replicate(self, follower):
        prev = self.next_index[follower] - 1
        self.post(
            follower,
            "AppendEntries",
            prevLogIndex=prev,
            prevLogTerm=self.term_at(prev),
            entries=self.log[prev + 1 :],
            leaderCommit=self.commit_index,
        )

    def on_append_entries(self, sender, body):
        if body["term"] < self.current_term:
            self.post(sender, "Appended", success=False)
            return
        self.role = "follower"
        self.reset_election_timer()

        prev = body["prevLogIndex"]
        if prev > self.last_index() or self.term_at(prev) != body["prevLogTerm"]:
            self.post(sender, "Appended", success=False)
            return
        self.store(prev + 1, body["entries"])

        last = prev + len(body["entries"])
        self.commit(min(body["leaderCommit"], last))
        self.post(sender, "Appended", success=True, match=last)

    def store(self, first_index, entries):
        self.merge(first_index, entries)
        if entries:
            self.save("log", self.log)

    def merge(self, first_index, entries):
        """Cuts the log only at a conflict: the message may be an old one."""
        for index, (term, value) in enumerate(entries, first_index):
            if index > self.last_index() or self.term_at(index) != term:
                self.log[index:] = [[term, value]]

    def on_appended(self, sender, body):
        if self.role != "leader" or body["term"] != self.current_term:
            return
        if not body["success"]:
            self.next_index[sender] = max(1, self.next_index[sender] - 1)
            self.replicate(sender)
            return
        self.match_index[sender] = max(self.match_index[sender], body["match"])
        self.next_index[sender] = self.match_index[sender] + 1
        for index in range(self.commit_index + 1, len(self.log)):
            copies = 1 + sum(match >= index for match in self.match_index.values())
            if self.term_at(index) == self.current_term and self.is_majority(copies):
                self.commit(index)

    def commit(self, index):
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            _, value = self.log[self.last_applied]
            self.output({"type": "apply", "index": self.last_applied, "value": value})
