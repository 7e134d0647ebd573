"""Runs one node of a solution for real: with sockets, timers and a disk.

    export BIND_HOST=0.0.0.0  # without it, only this computer can connect
    NODE_ID=node1 PEERS=node1=10.0.0.1:7001,node2=10.0.0.2:7001 python3 ordem_real.py raft.py

The node listens on one TCP port, and opens one connection to each peer. A message is one line of JSON:
{"from":"node1","body":{"type":"hello"}}. Nothing is authenticated or encrypted.

Several threads wait for input: from each connection, and from the keyboard. They all put it into one queue.
Only the main thread takes events from that queue and calls the solution, so the solution needs no locks.
"""

from __future__ import annotations

import json
import os
import re
import select
import socket
import sys
from contextlib import suppress
from queue import Empty, Queue
from random import getrandbits, uniform  # by name, because the library replaces these for the solution
from threading import Event, Lock, Thread
from time import monotonic, sleep, time
from typing import Any, Callable, Dict, NoReturn

import ordem_step
from ordem_host import Host
from ordem_values import WRAPPER, parse

Json = Dict[str, Any]

PATIENCE_S = 4  # for a peer that neither answers nor refuses; Windows reports a refusal only after 2 s
RETRY_S = 0.2
RENAME_ATTEMPTS, RENAME_PAUSE_S = 20, 0.05  # on Windows, a virus scanner holds a new file for a moment

# `lab run` sets this variable to the offset and the rate of the node's clock. The node then prints each step.
IN_LAB = "ORDEM_LAB" in os.environ
CLOCK_OFFSET_MS, CLOCK_RATE = map(float, os.environ.get("ORDEM_LAB", "0 1").split())

NODE_ID = os.environ.get("NODE_ID", "")
PROMPT = f"{NODE_ID}> " if os.isatty(0) and os.isatty(1) else ""
LANGUAGE = next(filter(None, map(os.environ.get, ("LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG"))), "")

screen, keyboard = sys.stdout, sys.stdin
inbox: Queue[Json] = Queue()
may_start = Event()


