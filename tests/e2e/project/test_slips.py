#!/usr/bin/python3
"""Each kind of member that has a folder, after an ordinary slip: its folder is lost, it is an old copy or
another group's, or one setting of the recipe is missing. No acknowledged write vanishes, and a member that
cannot go on names the cause. Two rules hold for such a refusal:

1. It changes nothing that a later start depends on, so the right start still works.
2. Its advice, followed as it stands, leads to a working group that has every acknowledged write.

Parte 3 has no folders: test_parte3_start.py follows its advice.

To add a system, write a class with the methods of `Group`, and add its rows to SLIPS.
"""

import contextlib
import shutil
import subprocess
import sys
import uuid
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Callable, Protocol

from chat import Chat
from chat_process import Process
from chat_volume import SharedChat
from ordem import LIMIT, program, wait_until
from paxos import Cluster
from rabbitmq import shared_broker
from replica_group import Store
from tap import main

# Any other slip is the name of a missing setting.
LOST, OLD, FOREIGN = "a lost folder", "an old copy", "another group's folder"


class Group(Protocol):
    """A running group. One of its processes is *the member*, and its *peer* has the same data."""

    folder: Path  # the member's

    def start(self, **settings: str) -> None:
        """Starts the member, and waits until it runs or has exited. An empty setting counts as missing."""

    def stop(self) -> None: ...

    def peer_away(self) -> contextlib.AbstractContextManager[None]: ...

    def write(self, key: str) -> None:
        """Returns when the write is acknowledged."""

    def keys(self) -> set[str]:
        """The keys that the group has, also without the member."""

    def keys_at_member(self) -> set[str]:
        """The keys in an answer that depends on the member."""

    def screens(self) -> str: ...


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
        wait_until(lambda: self.member.status().get("cluster"), self.screens)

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


class ChatServer:
    """The member is server1, which leads whenever it can. A key is a channel."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.open(stack, Chat(ACCOUNTS="passwords", JWT_SECRET="a secret that has more than 32 bytes"))
        self.folder = Path(self.chat.folder, "data-server1")

    def open(self, stack: contextlib.ExitStack, chat: Chat) -> None:
        self.chat = stack.enter_context(chat)
        self.client = stack.enter_context(chat.client(5000))
        self.ask("register", user="ana", password="a good password")
        self.token = self.ask("login", user="ana", password="a good password")["token"]

    def ask(self, service: str, **data: str) -> dict:
        """Repeats the request while the chat waits for a server."""

        def answer() -> dict | None:
            answer = self.client.ask(service, request_id=request_id, **data)
            return answer if answer.get("status") != "erro" else None

        request_id = str(uuid.uuid4())
        return wait_until(answer, self.screens)

    def member(self) -> Process:
        return self.chat.servers[1]

    def has_exited(self) -> bool:
        return self.member().process.poll() is not None

    def start(self, **settings: str) -> None:
        self.chat.launch_server(1, SERVER_PORT=str(self.chat.ports[0]), **settings)
        wait_until(lambda: self.member().events("ready") or self.has_exited(), self.screens)

    def stop(self) -> None:
        self.member().kill()

    @contextlib.contextmanager
    def peer_away(self):
        self.chat.servers[2].stop()
        yield
        self.chat.start_server(2)

    def write(self, key: str) -> None:
        self.ask("channel", channel=key, token=self.token)

    def keys(self) -> set[str]:
        self.ask("subscribe", channel="first", token=self.token)  # without a primary, a read may be stale
        return set(self.ask("channels", token=self.token)["channels"])

    def keys_at_member(self) -> set[str]:
        wait_until(self.member().leads, self.screens)
        return self.keys()

    def screens(self) -> str:
        return "".join(self.member().screen)


class ChatServerOnVolume(ChatServer):
    """The member's own folder has only the id of the volume. test_parte5_ha.py loses the volume itself."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.open(stack, SharedChat(2, ACCOUNTS="passwords", LEASE_MS="1500"))
        self.folder = Path(self.chat.folder, "data/volume-ids")

    def start(self, **settings: str) -> None:
        self.chat.start_server(1, ready=False, **settings)
        wait_until(lambda: self.member().events("elect") or self.has_exited(), self.screens)
        if self.chat.alive() == ["server1"]:  # it reads the chat only when it takes over
            wait_until(lambda: self.member().leads() or self.has_exited(), self.screens)

    def stop(self) -> None:
        self.member().process.terminate()  # it releases the lease
        self.member().process.wait()


