#!/usr/bin/python3
"""The Compose service guide, without Docker: its steps, and then the replicas' values."""

import contextlib
import datetime
import fcntl
import json
import math
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

from group_folder import NODES, Folder, multicast, start_nodes, stop_all
from ordem import ROOT, environment_without, program, wait_until
from parte1_group import Group
from rabbitmq import shared_broker
from replica_group import Store
from tap import main

PREFIX = "cluster-store-1  | "  # Compose's longest
FILES = ["p*/tools.yml", "parte5-chat/tools.ha.yml"]
UNDER_LOAD = {"ts": "2100-01-01T00:00:00Z"}  # no second has passed since a line with this time


class Guide:
    """A running guide. A test may play its members: it then takes their locks, and writes their lines."""

    def __init__(self, folder, *arguments, **settings):
        self.folder, self.locks, self.deliveries = folder, {}, {}
        self.path = folder.path / "guide.txt"
        environment = environment_without("LOG_", "LAG_", "PORT") | folder.settings | settings
        with open(self.path, "w") as out:
            self.process = subprocess.Popen(
                [program("lab"), "guide", *arguments], env=environment, stdout=out
            )

    def __enter__(self):
        wait_until((self.folder.path / "members").exists, "the guide's start")
        return self

    def __exit__(self, *_):
        self.process.terminate()
        for lock in self.locks.values():
            lock.close()
        assert self.process.wait() == 0

    def text(self):
        return self.path.read_text()

    def ends_with(self, *lines):
        """Waits for these last lines. Two spaces stand for the gap between two columns."""

        def last_lines():
            return [re.sub(" {2,}", "  ", line.strip()) for line in self.text().splitlines()[-len(lines) :]]

        wait_until(lambda: last_lines() == list(lines), lambda: f"{lines} after {self.text()}")

    def steps(self):
        wait_until(lambda: self.text().endswith(" logs guide\n"), self.text)
        return self.text()[self.text().index("-----") :]

    def log(self, *events):
        """Appends all lines at once. Their time is past, so the guide need not wait for a silence."""
        past = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=5)
        start = {"ts": past.isoformat(), "level": "info"}
        with open(self.folder.path / "log.jsonl", "a") as file:
            file.write("".join(json.dumps(start | event, separators=(",", ":")) + "\n" for event in events))

    def start(self, *names):
        for name in names:
            self.locks[name] = open(self.folder.path / f"{name}.lock", "w")
            fcntl.lockf(self.locks[name], fcntl.LOCK_EX)
            self.deliveries[name] = 0
        self.log(*({"node": name, "event": event} for name in names for event in ("start", "ready")))

    def stop(self, name):
        self.locks.pop(name).close()

    def elect(self, name):
        self.log({"node": name, "event": "elect"}, {"node": name, "event": "clock", "state": "round"})

    def delivery(self, name, key, value):
        self.deliveries[name] += 1
        command = {"message_uuid": "1", "command_type": "SET", "key": key, "value": value}
        return {"node": name, "event": "deliver", "ordem_local": self.deliveries[name]} | command

    def deliver(self, key, *values):
        """One value for each node; with None, that node delivers nothing."""
        self.log(
            *(self.delivery(name, key, value) for name, value in zip(NODES, values) if value is not None)
        )


@contextlib.contextmanager
def played(arguments=("parte1", *NODES), **settings):
    """A guide that has printed its steps."""
    with Folder() as folder, Guide(folder, *arguments, **settings) as guide:
        members = (folder.path / "members").read_text().split()
        guide.start(*members)
        guide.elect("proposer-1" if "proposer-1" in members else "server1")
        guide.steps()
        yield guide


def arguments_by_part():
    """The guide's arguments in the Compose files."""
    texts = [path.read_text() for pattern in FILES for path in Path(ROOT).glob(pattern)]
    commands = [shlex.split(re.search(r"\bguide (p.*?)\n  \w", text, re.S)[1]) for text in texts]
    return {command[0]: command for command in commands}


def commands_in(text):
    return [line.strip() for line in text.splitlines() if line.startswith("  ")]


def commands_of(part, **settings):
    with played(arguments_by_part()[part], **settings) as guide:
        return commands_in(guide.steps())


# ---- the steps ----


def test_the_steps_of_each_part_fit_one_screen_in_both_languages():
    assert len(arguments_by_part()) == 7
    for part, arguments in arguments_by_part().items():
        screens = []
        for language in "C.UTF-8", "pt_BR.UTF-8":
            with played(arguments, LC_ALL=language, ACCOUNTS="passwords" * part.endswith("ha")) as guide:
                screens.append(guide.steps())
            rows = [math.ceil(len(PREFIX + line) / 80) for line in screens[-1].splitlines()]
            wrapped = [line for line, count in zip(screens[-1].splitlines(), rows) if count > 1]
            assert sum(rows) <= 23 and all(line.startswith("  ") for line in wrapped), screens[-1]
        assert commands_in(screens[0]) == commands_in(screens[1]) and screens[0] != screens[1]


