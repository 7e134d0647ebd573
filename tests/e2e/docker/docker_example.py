#!/usr/bin/python3
"""The plain Dockerfile and Compose file of examples/compose, as docs/docker.md uses them.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import re
import sys

from containers import ENTER, Composition, Terminal, check, eventually, main, plain

EXAMPLE = Composition("examples/compose", [])


def attach(node):
    has_started = eventually(lambda: "Type SET" in EXAMPLE.compose("logs", node)[1], 1)
    check(f"{node} starts", has_started, EXAMPLE.compose("logs", node)[1])
    return Terminal("", *EXAMPLE.command("attach", node)[1:])


def answers(person):
    """Asks until the terminal is attached, because input that is typed too early is lost."""
    person.keys("GET x" + ENTER)
    return "x = null" in person.text


def story(_):
    with attach("ana") as ana, attach("bia") as bia:
        check("both nodes answer", eventually(lambda: answers(ana) and answers(bia), 1), ana.text + bia.text)
        ana.keys("SET x 1" + ENTER)
        bia.keys("SET x 2" + ENTER)
        orders = []
        for person in ana, bia:
            person.sees(r"deliver +#2 .*\n")
            orders.append(re.findall(r"deliver +(#.*)", plain(person.text)))
        check("they deliver both writes in one order", len(orders[0]) == 2 and orders[0] == orders[1], orders)


if __name__ == "__main__":
    sys.exit(main((EXAMPLE, story)))
