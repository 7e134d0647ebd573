"""Checks the network delays that `lab demo` counts against links that really are slow.

Each link between two members, or to the broker, is a relay on loopback. The lab's fault layer is not used.
The time of a write grows with the relays' delay, and the slope is the number of links on its path."""

import contextlib
import datetime
import glob
import json
import queue
import socket
import subprocess
import threading
import time
import urllib.parse

from harness import LIMIT, Failure, Lab, Process, Row, environment_without, median, program
from replicas import NODES, Broker

DELAYS = (0.05, 0.15)  # seconds, one way
LOOPBACK = "127.0.0.1"
MULTICAST_GROUP = "239.0.0.1"
ROLES = {
    "parte2": ["node"] * NODES,
    "parte3": ["node"] * NODES + ["sequencer"],
    "parte4": ["leader"] + ["follower"] * (NODES - 1),
}


def in_background(function, *arguments):
    def run():
        with contextlib.suppress(OSError):  # the measurement has ended, and closed the socket
            function(*arguments)

    threading.Thread(target=run, daemon=True).start()


class SlowLinks(contextlib.ExitStack):
    """Relays that pass everything on `delay` seconds late."""

    delay = 0

    def carry(self, source, send):
        in_transit = queue.Queue()

        def read():
            while data := source.recv(65536):
                in_transit.put((time.monotonic() + self.delay, data))

        def write():
            while True:
                due, data = in_transit.get()
                time.sleep(max(0, due - time.monotonic()))
                send(data)

        in_background(read)
        in_background(write)

    def join(self, near, port):
        try:
            far = self.enter_context(socket.create_connection((LOOPBACK, port)))
        except ConnectionRefusedError:  # that member is still starting
            near.close()
            return
        for source, target in (near, far), (far, near):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.carry(source, target.sendall)

    def relay_stream(self, port):
        """Returns an address that leads to this port."""
        server = self.enter_context(socket.create_server((LOOPBACK, 0)))

        def accept():
            while True:
                self.join(self.enter_context(server.accept()[0]), port)

        in_background(accept)
        return f"{LOOPBACK}:{server.getsockname()[1]}"

    def relay_multicast(self, from_port, to_port):
        relay = self.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        interface = socket.inet_aton(LOOPBACK)
        relay.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        relay.bind((MULTICAST_GROUP, from_port))
        relay.setsockopt(
            socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(MULTICAST_GROUP) + interface
        )
        relay.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, interface)
        self.carry(relay, lambda data: relay.sendto(data, (MULTICAST_GROUP, to_port)))


class Group:
    """The members of a part, joined by slow links. `prompt` takes commands, and has no slow link."""

    def __init__(self, lab, links, part, broker):
        self.lab, self.links, self.part = lab, links, part
        self.writes = 0
        if part == "parte1":
            self.prompt = self.start_multicast()
        else:
            port = self.start_paxos() if part == "paxos" else self.start_with_broker(broker)
            self.await_events("ready", len(lab.processes))
            self.prompt = self.start("client", "--target", f"{LOOPBACK}:{port}")

    def start(self, *words, **settings):
        path = f"{self.lab.folder}/{len(self.lab.processes)}"
        settings |= {"LOG_FILE": f"{path}.jsonl", "DATA_DIR": path}
        inherited = environment_without("NET_", "LAG_", "AMQP_", "LOG_", "MULTICAST_", "NODE_ID")
        own = {name: str(value) for name, value in settings.items()}
        return Process(self.lab, [program(self.part), *words], inherited | own)

    def start_multicast(self):
        """The writer has a port of its own, so only the relay brings its datagrams to the others."""
        near, far = self.lab.reserve_port(), self.lab.reserve_port()
        self.links.relay_multicast(near, far)
        nodes = [
            self.start(NODE_ID=f"node{number}", MULTICAST_PORT=port)
            for number, port in enumerate([near] + [far] * (NODES - 1), 1)
        ]
        self.await_events("ready", NODES)
        return nodes[0]

    def start_with_broker(self, broker):
        url = urllib.parse.urlsplit(broker.url)
        slow_url = broker.url.replace(f"{url.hostname}:{url.port}", self.links.relay_stream(url.port))
        ports = [self.lab.reserve_port() for _ in ROLES[self.part]]
        names = [f"{role}{port}" for role, port in zip(ROLES[self.part], ports)]
        for role, name, port in zip(ROLES[self.part], names, ports):
            members = ",".join(names) if role == "sequencer" else ""
            self.start(role, NODE_ID=name, MEMBERS=members, RPC_PORT=port, AMQP_URL=slow_url)
        return ports[0]

    def start_paxos(self):
        counts = {"acceptor": NODES, "learner": NODES, "proposer": 1}
        ports = {role: [self.lab.reserve_port() for _ in range(count)] for role, count in counts.items()}
        lists = {f"{role.upper()}S": ",".join(map(self.links.relay_stream, ports[role])) for role in ports}
        for role in ports:
            for number, port in enumerate(ports[role], 1):
                self.start(role, NODE_ID=number, PORT=port, TIMEOUT_MS=3000, **lists)
        return ports["proposer"][0]

    def await_events(self, kind, count):
        """Returns the time of the latest one, once the logs have that many events of this kind."""
        deadline = time.monotonic() + LIMIT
        while time.monotonic() < deadline:
            lines = []
            for path in glob.glob(f"{self.lab.folder}/*.jsonl"):
                with open(path) as log:
                    lines += [line for line in log if f'"event":"{kind}"' in line and line.endswith("\n")]
            if len(lines) >= count:
                return datetime.datetime.fromisoformat(
                    max(json.loads(line)["ts"] for line in lines)
                ).timestamp()
            time.sleep(0.05)
        raise Failure(f"{self.part} logged fewer than {count} events {kind}{self.lab.complaints()}")

    def time_write(self, delay):
        """Returns the seconds until the last replica has delivered a write."""
        self.links.delay = delay
        time.sleep(3 * delay)  # the answers to the previous write are still in transit
        self.writes += 1
        started = time.time()
        self.prompt.write(f"SET x {self.writes}\n")
        return self.await_events("deliver", NODES * self.writes) - started


def count_delays(lab, part, broker):
    command = [program("lab"), "demo", part, "--json", "--out", f"{lab.folder}/demo"]
    environment = environment_without("NET_", "LAG_") | {"AMQP_URL": broker.url}
    demo = subprocess.run(command, env=environment, capture_output=True, check=True, timeout=LIMIT)
    return json.loads(demo.stdout)["parts"][0]["price"]["delays"]


def measure_part(part, broker, rounds):
    with SlowLinks() as links, Lab() as lab:
        counted = count_delays(lab, part, broker)
        group = Group(lab, links, part, broker)
        group.time_write(0)  # it may wait for an election
        short, long = (median([group.time_write(delay) for _ in range(rounds)]) for delay in DELAYS)
    measured = (long - short) / (DELAYS[1] - DELAYS[0])
    return Row(
        "delays",
        f"{part}: network delays of a write",
        f"{measured:.1f} ({short * 1000:.0f} and {long * 1000:.0f} ms)",
        f"{counted} in lab demo",
        figure=abs(measured - counted),
        at_most=0.3,
        unit=" apart",
    )


def measure_delays(rounds):
    with Lab() as lab:
        broker = Broker(lab)
        return [measure_part(part, broker, rounds) for part in ("parte1", *ROLES, "paxos")]


SECTIONS = {"delays": measure_delays}
