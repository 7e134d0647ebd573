#!/usr/bin/python3
"""The page "Ports, and who can reach them": what another machine, a browser and another user can reach."""

import json
import os
import re
import stat
import subprocess
import sys

from logs import read_log
from machines import Machine, classroom
from ordem import LIMIT, Skip, wait_until
from tap import main

PAXOS = {
    "PROPOSERS": "localhost:8001",
    "ACCEPTORS": "localhost:8101",
    "LEARNERS": "localhost:8201",
    "STORES": "localhost:8301",
}

# Each role, and the TCP ports on which it listens.
ROLES = {
    "build/parte1": [],
    "build/parte2 node": [50051],
    "build/parte3 node": [50081],
    "build/parte3 sequencer": [],
    "build/parte4 leader": [50071],
    "RPC_PORT=50072 build/parte4 follower": [50072],
    "PORT=8001 build/paxos proposer": [8001],
    "PORT=8101 build/paxos acceptor": [8101],
    "PORT=8201 build/paxos learner": [8201],
    "PORT=8301 build/paxos store": [8301],
    "NODE_ID=1 build/paxos client": [8080, 8081],
    "build/parte5 broker": [5555, 5556],
    "build/parte5 proxy": [5557, 5558],
    "build/parte5 reference": [5559],
    "build/parte5 server": [5560],
}
PORTS = sorted(port for ports in ROLES.values() for port in ports)

PROBE = """
import socket, sys
host, *ports = sys.argv[1:]
for port in ports:
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
        if probe.connect_ex((host, int(port))) == 0:
            print(port)
"""


def listening(machine):
    """The TCP ports on which any process of the machine listens."""
    return sorted({int(port) for port in re.findall(r":(\d+) ", machine.execute("ss", "-Hltn"))})


def reached(machine, host, ports):
    return [
        int(port) for port in machine.execute(sys.executable, "-c", PROBE, host, *map(str, ports)).split()
    ]


def wait_for_ports(machine, ports):
    wait_until(lambda: set(ports) <= set(listening(machine)), lambda: f"{ports}: {listening(machine)}")


def start_all_roles(machine, **settings):
    for line in ROLES:
        machine.start(line, **PAXOS, **settings)
    wait_for_ports(machine, PORTS)


def multicast_interfaces(machine):
    """The interfaces on which a process has joined 239.0.0.1."""
    blocks = re.split(r"(?m)^\d+:\s+", machine.execute("ip", "-4", "maddress"))
    return [block.split()[0] for block in blocks if "239.0.0.1" in block]


def output_of(machine, line, typed="", **settings):
    """Runs a command to its end. Returns its exit status, and all that it has printed."""
    command = ["nsenter", "-n", "-t", str(machine.pid), "env", *line.split()]
    done = subprocess.run(
        command,
        cwd=machine.folder,
        env=os.environ | settings,
        input=typed,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=LIMIT,
    )
    return done.returncode, done.stdout


# ---- other machines ----


def test_by_default_no_port_of_any_role_answers_another_machine():
    with classroom() as (mine, other):
        start_all_roles(mine)
        mine.start("build/lab live parte1")
        wait_for_ports(mine, [8800])
        wait_until(lambda: multicast_interfaces(mine), "a node in the group")
        assert reached(other, mine.address, listening(mine)) == []
        assert multicast_interfaces(mine) == ["lo"]
        assert reached(mine, "127.0.0.1", PORTS) == PORTS


def test_bind_host_opens_every_port():
    with classroom() as (mine, other):
        start_all_roles(mine, BIND_HOST="0.0.0.0")
        mine.start("BIND_HOST=0.0.0.0 build/lab live parte1")
        wait_for_ports(mine, [8800])
        assert reached(other, mine.address, [*PORTS, 8800]) == [*PORTS, 8800]
        wait_until(lambda: "eth0" in multicast_interfaces(mine), "a node in the network's group")


def test_the_short_programs_follow_the_same_rule():
    for host, interface in ("", "lo"), ("0.0.0.0", "eth0"):
        for line in "build/parte1-short", "build/paxos-short node1":
            with classroom((10,)) as (mine,):
                mine.start(line, BIND_HOST=host)
                assert wait_until(lambda: multicast_interfaces(mine), line) == [interface]
        with classroom() as (mine, other):
            for role in "broker", "proxy":
                mine.start(f"build/parte5-short {role}", BIND_HOST=host)
            ports = [5555, 5556, 5557, 5558]
            wait_for_ports(mine, ports)
            assert reached(other, mine.address, listening(mine)) == (ports if host else [])


def long_the_labs_broker_and_its_runs_stay_closed_even_with_bind_host():
    with classroom() as (mine, other):
        broker = mine.start("BIND_HOST=0.0.0.0 build/lab broker")
        assert broker.stdout.readline().startswith("AMQP_URL=")
        before = len(listening(mine))
        mine.start("BIND_HOST=0.0.0.0 build/lab play paxos")
        wait_until(lambda: "paxos" in mine.execute("ss", "-Hltnp"), "a member of the run")
        assert len(listening(mine)) > before and reached(other, mine.address, listening(mine)) == []


