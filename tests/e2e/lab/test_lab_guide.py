#!/usr/bin/python3
"""The Compose service guide, without Docker: its steps, and then what the replicas deliver."""

import contextlib
import datetime
import fcntl
import json
import math
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

from group_folder import NODES, Folder, multicast, start_nodes, stop_all
from ordem import ROOT, environment_without, lab, program, wait_until
from parte1_group import Group
from rabbitmq import shared_broker
from replica_group import Store
from repository_copy import copied_repository, type_in
from tap import main

PREFIX = "cluster-store-1  | "  # Compose's longest
FILES = ["p*/tools.yml", "parte5-chat/tools.ha.yml"]
UNDER_LOAD = {"ts": "2100-01-01T00:00:00Z"}  # no second has passed since a line with this time
AGREE = "✓ the replicas agree on x"
DIFFER = "✗ the replicas differ on x: same writes, different orders"
CANNOT_TELL = "? the log cannot tell about x: SET it again to compare"
MORE_KEYS = "(more keys are not shown: see the members' lines above)"
MORE_STEPS = "(for the other steps, see the members' lines above)"
CHAT = ("parte5", "broker", "server1", "server2", "server3")


class Guide:
    """A running guide. A test may play its members: it then takes their locks, and writes their lines."""

    def __init__(self, folder, *arguments, lab_path=None, **settings):
        self.folder, self.locks, self.deliveries = folder, {}, {}
        self.path = folder.path / "guide.txt"
        environment = environment_without("LOG_", "LAG_", "PORT") | folder.settings | settings
        with open(self.path, "w") as out:
            self.process = subprocess.Popen(
                [lab_path or program("lab"), "guide", *arguments], env=environment, stdout=out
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
        wait_until(lambda: self.text().endswith(" cat steps\n"), self.text)
        return self.text()[self.text().index("-----") :]

    def last_table(self):
        return self.text().split("\n\n")[-1]

    def has_read_all(self):
        path = self.folder.path / "log.jsonl"
        files = [file for file in Path(f"/proc/{self.process.pid}/fd").iterdir() if file.resolve() == path]
        positions = [(file.parent.parent / "fdinfo" / file.name).read_text().split()[1] for file in files]
        return str(path.stat().st_size) in positions

    def await_reaction(self):
        """The guide reads, prints and reads again. So it has reacted once it has read later lines."""
        for _ in range(3):
            self.log({"node": "test", "event": "note"})
            wait_until(self.has_read_all, "the guide to read the log")

    def log(self, *events, name="log.jsonl"):
        """Appends all lines at once. Their time is past, so the guide need not wait for a silence."""
        past = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=5)
        start = {"ts": past.isoformat(), "level": "info"}
        with open(self.folder.path / name, "a") as file:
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
        self.log(
            {"node": name, "event": "elect", "state": "leads"},
            {"node": name, "event": "clock", "state": "round", "level": "debug"},
        )

    def delivery(self, name, key, value, **fields):
        """The key and the value identify the write, unless `fields` has its message_uuid."""
        self.deliveries[name] += 1
        return self.step(name, "deliver", key, value, ordem_local=self.deliveries[name], **fields)

    def step(self, name, event, key, value, **fields):
        """A line about that write."""
        command = {"message_uuid": f"{key}-{value}"[-40:], "command_type": "SET", "key": key, "value": value}
        return {"node": name, "event": event} | command | fields

    def deliver(self, key, *orders):
        """Each node delivers the values of its list, or the characters of its string."""
        self.log(*(self.delivery(name, key, value) for name, order in zip(NODES, orders) for value in order))

    def post(self, seq, servers, is_replay=False, **fields):
        """The first server is the primary, unless the servers only catch up on the post."""
        post = {"command_type": "publish", "sender_id": "ana", "key": "sala", "seq": seq, "epoch": 1} | fields
        post["message_uuid"] = f"post-{seq}"
        deliveries = [{"node": f"server{number}", "event": "deliver"} | post for number in reversed(servers)]
        sends = [] if is_replay else [{"node": f"server{servers[0]}", "event": "send"} | post]
        self.log(*deliveries, *sends)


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


def agree(key):
    return f"✓ the replicas agree on {key}"


def race_of_parte3(guide, names=NODES):
    """The lines of the guide's race: node2 gets its own write, #2, while the lag delays #1."""
    one, two = ("x", "1"), ("x", "2")
    lines = [guide.step("sequencer", "send", *one, seq=1), guide.step("sequencer", "send", *two, seq=2)]
    lines += [guide.step("node2", "fault", *one, seq=1, fault="delay", delay_ms=3000)]
    lines += [guide.step("node2", event, *two, seq=2) for event in ("receive", "hold")]
    return lines + [guide.delivery(name, "x", value, seq=int(value)) for name in names for value in "12"]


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


def test_the_race_by_hand_needs_no_restart():
    assert commands_of("parte3", PORTS="400") == [
        "docker compose run --rm demo",
        "docker compose run --rm compare",
        "docker compose exec guide lab lag 3000",
        "docker compose run --rm prompt node1",
        "docker compose run --rm prompt node2",
        "docker compose -f short.yml up",
        "docker compose exec guide cat steps",
    ]
    assert not [line for line in commands_of("parte1", LAG_MS="3000") if " lag " in line]


