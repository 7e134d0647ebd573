#!/usr/bin/python3
"""Tests that each process says who leads, who is gone, and what it waits for.

TABLE has a row for each role that another process needs. The test kills that role, pauses it, or starts it
late, and reads what the survivors log. All members share one terminal in Portuguese, so each row also checks
that the files stay in English, and that the screen has no English sentence."""

import collections
import concurrent.futures
import contextlib
import fnmatch
import json
import os
import pty
import re
import signal
import subprocess
import sys
import threading
import time

from logs import read_log
from ordem import early_exit, environment_without, lab, program, scratch_folder, wait_until
from paxos import Cluster
from ports import hold_port
from rabbitmq import shared_broker
from replica_group import Relay
from tap import main

# `victims` and the keys of `says` are patterns of names, or LEADER. Each survivor that a key matches must log
# its last sentence after the fault, and the others during it. The sentences are patterns too, in which {} is
# the leader before the fault. The first one must be a warning, except for a member that is only late.
Row = collections.namedtuple("Row", "system faults victims says")
KILLED, PAUSED, LATE = "killed", "paused", "late"
GONE = (KILLED, PAUSED)
LEADER = "the leader"

NO_BROKER = "*"  # the cause depends on the moment; the line names the broker and the link
NO_MAJORITY = "cannot lead without a majority of the acceptors: no answer from acceptor-1, acceptor-2"
NEW_CLUSTER = "cannot lead yet: no answer from acceptor-3; a new cluster starts only after all its acceptors*"
NEW_LEADER = "follows *|leads*"

TABLE = [
    Row("parte2", [KILLED], "rabbitmq", {"node*": (NO_BROKER, "connect")}),
    Row("parte3", [KILLED], "rabbitmq", {"*": (NO_BROKER, "connect")}),
    Row("parte3", GONE, "sequencer", {"node*": ("no sequencer answers: *", "the sequencer answers")}),
    Row("parte4", [KILLED], "rabbitmq", {"*": (NO_BROKER, "connect")}),
    Row("parte4", GONE, "leader", {"follower*": ("no leader answers (the last was {})*", "follows {}")}),
    Row("parte4", [LATE], "leader", {"follower*": ("waiting for a leader", "follows leader")}),
    # ---- Paxos ----
    Row("paxos", GONE, "acceptor-3", {LEADER: ("has lost acceptor-3: *", "acceptor-3 answers")}),
    Row(
        "paxos",
        GONE,
        "acceptor-[12]",
        {
            LEADER: ("leads no more: no majority of the acceptors answers", NEW_LEADER),
            "proposer-*": (NO_MAJORITY, NEW_LEADER),
            "learner-*": ("no leader since proposer-*", "follows proposer-*"),
        },
    ),
    Row("paxos", [LATE], "acceptor-3", {"proposer-*": (NEW_CLUSTER, NEW_LEADER)}),
    Row(
        "paxos",
        GONE,
        LEADER,
        {
            "proposer-*": (
                "the leader, {}, is silent*",
                "leads: *",
                "has lost {}: *|waiting for {}: *",
                "{} answers",
            )
        },
    ),
    Row("paxos", GONE, "proposer-*", {"learner-*": ("no leader since {}: *", "follows proposer-*")}),
    Row("paxos", [LATE], "proposer-*", {"learner-*": ("waiting for a leader", "follows proposer-*")}),
    Row(
        "paxos",
        GONE,
        "learner-1",
        {
            LEADER: ("no learner answers: *", "a learner answers"),
            "store-*": ("all learners are silent: *", "a learner answers"),
        },
    ),
    Row("paxos", [LATE], "learner-1", {"store-*": ("waiting for a learner", "a learner answers")}),
    Row("paxos", GONE, "store-1", {"learner-*": ("has lost store-1: *", "store-1 answers")}),
    Row("paxos", [LATE], "store-1", {"learner-*": ("waiting for store-1: *", "store-1 answers")}),
    # ---- the chat; a server cannot notice a paused broker or proxy ----
    Row(
        "bully",
        GONE,
        LEADER,
        {
            "server*": ("the primary, {}, is silent: *", "accepts writes now", "follows {}"),
            "reference": ("{} counts as dead", "{} is alive"),
        },
    ),
    Row(
        "majority",
        GONE,
        LEADER,
        {
            "server*": (
                "the primary, {}, is silent: *",
                "*must wait until a majority*",
                "follows *|*writes now",
            )
        },
    ),
    Row("bully", GONE, "server2", {LEADER: ("the backup server2 is silent", "server2 answers")}),
    Row(
        "bully",
        [LATE],
        "server2",
        {
            "server1": ("accepts no writes yet: waiting for server2", "accepts writes now"),
            "reference": ("waiting for server2", "server2 is alive"),
        },
    ),
    Row("bully", [KILLED], "server*", {"[bp]ro*": ("no server is connected: *", "a server answers")}),
    Row("bully", [LATE], "server*", {"[bp]ro*": ("waiting for a server", "a server answers")}),
    Row("bully", GONE, "reference", {"server*": ("the reference server is silent*", "*server answers")}),
    Row("bully", [LATE], "reference", {"server*": ("waiting for the reference server", "*server answers")}),
    Row("bully", [KILLED], "broker", {"server*": ("the broker is gone: *", "the broker answers")}),
    Row("bully", [LATE], "broker", {"server*": ("waiting for the broker", "the broker answers")}),
    Row("bully", [KILLED], "proxy", {"server*": ("the proxy is gone: *", "the proxy answers")}),
    Row("bully", [LATE], "proxy", {"server*": ("waiting for the proxy", "the proxy answers")}),
    Row(
        "lease",
        GONE,
        LEADER,
        {"server*": ("the leader, {}, does not renew*", "is elected", "accepts writes now")},
    ),
    Row("lease", [KILLED], "broker", {LEADER: ("the broker is gone: *", "the broker answers|follows *")}),
    Row("lease", [KILLED], "proxy", {"server*": ("the proxy is gone: *", "the proxy answers")}),
]


