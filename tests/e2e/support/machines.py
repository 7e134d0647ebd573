"""Several machines on one network, as network namespaces that share a bridge."""

import contextlib
import shutil
import subprocess
import uuid
from pathlib import Path

from ordem import Skip, environment_without, program, scratch_folder, succeeds, wait_until


class Machine(contextlib.ExitStack):
    """A network namespace with a working directory that contains build/. Leaving it stops its processes."""

    def __init__(self):
        super().__init__()
        can_bridge = succeeds(*"unshare --net ip link add probe type bridge".split())
        if not can_bridge or shutil.which("nsenter") is None:
            raise Skip("network namespaces need root and iproute2")

        self.folder = Path(self.enter_context(scratch_folder()))
        (self.folder / "build").mkdir()
        for name in ("lab", "parte1", "parte2", "parte3", "parte4", "parte5", "paxos"):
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
def classroom(numbers=(10, 11)):
    """Yields machines with the addresses 192.168.0.NUMBER, connected by a switch."""
    with contextlib.ExitStack() as stack:
        switch, *machines = [stack.enter_context(Machine()) for _ in range(1 + len(numbers))]
        switch.ip("link add lan type bridge mcast_snooping 0", "link set lan up")
        for number, machine in zip(numbers, machines):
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
            lambda: switch.start("ip -details link").stdout.read().count("state forwarding") == len(numbers),
            "the bridge",
        )
        yield machines
