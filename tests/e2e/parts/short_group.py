"""Starts the short programs, and full ones beside them, with pipes as their keyboards."""

import contextlib
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import uuid
from pathlib import Path

import pika

from logs import read_log
from machines import Machine
from ordem import LIMIT, ROOT, early_exit, environment_without, lab, program, succeeds, wait_until
from rabbitmq import file_broker


class Process:
    """A short or a full process, with a pipe as its keyboard."""

    def __init__(self, group, name, command, settings):
        self.log = group.folder / f"{name}.jsonl"
        self.screen_path = group.folder / f"{name}.screen"
        self.name = name
        self.process = self.keyboard = group.run(
            command, self.screen_path, NODE_ID=name, LOG_FILE=str(self.log), **settings
        )

    def screen(self):
        return self.screen_path.read_text(errors="replace")

    def events(self, name):
        return read_log(self.log, name)

    def wait_for(self, condition, what):
        def is_done():
            if self.process.poll() is not None and not condition():
                raise early_exit(self.name, self.process, self.screen())
            return condition()

        wait_until(is_done, lambda: f"{what} at {self.name}:\n{self.screen()}")

    def wait_for_events(self, name, count=1):
        self.wait_for(lambda: len(self.events(name)) >= count, f"{count} events {name}")

    def wait_for_commands(self, count):
        """A full node that falls behind on a busy machine installs a peer's state, and delivers fewer."""

        def applied():
            deliveries = self.events("deliver")
            numbers = [event.get("seq") or 0 for event in deliveries]
            numbers += [event.get("installed_seq", 0) for event in self.events("recover")]
            return max([len(deliveries), *numbers])

        self.wait_for(lambda: applied() >= count, f"{count} commands")

    def wait_for_text(self, text, count=1):
        self.wait_for(lambda: self.screen().count(text) >= count, text)

    def type(self, line):
        self.keyboard.stdin.write((line if isinstance(line, bytes) else line.encode()) + b"\n")
        self.keyboard.stdin.flush()

    def get(self, key):
        """Types GET at a short node, and returns the value that it prints."""

        def answers():
            return re.findall(rf"^{key} = (.*)\n", self.screen(), re.M)

        earlier = len(answers())
        self.type(f"GET {key}")
        self.wait_for(lambda: len(answers()) > earlier, "an answer")
        return json.loads(answers()[-1])

    def kill(self):
        self.process.kill()
        self.process.wait(LIMIT)

    def stop(self):
        self.process.terminate()
        assert self.process.wait(LIMIT) == 0, self.screen()


class Group(Machine):
    """The processes of one part. Parts 2 to 4 get a broker's virtual host, the others a network with lo."""

    def __init__(self, part):
        super().__init__()
        self.part = part
        self.members = []
        self.enter = []
        self.settings = {"RPC_PORT": "0", "DATA_DIR": str(self.folder / "data")}
        if part in ("parte1", "parte5", "paxos"):
            self.enter = ["nsenter", "-n", "-t", str(self.pid)]
        else:
            host = uuid.uuid4().hex
            file_broker().evaluate(
                f'ok = rabbit_vhost:add(<<"{host}">>, <<"test">>), All = <<".*">>, ok = rabbit_auth_backend_'
                f'internal:set_permissions(<<"guest">>, <<"{host}">>, All, All, All, <<"test">>)'
            )
            self.settings["AMQP_URL"] = f"{file_broker().url}/{host}"

    @contextlib.contextmanager
    def channel(self):
        """Yields a channel of pika to the group's virtual host."""
        with pika.BlockingConnection(pika.URLParameters(self.settings["AMQP_URL"])) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            yield channel

    def run(self, command, screen_path, **settings):
        clean = environment_without("AMQP_", "MULTICAST_", "NET_", "LOG_", "LAG_", "NODE_ID", "ROLE", "RPC_")
        with open(screen_path, "ab") as screen:
            process = subprocess.Popen(
                self.enter + command,
                env=clean | self.settings | settings,
                stdin=subprocess.PIPE,
                stdout=screen,
                stderr=screen,
            )
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def add(self, name, command, **settings):
        member = Process(self, name, command, settings)
        self.members.append(member)
        member.wait_for_events("ready")
        return member

    def short(self, name, *role, **settings):
        return self.add(name, [program(self.part + "-short"), *role], **settings)

    def full(self, name, role):
        member = self.add(name, [program(self.part), role], NET_DELAY_MS="0-10")
        if self.part != "parte1" and role != "sequencer":
            target = f"127.0.0.1:{member.events('ready')[0]['port']}"
            member.keyboard = self.run([program(self.part), "client", "--target", target], os.devnull)
        return member

    def send_datagrams(self, *datagrams, port=5007):
        script = (
            "import socket\n"
            "udp = socket.socket(type=socket.SOCK_DGRAM)\n"
            "udp.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton('127.0.0.1'))\n"
            f"for datagram in {datagrams!r}:\n"
            f"    udp.sendto(datagram, ('239.0.0.1', {port}))"
        )
        subprocess.run([*self.enter, sys.executable, "-c", script], check=True)

    def judge(self):
        """Stops all processes. Returns the names of the guarantees for each outcome."""
        for member in self.members:
            if member.process.returncode != -signal.SIGKILL:
                member.stop()
        _, out, err = lab("compare", "--json", *[str(member.log) for member in self.members])
        result = json.loads(out)
        assert result["problems"] == [], (result["problems"], err)
        outcomes = {"holds": set(), "violated": set(), "not_applicable": set()}
        for guarantee, verdict in result["verdicts"].items():
            assert verdict["outcome"] in outcomes, (guarantee, verdict)
            outcomes[verdict["outcome"]].add(guarantee)
        return outcomes


def head_of(part):
    """Returns the path of a part's short.c, and its first comment."""
    (path,) = glob.glob(os.path.join(ROOT, part + "*", "short/short.c"))
    with open(path, encoding="utf-8") as file:
        return path, file.read().split("*/")[0]


def compile_short(part, folder, edit=lambda source: source, options=""):
    """Builds an edited short.c in `folder`, with the cc line of its head. Returns the program's path."""
    path, head = head_of(part)
    shutil.copytree(os.path.join(ROOT, "common", "short"), folder / "common" / "short")
    place = folder / part / "short"
    place.mkdir(parents=True)
    (place / "short.c").write_text(edit(Path(path).read_text()))

    line = re.search(r"cc .*", head)[0]
    if succeeds("pkg-config", "--exists", "msgpack-c"):
        line = line.replace("-lmsgpackc", "-lmsgpack-c")  # as the head says
    done = subprocess.run(["bash", "-c", f"{line} {options}"], cwd=place, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return str(place / "short")


def replacing(old, new):
    """Returns an edit for compile_short."""

    def edit(source):
        assert source.count(old) == 1, old
        return source.replace(old, new)

    return edit
