"""Measures the chat (Parte 5). The reference is bare_zmq: an echo server behind zmq_proxy, and a publisher
behind XSUB and XPUB. Both sides use the same clients, chat_blaster.c and fan_out.c, so the clients' cost is
in both terms of a ratio.

All processes of the chat run on this machine with their defaults, and store their data on the disk of build/.
They share the processors with the clients. The row "the same by CPU time of all" compares the CPU time of all
processes per answer, which other load on the machine disturbs less."""

import os
import shutil
import subprocess
import time
from functools import partial

from harness import (
    LIMIT,
    Answers,
    Failure,
    Lab,
    Process,
    cpu_seconds,
    disk_lab,
    environment_without,
    median,
    plural,
    program,
    ratio_row,
    say,
    take_turns,
)

MEASURE_MS = 2000
USERS_TARGET = 0.75
PUBLISH_TARGET = 0.25
SUBSCRIBERS = 100
WINDOW = 500  # publications on their way to a subscriber: half of the high-water mark
FAN_OUT_TARGET = 0.5
HISTORY = 1_000_000
HISTORY_TARGET = 0.95
IDLE_CLIENTS = 1000  # libzmq gives one process 1023 sockets


# ---- processes ----


class Echo:
    """Clients -> ROUTER and DEALER -> REP."""

    def __init__(self, lab):
        queue = Process(lab, [program("tests/bench/bare_zmq"), "queue"])
        front, back = queue.expect("ready")
        reply = Process(lab, [program("tests/bench/bare_zmq"), "reply", f"tcp://127.0.0.1:{back}"])
        self.endpoint = f"tcp://127.0.0.1:{front}"
        self.processes = [queue, reply]


class Forward:
    """Publisher -> XSUB and XPUB -> subscribers."""

    def __init__(self, lab):
        forward = Process(lab, [program("tests/bench/bare_zmq"), "forward"])
        self.endpoints = [f"tcp://127.0.0.1:{port}" for port in forward.expect("ready")]
        self.processes = [forward]


class ChatProcess(Process):
    """parte5 in one role. `group` keeps the files of several chats in one Lab apart."""

    def __init__(self, lab, role, name, group="", **settings):
        self.log = os.path.join(lab.folder, f"{group}{name}.jsonl")
        environment = environment_without("NET_", "LOG_", "NODE_ID") | {
            "NODE_ID": name,
            "LOG_FILE": self.log,
            "DATA_DIR": os.path.join(lab.folder, f"{group}data-{name}"),
        }
        super().__init__(lab, [program("parte5"), role], environment | settings)

    def wait_until_ready(self):
        """Waits until the process logs that it is ready."""
        deadline = time.monotonic() + LIMIT
        while time.monotonic() < deadline:
            if os.path.exists(self.log):
                with open(self.log) as file:
                    if '"event":"ready"' in file.read():
                        return
            if self.process.poll() is not None:
                break
            time.sleep(0.01)
        raise Failure(f"{self.name} is not ready{self.lab.complaints()}")


class Chat:
    """A whole chat. Its first server is the primary. `history` holds the data that a server starts with."""

    def __init__(self, lab, servers, history=None):
        clients, broker, publishers, subscribers, reference = (str(lab.reserve_port()) for _ in range(5))
        group = f"of-{servers}-"
        where = {
            "BROKER": f"127.0.0.1:{broker}",
            "PROXY": f"127.0.0.1:{publishers}",
            "REFERENCE": f"127.0.0.1:{reference}",
            "REFERENCE_PORT": reference,
            "SERVERS": ",".join(f"server{i + 1}=127.0.0.1:{lab.reserve_port()}" for i in range(servers)),
        }
        self.broker = ChatProcess(lab, "broker", "broker", group, CLIENTS_PORT=clients, SERVERS_PORT=broker)
        self.proxy = ChatProcess(
            lab, "proxy", "proxy", group, CLIENTS_PORT=subscribers, SERVERS_PORT=publishers
        )
        self.reference = ChatProcess(lab, "reference", "reference", group, **where)
        names = [f"server{i + 1}" for i in range(servers)]
        if history:
            for name in names:
                shutil.copytree(history, os.path.join(lab.folder, f"{group}data-{name}"))
        self.servers = [ChatProcess(lab, "server", name, group, **where) for name in names]
        self.endpoint = f"tcp://127.0.0.1:{clients}"
        self.endpoints = [f"tcp://127.0.0.1:{port}" for port in (publishers, subscribers)]
        self.processes = [self.broker, self.proxy, self.reference, *self.servers]