class ChatReference(ChatServer):
    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack)
        self.folder = Path(self.chat.folder, "data-reference")

    def member(self) -> Process:
        return self.chat.reference

    def start(self, **settings: str) -> None:
        self.chat.reference = self.chat.start("reference", **settings).ready()

    def keys_at_member(self) -> set[str]:
        return self.keys()


def set_another_data_dir(group: Group) -> None:
    group.start(DATA_DIR=str(group.folder.with_name("another")))


def replace_the_acceptor(group: Paxos) -> None:
    for member in group.cluster.all():
        member.stop()
    others = [acceptor.folder for acceptor in group.cluster.acceptors if acceptor is not group.member]
    group.member.folder = str(group.folder.with_name("another"))
    folders = [acceptor.folder for acceptor in group.cluster.acceptors]
    command = [program("paxos"), "members", "--from", ",".join(others), "--to", ",".join(folders)]
    subprocess.run(command, check=True, capture_output=True, timeout=LIMIT)
    group.cluster.start()


# The words of each advice that does more than to undo the slip, and what a user then does.
NEW_FOLDER, NEW_ACCEPTOR = "set another DATA_DIR", "replace this acceptor with paxos members"
ADVICE = {NEW_FOLDER: set_another_data_dir, NEW_ACCEPTOR: replace_the_acceptor}


@dataclass(frozen=True)
class Slip:
    member: str
    slip: str
    cause: str = ""  # the words of the refusal or the error; without them, the member must recover
    advice: str = ""  # a key of ADVICE, if the refusal has such words


MEMBERS: dict[str, Callable[[contextlib.ExitStack], Group]] = {
    "parte4 leader": Parte4,
    **{f"paxos {role}": partial(Paxos, role) for role in ("acceptor", "learner", "proposer", "store")},
    "chat server": ChatServer,
    "chat volume": ChatServerOnVolume,
    "chat reference": ChatReference,
}

SLIPS = [
    Slip("parte4 leader", LOST),
    Slip("parte4 leader", OLD),
    Slip("parte4 leader", FOREIGN, "the log of another group", NEW_FOLDER),
    Slip("parte4 leader", "DATA_DIR"),
    Slip("parte4 leader", "NODE_ID"),
    Slip("paxos acceptor", LOST, "does not vote", NEW_ACCEPTOR),
    Slip("paxos acceptor", OLD),  # a majority still has each write; test_paxos_outcomes.c has the other case
    Slip("paxos acceptor", FOREIGN, "the data of another cluster", NEW_ACCEPTOR),
    Slip("paxos acceptor", "DATA_DIR", "does not vote"),
    Slip("paxos acceptor", "NODE_ID", "belongs to acceptor 2"),
    Slip("paxos learner", LOST),
    Slip("paxos learner", OLD),
    Slip("paxos learner", FOREIGN, "the data of another cluster", NEW_FOLDER),
    Slip("paxos learner", "DATA_DIR"),
    Slip("paxos learner", "ACCEPTORS", "ACCEPTORS is not set"),
    Slip("paxos proposer", LOST),
    Slip("paxos proposer", OLD),
    Slip("paxos proposer", "DATA_DIR"),
    Slip("paxos proposer", "LEARNERS", "LEARNERS is not set"),
    Slip("paxos store", LOST),
    Slip("paxos store", OLD),
    Slip("paxos store", FOREIGN, "the data of another cluster", NEW_FOLDER),
    Slip("paxos store", "DATA_DIR"),
    Slip("paxos store", "LEARNERS"),
    Slip("chat server", LOST),  # test_parte5_slips.py also leaves a post at only one other server
    Slip("chat server", OLD),  # a majority still has each write; otherwise the copy must lack epoch.json
    Slip("chat server", "DATA_DIR"),
    Slip("chat server", "SERVERS", "SERVERS is not set"),
    Slip("chat server", "ACCOUNTS", "with ACCOUNTS=passwords"),
    Slip("chat volume", LOST),
    Slip("chat volume", OLD),
    Slip("chat volume", "ACCOUNTS", "with ACCOUNTS=passwords"),
    Slip("chat volume", "COORDINATION", "with COORDINATION=lease"),
    Slip("chat reference", LOST),
    Slip("chat reference", OLD),
    Slip("chat reference", "SERVERS"),
]