def test_each_parts_page_gives_the_guides_recipe():
    for page in Path(ROOT).glob("parte*/README*.md"):
        part = page.parent.name.split("-")[0]
        block = re.search(rf"^make {part} && docker compose up\n(.*?)```", page.read_text(), re.S | re.M)
        recipe = [line for line in commands_of(part) if re.search(" (lag|prompt)", line)]
        assert block[1].splitlines() == recipe, page


def test_no_step_composes_the_users_up_command():
    for part in arguments_by_part():
        commands = commands_of(part, ACCOUNTS="passwords")
        assert {line for line in commands if " up" in line} <= {"docker compose -f short.yml up"}


def test_lab_lag_lets_typed_writes_race_and_keeps_the_other_faults():
    def delivered():
        return [
            (line["node"], line["value"]) for line in group.folder.events("deliver") if line["key"] == "x"
        ]

    def delaying(key):
        return sorted(line["node"] for line in group.folder.events("fault") if line.get("key") == key)

    def all_have_read_the_file():
        for fifo in group.fifos:
            Path(fifo).write_text("SET probe 1\n")
        return set(delaying("probe")) == set(NODES)

    with multicast() as group:
        group.folder.faults.write_text('{"NET_SEED": 18446744073709551615, "LAG_MS": 0}')
        status, out, _ = lab("lag", "60000", **group.folder.settings)
        assert status == 0 and "60000 ms late" in out
        assert json.loads(group.folder.faults.read_text()) == {"NET_SEED": 2**64 - 1, "LAG_MS": 60000}
        wait_until(all_have_read_the_file, "the lag at each node")

        for fifo, value in zip(group.fifos, "12"):
            Path(fifo).write_text(f"SET x {value}\n")
        wait_until(lambda: len(delaying("x")) == 4 and len(delivered()) == 2, delivered)
        assert sorted(delivered()) == [("node1", "1"), ("node2", "2")]

        assert lab("lag", "0", **group.folder.settings)[:2] == (0, "The lag has ended.\n")
        wait_until(lambda: len(delivered()) == 6, delivered)
        assert dict(delivered())["node1"] == "2" and dict(delivered())["node2"] == "1"


def test_lab_lag_says_why_it_changes_nothing():
    def refusal(*arguments):
        status, _, errors = lab("lag", *arguments, **guide.folder.settings)
        assert status == 2 and not guide.folder.faults.exists()
        return errors

    with played() as guide:
        assert "usage: " in refusal()
        assert "in milliseconds" in refusal("3s") and "at most 60000" in refusal("60001")
        guide.start("demo")
        assert "a demo is running" in refusal("3000")
        guide.log({"node": "proposer-1", "event": "start", "part": "paxos"})
        assert "LAG_MS has no effect" in refusal("3000")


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
        saved = guide.folder.path / "steps"
        wait_until(lambda: "proposer-4 is the leader now" in saved.read_text(), saved.read_text)


def test_the_latest_curl_goes_to_a_proposer_that_runs_and_does_not_lead():
    def ports():
        saved = (guide.folder.path / "steps").read_text()
        return [re.findall(r"localhost:(\d+)/propose", text)[-1:] for text in (guide.text(), saved)]

    with played(arguments_by_part()["paxos"]) as guide:
        guide.elect("proposer-2")
        wait_until(lambda: ports() == [["8001"]] * 2, guide.text)
        guide.stop("proposer-1")
        wait_until(lambda: ports() == [["8003"]] * 2, guide.text)
        for number in 3, 4, 5:
            guide.stop(f"proposer-{number}")
        wait_until(lambda: ports() == [["8002"]] * 2, guide.text)


def test_an_interface_in_the_port_prefix_is_no_part_of_a_port():
    assert commands_of("paxos", PORT_PREFIX="127.0.0.1:1")[0].startswith("curl -L localhost:18002/")


def test_the_last_command_shows_the_steps_alone():
    with played() as guide:
        steps = guide.steps()
        guide.deliver("x", "1", "1", "1")
        guide.ends_with(AGREE)
        assert (guide.folder.path / steps.split()[-1]).read_text() == steps


def test_each_write_by_curl_has_its_own_id():
    (command,) = [line for line in commands_of("paxos") if line.startswith("curl ")]
    for page in "README.md", "README.pt-BR.md":
        assert command in (Path(ROOT) / "paxos" / page).read_text()
    script = f'RANDOM=1; date() {{ echo 7; }}; curl() {{ echo "$4"; }}; {command}; {command}'
    first, second = map(json.loads, subprocess.check_output(["bash", "-c", script]).splitlines())
    assert (first["clientId"], first["timestamp"]) != (second["clientId"], second["timestamp"])


def test_the_chat_registers_only_where_it_has_passwords():
    session = ["login ana", "create sala", "pub sala bom dia", "docker stop chat_server1"]
    assert commands_of("parte5", ACCOUNTS="none")[1:5] == session
    assert commands_of("parte5-ha", ACCOUNTS="passwords")[1:6] == ["register ana", *session]


