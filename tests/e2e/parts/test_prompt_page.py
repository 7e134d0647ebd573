#!/usr/bin/python3
"""Types the commands of docs/prompt.md, and tries its limits. Parte 1 stands for all parts, where it can."""

import contextlib
import re
import sys
from pathlib import Path

from ordem import LIMIT, ROOT, program
from rabbitmq import shared_broker
from replica_group import RefusedByTransport, Store
from short_group import Group
from tap import main

PAGE = Path(ROOT, "docs/prompt.md").read_text(encoding="utf-8")
PROGRAMS = "parte1-short", "parte1"
UNITS = {"bytes": 1, "KiB": 1024, "MiB": 1024 * 1024}


def limit_of(subject):
    """Returns the bytes that the table of limits gives in the row that begins with these words."""
    number, unit = re.search(rf"^\| {subject}[^|]*\| ([\d,]+) (\w+)", PAGE, re.M).groups()
    return int(number.replace(",", "")) * UNITS[unit]


@contextlib.contextmanager
def node_of(name):
    with Group("parte1") as group:
        yield group.add("node1", [program(name)])


def check_limit(node, longest, too_long):
    """The node must deliver the longest line, and not the one that is too long."""
    earlier = len(node.events("deliver"))
    for line in too_long, longest, "SET last 1":
        node.type(line)
    node.wait_for(lambda: "last" in keys_of(node)[earlier:], "the last write")
    assert keys_of(node)[earlier:] == [longest.split()[1], "last"]


def keys_of(node):
    return [event["key"] for event in node.events("deliver")]


def check_commands(node):
    write, read, show, ask_for_help, leave = re.findall(r"^\| `([A-Z]+\b.*?)` \|", PAGE, re.M)

    def check_answer(line, answer):
        earlier = node.screen().count(answer)
        node.type(line)
        node.wait_for_text(answer, earlier + 1)

    check_answer(read, "x = null")
    node.type(write.replace("SET", "set"))
    node.wait_for(lambda: "hello world" in [event.get("value") for event in node.events("deliver")], write)
    check_answer(read, 'x = "hello world"')
    check_answer(show, '{"x":"hello world"}')
    check_answer(ask_for_help, "EXIT")
    node.type(leave)
    assert node.process.wait(LIMIT) == 0


def test_both_programs_take_each_command_of_the_table():
    for name in PROGRAMS:
        with node_of(name) as node:
            check_commands(node)


def test_the_limit_of_a_key():
    key = "k" * limit_of("a key")
    for name in PROGRAMS:
        with node_of(name) as node:
            check_limit(node, f"SET {key} 1", f"SET {key}k 1")


def test_the_limit_of_a_line():
    for name, kind in zip(PROGRAMS, ("short", "full")):
        size = limit_of(f"a line at a {kind} program")
        with node_of(name) as node:
            check_limit(node, "SET a 1".ljust(size), "SET b 1".ljust(size + 1))


def test_the_limit_of_a_command_in_the_full_parte1():
    size, other_fields = limit_of("a command in the full Parte 1"), 200
    with node_of("parte1") as node:
        check_limit(node, "SET a " + "v" * (size - other_fields), "SET b " + "v" * size)


def test_the_limit_of_a_value_in_parts_2_to_4():
    value = "v" * (limit_of("a value in the full parts 2 to 4") - len('""'))
    with Store("parte2", shared_broker()) as store:
        node = store.start("node1")
        assert node.set("a", value)["status"] == "ok"
        try:
            node.set("b", value + "v")
            raise AssertionError("the node has accepted a longer value")
        except RefusedByTransport as refusal:
            assert "the limit is" in str(refusal)


def test_the_limit_of_a_command_in_paxos_is_that_of_its_rules():
    size = limit_of("a command in the full Paxos") // 1024
    assert re.search(
        rf"PAXOS_COMMAND_MAX +\({size} \* 1024\)", Path(ROOT, "paxos/rules/limits.h").read_text()
    )


if __name__ == "__main__":
    main(sys.modules[__name__])
