#!/usr/bin/python3
"""Types the session with curl that paxos/by-hand.md shows, and compares each answer with the page."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request

from ordem import LIMIT, ROOT, environment_without, program, wait_until
from ports import hold_ports
from tap import main

PAGE = os.path.join(ROOT, "paxos/by-hand.md")

# For each role: the page's ports count from the first number, and the second is the number of members.
MEMBERS = {"acceptor": (8100, 3), "learner": (8200, 2), "proposer": (8000, 1)}


class Cluster:
    """The members that the page starts, each on a free port instead of the page's port."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        self.held = hold_ports(sum(count for _, count in MEMBERS.values()))
        ports = (held.getsockname()[1] for held in self.held)
        self.ports = {
            base + number: next(ports) for base, count in MEMBERS.values() for number in range(1, count + 1)
        }
        self.processes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        for held in self.held:
            held.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(self, role):
        base, count = MEMBERS[role]
        clean = environment_without("NET_", "LOG_", "STORES", "CLIENTS", "DEBUG")
        addresses = {
            name.upper() + "S": ",".join(f"127.0.0.1:{self.ports[first + i + 1]}" for i in range(members))
            for name, (first, members) in MEMBERS.items()
        }

        for number in range(1, count + 1):
            own = {
                "NODE_ID": str(number),
                "PORT": str(self.ports[base + number]),
                "DATA_DIR": os.path.join(self.folder, f"{role}-{number}"),
            }
            process = subprocess.Popen(
                [program("paxos"), role],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env=clean | addresses | own,
            )
            self.processes.append(process)
            wait_until(lambda: self.answers(base + number, "/health"), f"an answer of {role} {number}")

    def answers(self, page_port, path):
        try:
            with urllib.request.urlopen(
                f"http://127.0.0.1:{self.ports[page_port]}{path}", timeout=5
            ) as answer:
                return answer.status == 200
        except OSError:
            return False

    def type(self, line):
        """Types a line of the page; returns the status of the answer and the output."""
        here = re.sub(r"localhost:(\d+)", lambda match: f"127.0.0.1:{self.ports[int(match[1])]}", line)
        here = here.replace("curl ", r"curl --silent --show-error --write-out '\n%{http_code}' ", 1)
        done = subprocess.run(["bash", "-c", here], capture_output=True, timeout=LIMIT, cwd=self.folder)
        assert done.returncode == 0, (line, done)
        printed, _, status = done.stdout.decode().rpartition("\n")
        return int(status), printed


def steps():
    """Pairs of typed lines and the answer that the page shows."""
    with open(PAGE, encoding="utf-8") as file:
        section = file.read().split("## Paxos", 1)[1].split("\n## ", 1)[0]
    return [
        (typed.strip().splitlines(), answered.strip().splitlines())
        for typed, answered in re.findall(r"```sh\n(.*?)```\n\n```json\n(.*?)```", section, re.S)
    ]


class OutcomeUnknown(Exception):
    """A command's outcome is unknown (504). It may occupy the instance that the page shows for the next
    one."""


def check_line(cluster, line, wanted):
    """Types a line, and checks that the answer is the one on the page.

    A GET is repeated until it matches, because learners receive accepted values a moment later. A proposal is
    repeated after a 503, because a proposer on a slow machine may lose the lead for a while. "forgotten" may
    be higher than on the page: acceptors forget a value once the learners have stored it."""

    def answer():
        return json.loads(cluster.type(line)[1])

    def posted():
        status, printed = cluster.type(line)
        if "/propose" in line and status == 504:
            raise OutcomeUnknown(line)
        return None if "/propose" in line and status == 503 else [json.loads(printed)]

    if "warning" in wanted:  # the page says to wait until the instances are forgotten
        wait_until(lambda: answer() == wanted, lambda: (line, answer(), wanted))
    elif " -d " in line:
        (found,) = wait_until(posted, lambda: f"a leader for {line}")
        if found.get("forgotten", 0) > wanted.get("forgotten", 0):
            wanted = wanted | {"forgotten": found["forgotten"]}
        assert found == wanted, (line, found, wanted)
    else:
        wait_until(lambda: answer() == wanted, lambda: (line, answer(), wanted))


def type_all(found):
    with Cluster() as cluster:
        cluster.start("acceptor")
        cluster.start("learner")
        for typed, answered in found:
            assert len(typed) == len(answered), (typed, answered)
            if "localhost:8001" in typed[0] and len(cluster.processes) == 5:
                cluster.start("proposer")
                wait_until(lambda: cluster.answers(8001, "/leader-status"), "a leader")
            if "warning" in answered[0]:  # the page says to stop the proposer
                cluster.processes[-1].kill()
            for line, wanted in zip(typed, answered):
                check_line(cluster, line, json.loads(wanted))