# ---- what the replicas deliver ----


# Tier: edit
def test_after_the_demo_of_parte1_the_guide_shows_the_order_and_the_loss():
    with multicast() as group, Guide(group.folder, "parte1", *NODES) as guide:
        guide.steps()
        group.race()
        guide.ends_with(
            "node1  node2  node3",
            "deliver k1 = A  deliver k1 = A  deliver k1 = B",
            "deliver k1 = B  deliver k1 = B  deliver k1 = A",
            "deliver k2 = C  deliver k2 = C",
            "k1 is B  k1 is B  k1 is A",
            "k2 is C  k2 is C  k2 is not set",
            DIFFER.replace(" x:", " k1:"),
            "… node3 has not delivered k2 = C",
        )


def test_a_late_replica_is_named_until_it_delivers():
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "1", seq=1) for name in NODES))
        guide.log(*(guide.delivery(name, "x", "2", seq=2) for name in NODES[:2]))
        first_rows = "node1  node2  node3", "  ".join(["deliver #1 x = 1"] * 3)
        second = "deliver #2 x = 2"
        guide.ends_with(
            *first_rows, f"{second}  {second}", "x is 2  x is 2  x is 1", "… node3 has not delivered x = 2"
        )
        guide.log(guide.delivery("node3", "x", "2", seq=2))
        guide.ends_with(*first_rows, f"{second}  {second}  {second}", "x is 2  x is 2  x is 2", AGREE)


def test_a_race_gets_its_cross_only_when_two_replicas_have_both_writes():
    with played() as guide:
        guide.deliver("x", "1", "2")
        guide.ends_with("x is 1  x is 2  x is not set", "… node1, node3 have not delivered x = 2")
        guide.deliver("x", "", "1", "1")  # the values are equal, but x = 2 is still on its way
        guide.ends_with("… node1, node3 have not delivered x = 2")
        guide.deliver("x", "2", "", "2")
        guide.ends_with("x is 2  x is 1  x is 2", DIFFER)

        spellings = zip(NODES, (1, 1.0, 1))
        guide.log(*(guide.delivery(name, "y", one, message_uuid="y") for name, one in spellings))
        guide.ends_with("x is 2  x is 1  x is 2", "y is 1  y is 1  y is 1", DIFFER, agree("y"))
        guide.deliver("x", "3", "3", "3")
        guide.ends_with("x is 3  x is 3  x is 3", AGREE)


def test_the_readme_shows_the_tables_of_parte1_and_parte3():
    def cells(rows):
        return [re.split(" {2,}", row.strip()) for row in rows if row.strip()]

    for page, language in ("README.md", "C.UTF-8"), ("README.pt-BR.md", "pt_BR.UTF-8"):
        block = re.search(r"```text\n.*?\n(.*?)```", (Path(ROOT) / page).read_text(), re.S)[1]
        parte1, parte3 = zip(*(row.split("│") for row in block.splitlines()))
        for shown in parte1, parte3:
            with played(("parte1", *NODES[:2]), LC_ALL=language) as guide:
                if shown is parte1:
                    guide.deliver("x", "12", "21")
                else:
                    guide.log(*race_of_parte3(guide, NODES[:2]))
                wait_until(lambda: cells(guide.last_table().splitlines()) == cells(shown), guide.text)


def test_parte3_shows_the_hold_and_names_only_the_causes_that_it_saw():
    steps = [
        "deliver #1 x = 1  hold  #2 x = 2  deliver #1 x = 1",
        "deliver #2 x = 2  deliver #1 x = 1  deliver #2 x = 2",
        "deliver #2 x = 2",
        "x is 2  x is 2  x is 2",
    ]
    numbered = "sequencer numbered the writes"
    with played() as guide:
        guide.log(*race_of_parte3(guide))
        guide.ends_with(*steps, numbered, "the simulated network delayed #1, so node2 held #2 back", AGREE)
    with played() as guide:
        guide.log(*(line for line in race_of_parte3(guide) if line["event"] != "fault"))
        guide.ends_with(*steps, numbered, AGREE)
    with played() as guide:  # #1 has left the simulated network, and a second process has numbered a write
        lines = race_of_parte3(guide)
        lines[1]["node"] = "node2"
        guide.log(*lines[:3], guide.step("node2", "receive", "x", "1", seq=1), *lines[3:])
        guide.ends_with(*steps, AGREE)


def test_a_discarded_write_is_not_late():
    with played() as guide:
        guide.deliver("x", "1", "2", "1")
        guide.log(*(guide.step(name, "discard", "x", value) for name, value in zip(NODES, "212")))
        discards = "discard x = 2  discard x = 1  discard x = 2"
        guide.ends_with(discards, "x is 1  x is 2  x is 1", "✗ the replicas differ on x")
    with played() as guide:
        guide.deliver("x", "1", "21", "1")
        guide.log(*(guide.step(name, "discard", "x", "2") for name in ("node1", "node3")))
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)