def copy_foreign_folder(member: str, target: Path) -> None:
    with contextlib.ExitStack() as stack:
        other = MEMBERS[member](stack)
        other.write("foreign")
        expect_at_member(other, {"foreign"})
        other.stop()
        shutil.copytree(other.folder, target)


def start_with_slip(group: Group, row: Slip) -> None:
    """The member's own folder waits beside it, as does the wrong one that the slip needs."""
    is_setting = row.slip not in (LOST, OLD, FOREIGN)
    settings = {row.slip: ""} if is_setting else {}
    if not is_setting:
        group.folder.rename(group.folder.with_name("own"))
    if row.slip in (OLD, FOREIGN):
        shutil.copytree(group.folder.with_name(row.slip), group.folder)

    with group.peer_away():
        for _ in range(2):  # each start may raise an epoch or a ballot
            group.start(**settings)
            group.stop()
        group.start(**settings)


def start_without_slip(group: Group) -> None:
    own = group.folder.with_name("own")
    if own.exists():
        shutil.rmtree(group.folder)
        own.rename(group.folder)
    with group.peer_away():
        group.start()


def expect_at_member(group: Group, keys: set[str]) -> None:
    wait_until(lambda: group.keys_at_member() == keys, group.screens)


def expect_refusal(group: Group, row: Slip) -> None:
    earlier = group.screens()
    start_with_slip(group, row)
    for words in filter(None, (row.cause, row.advice)):
        wait_until(
            lambda: group.screens().count(words) > earlier.count(words),
            lambda: f"{words} in {group.screens()}",
        )


def check_refusal(group: Group, row: Slip, keys: set[str]) -> None:
    expect_refusal(group, row)
    if not isinstance(group, Parte4):  # no follower takes over by itself
        group.write("meanwhile")
        keys.add("meanwhile")
        assert group.keys() == keys
    group.stop()
    start_without_slip(group)
    expect_at_member(group, keys)

    if row.advice:
        group.stop()
        expect_refusal(group, row)
        group.stop()
        ADVICE[row.advice](group)
        expect_at_member(group, keys)


def check(row: Slip) -> None:
    with contextlib.ExitStack() as stack:
        group = MEMBERS[row.member](stack)
        group.write("first")
        group.stop()
        shutil.copytree(group.folder, group.folder.with_name(OLD))
        if row.slip == FOREIGN:
            copy_foreign_folder(row.member, group.folder.with_name(FOREIGN))
        group.start()
        group.write("second")
        group.stop()
        keys = {"first", "second"}

        if row.cause:
            check_refusal(group, row, keys)
        else:
            start_with_slip(group, row)
            expect_at_member(group, keys)
        group.write("third")
        assert group.keys() == keys | {"third"}


def check_all(system: str, foreign: bool = False) -> None:
    """The rows with another group's folder run apart, because each needs a second group."""
    for row in SLIPS:
        if row.member.startswith(system) and (row.slip == FOREIGN) == foreign:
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


def test_no_slip_at_a_server_of_the_chat_loses_a_write() -> None:
    check_all("chat server")


def long_no_folder_of_another_group_loses_a_write() -> None:
    check_all("", foreign=True)


def long_no_slip_at_a_server_on_the_chats_volume_loses_a_write() -> None:
    check_all("chat volume")


def long_no_slip_at_the_reference_server_of_the_chat_loses_a_write() -> None:
    check_all("chat reference")


if __name__ == "__main__":
    main(sys.modules[__name__])