def show(line: str) -> None:
    if not IN_LAB:  # a terminal would obey the control characters in a peer's message
        line = re.sub(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", lambda found: f"\\u{ord(found[0]):04x}", line)
    screen.write(f"\r{line:{len(PROMPT)}}\n{PROMPT}" if PROMPT else f"{line}\n")
    screen.flush()


def say(english: str, portuguese: str) -> None:
    show(portuguese if LANGUAGE.startswith("pt") else english)


def give_up(english: str, portuguese: str) -> NoReturn:
    say(english, portuguese)
    os._exit(1)


def encode(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def encode_for_people(value: object) -> str:
    """Shows letters with accents, where `encode` writes their numbers."""
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def in_background(function: Callable[..., None], *arguments: object) -> None:
    Thread(target=function, args=arguments, daemon=True).start()


# ---- Sending ----


class Link:
    """The connection to one peer. A message for a peer that is down is lost, as in the simulation."""

    def __init__(self, peer: str, host: str, port: int) -> None:
        self.peer, self.host, self.port = peer, host, port
        self.lock = Lock()
        self.connection: socket.socket | None = None
        self.unsent: list[bytes] = []  # these wait for the next attempt to connect
        self.problem: str | None = None  # "" while connected; None before the first attempt

    def send(self, line: bytes) -> None:
        with self.lock:
            if self.connection is None:
                self.unsent.append(line)
                return
            try:
                self.connection.sendall(line)
            except OSError:
                self.connection.close()
                self.connection = None

    def keep_connected(self) -> None:
        while True:
            try:
                self.use(socket.create_connection((self.host, self.port), PATIENCE_S))
            except ConnectionRefusedError:
                self.report("no node listens there yet", "ainda não há um nó escutando lá")
            except socket.gaierror:
                self.report("this host name is unknown", "esse nome de máquina é desconhecido")
            except (OSError, ValueError):
                self.report(
                    "no answer. Check the address, and the firewall of that machine",
                    "sem resposta. Confira o endereço e o firewall daquela máquina",
                )
            sleep(RETRY_S)

    def use(self, connection: socket.socket) -> None:
        """Returns when the connection has ended."""
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # do not collect short messages
        with connection:
            with self.lock:
                connection.sendall(b"".join(self.unsent))
                self.connection, self.unsent, self.problem = connection, [], ""
            say(f"{self.peer}: connected", f"{self.peer}: conectado")
            # The peer never writes here. So the socket becomes readable only when the peer is gone.
            while self.connection and not select.select([connection], [], [], PATIENCE_S)[0]:
                pass
            with self.lock:
                self.connection = None

    def report(self, english: str, portuguese: str) -> None:
        with self.lock:
            self.unsent.clear()
        if english != self.problem:
            where = f"{self.peer} ({self.host}:{self.port})"
            say(f"{where}: {english}", f"{where}: {portuguese}")
        self.problem = english


# ---- Receiving ----


def choose_host(own_host: str) -> str:
    """Returns the address to listen on. `own_host` is this node's address in PEERS."""
    if IN_LAB:
        return "127.0.0.1"
    host = (os.environ.get("BIND_HOST") or "localhost").replace("localhost", "127.0.0.1")
    if host not in ("0.0.0.0", own_host.replace("localhost", "127.0.0.1")):
        give_up(
            f"this node has the address {own_host}, but would listen only on {host}: set BIND_HOST=0.0.0.0",
            f"este nó tem o endereço {own_host}, mas só escutaria em {host}: defina BIND_HOST=0.0.0.0",
        )
    return host


def listen(host: str, port: int) -> socket.socket:
    try:
        return socket.create_server((host, port))
    except OSError as error:
        give_up(
            f"cannot listen on port {port}: {error.strerror}. Is this node running already?",
            f"não é possível escutar na porta {port}: {error.strerror}. Este nó já está em execução?",
        )


def accept_connections(server: socket.socket, links: dict[str, Link]) -> None:
    while True:
        connection, _ = server.accept()
        in_background(read_messages, connection, links)


def read_messages(connection: socket.socket, links: dict[str, Link]) -> None:
    """TCP carries bytes, not messages. The end of a line marks the end of a message."""
    with connection, connection.makefile("rb") as lines:
        try:
            for line in lines:
                message = json.loads(line)
                if message["from"] not in links or not isinstance(message["body"]["type"], str):
                    return
                inbox.put({"event": "message", "sender": message["from"], "body": message["body"]})
        except (OSError, ValueError, LookupError, TypeError):
            pass  # the peer died, or this is no node


def read_requests() -> None:
    for line in keyboard:
        may_start.set()
        try:
            if line.strip():
                inbox.put({"event": "request", "body": parse_request(line.strip())})
            elif PROMPT:
                show("")
        except (ValueError, LookupError):
            say("write a request as in: append value=a", "escreva um pedido como: append value=a")
    if IN_LAB:
        os._exit(0)


def parse_request(line: str) -> Json:
    """Reads JSON, or the short form: transfer to=node2 amount=5"""
    if line.startswith("{"):
        request: Json = json.loads(line)
        return {**request, "type": request["type"]}
    kind, *fields = line.split()
    request = {"type": kind}
    for name, value in (field.split("=", 1) for field in fields):
        is_json = value.removeprefix("-").isdigit() or value in ("true", "false", "null")
        request[name] = json.loads(value) if is_json else value
    return request


# ---- The disk ----


class Disk:
    """All saved values, in one file. A rename replaces the file, so kill -9 leaves the old or the new one.

    To survive a power failure too, `write` flushes the new file before the rename, and the folder after it.
    It skips that in the lab, which deletes the folder after the run.
    """

    def __init__(self, folder: str) -> None:
        os.makedirs(folder, exist_ok=True)
        self.path = os.path.join(folder, "disk.json")
        self.has_existed = os.path.exists(self.path)
        self.values: Json = {}
        self.written = ""
        if self.has_existed:
            with open(self.path, encoding="utf-8") as file:
                self.values = json.load(file)

    def write(self) -> None:
        text = encode(self.values)
        if text == self.written:  # a flush is slow, and many solutions save at each heartbeat
            return
        with open(self.path + ".new", "w", encoding="utf-8") as file:
            file.write(text)
            if not IN_LAB:
                file.flush()
                os.fsync(file.fileno())
        self.rename()
        if not IN_LAB:
            self.flush_folder()
        self.written = text

    def flush_folder(self) -> None:
        with suppress(OSError):  # Windows and some file systems cannot flush a folder
            folder = os.open(os.path.dirname(self.path), os.O_RDONLY)
            try:
                os.fsync(folder)
            finally:
                os.close(folder)

    def rename(self) -> None:
        for attempt in range(1, RENAME_ATTEMPTS + 1):
            try:
                os.replace(self.path + ".new", self.path)
                return
            except PermissionError:
                if attempt == RENAME_ATTEMPTS:
                    raise
                sleep(RENAME_PAUSE_S)


# ---- The node ----


class RealNode:
    def __init__(self, file: str, links: dict[str, Link], disk: Disk) -> None:
        self.links, self.disk = links, disk
        self.timers: dict[str, float] = {}  # when each one fires
        self.last_shown: dict[str, Json] = {}  # for each peer and direction
        self.host = Host(file)
        sys.stdout, sys.stderr = self.host.streams  # a print of the solution becomes an action

    def run(self, given: Json) -> NoReturn:
        self.disk.write()
        start = {"nodes": list(self.links), "restarted": self.disk.has_existed, "disk": self.disk.values}
        self.step({"event": "start", "given": given, **start})
        while True:
            name = min(self.timers, key=self.timers.__getitem__, default="")
            left_s = self.timers[name] - monotonic() if self.timers else 1
            try:
                event = inbox.get(timeout=min(max(left_s, 0), 1))  # Windows sees Ctrl-C only between waits
            except Empty:
                if not self.timers or self.timers[name] > monotonic():
                    continue
                del self.timers[name]
                event = {"event": "timer", "name": name}
            self.step(event)

    def step(self, event: Json) -> None:
        """The solution's handler returns a list of actions. They take effect in their order."""
        began = monotonic()
        event.update(
            node=NODE_ID, now=int(time() * 1000 * CLOCK_RATE + CLOCK_OFFSET_MS), seed=getrandbits(48)
        )
        if event["event"] == "message":
            self.show_message(f"<- {event['sender']}", event["body"])
        received = encode(event)
        ordem_step.event = parse(received)[0]
        self.host.perform(ordem_step.event, None, WRAPPER in received)
        actions = f"[{','.join(ordem_step.actions)}]"
        if IN_LAB:
            show(f"step [{received},{actions}]")
        for kind, *parts in json.loads(actions):
            self.perform(kind, parts, began)

    def perform(self, kind: str, parts: list[Any], began: float) -> None:
        if kind == "send":
            self.links[parts[0]].send(encode({"from": NODE_ID, "body": parts[1]}).encode() + b"\n")
            self.show_message(f"-> {parts[0]}", parts[1])
        elif kind == "output":
            show(encode_for_people(parts[0]))
        elif kind == "save":
            self.disk.values[parts[0]] = parts[1]
            self.disk.write()
        elif kind == "timer":
            self.timers[parts[0]] = began + uniform(parts[1], parts[2]) / CLOCK_RATE / 1000
        elif kind == "cancel":
            self.timers.pop(parts[0], None)
        elif kind == "print":
            show(f"| {parts[0]}")
        elif kind == "forbidden":
            give_up(
                f"{parts[1]}: a node must not use: {parts[0]}", f"{parts[1]}: um nó não pode usar: {parts[0]}"
            )
        elif kind == "error":
            give_up(f"{parts[1]}: {parts[0]}", f"{parts[1]}: {parts[2] if parts[2:] else parts[0]}")

    def show_message(self, direction: str, body: Json) -> None:
        """Leaves out a message that equals the one before it, or heartbeats would fill the screen."""
        if not IN_LAB and self.last_shown.get(direction) != body:
            self.last_shown[direction] = body
            show(f"  {direction} {encode_for_people(body)}")


def read_peers() -> dict[str, Link]:
    links = {}
    for peer in os.environ["PEERS"].split(","):
        name, address = peer.strip().split("=")
        host, port = address.rsplit(":", 1)
        links[name] = Link(name, host, int(port))
    return {name: links[name] for name in sorted(links, key=lambda name: (len(name), name))}  # node9, node10


def wait_for_peers(links: list[Link], is_restart: bool) -> None:
    """A new node waits for all peers. A restarted one tries each once, because the others may be down."""
    if not IN_LAB and not is_restart:
        say("waiting for all nodes; Enter starts now", "esperando todos os nós; Enter começa agora")
    while not may_start.is_set():
        tried = [link.problem is not None for link in links]
        if all(link.connection for link in links) or (is_restart and all(tried) and not IN_LAB):
            break
        sleep(0.01)
    if IN_LAB:
        show("ready")
        may_start.wait()
    else:
        say("started. Type a request: TYPE NAME=VALUE ...", "iniciado. Digite um pedido: TIPO NOME=VALOR ...")


def main() -> None:
    screen.reconfigure(errors="replace")  # type: ignore[attr-defined]
    try:
        (file,), links = sys.argv[1:], read_peers()
        port = int(os.environ.get("PORT") or links[NODE_ID].port)
        host = choose_host(links[NODE_ID].host)
        given = json.loads(os.environ.get("GIVEN") or "{}")
    except (ValueError, LookupError):
        usage = "NODE_ID=node1 PEERS=node1=HOST:PORT,node2=HOST:PORT python3 ordem_real.py FILE"
        give_up(f"usage: {usage}", f"uso: {usage}")
    in_background(accept_connections, listen(host, port), links)
    say(
        f"{NODE_ID} listens on port {port}, as process {os.getpid()}",
        f"{NODE_ID} escuta na porta {port}, como processo {os.getpid()}",
    )
    folder = os.environ.get("DATA_DIR") or f"{NODE_ID}.data"
    try:
        disk = Disk(folder)
        if disk.has_existed:
            say(f"restarting with the disk in {folder}", f"reiniciando com o disco em {folder}")
        node = RealNode(file, links, disk)
        for link in links.values():
            in_background(link.keep_connected)
        in_background(read_requests)
        wait_for_peers(list(links.values()), disk.has_existed)
        node.run(given)
    except (OSError, ValueError) as error:
        give_up(f"the disk in {folder} fails: {error}", f"o disco em {folder} falhou: {error}")
    except KeyboardInterrupt:
        os._exit(130)


if __name__ == "__main__":
    main()
