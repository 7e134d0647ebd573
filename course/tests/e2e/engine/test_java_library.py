#!/usr/bin/python3
"""What only the library for Java does, with the programs in course/tests/exercises/libraries/java-only."""

import functools
import json
import os
import random
import subprocess
import sys

from ordem import LIMIT
from tap import main
from test_libraries import (
    JAVA_FLAGS,
    PROBES,
    java_library,
    javac,
    lines,
    request,
    scratch,
    sources,
    start,
    timer,
)

PROGRAMS = os.path.join(PROBES, "java-only")
OPEN_PACKAGES = ["java.util", "java.util.concurrent", "java.util.concurrent.atomic"]
NOW = 1767268800123
FIRST_DRAW = 0.7415648787718233  # of splitmix64 with the seed 42


@functools.cache
def classes():
    """Each program has its own package, so that one call of the compiler is enough."""
    return javac(os.path.join(scratch, "java-only"), "-cp", java_library(), *sources(PROGRAMS, "*.java"))


def full_answers(name, *events):
    flags = [*JAVA_FLAGS, "-Xmx32m", *(f"--add-opens=java.base/{each}=ALL-UNNAMED" for each in OPEN_PACKAGES)]
    command = [
        "java",
        *flags,
        "-cp",
        java_library(),
        "ordem.Host",
        f"{classes()}/{name.lower()}",
        f"{name}.java",
    ]
    done = subprocess.run(command, input=lines(events), capture_output=True, timeout=LIMIT, check=True)
    return [json.loads(line) for line in done.stdout.splitlines()]


def answers(name, *events):
    return [[action for action in answer if action[0] != "state"] for answer in full_answers(name, *events)]


def line_of(name, mark):
    with open(f"{PROGRAMS}/{name.lower()}/{name}.java", encoding="utf-8") as file:
        return next(f"{name}.java:{n}" for n, line in enumerate(file, 1) if line.endswith(f"// {mark}\n"))


def message(body):
    return {"node": "node2", "event": "message", "sender": "node1", "body": body}


def outputs(answer):
    return [action[1] for action in answer if action[0] == "output"]


def long_what_is_sent_or_saved_arrives_in_another_process():
    """The receiver describes each value with its classes, and so does the sender."""
    for name in "Typed", "Untyped":
        _, sent = answers(name, start(), request())
        disk = {action[1]: action[2] for action in sent if action[0] == "save"}
        (body,) = [action[2] for action in sent if action[0] == "send"]
        _, got = answers(name, start("node2", disk=disk), message(body))
        assert len(outputs(sent)) > 3 and outputs(got) == outputs(sent), (name, sent, got)
        assert ("@class" in body["log"][0]) == (name == "Untyped"), "a named type needs only plain JSON"
        assert "@class" not in str(outputs(sent)), sent


def long_what_cannot_travel_is_named_and_no_catch_hides_it():
    words = {"comparator": "comparator", "lambda": "lambda", "bits": "BitSet", "cast": "name the type"}
    reasons = {"sleep": "sleep", "thread": "thread", "input": "input"}
    marks = [*words, *reasons]
    got = answers("Untyped", *(event for mark in marks for event in (start(), timer(mark))))
    for mark, answer in zip(marks, got[1::2]):
        kind, text, where, *_ = answer[-1]
        assert kind == ("error" if mark in words else "forbidden") and not outputs(answer), (mark, answer)
        assert (words | reasons)[mark] in text and where == line_of("Untyped", mark), (mark, answer)


def long_a_node_of_version_1_2_0_keeps_its_own_names_and_its_maps():
    (sent,) = answers("Earlier", start())
    _, got = answers("Earlier", start("node2"), message(sent[0][2]))
    assert got == [["output", {"type": "read", "term": 7, "role": "LEADER", "now": 5, "random": 0}]], got


def long_the_clocks_and_random_numbers_of_the_jdk_are_the_simulations():
    events = [timer(name) | {"now": NOW, "seed": seed} for name, seed in [("clocks", 1), ("draws", 42)]]
    events += [events[1], events[1] | {"seed": 43}, timer("seeded")]
    _, clocks, draws, again, other, seeded = answers("Clocks", start(), *events)
    assert clocks == [["output", {"type": "clocks", "all": [NOW] * 11}], ["clock"]], clocks
    assert draws == again and draws[-1] == ["random"] and draws[0][1]["all"][0] == FIRST_DRAW, draws
    assert all(a != b for a, b in zip(draws[0][1]["all"], other[0][1]["all"], strict=True)), (draws, other)
    assert seeded == [["output", {"type": "seeded", "number": -1170105035}]], seeded


def long_a_static_field_that_reads_the_clock_is_set_at_each_start():
    got = answers("Started", start(now=1), start("node2", now=2), request(), request("node2"))
    assert got[:2] == [[["clock"]]] * 2 and [outputs(each)[0]["at"] for each in got[2:]] == [1, 2], got


def long_a_numbered_state_behaves_as_its_events_do():
    """Each event begins in a random earlier state, and must do what it does after that state's events."""
    draw = random.Random(1)
    numbered, histories = [start(), start("node2")], [[start()], [start("node2")]]
    for step in range(60):  # each state is new, so its number is its position
        number = draw.randrange(max(0, len(histories) - 6), len(histories))
        event = timer(str(step * 37 % 61)) | {"node": histories[number][0]["node"]}
        numbered.append(event | {"state": number + 1, "copy": draw.randrange(1, 4)})
        histories.append(histories[number] + [event])
    numbered += [start(), timer("idle") | {"state": 1}]
    got = full_answers("Stateful", *numbered)
    numbers = [answer[-1][1] for answer in got]
    assert numbers == [*range(1, 63), 1, 1], numbers

    repeated = iter(answers("Stateful", *(event for history in histories for event in history)))
    for answer, history in zip(got, histories):
        assert answer[:-1] == [next(repeated) for _ in history][-1], history


def long_idle_ticks_are_answered_at_once():
    got = answers("Stateful", start(), timer("tick") | {"ticks": 9}, timer("tick") | {"ticks": 2})
    assert [answer[-1][0] for answer in got[1:]] == ["more", "more", "output", "more", "timer"], got


def long_two_nodes_in_one_file_are_named():
    (((kind, text, *_),),) = answers("Two", start())
    assert kind == "error" and "two nodes, Client and Server" in text, text


def long_a_loop_that_fills_the_heap_is_an_endless_loop():
    _, got = answers("Stateful", start(), request())
    assert got == [["stuck", line_of("Stateful", "heap")]], got


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
