"""Clusters of real Paxos processes on free ports, their files in a folder of their own.

    with Cluster(proposers=3, acceptors=3, learners=2) as cluster:
        cluster.start()
        status, reply = cluster.propose({"operation": "SET", "resource": "x", "data": 1})
        cluster.leader().kill()

Everything that a member prints is in its .screen(); its files are in its .folder.
"""

import contextlib
import http.client
import itertools
import json
import os
import resource
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.parse

from logs import read_log
from ordem import LIMIT, TimeOut, early_exit, environment_without, program, wait_until
from ports import hold_ports

ROLES = ("acceptor", "learner", "store", "proposer", "client")
TIMES = {"HEARTBEAT_MS": "50", "TIMEOUT_MS": "500"}


def request(address, method, path, body=None, timeout=LIMIT, **headers):
    """Returns the status, the parsed body and the headers. Sends `body` as JSON, unless it is bytes. Raises
    OSError if no server answers."""
    connection = http.client.HTTPConnection(address, timeout=timeout)
    try:
        data = body if body is None or isinstance(body, (bytes, str)) else json.dumps(body)
        connection.connect()
        try:
            connection.request(method, path, data, headers)
        except (BrokenPipeError, ConnectionResetError):
            pass  # the server refused a long body early and closed; its answer can still be read
        reply = connection.getresponse()
        text = reply.read()
        return reply.status, json.loads(text) if text else None, dict(reply.getheaders())
    except http.client.HTTPException as error:
        raise OSError(f"{address}: {error!r}") from error
    finally:
        connection.close()


