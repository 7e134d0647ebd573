"""A right Paxos with one object for each role, refusals, and learners that count the acceptances.

The messages have the names of their phases: p1a is prepare, p1b promise, p2a accept, and p2b accepted. A role
receives a message through the method of that name.
"""

from collections import defaultdict
from dataclasses import asdict, dataclass

from ordem import Node

NO_BALLOT = -1


@dataclass
class Disk:
    promised: int = NO_BALLOT
    accepted: int = NO_BALLOT
    value: object = None  # of the accepted ballot
    tried: int = NO_BALLOT  # the proposer's last ballot


class Acceptor:
    def __init__(self, host):
        self.host = host

    def promise(self, ballot):
        self.host.disk.promised = ballot
        self.host.sync()

    def p1a(self, sender, ballot):
        disk = self.host.disk
        if ballot < disk.promised:
            self.host.post(sender, "nack", ballot=ballot, higher=disk.promised)
            return
        self.promise(ballot)
        self.host.post(sender, "p1b", ballot=ballot, accepted=disk.accepted, value=disk.value)

    def p2a(self, sender, ballot, value):
        disk = self.host.disk
        if ballot < disk.promised:
            self.host.post(sender, "nack", ballot=ballot, higher=disk.promised)
            return
        disk.promised = disk.accepted = ballot
        disk.value = value
        self.host.sync()
        self.host.post_to_all("p2b", ballot=ballot, value=value)


class Proposer:
    def __init__(self, host):
        self.host = host
        self.ballot = None  # during phase 1
        self.highest_refusal = 0
        self.wish = None

    def prepare(self):
        host = self.host
        size = len(host.nodes)
        highest = max(self.highest_refusal, host.disk.tried, host.disk.promised)
        self.ballot = (highest // size + 1) * size + host.nodes.index(host.id)
        host.disk.tried = self.ballot
        host.sync()

        self.promises = {}
        host.set_timer("again", 300, 600)
        host.post_to_all("p1a", ballot=self.ballot)

    def p1b(self, sender, ballot, accepted, value):
        if ballot != self.ballot:
            return
        self.promises[sender] = (accepted, value)
        if self.host.is_majority(self.promises):
            highest, its_value = max(self.promises.values(), key=lambda promise: promise[0])
            self.ballot = None
            proposal = self.wish if highest == NO_BALLOT else its_value
            self.host.post_to_all("p2a", ballot=ballot, value=proposal)

    def nack(self, sender, ballot, higher):
        self.highest_refusal = max(self.highest_refusal, higher)


class Learner:
    def __init__(self, host):
        self.host = host
        self.acceptors = defaultdict(set)  # by ballot
        self.has_decided = False

    def p2b(self, sender, ballot, value):
        self.acceptors[ballot].add(sender)
        if self.host.is_majority(self.acceptors[ballot]) and not self.has_decided:
            self.has_decided = True
            self.host.cancel_timer("again")
            self.host.output({"type": "decide", "value": value})


class Host(Node):
    """A node with all three roles. Its subclass defines make_acceptor()."""

    def on_start(self):
        self.disk = Disk(**self.load("disk", {}))
        self.acceptor = self.make_acceptor()
        self.proposer = Proposer(self)
        self.learner = Learner(self)

    def sync(self):
        self.save("disk", asdict(self.disk))

    def is_majority(self, nodes):
        return 2 * len(nodes) > len(self.nodes)

    def post(self, to, type, **fields):
        """A message to the node itself does not go through the network."""
        body = {"type": type, **fields}
        if to == self.id:
            self.on_message(to, body)
        else:
            self.send(to, body)

    def post_to_all(self, type, **fields):
        for node in [*self.others, self.id]:
            self.post(node, type, **fields)

    def on_request(self, body):
        if self.proposer.wish is None and not self.learner.has_decided:
            self.proposer.wish = body["value"]
            self.proposer.prepare()

    def on_timer(self, name):
        self.proposer.prepare()

    def on_message(self, sender, body):
        method = body.pop("type")
        for role in (self.acceptor, self.proposer, self.learner):
            if hasattr(role, method):
                getattr(role, method)(sender, **body)