# ---- the systems ----


def store_members(group, part, **roles):
    relay = group.stack.enter_context(Relay(shared_broker()))
    group.relay = relay
    group.settings |= {"AMQP_URL": relay.url, "RPC_PORT": "0", "QUEUE_SUFFIX": os.path.basename(group.folder)}
    return {name: (part, role, {"NODE_ID": name}) for name, role in roles.items()}


def paxos_members(group):
    members = {}
    for role, count in {"acceptor": 3, "store": 1, "learner": 1, "proposer": 2}.items():
        ports = [group.port() for _ in range(count)]
        group.settings[f"{role.upper()}S"] = ",".join(f"127.0.0.1:{port}" for port in ports)
        for number, port in enumerate(ports, 1):
            members[f"{role}-{number}"] = ("paxos", role, {"NODE_ID": str(number), "PORT": port})
    group.settings |= {"USE_CLUSTER_STORE": "true"}
    return members


def chat_members(group, coordination, **settings):
    members = {}
    for role in ("broker", "proxy"):
        port = group.port()
        group.settings[role.upper()] = f"127.0.0.1:{port}"
        members[role] = ("parte5", role, {"CLIENTS_PORT": "0", "SERVERS_PORT": port})
    group.settings |= {"COORDINATION": coordination} | settings
    if coordination == "bully":
        port = group.port()
        members["reference"] = ("parte5", "reference", {"REFERENCE_PORT": port})
        group.settings["REFERENCE"] = f"127.0.0.1:{port}"
        group.settings["SERVERS"] = ",".join(f"server{i}=127.0.0.1:{group.port()}" for i in (1, 2))
    else:  # without SERVERS, only the lock has the leader's name
        group.settings["DATA_DIR"] = os.path.join(group.folder, "volume")
    return members | {name: ("parte5", "server", {"NODE_ID": name}) for name in ("server1", "server2")}


