"""Shared by the tests of the compositions of parts 2 to 4: clients, load, kill -9 and restart.

The image's own client runs through docker exec. A client that makes load runs in a container that the test
does not kill."""

import base64
import json
import re
import socket
import subprocess
import threading
import time
import urllib.request

from containers import (
    BROKER_PORTS,
    ENTER,
    ENVIRONMENT,
    LEFT,
    PATIENCE,
    ROOT,
    Terminal,
    check,
    comment,
    eventually,
    plain,
    run,
    state,
)

# These guarantees hold in parts 3 and 4 after any kill.
GUARANTEES = ("delivery", "no duplicates", "total order", "convergence", "gap-free seq")


class Part:
    """A part's program, its nodes in one composition, and their RPC ports."""

    def __init__(self, program, ports, broker, composition):
        self.program = program
        self.ports = ports
        self.nodes = list(ports)
        self.broker = broker
        self.composition = composition
        self.ours = [container for container in composition.containers if "rabbitmq" not in container]

    def client(self, node, inside=None, *options):
        """Returns the docker exec arguments for a client of `node`. It runs in `inside`, or else in
        `node`."""
        target = f"{node}:{self.ports[node]}"
        return [inside or node, self.program, "client", "--target", target, *options]

    def ask(self, node, *lines, inside=None):
        """Pipes these commands into a client, and returns one answer object for each."""
        try:
            done = subprocess.run(
                ["docker", "exec", "-i", *self.client(node, inside)],
                env=ENVIRONMENT,
                timeout=120,
                input="".join(line + "\n" for line in lines).encode(),
                capture_output=True,
                check=False,
            )
        except subprocess.TimeoutExpired:
            return [{} for _ in lines]
        answers = [json.loads(line) for line in done.stdout.decode().splitlines()]
        return answers + [{}] * (len(lines) - len(answers))

    def store(self, node, inside=None):
        """Returns the node's store as a dictionary, or None if the node does not answer."""
        snapshot = self.ask(node, "PRINT", inside=inside)[0].get("snapshot")
        return None if snapshot is None else json.loads(snapshot)

    # ---- checks for every composition ----

    def check_readme(self, *compositions):
        """Checks that the pages name only containers and ports that exist."""
        page = (ROOT / self.composition.folder / "README.md").read_text(encoding="utf-8")
        lines = re.findall(r"(?:^|`)(docker [^`\n]*)", page, re.M)
        containers = {container for composition in compositions for container in composition.containers}
        targets = {f"{node}:{port}" for node, port in self.ports.items()}
        wrong = [
            line
            for line in lines
            if not set(re.findall(r"\bkv\d_\w+", line)) <= containers
            or not set(re.findall(r"--target (\S+)", line)) <= targets
        ]
        check(
            "the README's docker commands name only containers and ports that exist",
            lines and not wrong,
            wrong,
        )

        prefix = self.broker.removesuffix("rabbitmq")
        for name in "docs/machines.md", "docs/shared-computer.md":
            named = set(re.findall(rf"\b{prefix}\w+", (ROOT / name).read_text(encoding="utf-8")))
            check(f"{name} names only containers that exist", named <= containers, named)

    def check_setup(self):
        for container in self.ours:
            self.composition.runs_unprivileged(container, self.program)
        find_tools = (
            "for program in cc gcc make rabbitmq-server erl; do command -v $program; done; echo no more"
        )
        _, output = run("docker", "exec", self.nodes[0], "sh", "-c", find_tools)
        check("the image holds neither a compiler nor a broker", output == "no more\n", output)

        broker = BROKER_PORTS[self.program]
        refused = []
        for port in [broker, *self.ports.values()]:
            try:
                socket.create_connection(("127.0.0.1", port), 10).close()
            except OSError as error:
                refused.append(f"{port}: {error}")

        ports = ", ".join(map(str, self.ports.values()))
        check(f"ports {broker}, {ports} are published on this machine", not refused, refused)
        page = urllib.request.Request(
            f"http://127.0.0.1:1{broker}/api/whoami",
            headers={"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode()},
        )

        try:
            with urllib.request.urlopen(page, timeout=30) as answer:
                user_name = json.load(answer).get("name")
        except OSError as error:
            user_name = error
        check(
            f"port 1{broker} is RabbitMQ's own page, which accepts the user guest",
            user_name == "guest",
            user_name,
        )

    def check_terminal_session(self, node):
        """Types the session that the READMEs show."""
        with Terminal(f"{node}:{self.ports[node]}> ", "exec", "-it", *self.client(node)) as person:
            name = "docker exec -it " + " ".join(self.client(node))
            check(f"{name}: a prompt", person.waits_for_prompt(), repr(person.text[-500:]))
            for line, wanted in [
                ("SET x 1", r"\bok\b"),
                ("SET x 2", r"\bok\b"),
                ("GET x", 'x = "2"'),
                ("PRINT", '{"x":"2"}'),
            ]:
                if not line.startswith("SET"):  # a write may be applied shortly after its `ok`
                    eventually(lambda: self.store(node) == {"x": "2"}, 0.5)
                before = len(plain(person.text))
                person.keys(line + ENTER)
                answer = re.compile(re.escape(line) + r"\n.*" + wanted, re.S)
                check(
                    f"{line} is answered",
                    eventually(lambda: answer.search(plain(person.text)[before:])),
                    repr(person.text[-500:]),
                )

            # The second letter is typed last: the line is edited, and it is not ASCII.
            person.keys("SET nome Joo" + LEFT + "ã" + ENTER)
            edited = eventually(lambda: (self.store(node) or {}).get("nome") == "João", 0.5)
            check("the line can be edited with arrow keys and hold UTF-8", edited, repr(person.text[-500:]))

            person.keys("EXIT" + ENTER)
            check(
                "EXIT ends the client with status 0, and not its node",
                person.ends() == 0 and state(node).get("Running") is True,
                f"{person.ends()} {state(node)}",
            )
        self.check_equal_stores("the other nodes have the same store", {"x": "2", "nome": "João"})

    def check_quorum_queue(self, queue, brokers):
        """Checks that this queue of the group is replicated on that many brokers."""

        command = "rabbitmqctl --quiet list_queues --formatter json name type members"
        _, output = run("docker", "exec", self.broker, *command.split())
        queues = json.loads(output) if output.startswith("[") else []
        found = [(each["type"], len(each["members"])) for each in queues if each["name"] == queue]
        check(f"{queue} is a quorum queue on {brokers} brokers", found == [("quorum", brokers)], output)

    def check_verdicts(self, *guarantees):
        """Checks that the composition's `lab` confirms these guarantees and finds no violation."""
        status, output = self.composition.judge()
        check(
            "docker compose run --rm compare: all holds",
            status == 0 and all(f"✓ {name}" in output for name in guarantees),
            output[-4000:],
        )

    # ---- kill and start ----

    def kill(self, container):
        status, output = run("docker", "kill", "--signal", "KILL", container)
        if status != 0 or not eventually(lambda: state(container).get("Running") is False):
            comment(output)
        return status == 0

    def start(self, container):
        stayed_down = state(container).get("Running") is False
        status, output = run("docker", "start", container)
        while self.composition.health(container) == "starting":  # the health check limits this wait
            time.sleep(1)
        healthy = eventually(lambda: self.composition.is_healthy(container))
        return check(
            f"{container} stays down until docker start, then becomes healthy",
            stayed_down and status == 0 and healthy,
            f"{output}{state(container)}",
        )

    def sync_metadata(self):
        """Flushes RabbitMQ's queues and bindings. Without Khepri, kill -9 loses those of the last seconds."""
        run("docker", "exec", self.broker, "rabbitmqctl", "eval", "catch mnesia:sync_log().")

    def survives(self, container, writers, meanwhile, least=None):
        """Kills a container under load, calls meanwhile(load), and starts the container again.

        Checks that no acknowledged write is missing. Returns the load."""
        with Load(self, container, *writers) as load:
            self.kill(container)
            meanwhile(load)
            self.start(container)
            check(
                f"{container} was killed and started again: all writers go on",
                load.goes_on(),
                load.progress(),
            )
        self.check_keys("no node misses a write that was answered ok", self.nodes, load.acknowledged())
        self.check_equal_stores("all nodes have equal stores", least)
        return load

    def broker_dies(self, writers):
        self.sync_metadata()
        self.survives(self.broker, writers, lambda _: time.sleep(1))  # clients ask while the broker is down

    def first_broker_dies(self, queue, writers):
        """Kills and restarts the broker that the nodes use, with the name that the Compose file suggests."""

        def meanwhile(load):
            takes_writes(load)
            self.check_keys("and all nodes apply them", self.nodes, load.acknowledged())

        self.check_quorum_queue(queue, 3)
        recipe = (ROOT / self.composition.folder / self.composition.file).read_text(encoding="utf-8")
        self.survives(re.search(r"docker kill --signal KILL (\w+)", recipe)[1], writers, meanwhile)

    # ---- checks after a fault ----

    def check_keys(self, name, nodes, keys, inside=None):
        """Checks that all these nodes hold each of these keys with its value."""
        missing = {}

        def look():
            for node in nodes:
                store = self.store(node, inside)
                missing[node] = None  # the node does not answer
                if store is not None:
                    missing[node] = [key for key in keys if store.get(key) != keys[key]]
            return all(lost == [] for lost in missing.values())

        passed = eventually(look, 1)
        detail = {node: lost and f"{len(lost)} missing: {lost[:5]}" for node, lost in missing.items()}
        return check(f"{name} ({len(keys)} answers)", passed and keys, detail)

    def check_equal_stores(self, name, least=None):
        """Checks that all nodes end with one store, which includes the entries of `least`."""
        stores = []

        def look():
            stores[:] = [self.store(node) for node in self.nodes]
            return (
                None not in stores
                and all(store == stores[0] for store in stores)
                and (least is None or least.items() <= stores[0].items())
            )

        return check(name, eventually(look, 1), [store and len(store) for store in stores])

    def check_shutdown(self):
        status, output, died, killed = self.composition.down("--volumes")
        check(
            "docker compose down -v: SIGTERM stops all containers, and ours end with status 0",
            status == 0 and all(died.get(container) == "0" for container in self.ours) and not killed,
            output,
        )
        self.composition.leaves_nothing()


class Writer(threading.Thread):
    """A client that sets a new key with each command, and remembers which were answered `ok`."""

    def __init__(self, part, node, inside, prefix):
        super().__init__(daemon=True)
        self.prefix = prefix
        self.acknowledged = {}  # key: value
        self.others = []  # other answers
        self.stopping = threading.Event()
        self.process = subprocess.Popen(
            ["docker", "exec", "-i", *part.client(node, inside)],
            env=ENVIRONMENT,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    def run(self):
        number = 0
        while not self.stopping.wait(0.02):
            number += 1
            key, value = f"{self.prefix}{number}", str(number)
            try:
                self.process.stdin.write(f"SET {key} {value}\n".encode())
                self.process.stdin.flush()
            except OSError:
                return
            line = self.process.stdout.readline().decode()
            if not line:
                return
            if line.startswith('{"status":"ok"'):
                self.acknowledged[key] = value
            else:
                self.others.append(line)

    def finish(self):
        self.stopping.set()
        self.join(PATIENCE)
        self.process.kill()
        self.process.wait()


class Load:
    """A group of writers. Use it as `with Load(part, prefix, (node, the client's container), …) as load`."""

    def __init__(self, part, prefix, *places):
        self.writers = [
            Writer(part, node, inside, f"{prefix}-{number}-") for number, (node, inside) in enumerate(places)
        ]

    def __enter__(self):
        for writer in self.writers:
            writer.start()
        self.goes_on()
        return self

    def __exit__(self, *_):
        for writer in self.writers:
            writer.finish()

    def goes_on(self, more=25):
        """Waits until each writer has received `more` further `ok` answers. Returns False on a time-out."""
        counts = [len(writer.acknowledged) for writer in self.writers]
        return eventually(
            lambda: all(
                len(writer.acknowledged) >= count + more for writer, count in zip(self.writers, counts)
            )
        )

    def progress(self):
        return [(writer.prefix, len(writer.acknowledged), writer.others[-3:]) for writer in self.writers]

    def refused(self):
        """The nodes' answers other than `ok`, without the client's own time-outs."""
        return [line for writer in self.writers for line in writer.others if '"node":' in line]

    def acknowledged(self):
        return {key: value for writer in self.writers for key, value in dict(writer.acknowledged).items()}


def takes_writes(load):
    check("meanwhile all writers go on", load.goes_on(), load.progress())
