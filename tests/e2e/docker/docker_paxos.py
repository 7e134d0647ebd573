#!/usr/bin/python3
"""The composition of Paxos, with twenty containers. One client writes a value, and another reads it.

The leader, two acceptors, a learner and a store are killed with kill -9, each under load.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import json
import os
import re
import sys
import tempfile
import threading
import urllib.error
import urllib.request

from containers import ENTER, PROJECT, Composition, Terminal, check, eventually, main, plain, run, state

# The host port to which each container's port 8080 is published.
PORTS = {
    f"{name}-{number}": base + number
    for name, count, base in [
        ("proposer", 5, 8000),
        ("acceptor", 5, 8100),
        ("learner", 2, 8200),
        ("cluster-store", 3, 8300),
        ("client", 5, 8400),
    ]
    for number in range(1, count + 1)
}
PAGES = {f"client-{number}": 8500 + number for number in range(1, 6)}
PAXOS = Composition("paxos", list(PORTS))


def http(port, path, body=None):
    """Returns the HTTP status (0 without an answer) and the body, parsed if it is JSON."""
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(
            urllib.request.Request(f"http://127.0.0.1:{port}{path}", data), timeout=20
        ) as answer:
            status, text = answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        status, text = error.code, error.read().decode(errors="replace")
    except OSError as error:
        status, text = 0, str(error)

    try:
        return status, json.loads(text)
    except ValueError:
        return status, text


def operate(client, operation, resource, data=None, ports=None):
    """Sends an operation to a client. Returns the status and the answer."""
    body = {"operation": operation, "resource": resource} | ({} if data is None else {"data": data})
    return http((ports or PORTS)[client], "/operation", body)


def reads(client, resource, wanted, ports=None):
    """Returns true once the client reads the wanted value, or false after a time-out."""

    def has_value():
        status, answer = operate(client, "GET", resource, ports=ports)
        return status == 200 and isinstance(answer, dict) and answer.get("value") == wanted

    return eventually(has_value)


def leader():
    for name, port in PORTS.items():
        if name.startswith("proposer") and http(port, "/leader-status")[0] == 200:
            return name
    return None


class Load:
    """A client that writes one value after the other, and remembers which were acknowledged."""

    def __init__(self, client):
        self.client = client
        self.acknowledged = {}  # key: value
        self.count = 0  # the number of the latest acknowledged write
        self.last = None  # the latest status and answer
        self.stopped = False
        self.thread = threading.Thread(target=self._write, daemon=True)

    def _write(self):
        number = 0
        while not self.stopped:
            number += 1
            key, value = f"load-{number % 50}", str(number)
            self.last = status, _ = operate(self.client, "SET", key, value)
            if status == 200:
                self.acknowledged[key] = value
                self.count = number
            else:  # the outcome is unknown, and so is the key's value until its next write
                self.acknowledged.pop(key, None)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopped = True
        self.thread.join(60)

    def goes_on(self):
        """Waits until further writes are acknowledged. Returns False on a time-out."""
        before = self.count
        return eventually(lambda: self.count > before + 20)


def check_setup():
    for container in ("proposer-1", "acceptor-5", "learner-2", "cluster-store-3", "client-5"):
        PAXOS.runs_unprivileged(container, "paxos")
    silent = [name for name, port in PORTS.items() if http(port, "/health") != (200, {"status": "healthy"})]
    check(
        "ports 8001-8005, 8101-8105, 8201-8202, 8301-8303 and 8401-8405 are published on this machine",
        not silent,
        silent,
    )

    pages = {name: http(port, "/")[1] for name, port in PAGES.items()}
    check(
        "ports 8501-8505 are the clients' pages",
        all("<html" in str(page) for page in pages.values()),
        {name: str(page)[:100] for name, page in pages.items()},
    )


def pages_share_one_store():
    status, answer = operate("client-1", "SET", "x", "written at client 1", ports=PAGES)
    check("a write at client 1's page is decided", status == 200, answer)
    check(
        "client 5's page reads it",
        reads("client-5", "x", "written at client 1", ports=PAGES),
        operate("client-5", "GET", "x", ports=PAGES),
    )


def each_published_port_takes_a_write():
    def writes(port):
        command = {"clientId": "curl", "timestamp": port, "operation": "SET", "resource": "x", "data": "1"}
        url = f"http://localhost:{port}/propose?wait=decided"
        return run("curl", "-fsSL", "-d", json.dumps(command), url)[0] == 0

    for number in range(1, 6):
        check(f"curl -L writes at proposer-{number}", eventually(lambda: writes(PORTS[f"proposer-{number}"])))


def speaks_at_a_terminal():
    command = ["client-1", "paxos", "client"]
    with Terminal("> ", "exec", "-it", *command) as person:
        check(
            "docker exec -it " + " ".join(command) + ": a prompt",
            person.waits_for_prompt(),
            repr(person.text[-500:]),
        )

        for line, wanted in [
            ("SET y João", r"\bok\b"),
            ("GET y", 'y = "João"'),
            ("PRINT", "written at client 1"),
        ]:
            before = len(plain(person.text))
            person.keys(line + ENTER)
            check(
                f"{line} is answered",
                eventually(lambda: re.search(wanted, plain(person.text)[before + len(line) :])),
                repr(person.text[-500:]),
            )

        person.keys("EXIT" + ENTER)
        check(
            "EXIT ends it with status 0, and not its container",
            person.ends() == 0 and state("client-1").get("Running") is True,
            repr(person.text[-500:]),
        )


def survives(what, containers, load):
    """Kills and restarts the containers. Checks that writes go on and no acknowledged write is lost."""
    for container in containers:
        run("docker", "kill", "--signal", "KILL", container)
    dead = eventually(lambda: all(state(container).get("Running") is False for container in containers))
    check(
        f"{what} killed: {', '.join(containers)}: writes go on",
        dead and load.goes_on(),
        (load.count, load.last),
    )

    for container in containers:
        run("docker", "start", container)
    check(
        "docker start: healthy again",
        eventually(lambda: all(PAXOS.is_healthy(container) for container in containers)),
        [state(container) for container in containers],
    )


def loses_nothing():
    with Load("client-2") as load:
        check("client 2 writes", load.goes_on(), (load.count, load.last))
        first = leader()
        check("one proposer leads", first is not None)
        survives("the leader", [first], load)
        check("another proposer leads", leader() is not None)
        survives("two acceptors", ["acceptor-2", "acceptor-4"], load)
        survives("a learner", ["learner-1"], load)
        survives("a store", ["cluster-store-2"], load)

    missing = {
        key: (value, operate("client-5", "GET", key))
        for key, value in load.acknowledged.items()
        if not reads("client-5", key, value)
    }
    check(
        f"client 5 reads every acknowledged write ({load.count} writes)",
        load.acknowledged and not missing,
        missing,
    )

    def versions():
        return [http(PORTS[f"cluster-store-{number}"], "/resources/metadata") for number in (1, 2, 3)]

    check(
        "the stores are equal",
        eventually(
            lambda: len({json.dumps(sorted_versions(found), sort_keys=True) for found in versions()}) == 1
        ),
        versions(),
    )


def sorted_versions(found):
    """Returns the sorted (resource, version) pairs of a store's answer."""
    status, answer = found
    resources = answer.get("resources", answer) if isinstance(answer, dict) else answer
    if status != 200 or not isinstance(resources, list):
        return [status, answer]
    return sorted((resource.get("resource"), resource.get("version")) for resource in resources)