def test_the_race_by_hand_needs_a_restart_that_keeps_the_ports():
    assert commands_of("parte3", PORTS="400") == [
        "docker compose run --rm demo",
        "docker compose run --rm compare",
        "PORTS=400 LAG_MS=3000 docker compose up",
        "docker compose run --rm prompt node1",
        "docker compose run --rm prompt node2",
        "docker compose run --rm core demo parte3 --short",
        "PORTS=400 LOG_FORMAT=short docker compose up",
        "docker compose logs guide",
    ]
    assert not [line for line in commands_of("parte1", LAG_MS="3000", LOG_FORMAT="short") if " up" in line]


def test_parte4_writes_at_the_leader_and_at_a_follower():
    assert [line.split()[-1] for line in commands_of("parte4") if "prompt" in line] == ["leader", "follower1"]


def test_paxos_names_its_page_a_follower_for_curl_and_each_new_leader():
    with played(arguments_by_part()["paxos"], PORT_PREFIX="1") as guide:
        steps = guide.steps()
        assert "http://localhost:18501\n" in steps and "curl -L localhost:18002/propose -d " in steps, steps
        assert commands_in(steps)[1:3] == ["docker stop proposer-1", "docker start proposer-1"]

        guide.stop("proposer-1")
        guide.elect("proposer-4")
        guide.ends_with("proposer-4 is the leader now. To start proposer-1 again:", "docker start proposer-1")


def test_the_chat_registers_only_where_it_has_passwords():
    session = ["login ana", "create sala", "pub sala bom dia", "docker stop chat_server1"]
    assert commands_of("parte5", ACCOUNTS="none")[1:5] == session
    assert commands_of("parte5-ha", ACCOUNTS="passwords")[1:6] == ["register ana", *session]


# ---- the replicas' values ----


# Tier: edit
def test_after_the_demo_of_parte1_the_guide_shows_what_the_nodes_hold():
    with multicast() as group, Guide(group.folder, "parte1", *NODES) as guide:
        guide.steps()
        group.race()
        guide.ends_with(
            "node1  node2  node3",
            "k1 is B  k1 is B  k1 is A",
            "k2 is C  k2 is C  k2 is not set",
            "✗ the replicas differ now",
        )


def test_replicas_differ_agree_again_and_an_old_difference_stays_visible():
    with played() as guide:
        guide.deliver("x", "1", "2", None)
        guide.ends_with("x is 1  x is 2  x is not set", "✗ the replicas differ now")
        guide.deliver("x", "2", None, "2")
        guide.ends_with("x is 2  x is 2  x is 2", "✓ the replicas agree on this key now")
        guide.deliver("y", "a", "a", "b")
        guide.ends_with("node1  node2  node3", "y is a  y is a  y is b", "✗ the replicas differ now")
        guide.deliver("z", 1, 1.0, 1)
        guide.ends_with("z is 1  z is 1  z is 1", "y is a  y is a  y is b", "✗ the replicas differ now")


def test_a_value_that_the_log_does_not_show_is_omitted():
    unknown = "? the values marked ? are unknown"
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        guide.stop("node3")
        guide.deliver("x", "2", "2")
        guide.ends_with("x is 2  x is 2  (down)", "✓ the replicas agree on this key now")

        guide.start("node3")
        guide.ends_with("x is 2  x is 2  x is not set", "✗ the replicas differ now")
        guide.log({"node": "node3", "event": "recover", "installed_seq": 2, "keys": 1})
        guide.ends_with("x is 2  x is 2  x: ?", unknown)
        guide.deliver("x", "3", "3", "3")
        guide.ends_with("x is 3  x is 3  x is 3", "✓ the replicas agree on this key now")

        guide.deliveries["node1"] += 1  # the log lacks a delivery, which may have written x
        guide.deliver("y", "4", "4", "4")
        guide.ends_with("x: ?  x is 3  x is 3", "y is 4  y is 4  y is 4", unknown)

        guide.stop("node2")
        guide.stop("node3")
        guide.deliver("y", "5")
        guide.ends_with("y is 5  (down)  (down)", "? fewer than two replicas are running")


def test_a_snapshot_has_the_values_of_its_sender_unless_that_peer_has_moved_on():
    snapshot = {"event": "recover", "installed_seq": 1, "keys": 1, "from": "node1"}
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1") | {"seq": 1}, snapshot | {"node": "node2"})
        guide.log(guide.delivery("node1", "x", "2") | {"seq": 2}, snapshot | {"node": "node3"})
        guide.ends_with("x is 2  x is 1  x: ?", "✗ the replicas differ now")


