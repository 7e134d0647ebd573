#!/usr/bin/python3
"""The section "Several machines" of parts 1 to 4, typed on two network namespaces that share a bridge."""

import json
import pty
import re
import sys
from pathlib import Path

from logs import read_log
from machines import Machine, classroom
from ordem import LIMIT, ROOT, wait_until
from tap import main


def several_machines(page):
    text = Path(ROOT, page).read_text(encoding="utf-8")
    return text.split("## Several machines\n")[1].split("\n## ")[0]


def shell_lines(section):
    return re.findall(r"```sh\n(.*)\n```", section)


def table_rows(section):
    """Returns the commands of each part: for the first machine, the second machine and the client."""
    rows = re.findall(r"^\| \d \|(.*)\|$", section, re.M)
    return [[re.findall(r"`(.*?)`", cell) for cell in row.split("|")] for row in rows]


def wait_for(process, kind):
    def found():
        assert process.poll() is None, process.args
        return read_log(process.log, kind)

    return wait_until(found, lambda: f"{kind} of {process.args}: {read_log(process.log)}")[0]


def test_multicast_reaches_the_other_machine():
    with classroom() as machines:
        lines = shell_lines(several_machines("parte1-multicast/README.md"))
        nodes = [machine.start(line) for machine, line in zip(machines, lines)]
        for node in nodes:
            wait_for(node, "ready")
        nodes[1].communicate("SET x far\n", LIMIT)
        assert wait_for(nodes[0], "deliver")["value"] == "far"


def test_nodes_on_two_machines_share_a_broker():
    with classroom() as machines:
        section = several_machines("docs/broker.md")
        broker_line, export = shell_lines(section)
        url = machines[0].start(broker_line).stdout.readline().strip().removeprefix("AMQP_URL=")
        shown = re.sub(r":[^:]+@(.*):\d+$", r":PASSWORD@\1:PORT", url)
        assert export == f"export AMQP_URL={shown}" and len(table_rows(section)) == 3

        for first, second, (client_line,) in table_rows(section):
            members = []
            for machine, lines in zip(machines, (first, second)):
                for line in lines:
                    members.append(machine.start(line, AMQP_URL=url))
                    wait_for(members[-1], "ready")

            reply, _ = machines[1].start(f"{client_line} --timeout {LIMIT}").communicate("SET x far", LIMIT)
            assert json.loads(reply)["status"] == "ok", reply
            for machine in machines:
                local = client_line.replace("192.168.0.10", "localhost")
                wait_until(lambda: "far" in machine.start(local).communicate("GET x", LIMIT)[0], client_line)

            for member in members:
                member.terminate()
            assert [member.wait(LIMIT) for member in members] == [0] * len(members)


def test_a_part_without_arguments_prints_its_usage_only_on_a_terminal():
    """Prints the usage at a terminal. In a script, or with a name, it starts a node that logs its default
    broker."""
    for part in ("parte2", "parte3", "parte4"):
        screen, terminal = pty.openpty()
        with open(screen, "rb") as lines, open(terminal, "wb"), Machine() as machine:
            assert machine.start(f"build/{part}", terminal).wait(LIMIT) == 2
            assert lines.readline().decode().startswith(f"usage: {part}")
            for line, where in ((f"build/{part}", None), (f"NODE_ID=node1 build/{part}", terminal)):
                node = machine.start(line, where)
                assert "AMQP_URL is not set: using 127.0.0.1:5672" in wait_for(node, "connect")["message"]
                node.terminate()
                assert node.wait(LIMIT) == 0


if __name__ == "__main__":
    main(sys.modules[__name__])