def the_originals_command_starts_a_proposer():
    """The original composition sets no ROLE, and lets Docker create the data folder, which root then owns."""
    name = f"{PROJECT}-proposer"
    settings = {"NODE_ID": "1", "DEBUG": "true"} | {
        variable: ",".join(f"{role}-{number}:8080" for number in range(1, count + 1))
        for variable, role, count in [
            ("ACCEPTORS", "acceptor", 5),
            ("PROPOSERS", "proposer", 5),
            ("LEARNERS", "learner", 2),
            ("STORES", "cluster-store", 3),
        ]
    }
    options = [word for variable, value in settings.items() for word in ("-e", f"{variable}={value}")]

    with tempfile.TemporaryDirectory() as folder:
        options += ["-p", "8080:8080", "-v", f"{folder}/data:/data"]
        try:
            run("docker", "run", "--detach", "--name", name, *options, "ordem-paxos")
            is_up = eventually(lambda: http(8080, "/health")[0] == 200)
            check(
                "the original's docker run starts a proposer, which logs into the mounted folder",
                is_up and os.path.exists(f"{folder}/data/logs/proposer-1_all.log"),
                run("docker", "logs", name)[1][-2000:],
            )
            run("docker", "exec", name, "sh", "-c", "chmod -R a+w /data")
        finally:
            run("docker", "rm", "--force", name)


def story(_):
    check_setup()
    pages_share_one_store()
    speaks_at_a_terminal()
    status, output = PAXOS.judge()
    check(
        "the prompt's commands are in the logs: no verdict is open",
        status == 0 and " ? " not in output,
        output[-4000:],
    )

    each_published_port_takes_a_write()
    loses_nothing()
    # The load has no client log, so verdicts that need one may stay open.
    status, output = PAXOS.judge()
    holds = ("no duplicates", "total order", "convergence", "gap-free seq")
    check(
        "docker compose run --rm compare: nothing is violated",
        status in (0, 2) and "✗" not in output and all(f"✓ {name}" in output for name in holds),
        output[-4000:],
    )

    status, output, exits, killed = PAXOS.down("--volumes")
    check(
        "docker compose down: all containers exit with status 0, without SIGKILL",
        status == 0 and not killed and set(exits.values()) == {"0"} and set(PORTS) <= set(exits),
        (output[-2000:], exits),
    )

    PAXOS.leaves_nothing()
    the_originals_command_starts_a_proposer()


if __name__ == "__main__":
    sys.exit(main((PAXOS, story)))
