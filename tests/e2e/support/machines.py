"""Several machines on one network, as network namespaces that share a bridge."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import uuid
from pathlib import Path

from ordem import ROOT, Skip, environment_without, program, scratch_folder, succeeds, wait_until

PARTS = ("parte1", "parte2", "parte3", "parte4", "parte5", "paxos")


class Machine(contextlib.ExitStack):
    """A network namespace with a working directory that contains build/. Leaving it stops its processes."""

    def __init__(self):
        super().__init__()
        can_bridge = succeeds(*"unshare --net ip link add probe type bridge".split())
        if not can_bridge or shutil.which("nsenter") is None:
            raise Skip("network namespaces need root and iproute2")

        self.folder = Path(self.enter_context(scratch_folder()))
        (self.folder / "build").mkdir()
        for name in ("lab", *PARTS, *(f"{part}-short" for part in PARTS)):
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
        self.execute("ip", "-batch", "-", input="\n".join(commands))

    def execute(self, *command, input=None):
        """Runs a command to its end, and returns its output."""
        inside = ["nsenter", "-n", "-t", str(self.pid), *command]
        return subprocess.run(inside, input=input, text=True, check=True, stdout=subprocess.PIPE).stdout

    def start(self, line, terminal=None, errors=subprocess.DEVNULL, **settings):
        """Starts a command line. The process's .log is the path of its log."""
        log = str(self.folder / f"{uuid.uuid4()}.jsonl")
        clean = environment_without("AMQP_", "BIND_HOST", "MULTICAST_", "NODE_ID", "ROLE", "RPC_")
        process = self.enter_context(
            subprocess.Popen(
                f"nsenter -n -t {self.pid} env {line}".split(),
                cwd=self.folder,
                env=clean | {"LOG_FILE": log} | settings,
                stdin=terminal or subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=terminal or errors,
                text=True,
            )
        )
        self.callback(process.terminate)
        process.log = log
        return process


class Laptop(Machine):
    """A machine at a switch, with the address 192.168.0.NUMBER. Each fault lasts for a `with` block."""

    def __init__(self, switch, number):
        super().__init__()
        self.switch, self.port, self.number = switch, f"port{number}", number
        switch.ip(
            f"link add {self.port} type veth peer name eth0 netns {self.pid}",
            f"link set {self.port} master lan up",
        )
        self.ip(f"address add {self.address}/24 dev eth0", "link set eth0 up", "route add default dev eth0")

    @property
    def address(self):
        return f"192.168.0.{self.number}"

    def change_address(self, number):
        self.ip(f"address delete {self.address}/24 dev eth0")
        self.number = number
        self.ip(f"address add {self.address}/24 dev eth0")

    def limit_rate(self, rate):
        """Slows down both directions of the link."""
        for machine, device in (self, "eth0"), (self.switch, self.port):
            machine.execute(
                *f"tc qdisc add dev {device} root tbf rate {rate} burst 256k latency 50ms".split()
            )

    @contextlib.contextmanager
    def offline(self):
        """The switch drops all packets. The machine's own link stays up, so no program gets an error."""
        self.switch.ip(f"link set {self.port} nomaster")
        try:
            yield
        finally:
            self.switch.ip(f"link set {self.port} master lan")

    @contextlib.contextmanager
    def asleep(self):
        with self.offline():
            self._signal_processes(signal.SIGSTOP)
            try:
                yield
            finally:
                self._signal_processes(signal.SIGCONT)

    @contextlib.contextmanager
    def behind_firewall(self):
        """Drops the packets for all listening ports. Connections that the machine opens still work."""
        ports = ", ".join(
            {"1", *re.findall(r":(\d+) ", self.execute("ss", "-Hltn"))}
        )  # nft needs one at least
        rule = f"type filter hook input priority 0; iifname eth0 tcp dport {{ {ports} }} drop;"
        self.execute("nft", f"table inet firewall {{ chain input {{ {rule} }}; }}")
        try:
            yield
        finally:
            self.execute("nft", "delete table inet firewall")

    def _signal_processes(self, number):
        """Finds the processes by their namespace, because RabbitMQ is not a child of the test."""
        own = os.readlink(f"/proc/{self.pid}/ns/net")
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if os.readlink(f"/proc/{pid}/ns/net") == own:
                    os.kill(int(pid), number)


@contextlib.contextmanager
def classroom(numbers=(10, 11)):
    """Yields a Laptop for each number, all at one switch."""
    with contextlib.ExitStack() as stack:
        switch = stack.enter_context(Machine())
        switch.ip("link add lan type bridge mcast_snooping 0", "link set lan up")
        machines = [stack.enter_context(Laptop(switch, number)) for number in numbers]
        wait_until(
            lambda: switch.execute("ip", "-details", "link").count("state forwarding") == len(numbers),
            "the bridge",
        )
        yield machines


def page_section(heading):
    """One section of the page "Several machines"."""
    text = Path(ROOT, "docs/machines.md").read_text(encoding="utf-8")
    return text.split(f"## {heading}\n")[1].split("\n## ")[0]


def page_commands(heading):
    """The lines of each block of commands in that section."""
    return [block.splitlines() for block in re.findall(r"```sh\n(.*?)```", page_section(heading), re.S)]
