"""Shared by the tests of the compositions: Docker, a person at a terminal, and a main() that prints TAP.

The tests need Docker and Compose v2, and are skipped without them. Each test uses its own Compose project and
removes it at the end, also after a failure. Container names and ports are those that students use, so only
one composition can be up at a time. A test reports a composition that is already up, and leaves it alone.
"""

import contextlib
import fcntl
import json
import os
import pathlib
import pty
import re
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROJECT = f"ordem-test-{os.getpid()}"
PATIENCE = 180  # seconds to wait for a condition; no test asserts speed
OUTSIDE = "127.0.0.2"  # like the computer's other addresses, it reaches no port bound to 127.0.0.1
BROKER_PORTS = {"parte2": 5682, "parte3": 5683, "parte4": 5672}
AMQP = b"AMQP\0\0\x09\x01"
UP, LEFT, ENTER, CTRL_D, CTRL_P_CTRL_Q = "\x1b[A", "\x1b[D", "\r", "\x04", "\x10\x11"
FIELD = re.compile(r'(\w+)=("(?:[^"\\]|\\.)*"|\{.*?\}(?= |$)|\S+)')
COMMAND = re.compile(
    r'(?P<command_type>\w+) (?:(?P<key>\w+)(?:=(?P<value>"(?:[^"\\]|\\.)*"))? )?'
    r"(?P<sender_id>[\w.-]+):(?P<id>[\w-]+)"
)

OWN_SETTINGS = ("NET_", "MULTICAST_", "AMQP_", "LOG_", "COMPOSE_", "NO_COLOR")
# Settings from the developer's shell must not affect the tests.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(OWN_SETTINGS)}
ENVIRONMENT["RACE"] = "no"  # as in any script that counts writes; a Shell gets the race

# ---- TAP ----

tests = failures = 0


def check(name, passed, detail=""):
    """Prints the TAP line of one check, and `detail` if it failed. Returns `passed`."""
    global tests, failures
    tests += 1
    failures += not passed
    print(f"{'ok' if passed else 'not ok'} {tests} - {name}", flush=True)
    if not passed and detail:
        comment(detail)
    return passed


def comment(text):
    for line in str(text).splitlines():
        print(f"# {line}", flush=True)


def eventually(condition, pause=0.1):
    """Polls condition() and returns its first true result, or its last result after a time-out."""
    end = time.monotonic() + PATIENCE
    while True:
        answer = condition()
        if answer or time.monotonic() > end:
            return answer
        time.sleep(pause)


def answers(port, greeting, host="127.0.0.1"):
    """Waits until a server at the port answers the greeting. Returns False after a time-out."""

    def ask():
        try:
            with socket.create_connection((host, port), 10) as connection:
                connection.sendall(greeting)
                return connection.recv(4096) != b""
        except OSError:
            return False

    return eventually(ask)


def becomes_free(port):
    """Waits until no program listens at the port. Returns False after a time-out."""

    def is_free():
        with contextlib.suppress(OSError), socket.create_server(("", port)):
            return True
        return False

    return eventually(is_free)


# ---- docker ----


def run(*command, timeout=900):
    """Runs a command. Returns its exit status, and its standard output and error as one text."""
    try:
        done = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=ENVIRONMENT,
            timeout=timeout,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        return 255, str(error)
    return done.returncode, done.stdout.decode(errors="replace")


def docker_is_usable():
    return (
        shutil.which("docker") is not None
        and run("docker", "info", timeout=30)[0] == 0
        and run("docker", "compose", "version", timeout=30)[0] == 0
    )


def inspect(container, what):
    """Returns one field of `docker inspect`, or None if there is no such container."""
    status, output = run(
        "docker", "inspect", "--type", "container", "--format", "{{json .%s}}" % what, container
    )
    return json.loads(output) if status == 0 else None


def state(container):
    return inspect(container, "State") or {}


def plain(text):
    """Returns the text without terminal control sequences."""
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|\x1b[()][A-Z0-9]|\r", "", text)


@contextlib.contextmanager
def fresh_clone(owner=None):
    """A clone that includes uncommitted changes, made with the line-ending setting of Git for Windows."""
    with tempfile.TemporaryDirectory(prefix="ordem-clone-") as place:
        folder = pathlib.Path(place) / "my ordem"
        environment = os.environ | {"GIT_INDEX_FILE": f"{place}/index"}
        for command in (
            ["add", "--all"],
            ["-c", "core.autocrlf=true", "checkout-index", "--all", f"--prefix={folder}/"],
        ):
            subprocess.run(
                ["git", "-C", ROOT, *command], env=environment, check=True, stderr=subprocess.DEVNULL
            )

        if owner is not None:
            os.chmod(place, 0o755)
            for path in [folder, *folder.rglob("*")]:
                os.chown(path, owner, owner, follow_symlinks=False)
        yield folder