def test_two_writes_with_one_number_get_a_cross():
    """Two processes number the writes. Each node delivers one #1, and discards the other."""
    with played() as guide:
        for name, (first, second) in zip(NODES, ("12", "21", "12")):
            guide.log(guide.delivery(name, "x", first, seq=1))
            guide.log(guide.step(name, "discard", "x", second, seq=1))
        guide.ends_with("x is 1  x is 2  x is 1", "✗ the replicas differ on x")


def test_a_write_that_only_one_side_has_discarded_differs_for_now():
    """Go-back-N delivers a later copy. A rule that drops the write has the same log until then."""
    for_now = "… x differs for now: node2 has discarded x = 2"
    with played() as guide:
        guide.deliver("x", "12", "", "12")
        guide.log(guide.step("node2", "discard", "x", "2"))
        guide.ends_with("x is 2  x is not set  x is 2", for_now)
        guide.deliver("x", "", "1")
        guide.log(*(guide.delivery(name, f"k{key}", "a") for key in range(70) for name in NODES))
        guide.ends_with(for_now, *(agree(f"k{key}") for key in range(67, 70)))
        guide.deliver("x", "", "2")
        guide.ends_with("x is 2  x is 2  x is 2", AGREE)

        guide.deliver("x", "3")
        guide.log(*(guide.step(name, "discard", "x", "3") for name in NODES[1:]))
        guide.ends_with("… x differs for now: node2, node3 have discarded x = 3")


def test_a_replica_that_discards_an_older_write_is_not_blamed_for_a_late_one():
    with played() as guide:
        guide.deliver("x", "2", "1", "2")
        guide.log(*(guide.step(name, "discard", "x", "1") for name in ("node1", "node3")))
        guide.ends_with("x is 2  x is 1  x is 2", "… node2 has not delivered x = 2")


def test_the_copies_of_a_relay_or_a_retry_get_no_row_and_do_not_delay_the_table():
    with played() as guide:
        orders = zip(NODES, ("12", "21", "12"))
        deliveries = [guide.delivery(name, "x", value) for name, order in orders for value in order]
        copies = [guide.step(name, "discard", "x", value) | UNDER_LOAD for name in NODES for value in "12"]
        guide.log(*deliveries, *copies * 4)
        guide.ends_with(
            "node1  node2  node3",
            "deliver x = 1  deliver x = 2  deliver x = 1",
            "deliver x = 2  deliver x = 1  deliver x = 2",
            "x is 2  x is 1  x is 2",
            DIFFER,
        )


def test_the_discard_of_a_second_form_counts_if_another_replica_holds_that_form():
    with played() as guide:
        discards = [guide.step(name, "discard", "x", "1") for name in NODES[1:]]
        guide.log(*discards, guide.delivery("node1", "x", "1", stamp=[1]))
        guide.ends_with("… node2, node3 have not delivered x = 1")
        guide.log(guide.step("node2", "discard", "x", "1", stamp=[1]))
        guide.ends_with("… x differs for now: node2 has discarded x = 1")


def test_the_discard_of_another_form_of_a_write_is_no_divergence():
    """node1 numbers the writes, and the other nodes discard each copy that has no number yet."""
    for number in {"seq": 1}, {"stamp": [1]}:
        with played() as guide:
            discards = [guide.step(name, "discard", "x", "1") for name in NODES[1:]]
            guide.log(*discards, guide.delivery("node1", "x", "1", **number))
            guide.ends_with("… node2, node3 have not delivered x = 1")
            guide.log(*(guide.delivery(name, "x", "1", **number) for name in NODES[1:]))
            guide.ends_with(AGREE)


def test_a_late_third_replica_does_not_hide_the_different_orders():
    with played() as guide:
        guide.deliver("x", "12", "21")
        guide.ends_with("x is 2  x is 1  x is not set", DIFFER)


def race_del_against_set(guide):
    def remove(name):
        line = guide.delivery(name, "x", None, command_type="DEL")
        del line["value"]
        return line

    guide.log(
        *(guide.delivery("node1", "x", "1"), remove("node1")),
        *(remove("node2"), guide.delivery("node2", "x", "1")),
        *(guide.delivery("node3", "x", "1"), remove("node3")),
    )


def test_a_command_of_unknown_effect_is_shown_and_gets_no_verdict():
    with played() as guide:
        race_del_against_set(guide)
        values = "x: unknown effect  x is 1  x: unknown effect"
        guide.ends_with("deliver DEL x  deliver x = 1  deliver DEL x", values, CANNOT_TELL)
        guide.deliver("x", "2", "2", "2")
        guide.ends_with(AGREE)


# No sanitizer: it builds the ordinary programs.
def long_the_table_follows_the_traits_of_a_new_command():
    """The first steps of the recipe for DEL in docs/extending.md."""
    traits = re.search(r'`(\{"DEL".*?\})`', Path(ROOT, "docs/extending.md").read_text())[1]
    additions = {
        "common/message.h": ("    COMMAND_RULE,", "COMMAND_DEL,"),
        "common/message.c": (
            "    case COMMAND_GET:",
            f"case COMMAND_DEL: return (struct command_traits){traits};",
        ),
        "common/kv_store.c": ("    case COMMAND_GET:", "case COMMAND_DEL:"),
    }
    with copied_repository() as folder:
        for name, (place, addition) in additions.items():
            path = Path(folder, name)
            text = path.read_text().replace(place, addition + place, 1)
            path.unlink()
            path.write_text(text)
        status, output = type_in(folder, "make build/group/lab")
        assert status == 0, output
        with played(lab_path=f"{folder}/build/group/lab") as guide:
            race_del_against_set(guide)
            guide.ends_with("x is not set  x is 1  x is not set", DIFFER)