# The members of each system, and the sentences that show that it has started.
SYSTEMS = {
    "parte2": (lambda group: store_members(group, "parte2", node1="node"), {}),
    "parte3": (lambda group: store_members(group, "parte3", sequencer="sequencer", node1="node"), {}),
    "parte4": (
        lambda group: store_members(group, "parte4", leader="leader", follower1="follower"),
        {"leader": "leads, and accepts SET", "follower1": "follows leader"},
    ),
    "paxos": (
        paxos_members,
        {"proposer-*": NEW_LEADER, "learner-1": "follows *", "store-1": "synchronised*"},
    ),
    "majority": (
        lambda group: chat_members(group, "bully"),
        {"server1": "accepts writes now", "server2": "follows server1"},
    ),
    "bully": (  # without a majority, one of its two servers can lead alone
        lambda group: chat_members(group, "bully", QUORUM="none"),
        {"server1": "accepts writes now", "server2": "follows server1", "reference": "server2 is alive"},
    ),
    "lease": (lambda group: chat_members(group, "lease"), {"server*": "accepts writes now|follows server?"}),
}


def sentences_of(event):
    """A line without a sentence, such as that of a new connection to RabbitMQ, is known by its event."""
    return [event[key] for key in ("message", "reason") if " " in event.get(key, "")] or [event["event"]]


class Group:
    """The processes of one system, with the default timeouts. They share one terminal."""

    def __init__(self, stack, system):
        self.stack = stack
        self.folder = stack.enter_context(scratch_folder())
        self.settings = {"LC_ALL": "pt_BR.UTF-8", "NO_COLOR": "1"}
        self.relay = None
        self.members = SYSTEMS[system][0](self)
        self.processes = {}
        self.read_to = collections.Counter()  # by member: the events that came before the current step

        self.screen = bytearray()
        reader, self.terminal = pty.openpty()
        self.reading = threading.Thread(target=self._read_screen, args=(reader,), daemon=True)
        self.reading.start()
        stack.callback(self._close)

    def _read_screen(self, reader):
        with open(reader, "rb", buffering=0) as file, contextlib.suppress(OSError):
            while piece := file.read(65536):
                self.screen += piece

    def _close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
        os.close(self.terminal)
        self.reading.join()

    def port(self):
        return str(self.stack.enter_context(hold_port()).getsockname()[1])

    def start(self, name):
        part, role, own = self.members[name]
        path = os.path.join(self.folder, name)
        files = {"LOG_FILE": path + ".jsonl", "DATA_DIR": path}
        self.processes[name] = subprocess.Popen(
            [program(part), role],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=self.terminal,
            env=environment_without("NET_", "LOG_", "AMQP_") | files | self.settings | own,
        )

    def events(self, name):
        return read_log(os.path.join(self.folder, name + ".jsonl"))

    def begin_step(self):
        self.read_to = collections.Counter({name: len(self.events(name)) for name in self.members})

    def wait_for(self, name, sentence):
        """Waits for a line of the current step, and returns it."""

        def find():
            if self.processes[name].poll() is not None:
                raise early_exit(name, self.processes[name], str(self.events(name)[-3:]))
            for event in self.events(name)[self.read_to[name] :]:
                for pattern in sentence.split("|"):
                    if fnmatch.filter(sentences_of(event), pattern):
                        return event
            return None

        return wait_until(find, lambda: f"{name}: {sentence}\n{self.screen.decode()}")

    def leader(self):
        """Returns the member with the highest election, or None."""
        won = [
            (event["epoch"], name)
            for name in self.members
            for event in self.events(name)
            if event["event"] == "elect" and event.get("state", "leads") == "leads"
        ]
        return max(won)[1] if won else None


# ---- one row ----


def let_members_meet(group, system):
    """A member that no peer has reached would be awaited, and not lost. A first contact in good time is not
    logged, so the members get a moment to exchange their regular messages."""
    for name in group.members:
        group.wait_for(name, "ready|numbers the commands*")
    for pattern, sentence in SYSTEMS[system][1].items():
        for name in fnmatch.filter(group.members, pattern):
            group.wait_for(name, sentence)
    time.sleep(2)


def apply_fault(group, fault, victims):
    if victims == ["rabbitmq"]:
        group.relay.cut()
        return
    for name in victims:
        group.processes[name].send_signal(signal.SIGKILL if fault == KILLED else signal.SIGSTOP)


def end_fault(group, fault, victims):
    if victims == ["rabbitmq"]:
        group.relay.restore()
        return
    for name in victims:
        if fault == PAUSED:
            group.processes[name].send_signal(signal.SIGCONT)
        else:
            if fault == KILLED:
                group.processes[name].wait()
            group.start(name)


