#!/usr/bin/python3
"""The group of a folder short/, without Docker: its guide, and `lab member` around each short program."""

import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from group_folder import NODES, Folder
from ordem import ROOT, lab, program, wait_until
from parte1_group import Group
from running_guide import DIFFER, PARTE4, Guide, agree
from tap import main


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
        assert "  docker compose attach node1\n" in guide.text()

        members[0].terminate()
        assert members[0].wait() == 0 and [line["node"] for line in folder.events("stop")] == ["node1"]
        stack.enter_context(short_node(folder, group, "node1"))
        (folder.path / "node1.fifo").write_text("SET y 3\n")
        wait_until(lambda: agree("y") in guide.text(), guide.text)
        sent = sorted((line["node"], line["key"], line["value"]) for line in folder.events("send"))
        assert sent == [("node1", "x", "1"), ("node1", "y", "3"), ("node2", "x", "2")]


def test_the_guide_reads_members_with_spaces_as_a_short_program_does():
    with Folder() as folder, Guide(folder, "parte1", "--short", RACE="no") as guide:
        guide.start(*NODES, members=["node1", " node2 node3", ""])
        listed = folder.path / "members"
        wait_until(lambda: listed.exists() and listed.read_text(), "the guide's list of members")
        assert listed.read_text().splitlines() == NODES


def test_the_guide_names_the_follower_that_takes_over():
    with Folder() as folder, Guide(folder, "parte4", "--short", *PARTE4, RACE="no") as guide:
        guide.start(*PARTE4)
        guide.elect("leader")
        wait_until(lambda: "attach leader" in guide.text(), guide.text)
        guide.stop("leader")
        guide.elect("follower1")
        guide.ends_with("follower1 is the leader now. To type there:", "docker compose attach follower1")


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


def test_a_signal_in_the_first_moment_reaches_the_program():
    """The program sends it, so it cannot come any earlier."""
    for _ in range(20):
        script = "trap 'exit 7' TERM; kill $PPID; for _ in $(seq 100); do sleep 0.02; done"
        assert member_runs(script)[0] == 7


def test_a_second_member_of_the_same_name_does_not_start():
    with Folder() as folder, member(["sh", "-c", "echo up; exec sleep 600"], folder, "node1"):
        wait_until((folder.path / "node1.txt").read_text, "the first member's start")
        status, out, err = lab("member", "echo", "started", NODE_ID="node1", **folder.settings)
    assert (status, out) == (2, "") and "docker compose attach node1" in err, err


def test_compare_suggests_no_demo_in_a_group_that_has_none():
    with Folder() as folder, Group() as group, short_node(folder, group, "node1"):
        wait_until(lambda: "ready" in (folder.path / "node1.txt").read_text(), "the node's start")
        assert "docker compose run --rm demo" in lab("compare", **folder.settings)[1]
        status, out, _ = lab("compare", LAB_SHORT="parte1", **folder.settings)
    assert status == 2 and "demo" not in out, out
    assert re.match(r"\s*parte1, short.c, started at [-\d]+ [:\d]+ UTC\n", out), out


def test_each_short_folder_gives_its_guide_the_names_of_its_members():
    files = sorted(Path(ROOT).glob("p*/short/docker-compose.yml"))
    assert len(files) == 6
    for file in files:
        text = file.read_text()
        part, *members = re.search(r"command: guide (.*)", text)[1].replace(" --short", "").split()
        members = members or re.search(r"MEMBERS: (.*)", text)[1].split(",")
        started = [name for name in re.findall(r"NODE_ID: (\w+)", text) if name != "sequencer"]
        assert file.parents[1].name.startswith(part) and members == started, file


if __name__ == "__main__":
    main(sys.modules[__name__])