def test_a_process_without_a_column_is_named_beside_its_writes():
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)
        guide.log(guide.step("short", "deliver", "x", "1", ordem_local=1))
        guide.ends_with("short also delivered, but is not compared", AGREE)
        guide.deliver("y", "1", "1", "1")
        guide.ends_with("y is 1  y is 1  y is 1", agree("y"))

        guide.log(*(guide.step(f"n{number}", "deliver", "y", "1", ordem_local=1) for number in range(9)))
        wait_until(
            lambda: "n0, n1, n2, n3, n4, n5, … also delivered, but are not" in guide.text(), guide.text
        )


def test_a_write_is_known_by_its_id():
    with played() as guide:
        guide.deliver("x", "12", "12", "12")
        guide.log(*(guide.delivery(name, "x", "1", message_uuid="third") for name in NODES[:2]))
        guide.ends_with("x is 1  x is 1  x is 2", "… node3 has not delivered the latest x = 1")


def test_of_two_equal_writes_the_line_names_the_one_that_is_lacking():
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1", message_uuid="first"))
        guide.deliver("x", "1", "1", "1")
        guide.log(guide.delivery("node2", "x", "1", message_uuid="first"))
        guide.ends_with("x is 1  x is 1  x is 1", "… node3 has not delivered an earlier x = 1")


def test_a_string_differs_from_the_number_that_it_spells():
    with played() as guide:
        orders = zip(NODES, (["1", 1], [1, "1"], ["1", 1]))
        guide.log(*(guide.delivery(name, "x", value) for name, order in orders for value in order))
        guide.deliver("y", [1], [1], [1])
        guide.deliver("z", "1", "1", "1")
        guide.ends_with(
            'x is 1  x is "1"  x is 1',
            "y is 1  y is 1  y is 1",
            "z is 1  z is 1  z is 1",
            DIFFER,
            agree("y"),
            agree("z"),
        )


def test_a_repeated_delivery_is_not_called_another_order():
    with played() as guide:
        guide.deliver("x", "12", "121", "122")
        guide.ends_with(
            "deliver x = 1  deliver x = 2", "x is 2  x is 1  x is 2", "✗ the replicas differ on x"
        )
    with played() as guide:
        guide.deliver("x", "122", "211", "12")
        guide.ends_with("x is 2  x is 1  x is 2", DIFFER)
    with played() as guide:  # node2's first x = 1 has no row
        guide.deliver("x", "12345678", "123456781", "12345678")
        guide.ends_with("x is 8  x is 1  x is 8", MORE_STEPS, "✗ the replicas differ on x")


def test_of_two_late_replicas_the_one_with_the_stale_value_is_named():
    with played() as guide:
        guide.deliver("x", "12", "2", "1")
        guide.ends_with("x is 2  x is 2  x is 1", "… node3 has not delivered x = 2")


def test_a_lost_write_stays_until_a_later_one_replaces_it_everywhere():
    with played() as guide:
        guide.deliver("x", "1", "1")
        guide.ends_with("… node3 has not delivered x = 1")
        guide.deliver("y", "a", "a", "a")
        guide.ends_with("y is a  y is a  y is a", "… node3 has not delivered x = 1", agree("y"))
        guide.deliver("x", "2", "2", "2")  # a rule that ignores older writes has the same log
        guide.ends_with("x is 2  x is 2  x is 2", AGREE)


def test_the_keys_share_the_rows_and_omitted_steps_get_a_mark():
    with played() as guide:
        guide.deliver("x", "12", "21", "12")
        guide.deliver("y", "123456789", "123456789", "123456")
        guide.ends_with(
            "node1  node2  node3",
            "(3 more steps)  (3 more steps)  deliver x = 1",
            "deliver x = 1  deliver x = 2  deliver x = 2",
            "deliver x = 2  deliver x = 1  deliver y = 1",
            *(f"deliver y = {n}  deliver y = {n}  deliver y = {n - 2}" for n in range(4, 9)),
            "deliver y = 9  deliver y = 9",
            "x is 2  x is 1  x is 2",
            "y is 9  y is 9  y is 6",
            MORE_STEPS,
            DIFFER,
            "… node3 has not delivered y = 9",
        )


def test_the_order_is_named_as_the_cause_only_if_the_columns_show_it():
    with played() as guide:
        guide.deliver("x", "abcdefghijklmnop", "ijklmnopabcdefgh", "abcdefghijklmnop")
        guide.ends_with("x is p  x is h  x is p", MORE_STEPS, "✗ the replicas differ on x")


