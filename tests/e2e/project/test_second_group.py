#!/usr/bin/python3
"""Types the recipe of docs/shared-computer.md for a second chat.

The recipe runs in a network namespace, so it keeps the ports of the page."""

import re
import sys
from pathlib import Path

from logs import read_log
from machines import Machine
from ordem import LIMIT, ROOT, wait_until
from tap import main


def recipe_of(heading):
    page = Path(ROOT, "docs/shared-computer.md").read_text(encoding="utf-8")
    return re.search(rf"## {heading}\n.*?```sh\n(.*?)```", page, re.S)[1]


def start_group(machine, recipe):
    """Starts the members, and returns the client's command line, which is the last one of the recipe."""
    exported = " ".join(re.findall(r"^export (.*)", recipe, re.M))
    *members, client = [line for line in recipe.splitlines() if not line.startswith("export ")]
    for line in members:
        process = machine.start(f"{exported} {line}")
        wait_until(lambda: read_log(process.log, "ready") or process.poll() is not None, line)
        assert process.poll() is None, line
    return f"{exported} {client}"


def ports_in_state(machine, state):
    return set(re.findall(r":(\d+) ", machine.execute("ss", "-Htn", "state", state)))


def check_the_ports(machine, recipe):
    """A member on a port that the recipe does not name would collide with the first group."""
    assert ports_in_state(machine, "listening") == set(re.findall(r"\d{4}", recipe))


def long_a_second_chat_stores_a_post_on_its_own_ports():
    recipe = recipe_of("A second chat")
    moved = set(re.findall(r"_PORT=(\d+)", recipe))
    with Machine() as machine:
        client = machine.start(start_group(machine, recipe), REQUEST_TIMEOUT_MS=str(LIMIT * 50))
        check_the_ports(machine, recipe)
        wait_until(lambda: moved <= ports_in_state(machine, "established"), "a connection to each port")
        output, _ = client.communicate("login ana\ncreate sala\npub sala bom dia\nhistory sala\n", LIMIT)
    assert "[sala] ana: bom dia" in output


if __name__ == "__main__":
    main(sys.modules[__name__])
