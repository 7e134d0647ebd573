#!/usr/bin/python3
"""Tests the usual spellings of a command, and the advice after a first wrong turn."""

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

from ordem import LIMIT, ROOT, environment_without, lab, program, scratch_folder
from replica_group import Store, message_has
from tap import main

ROLES = {
    "parte1": "node",
    "parte2": "node client",
    "parte3": "node sequencer client",
    "parte4": "leader follower client",
    "parte5": "broker proxy reference server client bot give-up",
    "paxos": "proposer acceptor learner store client members",
    "parte3-short": "node sequencer",
    "parte5-short": "server1",
    "paxos-short": "node1",
    "lab": "demo live play run compare report try broker",
}


def run(*command, **settings):
    environment = environment_without("MAKE") | settings
    return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, env=environment)


def test_each_program_and_role_takes_both_spellings_of_help():
    for name, roles in ROLES.items():
        for role in ["", *roles.split()]:
            short, long = (run(program(name), *role.split(), option) for option in ("-h", "--help"))
            assert short.returncode == long.returncode == 0, (short, long)
            assert short.stdout == long.stdout and "usage:" in long.stdout, (short, long)


def test_lab_help_shows_the_help_of_a_command():
    for command in ROLES["lab"].split():
        assert lab("help", command) == lab(command, "--help"), command
    assert lab("help", "me") == lab("help") == lab("--help")


def test_a_folder_names_its_part_for_the_lab():
    with scratch_folder() as folder:
        status, out, errors = lab(
            "run", "./parte1-multicast/", "--writers", "1", "--ops", "2", "--out", folder
        )
        assert status == 0, out + errors
        assert json.loads(Path(folder, "run.json").read_text())["part"] == "parte1"
    for name in ("parte1-multi", "parte1-multicast/order.c"):
        assert "is not a part" in lab("run", name)[2]


def test_a_folder_names_its_part_for_make():
    def commands_for(goal):
        return run("make", "-j1", "--silent", "--dry-run", "-C", ROOT, "OUT=build/never-built", goal).stdout

    for folder, part in (("parte3-sequencer/", "parte3"), ("parte5-chat", "parte5"), ("paxos/", "paxos")):
        commands = commands_for(folder)
        assert f"-o build/never-built/{part} " in commands and commands == commands_for(part), folder


def test_a_node_without_a_broker_says_how_to_start_one():
    with Store("parte3", SimpleNamespace(url="amqp://127.0.0.1:1")) as store:
        for role in ("node", "sequencer"):
            store.start(role, role, ready=False).wait_for("connect", where=message_has("lab broker"))


def test_without_a_compiler_the_setup_names_docker():
    with scratch_folder() as empty:  # with this PATH, the script finds no package manager either
        done = run("/bin/sh", os.path.join(ROOT, "tools/setup"), "parte1", PATH=empty)
    assert done.returncode == 1 and "docker compose up" in done.stderr, done


if __name__ == "__main__":
    main(sys.modules[__name__])
