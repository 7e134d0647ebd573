"""The systems that the Paxos benchmark starts: ours, etcd, and a server that only appends to a log."""

import os
import time
import urllib.error
import urllib.request
from itertools import chain

from harness import LIMIT, Failure, Process, environment_without, program

PROPOSERS, LEARNERS = 2, 2  # one of each may die
ETCD_MEMBERS = 3
BARE_MEMBERS = 3


def http_get(port, path):
    """The status and the body; status 0 without an answer."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=5) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, ""
    except OSError:
        return 0, ""


def find_leader(what, members):
    deadline = time.monotonic() + LIMIT
    while time.monotonic() < deadline:
        for member in members:
            if member.leads():
                return member
        time.sleep(0.05)
    raise Failure(f"{what} has no leader after {LIMIT} seconds{members[0].lab.complaints()}")


# ---- etcd ----


class EtcdMember(Process):
    def __init__(self, lab, name, port, peer_port, cluster):
        self.port = port
        address, peer_address = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_port}"
        options = {
            "--name": name,
            "--data-dir": os.path.join(lab.folder, name),
            "--listen-client-urls": address,
            "--advertise-client-urls": address,
            "--listen-peer-urls": peer_address,
            "--initial-advertise-peer-urls": peer_address,
            "--initial-cluster": cluster,
            "--initial-cluster-state": "new",
            "--log-level": "error",
        }
        super().__init__(lab, ["etcd", *chain.from_iterable(options.items())], environment_without("ETCD_"))

    def leads(self):
        _, metrics = http_get(self.port, "/metrics")
        return "\netcd_server_is_leader 1\n" in metrics


class Etcd:
    name = "etcd"

    def __init__(self, lab):
        ports = [(lab.reserve_port(), lab.reserve_port()) for _ in range(ETCD_MEMBERS)]
        cluster = ",".join(f"member{i + 1}=http://127.0.0.1:{peer}" for i, (_, peer) in enumerate(ports))
        self.members = [
            EtcdMember(lab, f"member{i + 1}", port, peer, cluster) for i, (port, peer) in enumerate(ports)
        ]
        leader = find_leader("etcd", self.members)
        self.targets = [f"127.0.0.1:{leader.port}"]


# ---- the server that only appends to a log ----


class Bare:
    name = "bare"

    def __init__(self, lab):
        self.members = [
            Process(lab, [program("tests/bench/bare_http_log"), os.path.join(lab.folder, f"log{i + 1}")])
            for i in range(BARE_MEMBERS)
        ]
        self.targets = [f"127.0.0.1:{member.expect('ready')[0]}" for member in self.members]


# ---- Paxos ----


class PaxosMember(Process):
    def __init__(self, lab, role, number, port, addresses):
        self.role, self.port = role, port
        self.name_of_node = f"{role}-{number}"
        self.data = os.path.join(lab.folder, self.name_of_node)
        inherited = environment_without(
            "NET_", "LOG_", "NODE_ID", "ROLE", "DEBUG", "USE_CLUSTER_STORE", "STORES", "CLIENTS"
        )
        settings = {
            "NODE_ID": str(number),
            "PORT": str(port),
            "DATA_DIR": self.data,
            "LOG_LEVEL": "warning",
            "LOG_FILE": f"{self.data}.jsonl",
        }
        super().__init__(lab, [program("paxos"), role], inherited | addresses | settings)

    def leads(self):
        status, _ = http_get(self.port, "/leader-status")
        return status == 200

    def bytes_on_disk(self):
        """Returns the size of its data, without its logs."""
        total = 0
        for folder, folders, names in os.walk(self.data):
            if "logs" in folders:
                folders.remove("logs")
            total += sum(os.path.getsize(os.path.join(folder, name)) for name in names)
        return total


class Paxos:
    name = "paxos"

    def __init__(self, lab, acceptors=3):
        counts = {"acceptor": acceptors, "learner": LEARNERS, "proposer": PROPOSERS}
        ports = {role: [lab.reserve_port() for _ in range(count)] for role, count in counts.items()}
        addresses = {
            role.upper() + "S": ",".join(f"127.0.0.1:{port}" for port in ports[role]) for role in counts
        }
        self.members = [
            PaxosMember(lab, role, number + 1, port, addresses)
            for role in counts
            for number, port in enumerate(ports[role])
        ]
        self.acceptors = [member for member in self.members if member.role == "acceptor"]
        leader = find_leader("paxos", [member for member in self.members if member.role == "proposer"])
        self.targets = [f"127.0.0.1:{leader.port}"]