class Member:
    """One process of a cluster; it may be started, killed and started again."""

    def __init__(self, cluster, role, number, port):
        self.cluster, self.role, self.number, self.port = cluster, role, number, port
        self.name = f"{role}-{number}"
        self.address = f"127.0.0.1:{port}"
        self.folder = os.path.join(cluster.folder, self.name)
        self.screen_path = os.path.join(cluster.folder, f"{self.name}.err")
        self.log_path = os.path.join(cluster.folder, f"{self.name}.jsonl")
        self.process = None

    def start(self, *arguments, **settings):
        """Starts the process, with `arguments` after its role. Does not wait until it answers."""
        assert not self.is_up(), f"{self.name} is up already"
        own = {
            "NODE_ID": str(self.number),
            "PORT": str(self.port),
            "DATA_DIR": self.folder,
            "LOG_FILE": self.log_path,
        }
        if self.role == "proposer" and not self.cluster.learners:
            own["LEARNERS"] = self.cluster.absent_learner
        environment = self.cluster.environment() | own | self.cluster.settings | settings

        with open(self.screen_path, "ab") as screen:
            self.process = subprocess.Popen(
                [program("paxos"), self.role, *arguments],
                stdin=subprocess.DEVNULL,
                stdout=screen,
                stderr=screen,
                cwd=self.cluster.folder,
                env=environment,
            )
        return self

    def is_up(self):
        return self.process is not None and self.process.poll() is None

    def is_healthy(self):
        """Returns true if the process answers. Fails if it has exited."""
        if not self.is_up():
            raise early_exit(self.name, self.process, self.screen()[-2000:])
        try:
            return self.get("/health")[0] == 200
        except OSError:
            return False

    def wait_healthy(self):
        wait_until(self.is_healthy, lambda: f"{self.name} answers; {self.screen()[-2000:]}")
        return self

    def kill(self, number=signal.SIGKILL):
        if self.is_up():
            self.process.send_signal(signal.SIGCONT)
            self.process.send_signal(number)
        return self.process.wait(LIMIT) if self.process is not None else None

    def stop(self):
        """Sends SIGTERM, and returns the exit status."""
        return self.kill(signal.SIGTERM)

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def limit_files(self, size=resource.RLIM_INFINITY):
        """Limits the size of the process's files, like a full disk. The default lifts the limit."""
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def get(self, path, timeout=LIMIT):
        """Returns the status and the body."""
        return request(self.address, "GET", path, timeout=timeout)[:2]

    def post(self, path, body, timeout=LIMIT):
        """Returns the status, the body and the headers."""
        return request(self.address, "POST", path, body, timeout)

    def status(self):
        return self.get("/status")[1]

    def screen(self):
        with open(self.screen_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    def events(self, kind=None):
        """The events of its log, including those from before a restart."""
        return read_log(self.log_path, kind)


class Cluster:
    """Members of every role. `settings` are environment variables of all of them."""

    def __init__(self, proposers=3, acceptors=3, learners=0, stores=0, clients=0, **settings):
        self.folder = tempfile.mkdtemp(prefix="ordem-paxos-")
        self.settings = TIMES | {name: str(value) for name, value in settings.items()}
        counts = {
            "proposer": proposers,
            "acceptor": acceptors,
            "learner": learners,
            "store": stores,
            "client": clients,
        }
        self._held = hold_ports(sum(counts.values()) + 1)
        ports = (held.getsockname()[1] for held in self._held)
        self.members = {
            role: [Member(self, role, i + 1, next(ports)) for i in range(counts[role])] for role in ROLES
        }
        self.proposers, self.acceptors = self.members["proposer"], self.members["acceptor"]
        self.learners, self.stores = self.members["learner"], self.members["store"]
        self.clients = self.members["client"]
        self.absent_learner = f"127.0.0.1:{next(ports)}"  # a proposer requires one, even if it never runs
        self._timestamps = itertools.count(1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.all():
            if member.is_up():
                member.kill()
        for held in self._held:
            held.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def all(self):
        return [member for role in ROLES for member in self.members[role]]

    def environment(self):
        clean = environment_without("NET_", "LOG_", "NODE_ID", "DATA_DIR")
        lists = {
            f"{role.upper()}S": ",".join(member.address for member in members)
            for role, members in self.members.items()
            if members
        }
        return clean | {"PAGE_PORT": "0"} | lists

    def start(self, *members):
        """Starts these members (default: all that are down), and waits until they answer."""
        chosen = [member for member in members or self.all() if not member.is_up()]
        for member in chosen:
            member.start()
        for member in chosen:
            member.wait_healthy()
        return self

    def find_leader(self):
        """Returns the proposer that claims to lead with the highest ballot, or None."""
        leaders = {}
        for member in filter(Member.is_up, self.proposers):
            with contextlib.suppress(OSError):
                if ballot := ballot_of(member, timeout=5):
                    leaders[ballot] = member
        return leaders[max(leaders)] if leaders else None

    def leader(self):
        return wait_until(self.find_leader, lambda: "a leader; " + self.last_output())

    def last_output(self):
        """Returns the end of each member's screen, for an error message."""
        return "\n".join(
            f"{m.name}: {m.screen()[-600:]}" for m in self.all() if os.path.exists(m.screen_path)
        )

    def command(self, **fields):
        """Returns a command with a new clientId and timestamp, unless `fields` has them."""
        return {"clientId": "test", "timestamp": next(self._timestamps)} | fields

    def propose(self, command, query="?wait=decided", limit=LIMIT):
        """Sends a command as a client should: to any proposer, then to the leader that it names. Retries the
        same command while there is no leader or the outcome is unknown. Returns the last status and body."""
        body = self.command(**command)
        proposers = itertools.cycle(self.proposers)
        address = next(proposers).address
        deadline = time.monotonic() + limit
        while True:
            status, reply, headers = 0, None, {}
            try:
                status, reply, headers = request(address, "POST", "/propose" + query, body, timeout=limit)
            except OSError:
                pass
            if status not in (0, 307, 503, 504):
                return status, reply
            if time.monotonic() > deadline:
                raise TimeOut(f"no answer but {status} {reply}; {self.last_output()}")
            if status == 307:
                address = urllib.parse.urlsplit(headers["Location"]).netloc
            else:
                address = next(proposers).address
                time.sleep(0.02)

    def write(self, resource, data):
        """Writes a resource, waits for the decision, and returns the answer."""
        status, reply = self.propose({"operation": "SET", "resource": resource, "data": data})
        assert status == 200 and reply["status"] == "decided", (status, reply)
        return reply

    def read(self, resource):
        """A linearizable read; returns the answer."""
        status, reply = self.propose({"operation": "GET", "resource": resource})
        assert status == 200 and reply["status"] == "decided", (status, reply)
        return reply


def ballot_of(member, timeout=LIMIT):
    """Returns the ballot of a leader, or None if the member does not lead."""
    status, reply = member.get("/leader-status", timeout)
    return (reply["ballot"]["proposalNumber"], reply["ballot"]["proposerId"]) if status == 200 else None


def leading(cluster):
    """Returns the leader and its ballot. It may step down between the two requests, so they are repeated."""

    def both():
        member = cluster.leader()
        ballot = ballot_of(member)
        return ballot and (member, ballot)

    return wait_until(both, "a leader that reports its ballot")