def test_a_value_that_the_log_does_not_show_gets_its_reason():
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        guide.stop("node3")
        guide.deliver("x", "2", "2")
        guide.ends_with("deliver x = 2  deliver x = 2", "x is 2  x is 2", AGREE)
        assert "(down)" in guide.last_table()

        guide.start("node3")
        guide.ends_with("x is 2  x is 2  x is not set", "… node3 has not delivered x = 2")
        assert "(starts empty)" in guide.last_table()
        guide.log({"node": "node3", "event": "recover", "installed_seq": 2, "keys": 1})
        guide.ends_with("x is 2  x is 2  x: copy up to #2", CANNOT_TELL)
        guide.deliver("x", "3", "3", "3")
        guide.ends_with("x is 3  x is 3  x is 3", AGREE)

        guide.deliveries["node1"] += 1  # the log lacks a delivery, which may have written x
        guide.deliver("y", "4", "4", "4")
        guide.ends_with(
            "x: gap in the log  x is 3  x is 3", "y is 4  y is 4  y is 4", CANNOT_TELL, agree("y")
        )

        guide.stop("node2")
        guide.stop("node3")
        guide.deliver("y", "5")
        guide.ends_with("y is 5", "? fewer than two replicas are running")


def test_a_restarted_leader_and_its_followers_keep_their_values():
    copy = {"event": "recover", "installed_seq": 1, "keys": 1}
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "apple", seq=1, epoch=1) for name in NODES))
        guide.stop("node1")
        guide.start("node1")
        guide.log(copy | {"node": "node1", "from": "disk", "epoch": 1})
        guide.log(*(copy | {"node": name, "from": "node1", "epoch": 2} for name in NODES[1:]))
        guide.ends_with("  ".join(["copy up to #1"] * 3), "  ".join(["x is apple"] * 3), AGREE)


def test_a_snapshot_has_the_values_of_its_sender_unless_that_peer_has_moved_on():
    snapshot = {"event": "recover", "installed_seq": 1, "keys": 1, "from": "node1"}
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1", seq=1), snapshot | {"node": "node2"})
        guide.log(guide.delivery("node1", "x", "2", seq=2), snapshot | {"node": "node3"})
        guide.ends_with("x is 2  x is 1  x: copy up to #1", "… node2, node3 have not delivered x = 2")


def test_of_many_keys_the_guide_shows_a_few_and_claims_nothing_about_a_forgotten_one():
    with played() as guide:
        writes = [guide.delivery(name, f"k{key}", "a") | UNDER_LOAD for key in range(4000) for name in NODES]
        guide.log(*writes, guide.delivery("node2", "k3990", "b"))
        guide.ends_with(
            *map(agree, ("k3997", "k3998", "k3999")), "… node1, node3 have not delivered k3990 = b"
        )
        (table,) = guide.text().split("\n\n  node1")[1:]
        assert len(table.splitlines()) == 15 and "k3990 is b" in table and MORE_KEYS in table, table

        guide.deliver("k3990", "b", "", "b")
        guide.ends_with("k3990 is b  k3990 is b  k3990 is b", agree("k3990"))
        guide.deliver("k0", "b")
        guide.ends_with(
            "k0 is b  k0: not tracked  k0: not tracked", "… node2, node3 have not delivered k0 = b"
        )
        guide.deliver("n", "c")
        wait_until(lambda: re.search("n is c +n is not set +n is not set", guide.last_table()), guide.text)


def test_the_newest_keys_stay_when_one_replica_delivers_after_the_other():
    with played() as guide:
        guide.log(*(guide.delivery(name, f"k{key}", "a") for name in NODES for key in range(200)))
        guide.ends_with(MORE_KEYS, *(agree(f"k{key}") for key in range(196, 200)))


def test_a_key_that_has_diverged_keeps_its_cross_among_any_number_of_others():
    with played() as guide:
        for key in "abcdefghi":
            guide.deliver(key, "12", "21", "12")
        guide.log(*(guide.delivery(name, f"k{key}", "a") for key in range(200) for name in NODES))
        crosses = (DIFFER.replace(" x:", f" {key}:") for key in "ghi")
        guide.ends_with(MORE_KEYS, *crosses, agree("k199"), "✗ the replicas also differ on f, e, d, c, …")
        assert len(guide.last_table().splitlines()) <= 22


def test_the_guide_reads_the_lines_that_follow_a_rotation_in_the_old_file():
    with played() as guide:
        (guide.folder.path / "log.jsonl").rename(guide.folder.path / "log.jsonl.1")
        guide.deliver("x", "1")
        guide.ends_with("… node2, node3 have not delivered x = 1")
        guide.log(*(guide.delivery(name, "x", "1") for name in NODES[1:]), name="log.jsonl.1")
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)


def test_the_guide_is_silent_until_a_second_has_passed_without_a_write():
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1") | UNDER_LOAD)
        guide.await_reaction()
        guide.deliver("x", "", "1", "1")
        guide.ends_with(AGREE)
        assert "not delivered" not in guide.text()


def test_the_guide_is_silent_until_the_demo_has_ended():
    with played() as guide:
        guide.start("demo")
        guide.deliver("x", "1")
        guide.await_reaction()
        guide.deliver("x", "", "1", "1")
        guide.stop("demo")
        guide.ends_with(AGREE)
        assert "not delivered" not in guide.text()


