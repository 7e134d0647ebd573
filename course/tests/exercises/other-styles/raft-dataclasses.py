"""Right: Raft with dataclasses and names of its own, such as "epoch" for a term.

A new leader appends an empty entry. Entries travel in batches of two when the only timer fires. A follower
that refuses them names the index to try next.
"""

from __future__ import annotations

from dataclasses import asdict, dataclass, field
from enum import Enum, auto

from ordem import Node

BATCH = 2


class Role(Enum):
    FOLLOWER = auto()
    CANDIDATE = auto()
    LEADER = auto()


@dataclass(frozen=True)
class Entry:
    epoch: int
    command: object


@dataclass
class Peer:
    """The leader's view of a follower."""

    next: int  # the number of entries before the next batch
    acked: int = 0


@dataclass
class Disk:
    epoch: int = 0
    choice: str | None = None  # the vote in this epoch
    log: list = field(default_factory=list)

    def epoch_at(self, index):
        return self.log[index - 1].epoch if index else 0

    def tip(self):
        return [self.epoch_at(len(self.log)), len(self.log)]


class Server(Node):
    def on_start(self):
        self.disk = Disk(**self.load("disk", {}))
        self.disk.log = [Entry(**entry) for entry in self.disk.log]
        self.role = Role.FOLLOWER
        self.applied = 0
        self.peers = {}
        self.supporters = set()
        self.wait_for_leader()

    def wait_for_leader(self):
        self.set_timer("tick", 150, 300)

    def flush(self):
        self.save("disk", asdict(self.disk))

    def post(self, to, type, **fields):
        self.send(to, {"type": type, "epoch": self.disk.epoch, **fields})

    def on_timer(self, name):
        if self.role is Role.LEADER:
            self.heartbeat()
        else:
            self.campaign()

    def on_message(self, sender, body):
        kind = body["type"]
        if body["epoch"] > self.disk.epoch:
            self.enter_epoch(body["epoch"])
        if body["epoch"] < self.disk.epoch:
            if kind in ("campaign", "sync"):
                self.post(sender, "stale")
        elif kind == "campaign":
            self.on_campaign(sender, body["tip"])
        elif kind == "support" and self.role is Role.CANDIDATE:
            self.on_support(sender)
        elif kind == "sync":
            self.on_sync(sender, body)
        elif kind == "gap" and self.role is Role.LEADER:
            self.on_gap(sender, body["hint"])
        elif kind == "synced" and self.role is Role.LEADER:
            self.on_synced(sender, body["upto"])

    # Elections

    def enter_epoch(self, epoch):
        self.disk.epoch, self.disk.choice = epoch, None
        self.flush()
        if self.role is Role.LEADER:
            self.wait_for_leader()
        self.role = Role.FOLLOWER

    def campaign(self):
        self.disk.epoch += 1
        self.disk.choice = self.id
        self.flush()
        self.role = Role.CANDIDATE
        self.supporters = {self.id}
        for other in self.others:
            self.post(other, "campaign", tip=self.disk.tip())
        self.wait_for_leader()

    def on_campaign(self, candidate, tip):
        if self.disk.choice in (None, candidate) and tip >= self.disk.tip():
            self.disk.choice = candidate
            self.flush()
            self.wait_for_leader()
            self.post(candidate, "support")

    def on_support(self, sender):
        self.supporters.add(sender)
        if 2 * len(self.supporters) > len(self.nodes):
            self.role = Role.LEADER
            self.output({"type": "leader", "term": self.disk.epoch})
            self.peers = {other: Peer(len(self.disk.log)) for other in self.others}
            self.append(None)
            self.heartbeat()

    # Replication

    def on_request(self, body):
        if self.role is Role.LEADER:
            self.append(body["value"])

    def append(self, command):
        self.disk.log.append(Entry(self.disk.epoch, command))
        self.flush()

    def heartbeat(self):
        for follower in self.peers:
            self.send_batch(follower)
        self.set_timer("tick", 50)

    def send_batch(self, follower):
        at = self.peers[follower].next
        items = [asdict(entry) for entry in self.disk.log[at : at + BATCH]]
        self.post(follower, "sync", at=at, at_epoch=self.disk.epoch_at(at), items=items, safe=self.applied)

    def on_sync(self, leader, body):
        self.role = Role.FOLLOWER
        self.wait_for_leader()

        log, at = self.disk.log, body["at"]
        if at > len(log) or self.disk.epoch_at(at) != body["at_epoch"]:
            self.post(leader, "gap", hint=min(len(log), at - 1))
            return

        for item in body["items"]:
            if at == len(log) or log[at].epoch != item["epoch"]:
                log[at:] = [Entry(**item)]
            at += 1
        if body["items"]:
            self.flush()
        self.post(leader, "synced", upto=at)
        self.apply(min(body["safe"], at))

    def on_gap(self, follower, hint):
        peer = self.peers[follower]
        peer.next = max(peer.acked, min(peer.next, hint))
        self.send_batch(follower)

    def on_synced(self, follower, up_to):
        peer = self.peers[follower]
        if up_to <= peer.acked:
            return
        peer.acked = peer.next = up_to

        lengths = sorted([len(self.disk.log)] + [each.acked for each in self.peers.values()])
        on_majority = lengths[len(self.nodes) // 2]
        if self.disk.epoch_at(on_majority) == self.disk.epoch:
            self.apply(on_majority)
        if peer.next < len(self.disk.log):
            self.send_batch(follower)

    def apply(self, up_to):
        while self.applied < up_to:
            entry = self.disk.log[self.applied]
            self.applied += 1
            self.output({"type": "apply", "index": self.applied, "value": entry.command})