# ---- questions ----


def ask(lab, system, kind, clients):
    """Returns the Answers that the clients got, with the CPU microseconds of all processes for each."""
    blaster = Process(lab, [program("tests/bench/chat_blaster"), kind, clients, MEASURE_MS, system.endpoint])
    blaster.expect("ready")
    involved = [process.pid for process in (blaster, *system.processes)]
    before = sum(map(cpu_seconds, involved))
    blaster.write("go\n")
    fields = blaster.expect("done")
    answers = Answers(fields, cpu=sum(map(cpu_seconds, involved)) - before)
    blaster.end()
    lab.processes.remove(blaster)
    return answers


def ratio_rows(section, what, ours, reference, target):
    our_p50 = median([answers.p50_ms for answers in ours])
    reference_p50 = median([answers.p50_ms for answers in reference])
    return [
        ratio_row(
            section,
            what,
            [answers.per_second for answers in ours],
            [answers.per_second for answers in reference],
            "{:,.0f}",
            at_least=target,
            unit="x",
            notes=[f"p50 {our_p50:.2f} ms, of the reference {reference_p50:.2f} ms"],
        ),
        ratio_row(
            section,
            "  the same by CPU time of all",
            [answers.cpu_us for answers in ours],
            [answers.cpu_us for answers in reference],
            "{:.1f} us",
            inverse=True,
        ),
    ]


def measure_chat(rounds):
    # For each number of clients, the sides of a ratio run one right after the other.
    kinds = {1: ("echo", "users", "publish"), 10: ("echo", "users"), 50: ("echo", "publish")}
    with disk_lab() as lab:
        systems = {"echo": Echo(lab), "users": Chat(lab, 1), "publish": Chat(lab, 3)}
        sides = {}
        for clients in kinds:
            for kind in kinds[clients]:
                sides[f"{kind} {clients}"] = partial(ask, lab, systems[kind], kind, clients)
        results = take_turns(rounds, "chat", sides)

    def rows(kind, clients, target=None):
        what = f"{kind}/s, {plural(clients)}, to an echo"
        return ratio_rows("chat", what, results[f"{kind} {clients}"], results[f"echo {clients}"], target)

    return [
        *rows("users", 1),
        *rows("users", 10, USERS_TARGET),
        *rows("publish", 1),
        *rows("publish", 50, PUBLISH_TARGET),
    ]


# ---- publications ----


class Delivered:
    """The results of fan_out, and the CPU microseconds per delivery: of all processes, and of the proxy."""

    def __init__(self, fields, cpu, proxy_cpu):
        count, seconds = fields
        self.per_second = int(count) / float(seconds)
        self.cpu_us, self.proxy_us = cpu / int(count) * 1e6, proxy_cpu / int(count) * 1e6


def fan_out(start_proxy):
    with Lab() as lab:
        proxy, endpoints = start_proxy(lab)
        subscribers = Process(
            lab, [program("tests/bench/fan_out"), SUBSCRIBERS, MEASURE_MS, WINDOW, *endpoints]
        )
        subscribers.expect("ready")
        before = [cpu_seconds(process.pid) for process in (proxy, subscribers)]
        subscribers.write("go\n")
        fields = subscribers.expect("done")
        spent = [cpu_seconds(process.pid) - earlier for process, earlier in zip((proxy, subscribers), before)]
        return Delivered(fields, sum(spent), spent[0])


def bare_proxy(lab):
    forward = Forward(lab)
    return forward.processes[0], forward.endpoints


def chat_proxy(lab):
    publishers, subscribers = lab.reserve_port(), lab.reserve_port()
    proxy = ChatProcess(lab, "proxy", "proxy", CLIENTS_PORT=str(subscribers), SERVERS_PORT=str(publishers))
    return proxy, [f"tcp://127.0.0.1:{port}" for port in (publishers, subscribers)]