def test_keys_and_values_stay_text_and_their_cells_differ_where_they_do():
    for length in 50, 5000:  # the guide keeps only a digest of the second
        one, other = ("%s\x1b[2J\n" + "ã" * length + day + "ã" * 20 for day in ("monday", "friday"))
        with played() as guide:
            guide.deliver("é" * 100, [one, other], [one, other], [other, one])
            guide.ends_with("✗ the replicas differ on ééééééé…: same writes, different", "orders")
            rows = guide.last_table().splitlines()
            assert "\x1b" not in guide.text() and max(len(PREFIX + row) for row in rows) <= 80
            for row in rows[1:4]:
                first, second, third = re.split(" {2,}", row.strip())
                assert first == second != third, rows


def test_the_verb_gives_way_to_the_values():
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "apple", seq=100) for name in NODES))
        guide.ends_with("  ".join(["#100 x = apple"] * 3), "  ".join(["x is apple"] * 3), AGREE)


def test_five_long_names_get_five_labels():
    names = [f"student_10{number}" for number in range(1, 6)]
    with played(("parte1", *names)) as guide:
        guide.log(*(guide.delivery(name, "x", "1") for name in names))
        guide.ends_with(AGREE)
        assert guide.last_table().split()[:5] == [f"studen…10{number}" for number in range(1, 6)]


# ---- the chat's posts ----


def test_a_post_gets_a_row_for_each_server_before_and_after_a_failover():
    with played(CHAT) as guide:
        guide.post(7, [1, 2], value="bom dia")
        guide.ends_with(
            'server1  primary  deliver #7 ana: "bom dia"',
            'server2  backup  deliver #7 ana: "bom dia"',
            "server3  backup  has not delivered this post",
        )
        guide.stop("server1")
        guide.elect("server2")
        guide.ends_with("docker start chat_server1")
        guide.post(9, [2, 3], command_type="message", key="bia", epoch=2)
        private = "deliver #9 ana: (private message)"
        others = f"server2  primary  {private}", f"server3  backup  {private}"
        guide.ends_with("server1  (down)", *others)

        guide.start("server1")
        guide.post(8, [1], is_replay=True, value="yesterday")
        guide.post(9, [1], is_replay=True, command_type="message", key="bia", epoch=2)
        guide.ends_with(f"server1  backup  {private}", *others)
        assert "bia" not in guide.text() and "yesterday" not in guide.text()


def test_in_a_split_brain_the_old_primarys_post_gets_a_table_and_so_does_its_loss():
    lacking = "has not delivered this post"
    new, old = 'deliver #7 ana: "new"', '#7 ana: "old"'
    with played(CHAT) as guide:
        guide.elect("server2")
        guide.ends_with("docker start chat_server2")
        guide.post(7, [2, 3], value="new", epoch=2)
        guide.ends_with(f"server1  primary  {lacking}", f"server2  primary  {new}", f"server3  backup  {new}")
        guide.post(7, [1], value="old")
        others = f"server2  primary  {lacking}", f"server3  backup  {lacking}"
        guide.ends_with(f"server1  primary  deliver {old}", *others)

        cut = {"node": "server1", "event": "recover", "reason": "forget", "seq": 6}
        guide.log({"node": "server1", "event": "step_down"}, cut)
        guide.ends_with(f"server1  backup  set aside {old}", *others)
        guide.post(7, [1], is_replay=True, value="new", epoch=2)
        guide.ends_with(f"server1  backup  {new}", f"server2  primary  {new}", f"server3  backup  {new}")


def test_the_table_and_the_next_step_come_again_after_the_lines_about_clocks():
    def counts():
        return guide.text().count("server3  backup"), guide.text().count("docker stop chat_server1")

    clock_round = {"node": "server1", "event": "clock", "state": "round"}
    with played(CHAT) as guide:
        guide.post(7, [1, 2, 3], value="oi")
        wait_until(lambda: counts() == (1, 1), guide.text)
        guide.log(clock_round | {"level": "debug"})
        guide.await_reaction()
        assert counts() == (1, 1)
        guide.log(clock_round)
        wait_until(lambda: counts() == (2, 2), guide.text)

        guide.log(clock_round)  # on a slow network, every round corrects the clocks
        guide.await_reaction()
        assert counts() == (2, 2)
        guide.elect("server1")
        guide.log(clock_round)
        wait_until(lambda: counts() == (3, 3), guide.text)
        guide.stop("server2")
        guide.start("server2")
        guide.log(clock_round)
        wait_until(lambda: counts() == (4, 4), guide.text)


def test_bots_and_the_posts_of_an_earlier_start_get_no_table():
    with played(CHAT) as guide:
        old = {"command_type": "publish", "sender_id": "ana", "value": "old", "seq": 1, "epoch": 1}
        guide.log({"node": "server2", "event": "deliver", "message_uuid": "old"} | old)
        guide.post(2, [1, 2, 3], sender_id="bot-5f1d7a70", value="noise")
        guide.await_reaction()
        guide.post(3, [1, 2, 3], sender_id="bot-anist", value="\x1b[2J" + "é" * 500)
        wait_until(lambda: guide.text().count("deliver #3 bot-anist") == 3, guide.text)
        assert guide.text().count("deliver") == 3 and "\x1b" not in guide.text()
        assert max(len(PREFIX + row) for row in guide.last_table().splitlines()) <= 80


