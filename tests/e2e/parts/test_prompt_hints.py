#!/usr/bin/python3
"""At a terminal, each prompt gives one hint for a SET with = or with quotes. It stores the line as it is."""

import subprocess
import sys

from logs import read_log
from ordem import LIMIT, program, scratch_folder, wait_until
from parte1_group import Group
from paxos import Cluster
from pseudo_terminal import PseudoTerminal
from tap import main

SLIPS = {
    "SET x = 1": (("x", "= 1"), b"hint: the = is stored"),
    "SET x= 1": (("x=", "1"), b"hint: the = is stored"),
    'SET "my key" v': (('"my', 'key" v'), b"hint: the quote is part of the key"),
    'SET x "a b"': (("x", '"a b"'), b"hint: the quotes are part of the value"),
}
CORRECT = {"SET x a = b": ("x", "a = b"), 'SET x {"a":1}': ("x", '{"a":1}'), "SET x last": ("x", "last")}
LINES = [*SLIPS, *CORRECT]
STORED = [stored for stored, _ in SLIPS.values()] + list(CORRECT.values())


def stored_in(log):
    return [(event["key"], event["value"]) for event in read_log(log, "deliver")]


def check_terminal(command, environment, greeting, log):
    with PseudoTerminal(command, environment | {"TERM": "xterm"}) as terminal:
        terminal.read(greeting)
        for count, line in enumerate(LINES, 1):
            terminal.type(line.encode() + b"\r")
            if line in SLIPS:
                assert terminal.read(SLIPS[line][1]).count(b"hint:") == 1, line
            wait_until(lambda: terminal.shows(b"never") or len(stored_in(log)) == count, line)
        terminal.type(b"SET end = 1\r")
        assert terminal.read(b"hint: the =").count(b"hint:") == 1, "a correct line has got a hint"
    assert stored_in(log)[: len(STORED)] == STORED, stored_in(log)


def check_pipe(command, environment):
    script = "\n".join(LINES) + "\n"
    done = subprocess.run(
        command, input=script, env=environment, capture_output=True, text=True, timeout=LIMIT
    )
    assert done.returncode == 0 and "hint" not in done.stdout + done.stderr, done


def test_the_prompts_of_nodes():
    for name in "parte1", "parte1-short":
        with Group() as group:
            log = f"{group.folder}/node.jsonl"
            check_terminal([program(name)], group.environment(LOG_FILE=log), b"ready", log)
            check_pipe([program(name)], group.environment(LOG_FILE=f"{log}.piped"))
            assert stored_in(f"{log}.piped") == STORED


def test_the_prompt_of_a_client():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        command = [program("paxos"), "client", "--target", cluster.start().leader().address]
        check_terminal(command, cluster.environment(), b"> ", cluster.learners[0].log_path)
        check_pipe(command, cluster.environment())


def long_the_prompt_of_play():
    with Group() as group, scratch_folder() as folder:
        command = [program("lab"), "play", "parte1", "--out", folder]
        check_terminal(command, group.environment(), b"is running", f"{folder}/node1.jsonl")
        check_pipe(command, group.environment())


def long_the_prompt_of_compose_gives_the_hint_and_its_node_none():
    with Group() as group, scratch_folder() as shared:
        log = f"{group.folder}/node.jsonl"
        environment = group.environment(LAB_GROUP_DIR=shared)
        settings = {
            "NODE_ID": "node1",
            "LOG_FILE": log,
            "PROMPT_FIFO": f"{shared}/node1.fifo",
            "TERM": "xterm",
        }
        with PseudoTerminal([program("parte1")], environment | settings) as node:
            node.read(b"ready")
            check_terminal([program("lab"), "prompt"], environment, b"keeps running", log)
            assert b"hint:" not in node.read(b"last")


if __name__ == "__main__":
    main(sys.modules[__name__])
