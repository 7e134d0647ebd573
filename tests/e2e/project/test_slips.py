#!/usr/bin/python3
"""Each kind of member that has a folder, after an ordinary slip: its folder is lost, it is an old copy, or one
setting of the recipe is missing. No acknowledged write vanishes, and a member that cannot go on names the cause.

To add a system, write a class with the methods of `Group`, and add its rows to SLIPS.
"""

import contextlib
import shutil
import sys
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Callable, Protocol

from ordem import wait_until
from paxos import Cluster
from rabbitmq import shared_broker
from replica_group import Store
from tap import main

LOST, OLD = "a lost folder", "an old copy"  # any other slip is the name of a missing setting


class Group(Protocol):
    """A running group. One of its processes is *the member*, and its *peer* has the same data."""

    folder: Path  # the member's

    def start(self, **settings: str) -> None:
        """Starts the member, and waits until it runs or has exited. An empty setting counts as missing."""

    def stop(self) -> None:
        ...

    def peer_away(self) -> contextlib.AbstractContextManager[None]:
        ...

    def write(self, key: str) -> None:
        """Returns when the write is acknowledged."""

    def keys(self) -> set[str]:
        """The keys that the group has, also without the member."""

    def keys_at_member(self) -> set[str]:
        """The keys in an answer that depends on the member."""

    def screens(self) -> str:
        ...


class Parte4:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.store = stack.enter_context(Store("parte4", shared_broker()))
        self.folder = Path(self.store.folder, "data-main")
        self.leader = self.store.start("main", "leader")
        self.follower = self.store.start("follower", "follower")

    def start(self, **settings: str) -> None:
        self.leader.settings = settings
        self.leader.restart()

    def stop(self) -> None:
        self.leader.stop()

    @contextlib.contextmanager
    def peer_away(self):
        self.follower.pause()
        yield
        self.follower.resume()

    def write(self, key: str) -> None:
        assert self.leader.set(key, 1)["status"] == "ok"
        wait_until(lambda: key in self.keys(), f"{key} at the follower")

    def keys(self) -> set[str]:
        return set(self.follower.store())

    def keys_at_member(self) -> set[str]:
        return set(self.leader.store())

    def screens(self) -> str:
        return self.leader.screen() + self.follower.screen()


class Paxos:
    def __init__(self, role: str, stack: contextlib.ExitStack) -> None:
        sizes = {"proposers": 1, "acceptors": 1, "learners": 1} | {role + "s": 3 if role == "acceptor" else 2}
        self.cluster = stack.enter_context(Cluster(**sizes, USE_CLUSTER_STORE=str(role == "store").lower()))
        self.peer, self.member = self.cluster.start().members[role][:2]
        self.folder = Path(self.member.folder)

    def start(self, **settings: str) -> None:
        member = self.member.start(**settings)

        def has_started() -> bool:
            with contextlib.suppress(OSError):
                return not member.is_up() or bool(member.get("/health"))
            return False

        wait_until(has_started, member.screen)

    def stop(self) -> None:
        self.member.stop()

    @contextlib.contextmanager
    def peer_away(self):
        self.peer.stop()
        yield
        self.cluster.start(self.peer)

    def write(self, key: str) -> None:
        self.cluster.write(key, 1)
        self.cluster.read(key)  # a learner has applied it

    def keys(self) -> set[str]:
        return set(self.cluster.propose({"operation": "PRINT"})[1]["snapshot"])

    def keys_at_member(self) -> set[str]:
        if self.member.role in ("learner", "store"):
            return {
                key for key in self.keys() if self.member.get(f"/resource/{key}?stale=true")[1].get("data")
            }
        with self.peer_away():
            return self.keys()

    def screens(self) -> str:
        return "".join(member.screen() for member in self.cluster.all())


@dataclass(frozen=True)
class Slip:
    member: str
    slip: str
    cause: str = ""  # the words of the refusal or the error; without them, the member must recover


MEMBERS: dict[str, Callable[[contextlib.ExitStack], Group]] = {
    "parte4 leader": Parte4,
    **{f"paxos {role}": partial(Paxos, role) for role in ("acceptor", "learner", "proposer", "store")},
}

SLIPS = [
    Slip("parte4 leader", LOST),
    Slip("parte4 leader", OLD),
    Slip("parte4 leader", "DATA_DIR"),
    Slip("parte4 leader", "NODE_ID"),
    Slip("paxos acceptor", LOST, "does not vote"),
    Slip("paxos acceptor", OLD),  # a majority still has each write; test_paxos_disks.py has the other case
    Slip("paxos acceptor", "DATA_DIR", "does not vote"),
    Slip("paxos learner", LOST),
    Slip("paxos learner", OLD),
    Slip("paxos learner", "DATA_DIR"),
    Slip("paxos learner", "ACCEPTORS", "ACCEPTORS is not set"),
    Slip("paxos proposer", LOST),
    Slip("paxos proposer", OLD),
    Slip("paxos proposer", "DATA_DIR"),
    Slip("paxos proposer", "LEARNERS", "LEARNERS is not set"),
    Slip("paxos store", LOST),
    Slip("paxos store", OLD),
    Slip("paxos store", "DATA_DIR"),
    Slip("paxos store", "LEARNERS"),
]


def make_slip(group: Group, slip: str, old_copy: Path) -> dict[str, str]:
    """Returns the settings of the member's next start."""
    if slip not in (LOST, OLD):
        return {slip: ""}
    shutil.rmtree(group.folder)
    if slip == OLD:
        shutil.move(old_copy, group.folder)
    return {}


def check(row: Slip) -> None:
    with contextlib.ExitStack() as stack:
        group = MEMBERS[row.member](stack)
        group.write("first")
        group.stop()
        old_copy = shutil.copytree(group.folder, group.folder.with_name("old-copy"))
        group.start()
        group.write("second")
        group.stop()
        settings = make_slip(group, row.slip, old_copy)

        with group.peer_away():
            for _ in range(2):  # each start may raise an epoch or a ballot
                group.start(**settings)
                group.stop()
            group.start(**settings)

        if row.cause:
            wait_until(lambda: row.cause in group.screens(), lambda: f"the cause in {group.screens()}")
        else:
            wait_until(lambda: group.keys_at_member() == {"first", "second"}, group.screens)
        group.write("third")
        assert group.keys() == {"first", "second", "third"}


def check_all(system: str) -> None:
    for row in SLIPS:
        if row.member.startswith(system):
            try:
                check(row)
            except AssertionError as error:
                error.add_note(str(row))
                raise


def test_the_table_has_all_three_slips_of_each_member() -> None:
    for member in MEMBERS:
        assert {row.slip for row in SLIPS if row.member == member} > {LOST, OLD}, member


def test_no_slip_at_the_leader_of_parte4_loses_a_write() -> None:
    check_all("parte4")


def test_no_slip_at_an_acceptor_of_paxos_loses_a_write() -> None:
    check_all("paxos acceptor")


def test_no_slip_at_a_learner_of_paxos_loses_a_write() -> None:
    check_all("paxos learner")


def test_no_slip_at_a_proposer_of_paxos_loses_a_write() -> None:
    check_all("paxos proposer")


def test_no_slip_at_a_store_of_paxos_loses_a_write() -> None:
    check_all("paxos store")


if __name__ == "__main__":
    main(sys.modules[__name__])
