#!/usr/bin/python3
"""The section "Several machines" of parts 1 to 4, typed on two network namespaces that share a bridge."""

import contextlib
import json
import pty
import re
import shutil
import subprocess
import sys
import uuid
from pathlib import Path

from logs import read_log
from ordem import LIMIT, ROOT, Skip, environment_without, program, scratch_folder, succeeds, wait_until
from tap import main


class Machine(contextlib.ExitStack):
    """A network namespace with a working directory that contains build/. Leaving it stops its processes."""

    def __init__(self):
        super().__init__()
        can_bridge = succeeds(*"unshare --net ip link add probe type bridge".split())
        if not can_bridge or shutil.which("nsenter") is None:
            raise Skip("network namespaces need root and iproute2")

        self.folder = Path(self.enter_context(scratch_folder()))
        (self.folder / "build").mkdir()
        for name in ("lab", "parte1", "parte2", "parte3", "parte4"):
            (self.folder / "build" / name).symlink_to(program(name))

        holder = self.enter_context(
            subprocess.Popen(
                ["unshare", "--net", "sh", "-c", "echo; exec cat"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
            )
        )
        holder.stdout.readline()
        self.pid = holder.pid
        self.ip("link set lo up")

    def ip(self, *commands):
        subprocess.run(
            f"nsenter -n -t {self.pid} ip -batch -".split(), input="\n".join(commands), text=True, check=True
        )

    def start(self, line, terminal=None, **settings):
        """Starts a command line. The process's .log is the path of its log."""
        log = str(self.folder / f"{uuid.uuid4()}.jsonl")
        clean = environment_without("AMQP_", "MULTICAST_", "NODE_ID", "ROLE", "RPC_")
        process = self.enter_context(
            subprocess.Popen(
                f"nsenter -n -t {self.pid} env {line}".split(),
                cwd=self.folder,
                env=clean | {"LOG_FILE": log} | settings,
                stdin=terminal or subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=terminal or subprocess.DEVNULL,
                text=True,
            )
        )
        self.callback(process.terminate)
        process.log = log
        return process


@contextlib.contextmanager
def classroom():
    """Yields two machines with the addresses 192.168.0.10 and 192.168.0.11, connected by a switch."""
    with Machine() as switch, Machine() as first, Machine() as second:
        switch.ip("link add lan type bridge mcast_snooping 0", "link set lan up")
        for number, machine in enumerate((first, second), 10):
            switch.ip(
                f"link add port{number} type veth peer name eth0 netns {machine.pid}",
                f"link set port{number} master lan up",
            )
            machine.ip(
                f"address add 192.168.0.{number}/24 dev eth0",
                "link set eth0 up",
                "route add default dev eth0",
            )
        wait_until(
            lambda: switch.start("ip -details link").stdout.read().count("state forwarding") == 2,
            "the bridge",
        )
        yield first, second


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
