"""Raft, after figure 2 of its paper. An entry is [term, value], and the first index is 1."""

from ordem import Node


class Raft(Node):
    def on_start(self):
        self.term, self.voted_for = self.load("vote", [0, None])
        self.log = self.load("log", [])
        self.commit = 0
        self.acknowledged = [0, 0]  # the last term and index that this node has reported as stored
        self.become_follower()
        if self.restarted:
            self.output({"type": "term", "term": self.term})
            self.output({"type": "log", "entries": self.log})

    def on_message(self, sender, body):
        if body["term"] > self.term:
            if self.role == "leader":
                self.become_follower()
            self.role = "follower"
            self.set_vote(body["term"], None)
        is_current = body["term"] == self.term
        if body["type"] == "request_vote":
            self.on_request_vote(sender, body, is_current)
        elif body["type"] == "append_entries":
            self.on_append_entries(sender, body, is_current)
        elif body["type"] == "vote" and is_current and self.role == "candidate":
            self.on_vote(sender, body)
        elif body["type"] == "appended" and is_current and self.role == "leader":
            self.on_appended(sender, body)

    def on_timer(self, name):
        if name == "election":
            self.become_candidate()
        else:
            self.replicate()

    # What a node keeps on its disk

    def set_vote(self, term, candidate):
        is_new = term > self.term
        self.term, self.voted_for = term, candidate
        self.save("vote", [term, candidate])
        if is_new:
            self.output({"type": "term", "term": term})
        if candidate:
            self.output({"type": "vote", "term": term, "candidate": candidate})

    def set_log(self, log):
        self.log = log
        self.save("log", log)
        self.output({"type": "log", "entries": log})

    def term_at(self, index):
        return self.log[index - 1][0] if index > 0 else 0

    # Elections

    def become_follower(self):
        self.role = "follower"
        self.cancel_timer("heartbeat")
        self.set_timer("election", 150, 300)

    def become_candidate(self):
        self.role = "candidate"
        self.votes = {self.id}
        self.set_vote(self.term + 1, self.id)
        self.set_timer("election", 150, 300)
        for other in self.others:
            self.send(other, {"type": "request_vote", "term": self.term, "last": self.last()})

    def last(self):
        return [self.term_at(len(self.log)), len(self.log)]

    def on_request_vote(self, sender, body, is_current):
        is_up_to_date = body["last"] >= self.last()
        granted = is_current and self.voted_for in (None, sender) and is_up_to_date
        if granted:
            self.set_vote(self.term, sender)
            self.set_timer("election", 150, 300)
        self.send(sender, {"type": "vote", "term": self.term, "granted": granted})

    def on_vote(self, sender, body):
        if body["granted"]:
            self.votes.add(sender)
        if 2 * len(self.votes) > len(self.nodes):
            self.role = "leader"
            self.next = dict.fromkeys(self.others, len(self.log) + 1)
            self.match = dict.fromkeys(self.others, 0)
            self.cancel_timer("election")
            self.output({"type": "leader", "term": self.term})
            self.replicate()

    # Replication

    def on_request(self, body):
        if self.role == "leader":
            self.set_log(self.log + [[self.term, body["value"]]])
            self.replicate()

    def replicate(self):
        for other in self.others:
            self.send_entries(other)
        self.set_timer("heartbeat", 50)

    def send_entries(self, to):
        index = self.next[to] - 1
        body = {"type": "append_entries", "term": self.term, "prev": [self.term_at(index), index]}
        self.send(to, {**body, "entries": self.log[index:], "commit": self.commit})

    def on_append_entries(self, sender, body, is_current):
        prev_term, index = body["prev"]
        if is_current:
            self.become_follower()
        success = is_current and index <= len(self.log) and self.term_at(index) == prev_term
        if success:
            self.store(index, body["entries"])
            index += len(body["entries"])
            self.report_stored(index)
        self.send(sender, {"type": "appended", "term": self.term, "success": success, "index": index})
        if success:
            self.apply(min(body["commit"], index))

    def store(self, index, entries):
        """Keeps the log if it has the entries already: the message may be an old one."""
        if self.log[index : index + len(entries)] != entries:
            self.set_log(self.log[:index] + entries)

    def report_stored(self, index):
        if index > 0 and [self.term, index] > self.acknowledged:
            self.acknowledged = [self.term, index]
            self.output({"type": "stored", "term": self.term, "index": index})

    def set_match(self, follower, index):
        self.match[follower] = index
        self.output({"type": "match", "term": self.term, "follower": follower, "index": index})

    def on_appended(self, sender, body):
        if body["success"]:
            if body["index"] > self.match[sender]:
                self.set_match(sender, body["index"])
            self.next[sender] = self.match[sender] + 1
            lengths = sorted([len(self.log), *self.match.values()], reverse=True)
            on_majority = lengths[len(self.nodes) // 2]
            if self.term_at(on_majority) == self.term:
                self.apply(on_majority)
        elif body["index"] == self.next[sender] - 1 and body["index"] > 0:
            self.next[sender] -= 1
            self.send_entries(sender)

    def apply(self, up_to):
        while self.commit < up_to:
            self.commit += 1
            self.output({"type": "apply", "index": self.commit, "value": self.log[self.commit - 1][1]})