def test_localhost_reaches_every_role_over_ipv6():
    with Machine() as machine:
        if "::1" not in machine.execute("ip", "address", "show", "lo"):
            raise Skip("this kernel has no IPv6")
        start_all_roles(machine)
        wait_until(lambda: reached(machine, "::1", PORTS) == PORTS, "all ports at ::1")

        # A client of localhost would reach the other process.
        for line in "RPC_PORT=7001 build/parte2 node", "PORT=7002 build/paxos acceptor":
            port = int(re.search(r"\d+", line)[0])
            machine.start(line, BIND_HOST="::1", DATA_DIR="first")
            wait_for_ports(machine, [port])
            status, text = output_of(machine, line, DATA_DIR="second")
            assert status == 1 and "already in use" in text, text


def test_the_roles_need_no_ipv6():
    with Machine() as machine:
        machine.ip("address flush dev lo", "address add 127.0.0.1/8 dev lo")
        start_all_roles(machine)
        assert reached(machine, "127.0.0.1", PORTS) == PORTS


def test_a_member_exits_if_it_does_not_listen_on_its_own_address():
    with classroom((10,)) as (machine,):
        for line in (
            "ACCEPTORS=localhost:8101,{}:8102 NODE_ID=2 PORT=8102 build/paxos acceptor",
            "SERVERS=server1=localhost:5560,server2={}:5561 NODE_ID=server2 build/parte5 server",
        ):
            for own, host in (machine.address, ""), ("127.0.0.2", ""), ("localhost", machine.address):
                status, text = output_of(machine, line.format(own), BIND_HOST=host)
                assert status != 0 and "set BIND_HOST=0.0.0.0" in text, (line, own, text)

            for own, host in ("127.0.0.1", ""), (machine.address, machine.address), (machine.address, "*"):
                member = machine.start(line.format(own), BIND_HOST=host)
                wait_until(lambda: listening(machine), f"{line} at {own}")
                member.terminate()
                member.wait(LIMIT)


def test_a_wrong_bind_host_is_named():
    with Machine() as machine:
        for line in "build/parte2 node", "build/paxos acceptor", "build/parte5 proxy", "build/parte1":
            for host in "eth0", "[", "192.0.2.1":
                status, text = output_of(machine, line, BIND_HOST=host)
                assert status != 0 and "BIND_HOST" in text, (line, host, text)


def test_a_process_that_another_machine_refuses_names_the_remedy():
    with classroom() as (mine, other):
        for client in "build/parte4 client", "build/paxos client":
            for host in other.address, "localhost":
                _, text = output_of(mine, f"{client} --target {host}:8001 --timeout 1", "GET x\n")
                assert "refused" in text and ("BIND_HOST=0.0.0.0" in text) == (host != "localhost"), text

        remedies = {
            f"AMQP_URL=amqp://{other.address} build/parte2 node": "lab broker --host",
            f"BROKER={other.address}:5556 COORDINATION=lease build/parte5 server": "BIND_HOST=0.0.0.0",
        }
        for line, remedy in remedies.items():
            log = mine.start(line).log
            wait_until(lambda: remedy in json.dumps(read_log(log)), lambda: read_log(log))

        with open(mine.folder / "hints", "w+", encoding="utf-8") as hints:
            client = mine.start(f"BROKER={other.address}:5555 build/parte5 client", errors=hints)
            print("users", file=client.stdin, flush=True)
            wait_until(
                lambda: "BIND_HOST=0.0.0.0" in (mine.folder / "hints").read_text(), "the client's hint"
            )


# ---- browsers ----


def test_paxos_refuses_a_browser_that_calls_it_by_a_foreign_name():
    with Machine() as machine:
        machine.start("BIND_HOST=0.0.0.0 PROPOSERS=localhost:8001,Proposer-2:8080 build/paxos acceptor")
        wait_for_ports(machine, [8080])

        def status_for(host, *options):
            curl = [
                "curl",
                "--silent",
                "--noproxy",
                "*",
                "--output",
                os.devnull,
                "--write-out",
                "%{http_code}",
            ]
            return int(machine.execute(*curl, "--header", f"Host: {host}", *options, "127.0.0.1:8080/status"))

        browser = ("--user-agent", "Mozilla/5.0")
        for host in "localhost:8101", "LOCALHOST", "192.168.0.10:8101", "[::1]:8101", "proposer-2:8002":
            assert status_for(host, *browser) == 200, host
        for host in "site.example:8080", "localhost.example", "127.0.0.1.example:8080", "proposer-2.example":
            assert status_for(host, *browser) == 403, host
            assert status_for(host, "--header", f"Origin: http://{host}") == 403, host
            assert status_for(host) == 200, host


# ---- other users ----


def test_a_new_data_folder_is_its_owners_alone_and_an_old_one_stays_as_it_is():
    def mode_of(path):
        return stat.S_IMODE(path.stat().st_mode)

    with Machine() as machine:
        machine.callback(os.umask, os.umask(0o022))
        old = machine.folder / "data/acceptor-1"
        old.mkdir(0o750, parents=True)
        start_all_roles(machine)
        machine.start("COORDINATION=lease DATA_DIR=data/shared/ build/parte5 server")
        names = "leader proposer-1 learner-1 store-1 client-1 reference server1 shared".split()
        folders = [machine.folder / "data" / name for name in names]
        wait_until(lambda: all(folder.exists() for folder in folders), lambda: os.listdir(old.parent))
        assert {mode_of(folder) for folder in folders} == {0o700} and mode_of(old) == 0o750


if __name__ == "__main__":
    main(sys.modules[__name__])
