#!/usr/bin/python3
"""The lesson without a browser: docs/lesson.html is current, and Paxos is safe in any order of clicks."""

import functools
import json
import os
import subprocess
import sys
from pathlib import Path

from ordem import BUILD, ROOT, Skip
from tap import main
from web_page import make_once

COMMITTED = Path(ROOT, "docs", "lesson.html")
NODES = ("node1", "node2", "node3")
RUNS = 100 * int(os.environ.get("SEEDS", "1"))


@functools.cache
def played(step, *switch):
    """A list of states for each run. The script also checks Undo, and the replay of the same choices."""
    make_once("build/lesson/lesson.html")
    script = Path(__file__).with_name("lesson_runs.mjs")
    command = ["node", script, Path(BUILD, "lesson"), str(step), str(RUNS), *switch]
    done = subprocess.run(command, capture_output=True, encoding="utf-8")
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def logs_of(state):
    return [[cell for cell in state[node]["applied"] if cell.startswith("#")] for node in NODES]


def disagrees(state):
    longest = max(logs_of(state), key=len)
    return any(log != longest[: len(log)] for log in logs_of(state))


def test_the_committed_lesson_is_that_of_the_sources():
    built = Path(make_once("build/lesson/lesson.html")).read_bytes()
    assert len(built) < 600_000 and os.fsencode(ROOT) + b"/" not in built
    if "Debian clang version 14." not in subprocess.check_output(["clang", "--version"], text=True):
        raise Skip("only the compiler of Debian 12 gives the bytes of docs/lesson.html")
    is_current = built == COMMITTED.read_bytes()
    assert is_current, "docs/lesson.html is stale: run `make lesson-page`, and commit that file"


def test_the_last_step_begins_with_a_write_that_only_the_old_leader_has_applied():
    state = played(6)[0][0]
    assert logs_of(state) == [["#1 x = 1"], [], []]
    assert [state[node]["votes seen"] for node in NODES] == [
        ["ballot 1: 2 of 3 #1 x = 1"],
        ["ballot 1: 1 of 3 #1 x = 1"],
        [],
    ]
    assert [state[node]["note"][-1] for node in NODES] == ["1", "1", "2"]
    assert (state["node1"]["role"], state["node1"]["isCutOff"]) == ("leader", True)
    assert (state["A"]["role"], state["B"]["role"]) == ("got OK", "waits")


def test_the_new_leader_keeps_the_decided_write_in_every_order():
    runs = played(6)
    assert len({json.dumps(states) for states in runs}) > RUNS / 2
    for seed, states in enumerate(runs, start=1):
        messages = {message for state in states for message in state["messages"]}
        assert not any(map(disagrees, states)), seed
        assert logs_of(states[-1]) == [["#1 x = 1", "#2 x = 2"]] * 3, seed
        assert any(message.endswith(">node3 promise, ballot 2 I voted for #1 x = 1") for message in messages)
        assert "node3>node1 refusal I promised ballot 2" in messages, seed
        assert [states[-1][node].get("role") for node in NODES] == [None, None, "leader"], seed
        assert (states[-1]["result"], states[-1]["B"]["role"]) == ("safe", "got OK"), seed
        assert all(state["node1"] == states[0]["node1"] for state in states if state["node1"]["isCutOff"])


def test_without_the_earlier_vote_an_acknowledged_write_is_lost():
    for seed, states in enumerate(played(6, "emptied"), start=1):
        assert logs_of(states[-1]) == [["#1 x = 1"], ["#1 x = 2"], ["#1 x = 2"]], seed
        assert (states[-1]["result"], states[-1]["A"]["role"]) == ("lost", "got OK"), seed


def test_each_sentence_of_the_last_step_is_true_of_its_picture():
    def has(state, words):
        return any(words in message for message in state["messages"])

    def leads(state, node):
        return state[node].get("role") == "leader"

    claims = {
        "node3 asks before": lambda state: has(state, "node3>node2 prepare") and not leads(state, "node3"),
        "node1 promises": lambda state: has(state, "node1>node3 promise"),
        "node2 promises": lambda state: has(state, "node2>node3 promise"),
        "No: node3 gives": lambda state: "ballot 2" in state["node3"]["votes seen"][0],
        "node3 gives": lambda state: not any("x = 1" in cell for cell in state["node3"]["votes seen"]),
        "#1 is": lambda state: leads(state, "node1") and all(log[0] == "#1 x = 1" for log in logs_of(state)),
        "node1 is back": lambda state: leads(state, "node1") and has(state, "Accept, ballot 1"),
        "node3 refuses": lambda state: has(state, "node3>node1 refusal"),
        "node1 has heard": lambda state: not leads(state, "node1"),
        "No write is lost": lambda state: state["messages"] == [] and not disagrees(state),
        "An acknowledged write is gone": disagrees,
    }
    seen = set()
    for states in played(6) + played(6, "emptied"):
        for state in states:
            (beginning,) = [each for each in claims if state["head"].startswith(each)]
            assert claims[beginning](state), state
            seen.add(beginning)
    assert seen == set(claims)


def test_paxos_elects_a_leader_while_old_accepts_wait():
    runs = played(5)
    for seed, states in enumerate(runs, start=1):
        last = states[-1]
        logs = [log for node, log in zip(NODES, logs_of(last)) if not last[node]["isDown"]]
        writes = [cell.partition(" ")[2] for cell in logs[0] if "empty" not in cell]
        assert not any(map(disagrees, states)), seed
        assert last["result"] == ("survive" if len(logs) == 2 else "stop"), seed
        assert len(writes) == len(set(writes)), seed
        assert len(logs) < 2 or (
            logs[0] == logs[1] and {last["A"]["value"], last["B"]["value"]} <= set(writes)
        )
    assert any("refuses the old leader" in state["head"] for states in runs for state in states)
    assert any("#1 empty" in log for states in runs for log in logs_of(states[-1]))


# No sanitizer: the rules run as WebAssembly.
if __name__ == "__main__":
    main(sys.modules[__name__])