def test_of_many_keys_the_guide_shows_a_few_and_claims_nothing_about_a_forgotten_one():
    with played() as guide:
        writes = [guide.delivery(name, f"k{key}", "a") | UNDER_LOAD for key in range(4000) for name in NODES]
        guide.log(*writes, guide.delivery("node2", "k3990", "b"))
        wait_until(lambda: guide.text().endswith("differ now\n"), guide.text)
        (table,) = guide.text().split("\n\n  node1")[1:]
        assert len(table.splitlines()) == 6 and "k3990 is b" in table.splitlines()[1], table

        guide.deliver("k3990", None, "a")
        guide.ends_with("✓ the replicas agree on this key now")
        guide.deliver("k0", "b")
        guide.ends_with("k0 is b  k0: ?  k0: ?", "? the values marked ? are unknown")


def test_the_guide_is_silent_until_a_second_has_passed_without_a_write():
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "early") | UNDER_LOAD)
        time.sleep(0.5)  # part of the scenario: the guide reads that line
        guide.deliver("x", "1", "1", "1")
        guide.ends_with("✓ the replicas agree on this key now")
        assert "early" not in guide.text()


def test_the_guide_is_silent_until_the_demo_has_ended():
    with played() as guide:
        guide.start("demo")
        guide.deliver("x", "early")
        time.sleep(0.5)  # part of the scenario: the guide reads that line
        guide.deliver("x", "1", "1", "1")
        guide.stop("demo")
        guide.ends_with("✓ the replicas agree on this key now")
        assert "early" not in guide.text()


def test_keys_and_values_stay_text_and_are_compared_in_full():
    with played() as guide:
        guide.deliver("é" * 100, *("%s\x1b[2J\n" + "ã" * 500 + end for end in "aab"))
        guide.ends_with("✗ the replicas differ now")
        row = guide.text().splitlines()[-2]
        assert row.count('ééééééé… is "%s\\u') == 3 and len(PREFIX + row) <= 80, row


# ---- waiting for the group ----


def test_the_guide_prints_its_steps_only_when_all_members_are_ready():
    with Folder() as folder, Group(**folder.settings) as group, Guide(folder, "parte1", *NODES) as guide:
        group.start_many(2)
        assert guide.text() == ""
        group.start("node3")
        assert "parte1 is ready" in guide.steps()
        assert (folder.path / "members").read_text().split() == NODES


def test_the_guide_of_parte3_waits_for_the_replay_after_a_restart():
    with Folder() as folder, Store("parte3", shared_broker(), **folder.settings) as store:
        sequencer = store.start("sequencer", "sequencer")
        nodes, targets = start_nodes(store)
        folder.race("parte3", NODES, targets)
        stop_all([sequencer, *nodes])

        # The replay comes long after the node's last request for it.
        store.start("node1", NET_DELAY_MS="3000")
        store.start("sequencer", "sequencer")
        command = [program("lab"), "guide", "parte3", "sequencer", "node1"]
        with subprocess.Popen(command, env=os.environ | folder.settings, stdout=subprocess.PIPE) as guide:
            try:
                assert any(b"is ready" in line for line in guide.stdout)
                assert [event["seq"] for event in folder.events("deliver")] == [1, 2]
            finally:
                guide.terminate()


def test_the_guide_prints_its_steps_after_a_delayed_message_has_arrived():
    with Folder() as folder, Guide(folder, "parte1", *NODES) as guide:
        guide.start(*NODES[:2])
        sent = datetime.datetime.now(datetime.timezone.utc)
        guide.log(
            {"ts": sent.isoformat(), "node": "node1", "event": "fault", "fault": "delay", "delay_ms": 2000}
        )
        guide.start(NODES[2])
        guide.steps()
        assert datetime.datetime.now(datetime.timezone.utc) > sent + datetime.timedelta(seconds=2)


def test_the_guide_names_a_member_that_has_exited():
    with Folder() as folder, Group(**folder.settings) as group, Guide(folder, "parte1", *NODES) as guide:
        nodes = group.start_many(2)
        wait_until(lambda: len(folder.events("start")) == 2, "both nodes in the group's log")
        nodes[1].kill()
        guide.ends_with("docker compose up")
        assert guide.text().startswith("Exited: node2.\n")


def long_the_guide_tells_a_slow_broker_from_members_that_do_not_start():
    """The guide reports after a minute. The broker of one group is ready, but that of the other is not."""
    with Folder() as slow, Folder() as refused, contextlib.ExitStack() as stack:
        (slow.path / "rabbitmq.broker").write_text("ready\n")
        (slow.path / "rabbitmq2.broker").touch()
        (refused.path / "rabbitmq.broker").write_text("ready\n")
        for folder in slow, refused:
            command = [program("lab"), "guide", "parte2", *NODES]
            out = stack.enter_context(open(folder.path / "guide.txt", "w"))
            guide = stack.enter_context(
                subprocess.Popen(command, env=os.environ | folder.settings, stdout=out)
            )
            stack.callback(guide.terminate)

        time.sleep(55)
        wait_until(lambda: "Not running: node1" in (refused.path / "guide.txt").read_text(), "the report")
        wait_until(lambda: "waiting for RabbitMQ" in (slow.path / "guide.txt").read_text(), "the report")
        assert "Not running" not in (slow.path / "guide.txt").read_text()


if __name__ == "__main__":
    main(sys.modules[__name__])