def other_user():
    """The owner for a clone: not root, if the test may choose."""
    return 12345 if os.geteuid() == 0 else None


def break_parte3(clone):
    """Applies the README's experiment: nodes no longer hold early commands back."""
    rule = clone / "parte3-sequencer/order.c"
    rule.write_text(re.sub(r"bool is_next = .*;", "bool is_next = true;", rule.read_text()))


def fields_of(text):
    """Returns the fields of a log line, from the text after its event. Values keep their quotes."""
    command = COMMAND.search(text)
    if command is None:
        return dict(FIELD.findall(text))
    return command.groupdict() | dict(FIELD.findall(text[command.end() :]))


class Composition:
    """A compose file of a part's folder, and the containers that it names."""

    def __init__(self, folder, containers, file="docker-compose.yml", project=PROJECT):
        self.project = project
        self.folder = folder
        self.file = file
        self.containers = containers
        self.volumes = set()  # volumes of containers that down() removed; anonymous ones name no project

    def command(self, *arguments):
        return [
            "docker",
            "compose",
            "-p",
            self.project,
            "-f",
            str(ROOT / self.folder / self.file),
            *arguments,
        ]

    def compose(self, *arguments):
        return run(*self.command(*arguments))

    def names_are_free(self):
        taken = [
            f"{container} exists (project {labels.get('com.docker.compose.project', 'none')})"
            for container in self.containers
            if (labels := inspect(container, "Config.Labels")) is not None
        ]
        return check(
            f"{self.folder}/{self.file}: the container names are free",
            not taken,
            "\n".join(taken) + f"\nEnd that composition first: cd {self.folder} && docker compose down -v\n"
            "(or, for a container of no project: docker rm -f " + " ".join(self.containers) + ")",
        )

    def starts(self):
        up = ["up", "--build", "--detach", "--wait", "--wait-timeout", "240"]
        status, output = self.compose(*up)
        if "address already in use" in output:  # a connection of another program uses the port for a while
            comment(output[-500:])
            time.sleep(5)
            status, output = self.compose(*up)

        if not check(
            "docker compose up --build: all containers become healthy",
            status == 0 and all(self.is_healthy(container) for container in self.containers),
            output[-4000:],
        ):
            comment(self.compose("ps", "--all")[1])
            comment(self.compose("logs", "--no-color")[1][-4000:])
            return False
        return True

    def health(self, container):
        return state(container).get("Health", {}).get("Status")

    def is_healthy(self, container):
        return self.health(container) == "healthy"

    def runs_unprivileged(self, container, program):
        _, output = run(
            "docker", "exec", container, "sh", "-c", "cat /proc/1/comm; grep ^Uid: /proc/1/status"
        )
        user = re.search(r"Uid:\s+(\d+)\s+(\d+)\s+(\d+)\s+(\d+)", output)
        check(
            f"{container}: process 1 is {program} itself, and none of its user ids is root",
            output.startswith(program + "\n") and user is not None and "0" not in user.groups(),
            output,
        )

    def events(self, *kinds):
        """Returns for each node its events of these kinds in `docker compose logs`, as dictionaries."""
        found = {}
        for line in plain(self.compose("logs", "--no-color")[1]).splitlines():
            match = re.search(r"\d\d:\d\d:\d\d\.\S+ ([\w.-]+) (\w+) +(.*)", line)
            if match and match[2] in kinds:
                found.setdefault(match[1], []).append(fields_of(match[3]) | {"event": match[2]})
        return found

    def judge(self):
        """Judges the running composition as the READMEs do, and again through a pipe. Both must agree.

        Returns the exit status, and the verdicts without "so far" marks."""
        status, output = self.compose("run", "--rm", "-T", "compare")
        logs = self.command("logs", "--no-color")
        lab = self.command("run", "--rm", "-T", "compare", "-")
        piped = run("bash", "-c", f"set -o pipefail; {shlex.join(logs)} | {shlex.join(lab)}")
        check(
            "docker compose logs --no-color | docker compose run --rm -T compare -: the same outcome",
            piped[0] == status and "✓" in piped[1],
            output[-3000:] + piped[1][-3000:],
        )
        return status, output.replace("(✓)", "✓").replace("so far: ", "")

    def down(self, *arguments):
        """Runs docker compose down.

        Returns its exit status, its output, each container's exit code, and the containers that got SIGKILL.
        """
        for container in self.containers:
            self.volumes |= {
                mount["Name"] for mount in inspect(container, "Mounts") or [] if mount["Type"] == "volume"
            }

        begun = time.time()
        status, output = self.compose("down", *arguments)
        ended = time.time()
        comment(f"docker compose down took {ended - begun:.1f} s")
        form = "{{.Action}} {{.Actor.Attributes.name}} exit={{.Actor.Attributes.exitCode}}"
        _, events = run(
            *("docker", "events", "--since", f"{begun:.3f}", "--until", f"{ended:.3f}"),
            *("--filter", f"label=com.docker.compose.project={PROJECT}", "--filter", "type=container"),
            *("--format", form + " signal={{.Actor.Attributes.signal}}"),
        )
        exit_codes = dict(re.findall(r"^die (\S+) exit=(\d+)", events, re.M))
        killed = set(re.findall(r"^kill (\S+) .*signal=9", events, re.M))
        return status, output + events, exit_codes, killed

    def leaves_nothing(self):
        label = f"label=com.docker.compose.project={PROJECT}"
        left = (
            run("docker", "ps", "--all", "--quiet", "--filter", label)[1]
            + run("docker", "network", "ls", "--quiet", "--filter", label)[1]
            + run("docker", "volume", "ls", "--quiet", "--filter", label)[1]
        )
        volumes = self.volumes & set(run("docker", "volume", "ls", "--quiet")[1].split())
        check("no container, network or volume is left", not left and not volumes, left + "\n".join(volumes))

    def remove_nameless_volumes(self):
        """Removes the RabbitMQ image's anonymous volumes, which `down` without -v leaves behind."""
        existing = run("docker", "volume", "ls", "--quiet")[1].split()
        for volume in self.volumes & {name for name in existing if re.fullmatch("[0-9a-f]{64}", name)}:
            run("docker", "volume", "rm", volume)

    def remove(self):
        status, output = self.compose(
            "--profile", "*", "down", "--volumes", "--rmi", "local", "--remove-orphans", "--timeout", "5"
        )
        if status != 0:
            comment("not everything could be removed:\n" + output)
        self.remove_nameless_volumes()


