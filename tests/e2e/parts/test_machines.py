#!/usr/bin/python3
"""The section "Several machines" of parts 1 to 4, typed on two network namespaces that share a bridge."""

import json
import pty
import re
import sys
from pathlib import Path
from typing import NamedTuple

from logs import read_log
from machines import Machine, classroom
from ordem import LIMIT, ROOT, wait_until
from tap import main


class Group(NamedTuple):
    """The command lines of one part."""

    first_machine: list[str]
    second_machine: list[str]
    client: str


def several_machines(heading):
    """The lines of one section of the page."""
    text = Path(ROOT, "docs/machines.md").read_text(encoding="utf-8")
    return text.split(f"## {heading}\n")[1].split("\n## ")[0].splitlines()


def shell_lines(section):
    """The command of each block of code."""
    return [line for above, line in zip(section, section[1:]) if above == "```sh"]


def groups_in(section):
    """Reads the table, whose rows are: | PART | `COMMAND`, `COMMAND` | `COMMAND` | `CLIENT` |"""
    groups = []
    for row in section:
        if row.startswith("| ") and row[2].isdigit():
            first, second, (client,) = (cell.split("`")[1::2] for cell in row.split("|")[2:-1])
            groups.append(Group(first, second, client))
    return groups


def wait_for(process, kind):
    def found():
        assert process.poll() is None, process.args
        return read_log(process.log, kind)

    return wait_until(found, lambda: f"{kind} of {process.args}: {read_log(process.log)}")[0]


def test_multicast_reaches_the_other_machine():
    with classroom() as machines:
        lines = shell_lines(several_machines("Parte 1"))
        nodes = [machine.start(line) for machine, line in zip(machines, lines)]
        for node in nodes:
            wait_for(node, "ready")
        nodes[1].communicate("SET x far\n", LIMIT)
        assert wait_for(nodes[0], "deliver")["value"] == "far"


def start_members(machine, lines, url):
    members = []
    for line in lines:
        members.append(machine.start(line, AMQP_URL=url))
        wait_for(members[-1], "ready")
    return members


def ask(machine, client, request):
    reply, _ = machine.start(client).communicate(request, LIMIT)
    return reply


def check_group(group, first, second, url):
    """Writes from the second machine, and reads the value from the node on each."""
    members = start_members(first, group.first_machine, url)
    members += start_members(second, group.second_machine, url)

    reply = ask(second, f"{group.client} --timeout {LIMIT}", "SET x far")
    assert json.loads(reply)["status"] == "ok", reply
    local_client = group.client.replace("192.168.0.10", "localhost")
    wait_until(lambda: "far" in ask(first, local_client, "GET x"), f"the value at the first of {group}")
    wait_until(lambda: "far" in ask(second, local_client, "GET x"), f"the value at the second of {group}")

    for member in members:
        member.terminate()
    assert [member.wait(LIMIT) for member in members] == [0] * len(members)


def test_nodes_on_two_machines_share_a_broker():
    section = several_machines("Parts 2 to 4")
    broker_line, export = shell_lines(section)
    groups = groups_in(section)
    assert len(groups) == 3, groups

    with classroom() as (first, second):
        url = first.start(broker_line).stdout.readline().strip().removeprefix("AMQP_URL=")
        with_placeholders = re.sub(r":[^:]+@(.*):\d+$", r":PASSWORD@\1:PORT", url)
        assert export == f"export AMQP_URL={with_placeholders}"
        for group in groups:
            check_group(group, first, second, url)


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


def plug_in(machine, name, address, metric):
    machine.ip(
        f"link add {name} type veth peer name {name}-end",
        f"link set {name} up",
        f"link set {name}-end up",
        f"address add {address}/24 dev {name}",
        f"route add default dev {name} metric {metric}",
    )


def test_a_node_follows_the_route_to_another_interface_and_leaves_the_old_one():
    with Machine() as machine:
        plug_in(machine, "wifi", "192.0.2.10", 600)
        node = machine.start("build/parte1")
        wait_for(node, "ready")
        plug_in(machine, "cable", "198.51.100.10", 100)
        assert "the route has changed" in wait_for(node, "connect")["message"]

        memberships = Path(f"/proc/{node.pid}/net/igmp").read_text()
        interfaces = re.findall(r"^\d+\s+([\w-]+)[^\n]*\n(?:\t[^\n]*\n)*?\s+010000EF", memberships, re.M)
        assert interfaces == ["cable"], memberships
        print("SET x 1", file=node.stdin, flush=True)
        assert wait_for(node, "deliver")["key"] == "x"


def test_a_node_warns_if_its_own_command_does_not_come_back():
    with Machine() as machine:
        node = machine.start("MULTICAST_INTERFACE=lo build/parte1")
        wait_for(node, "ready")
        # Below the least size of an IPv4 packet, the kernel forgets an interface's memberships.
        machine.ip("link set lo mtu 60", "link set lo mtu 1500", "address replace 127.0.0.1/8 dev lo")
        print("SET x 1", file=node.stdin, flush=True)
        assert "MULTICAST_INTERFACE" in wait_for(node, "disconnect")["message"]


if __name__ == "__main__":
    main(sys.modules[__name__])