def test_on_a_shared_volume_only_the_leader_has_a_post():
    with played(("parte5-ha", *CHAT[1:])) as guide:
        guide.post(7, [1], value="oi")
        guide.ends_with(
            'server1  leader  deliver #7 ana: "oi"',
            *(f"server{number}  follower  no copy: it shares the leader's volume" for number in (2, 3)),
        )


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
        guide.ends_with("Fix the cause, press Ctrl-C, and repeat your up command.")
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


# ---- the group of short.yml ----


@contextlib.contextmanager
def member(command, folder, name, stdin=None, **settings):
    """Runs `lab member`, with its output in the file NAME.txt of the folder."""
    environment = os.environ | {"LAB_GROUP_DIR": folder.name, "NODE_ID": name} | settings
    command = [program("lab"), "member", *command]
    with open(folder.path / f"{name}.txt", "w") as out:
        process = subprocess.Popen(command, env=environment, stdin=stdin, stdout=out)
    try:
        yield process
    finally:
        process.terminate()
        process.wait()


@contextlib.contextmanager
def short_node(folder, group, name):
    """Starts a node as the service short-member of common/group.yml does."""
    keyboard = folder.path / f"{name}.fifo"
    if not keyboard.exists():
        os.mkfifo(keyboard)
    settings = group.environment(LOG_FILE=f"{folder.name}/log.jsonl", LAG_MS="3000")
    with open(keyboard, "r+b", buffering=0) as stdin:
        with member([program("parte1-short")], folder, name, stdin, **settings) as process:
            yield process


def member_runs(script, **settings):
    with Folder() as folder:
        return lab("member", "sh", "-c", script, NODE_ID="follower1", **folder.settings, **settings)


def test_the_guide_types_the_race_once_and_shows_its_result():
    with Folder() as folder, Group() as group, contextlib.ExitStack() as stack:
        guide = stack.enter_context(Guide(folder, "parte1", "--short", *NODES))
        members = [stack.enter_context(short_node(folder, group, name)) for name in NODES]
        guide.ends_with(DIFFER)
        assert "  docker compose -f short.yml attach node1\n" in guide.text()

        members[0].terminate()
        assert members[0].wait() == 0 and [line["node"] for line in folder.events("stop")] == ["node1"]
        stack.enter_context(short_node(folder, group, "node1"))
        (folder.path / "node1.fifo").write_text("SET y 3\n")
        wait_until(lambda: agree("y") in guide.text(), guide.text)
        sent = sorted((line["node"], line["key"], line["value"]) for line in folder.events("send"))
        assert sent == [("node1", "x", "1"), ("node1", "y", "3"), ("node2", "x", "2")]


def test_a_crash_names_the_node_and_the_command_that_shows_the_line():
    for language in "C.UTF-8", "pt_BR.UTF-8":
        for crash in signal.SIGSEGV, signal.SIGABRT, signal.SIGFPE:
            script = f"ulimit -c 0; kill -{int(crash)} $$"
            status, out, _ = member_runs(script, PART="parte4", LC_ALL=language)
            assert status == 128 + crash and out.startswith("follower1 "), out
            assert "\n  docker compose run --rm core try parte4 --short\n" in out, out
            assert all(len(f"follower1-1  | {line}") <= 80 for line in out.splitlines()), out


def test_a_kill_and_an_exit_are_not_called_a_crash():
    assert member_runs("kill -KILL $$") == (128 + signal.SIGKILL, "", "")
    assert member_runs("exit 3") == (3, "", "")


def test_a_second_member_of_the_same_name_does_not_start():
    with Folder() as folder, member(["sh", "-c", "echo up; exec sleep 600"], folder, "node1"):
        wait_until((folder.path / "node1.txt").read_text, "the first member's start")
        status, out, err = lab("member", "echo", "started", NODE_ID="node1", **folder.settings)
    assert (status, out) == (2, "") and "short.yml attach node1" in err, err


def test_compare_suggests_no_demo_in_a_group_that_has_none():
    with Folder() as folder, Group() as group, short_node(folder, group, "node1"):
        wait_until(lambda: "ready" in (folder.path / "node1.txt").read_text(), "the node's start")
        assert "docker compose run --rm demo" in lab("compare", **folder.settings)[1]
        status, out, _ = lab("compare", LAB_COMPOSE="docker compose -f short.yml", **folder.settings)
    assert status == 2 and "demo" not in out, out


def test_each_short_yml_gives_its_guide_the_names_of_its_members():
    files = sorted(Path(ROOT).glob("p*/short.yml"))
    assert len(files) == 4
    for file in files:
        text = file.read_text()
        part, *members = re.search(r"command: guide (.*)", text)[1].replace(" --short", "").split()
        assert file.parent.name.startswith(part) and members == re.findall(r"NODE_ID: (\w+)", text), file
        assert re.search(r"MEMBERS: (.*)", text)[1].split(",") == members[-3:], file


if __name__ == "__main__":
    main(sys.modules[__name__])