def check_said_once(group, name, line):
    """Only the link to RabbitMQ repeats a failed attempt in its file."""
    same = [
        event for event in group.events(name)[group.read_to[name] :] if event | {"ts": line["ts"]} == line
    ]
    assert len(same) == 1 or "broker" in line, same


def check_languages(group):
    english = re.compile(r"(?<!=)\b(the|is|has|of|for|and|answers?|follows|cannot|waiting)\b")
    mixed = [line for line in group.screen.decode(errors="replace").splitlines() if english.search(line)]
    assert group.screen and not mixed, mixed
    for name in group.members:
        assert json.dumps(group.events(name), ensure_ascii=False).isascii(), group.events(name)


def check_row(row, fault):
    with contextlib.ExitStack() as stack:
        group = Group(stack, row.system)
        late = fnmatch.filter(group.members, row.victims) if fault == LATE else []
        for name in group.members:
            if name not in late:
                group.start(name)
        if not late:
            let_members_meet(group, row.system)
            group.begin_step()
        leader = group.leader()

        def names_of(pattern):
            return [leader] if pattern == LEADER else fnmatch.filter(group.members, pattern) or [pattern]

        victims = names_of(row.victims)
        expected = [
            (name, [sentence.format(leader, leader) for sentence in sentences])
            for pattern, sentences in row.says.items()
            for name in names_of(pattern)
            if name not in victims
        ]
        assert expected, row
        if not late:
            apply_fault(group, fault, victims)

        lines = [(name, [group.wait_for(name, each) for each in during]) for name, (*during, _) in expected]
        for name, (first, *_) in lines:
            assert first["level"] == ("info" if late else "warning"), first
            check_said_once(group, name, first)
        for name, (first, *_) in lines:
            group.read_to[name] = group.events(name).index(first) + 1
        end_fault(group, fault, victims)
        for name, (*_, last) in expected:
            assert group.wait_for(name, last)["level"] == "info"
        check_languages(group)


def check_rows(*faults):
    """The rows mostly wait for timeouts, so a few run at once."""
    cases = [(row, fault) for row in TABLE for fault in row.faults if fault in faults]
    shared_broker()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for case, result in [(case, pool.submit(check_row, *case)) for case in cases]:
            if result.exception() is not None:
                print(f"# {case[0].system}: {case[0].victims} {case[1]}")
                raise result.exception()


def test_the_survivors_name_each_killed_role():
    check_rows(KILLED)


def test_a_role_that_has_not_started_is_awaited():
    check_rows(LATE)


def long_the_survivors_name_each_paused_role():
    check_rows(PAUSED)


# ---- repeats ----


def test_a_shared_screen_shows_a_partition_once_and_keeps_what_the_judge_needs():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        faults = os.path.join(cluster.folder, "faults.json")
        cluster.settings |= {"LAB_GROUP_DIR": cluster.folder, "NET_FAULTS_FILE": faults}
        cluster.start().write("x", 1)
        proposer, learner = cluster.proposers[0], cluster.learners[0]
        wait_until(lambda: learner.events("deliver"), learner.screen)
        with open(faults + ".new", "w", encoding="utf-8") as file:
            json.dump({"NET_PARTITION": "proposer-1|acceptor-1,learner-1"}, file)
        os.replace(faults + ".new", faults)

        def dropped():
            return [event for event in proposer.events("fault") if event.get("fault") == "partition"]

        wait_until(lambda: len(dropped()) > 3 and "fault   settings" in learner.screen(), proposer.screen)
        assert "fault   settings" not in proposer.screen(), proposer.screen()
        for member in cluster.all():
            member.stop()
        screen = proposer.screen()
        assert screen.count("fault   partition") == 1, screen
        assert "partition=proposer-1|acceptor-1,learner-1" in screen.split("leaving")[0], screen

        def verdicts(paths):
            found = json.loads(lab("compare", "--json", *paths)[1])["verdicts"]
            return {name: verdict["outcome"] for name, verdict in found.items()}

        of_screens = verdicts([member.screen_path for member in cluster.all()])
        assert of_screens == verdicts([member.log_path for member in cluster.all()]), of_screens
        assert "holds" in of_screens.values(), of_screens


if __name__ == "__main__":
    main(sys.modules[__name__])
