#!/usr/bin/python3
"""The Compose service guide, without Docker: its steps, and how it waits for the group."""

import contextlib
import datetime
import json
import math
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

from group_folder import NODES, Folder, multicast, start_nodes, start_sequencer, stop_all
from ordem import ROOT, lab, program, wait_until
from parte1_group import Group
from rabbitmq import shared_broker
from replica_group import Store
from running_guide import AGREE, PREFIX, Guide, played
from tap import main

FILES = ["p*/tools.yml", "parte5-chat/tools.ha.yml"]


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
            settings = {"LC_ALL": language, "ACCOUNTS": "passwords" * part.endswith("ha")}
            with played(arguments, has_old_data=True, **settings) as guide:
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
        "cd short && docker compose up",
        "docker compose exec guide cat steps",
    ]
    assert not [line for line in commands_of("parte1", LAG_MS="3000") if " lag " in line]


def test_the_pages_of_parte4_and_the_chat_give_the_guides_recipe():
    for page in Path(ROOT).glob("parte[45]-*/README*.md"):
        part = page.parent.name.split("-")[0]
        block = re.search(r"^docker compose up\n(docker .*?)```", page.read_text(), re.S | re.M)
        recipe = [line for line in commands_of(part) if re.search(" (lag|prompt)", line)]
        assert block[1].splitlines() == recipe, page


def test_no_step_composes_the_users_up_command():
    for part in arguments_by_part():
        commands = commands_of(part, ACCOUNTS="passwords")
        assert {line for line in commands if " up" in line} <= {"cd short && docker compose up"}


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


def test_parte4_reads_at_a_follower_that_lags():
    assert commands_of("parte4")[2:5] == [
        "docker compose exec guide lab lag 3000",
        "docker compose run --rm prompt leader",
        "docker compose run --rm prompt follower1",
    ]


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


def test_the_last_command_shows_the_steps_alone():
    with played() as guide:
        steps = guide.steps()
        guide.deliver("x", "1", "1", "1")
        guide.ends_with(AGREE)
        assert (guide.folder.path / steps.split()[-1]).read_text() == steps


def test_each_write_by_curl_has_its_own_id():
    (command,) = [line for line in commands_of("paxos") if line.startswith("curl ")]
    for page in "reference.md", "reference.pt-BR.md":
        assert command in (Path(ROOT) / "paxos" / page).read_text()
    script = f'RANDOM=1; date() {{ echo 7; }}; curl() {{ echo "$4"; }}; {command}; {command}'
    first, second = map(json.loads, subprocess.check_output(["bash", "-c", script]).splitlines())
    assert (first["clientId"], first["timestamp"]) != (second["clientId"], second["timestamp"])


def test_the_chat_registers_only_where_it_has_passwords():
    session = ["login ana", "create sala", "pub sala bom dia", "docker stop chat_server1"]
    assert commands_of("parte5", ACCOUNTS="none")[1:5] == session
    assert commands_of("parte5-ha", ACCOUNTS="passwords")[1:6] == ["register ana", *session]


# ---- waiting for the group ----


def test_the_guide_prints_its_steps_only_when_all_members_are_ready():
    with (
        Folder() as folder,
        Group(**folder.settings) as group,
        Guide(folder, "parte1", *NODES, RACE="no") as guide,
    ):
        group.start_many(2)
        assert guide.text() == ""
        group.start("node3")
        assert "parte1 is ready" in guide.steps()
        assert (folder.path / "members").read_text().split() == NODES


def test_a_node_that_is_added_to_members_gets_a_column():
    nodes = [*NODES, "node4"]
    with Folder() as folder, Guide(folder, "parte1") as guide:
        with Group(**folder.settings, MEMBERS=",".join(nodes)) as group:
            for node in nodes:
                group.start(node, PROMPT_FIFO=f"{folder.name}/{node}.fifo")
            wait_until(lambda: "✗" in guide.text(), guide.text)
            assert guide.last_table().splitlines()[0].split() == nodes
            assert len(folder.race("parte1", []).winners) == 4


def test_a_running_guide_races_again_when_the_nodes_return_with_other_members():
    """As `docker compose up -d` does, after a node was added."""
    with Folder() as folder, Guide(folder, "parte1") as guide:
        for races, nodes in enumerate((NODES, [*NODES, "node4"]), 1):
            with Group(**folder.settings, MEMBERS=",".join(nodes)) as group:
                for node in nodes:
                    group.start(node, PROMPT_FIFO=f"{folder.name}/{node}.fifo")
                wait_until(lambda: guide.text().count("✗ the replicas differ on race") == races, guide.text)
                assert guide.last_table().splitlines()[0].split() == nodes


def test_the_guide_of_parte3_waits_for_the_replay_after_a_restart():
    with Folder() as folder, Store("parte3", shared_broker(), **folder.settings) as store:
        sequencer = start_sequencer(store)
        nodes, targets = start_nodes(store)
        folder.race("parte3", NODES, targets)
        stop_all([sequencer, *nodes])

        # The replay comes long after the node's last request for it.
        store.start("node1", NET_DELAY_MS="3000")
        start_sequencer(store)
        command = [program("lab"), "guide", "parte3", "sequencer", "node1"]
        with subprocess.Popen(command, env=os.environ | folder.settings, stdout=subprocess.PIPE) as guide:
            try:
                assert any(b"is ready" in line for line in guide.stdout)
                assert [event["seq"] for event in folder.events("deliver")] == [1, 2]
            finally:
                guide.terminate()


def test_the_guide_prints_its_steps_after_a_delayed_message_has_arrived():
    with Folder() as folder, Guide(folder, "parte1", *NODES, RACE="no") as guide:
        guide.start(*NODES[:2])
        sent = datetime.datetime.now(datetime.timezone.utc)
        guide.log(
            {"ts": sent.isoformat(), "node": "node1", "event": "fault", "fault": "delay", "delay_ms": 2000}
        )
        guide.start(NODES[2])
        guide.steps()
        assert datetime.datetime.now(datetime.timezone.utc) > sent + datetime.timedelta(seconds=2)


def test_the_guide_names_a_member_that_has_exited():
    with (
        Folder() as folder,
        Group(**folder.settings) as group,
        Guide(folder, "parte1", *NODES, RACE="no") as guide,
    ):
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


if __name__ == "__main__":
    main(sys.modules[__name__])