def measure_fan_out(rounds):
    sides = {"bare": partial(fan_out, bare_proxy), "chat": partial(fan_out, chat_proxy)}
    results = take_turns(rounds, "chat-fan-out", sides)
    ours, bare = results["chat"], results["bare"]
    our_proxy_us = median([delivered.proxy_us for delivered in ours])
    bare_proxy_us = median([delivered.proxy_us for delivered in bare])
    return [
        ratio_row(
            "chat-fan-out",
            f"deliveries/s to {SUBSCRIBERS} subscribers",
            [delivered.per_second for delivered in ours],
            [delivered.per_second for delivered in bare],
            "{:,.0f}",
            at_least=FAN_OUT_TARGET,
            unit="x",
            notes=["none was lost"],
        ),
        ratio_row(
            "chat-fan-out",
            "  the same by CPU time of all",
            [delivered.cpu_us for delivered in ours],
            [delivered.cpu_us for delivered in bare],
            "{:.2f} us",
            inverse=True,
            notes=[f"the proxy's part of it: {our_proxy_us:.2f} us and {bare_proxy_us:.2f} us"],
        ),
    ]


# ---- a long history ----


def bytes_in(folder):
    return sum(os.path.getsize(os.path.join(folder, name)) for name in os.listdir(folder))


def measure_history(rounds):
    with disk_lab() as lab, disk_lab() as empty_lab, disk_lab() as history_lab:
        folder = os.path.join(history_lab.folder, "history")
        subprocess.run([program("tests/bench/make_history"), str(HISTORY), folder], check=True)
        started = time.monotonic()
        long, empty = Chat(lab, 3, folder), Chat(empty_lab, 3)
        for server in long.servers:
            server.wait_until_ready()
        seconds = time.monotonic() - started

        sides = {
            "empty": partial(ask, empty_lab, empty, "publish", 50),
            "long": partial(ask, lab, long, "publish", 50),
        }
        results = take_turns(rounds, "chat-history", sides)
        memory = median([server.memory("status", "VmRSS") for server in long.servers])
        notes = [
            f"{bytes_in(folder) / HISTORY:.0f} bytes a message on the disk",
            f"{memory / HISTORY:.0f} bytes of memory in each server, all in all",
            f"three servers at once are ready after {seconds:.1f} s",
        ]
    rows = ratio_rows(
        "chat-history",
        f"publish/s, 50 clients, after {HISTORY:,} messages to none",
        results["long"],
        results["empty"],
        HISTORY_TARGET,
    )
    rows[0].notes += notes
    return rows


# ---- idle clients ----


def idle_cost(lab, processes, endpoint):
    """Returns the KiB of VmRSS that these processes need per client that logs in and then stays idle. The
    echo server gets the same login."""

    def connect(clients):
        Process(lab, [program("tests/bench/chat_blaster"), "idle", clients, endpoint]).expect("ready")
        return sum(process.memory("status", "VmRSS") for process in processes)

    warm = connect(1)
    return (connect(IDLE_CLIENTS) - warm) / IDLE_CLIENTS / 1024


def measure_idle(rounds):
    costs, bare = [], []
    for number in range(rounds):
        with disk_lab() as lab:
            chat, echo = Chat(lab, 1), Echo(lab)
            costs.append(idle_cost(lab, [chat.broker, chat.servers[0]], chat.endpoint))
            bare.append(idle_cost(lab, echo.processes, echo.endpoint))
        say(f"  chat-idle: round {number + 1} of {rounds}: {costs[-1]:.2f} KiB against {bare[-1]:.2f} KiB")
    note = (
        f"VmRSS of broker and server together, by {IDLE_CLIENTS:,} clients that logged in; "
        "the reference is zmq_proxy and a REP"
    )
    what = "memory of an idle client"
    return [ratio_row("chat-idle", what, costs, bare, "{:.2f} KiB", at_most=1, unit="x", notes=[note])]


SECTIONS = {
    "chat": measure_chat,
    "chat-fan-out": measure_fan_out,
    "chat-history": measure_history,
    "chat-idle": measure_idle,
}