# ---- a person at a terminal ----


class Terminal:
    """A docker command on a pseudo-terminal, which shows this prompt."""

    def __init__(self, prompt, *command):
        self.prompt = prompt
        self.text = ""
        self.master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 30, 200, 0, 0))
        self.process = subprocess.Popen(
            ["docker", *command],
            stdin=slave,
            stdout=slave,
            stderr=slave,
            start_new_session=True,
            env=ENVIRONMENT,
        )
        os.close(slave)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def _read(self):
        received = b""
        while True:
            try:
                block = os.read(self.master, 65536)
            except OSError:  # the other side is closed
                return
            if not block:
                return
            received += block
            self.text = received.decode(errors="ignore")

    def keys(self, text):
        os.write(self.master, text.encode())

    def sees(self, pattern):
        return eventually(lambda: re.search(pattern, plain(self.text)))

    def waits_for_prompt(self):
        """Presses Enter until the prompt appears, because input that is typed too early is lost."""

        def press():
            self.keys(ENTER)
            time.sleep(0.5)
            return plain(self.text).endswith(self.prompt)

        return eventually(press)

    def ends(self):
        """Waits for the docker command to exit. Returns its exit status, or False if it keeps running."""
        return eventually(lambda: self.process.poll() is not None) and self.process.returncode

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.reader.join(1)
        os.close(self.master)


def main(*stories):
    """Runs the stories in order. A story is a function or a (composition, function) pair.

    The function of a pair is called once the composition's containers are healthy."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))  # so that finally cleans up
    if not docker_is_usable():
        print("ok 1 - docker # SKIP docker is not usable here\n1..1")
        return 0

    for story in stories:
        if callable(story):
            story()
            continue
        composition, story = story
        if not composition.names_are_free():
            continue

        try:
            if composition.starts():
                story(composition)
        finally:
            composition.remove()
    print(f"1..{tests}")
    return 1 if failures else 0