def test_every_line_is_answered_as_the_page_says():
    found = steps()
    phases = "".join(line for typed, _ in found for line in typed)
    for path in ("/prepare", "/accept", "/learn", "/instance/", "/propose?wait=decided", "GET"):
        assert path in phases, path

    def all_known():
        try:
            type_all(found)
        except OutcomeUnknown:  # the caller starts again with new members
            return False
        return True

    wait_until(all_known, "a session of which every outcome is known")


def follow_recipe(cluster, kills):
    """Returns the result of the recipe's `lab compare`."""
    page = pathlib.Path(PAGE).read_text(encoding="utf-8")
    section = page.split("\n## Start each process by hand\n")[1].split("\n#")[0]
    section = re.sub(r"\b8\d0\d\b", lambda port: str(cluster.ports[int(port[0])]), section)
    section = re.sub(r"build/(paxos|lab) ", lambda name: program(name[1]) + " ", section)
    lists = dict(re.findall(r"^export (\w+)=(.*)", section, re.M))
    shell = {"cwd": cluster.folder, "env": environment_without("NET_", "LOG_", "NODE_ID") | lists}
    *members, client, compare = (
        ["env", *line.split()] for line in re.findall(r"^(?:\w+=|/).*", section, re.M)
    )

    subprocess.run(re.search(r"^rm .*", section, re.M)[0], shell=True, check=True, **shell)
    assert not [path for path in pathlib.Path(cluster.folder).rglob("*") if path.is_file()], "old data"
    silent = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    cluster.processes = [subprocess.Popen(line, **silent, **shell) for line in members]

    def leader():
        return next((number for number in (1, 2) if cluster.answers(8000 + number, "/leader-status")), None)

    wait_until(leader, "a leader")
    wait_until(lambda: cluster.answers(8501, "/"), "the page")
    subprocess.run(client, input=b"SET x 1\nGET x\nEXIT\n", capture_output=True, check=True, **shell)
    wait_until(
        lambda: all(cluster.answers(port, "/resource/x?stale=true") for port in (8201, 8202)), "both learners"
    )
    if kills:
        name = f"proposer-{wait_until(leader, 'a leader')}"
        next(process for process in cluster.processes if name in " ".join(process.args)).kill()
        compare += ["--killed", name]
    for process in cluster.processes:
        process.send_signal(signal.SIGINT)
        process.wait(LIMIT)
    return subprocess.run(compare, capture_output=True, text=True, timeout=LIMIT, **shell)


def test_the_recipe_gets_a_verdict_twice_and_after_a_kill():
    with Cluster() as cluster:
        for page_port in 8002, 8401, 8501:
            cluster.held += hold_ports(1)
            cluster.ports[page_port] = cluster.held[-1].getsockname()[1]
        os.mkdir(os.path.join(cluster.folder, "build"))
        for kills in (False, False, True):
            done = follow_recipe(cluster, kills)
            assert done.returncode == 0 and "✓ total order" in done.stdout and "? " not in done.stdout, done


def test_the_page_names_every_endpoint():
    roles = {
        "proposer": "proposer/proposer_main.c",
        "acceptor": "acceptor/acceptor_main.c",
        "learner": "learner/learner_main.c",
        "cluster store": "store/store_main.c",
        "client": "client/client_main.c",
    }

    with open(os.path.join(ROOT, "paxos/reference.md"), encoding="utf-8") as file:
        section = file.read().split("## Endpoints", 1)[1].split("\n## ", 1)[0]
    for role, source in roles.items():
        row = re.search(rf"^\| {role} \| (.*)", section, re.M)[1]
        with open(os.path.join(ROOT, "paxos", source), encoding="utf-8") as file:
            paths = re.findall(r'\{"(?:GET|POST)", "(/[^"]*)"', file.read())
        assert len(paths) >= 4, (source, paths)
        for path in paths:
            if not path.startswith("/page."):  # parts of the page
                assert re.search(rf"[` ]{re.escape(path.split('{')[0])}", row), (role, path)


def test_the_help_lists_every_setting():
    sources = "".join(path.read_text(encoding="utf-8") for path in pathlib.Path(ROOT, "paxos").rglob("*.c"))
    settings = set(
        re.findall(r'(?:config_\w+|process_read_int|read_flag)\((?:[^",]+, )?"([A-Z_]+)"', sources)
    )
    usage = subprocess.run([program("paxos"), "--help"], capture_output=True, text=True, check=True).stdout
    assert len(settings) > 10 and "README" not in usage
    assert settings - set(re.findall(r"\w+", usage)) == set()


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
