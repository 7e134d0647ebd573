"""Shared by the tests of parts 2 to 4: replicas behind a broker, and clients that use Python's grpcio."""

import contextlib
import json
import math
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import uuid

import grpc
import pika

from logs import read_log
from ordem import LIMIT, early_exit, environment_without, program, wait_until


class RefusedByTransport(AssertionError):
    """A gRPC status that is not OK; .code is its name."""

    def __init__(self, code, details):
        super().__init__(f"{code}: {details}")
        self.code = code


class Store:
    """A group of one part on one broker, with queues and exchanges of its own."""

    def __init__(self, part, broker, **settings):
        self.part = part
        self.broker = broker
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        self.suffix = "." + os.path.basename(self.folder)
        self.settings = settings
        self.members = []
        self.closed = False
        self.has_had_sequencer = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.closed = True
        for member in self.members:
            member.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def environment(self, **settings):
        clean = environment_without("NET_", "AMQP_", "LOG_", "NODE_ID", "ROLE", "RPC_")
        own = {
            "AMQP_URL": self.broker.url,
            "QUEUE_SUFFIX": self.suffix,
            "RPC_PORT": "0",
            "AMQP_HEARTBEAT": "5",
        }
        return clean | own | self.settings | settings

    def start(self, name, role="node", ready=True, **settings):
        member = Member(self, name, role, settings)
        self.members.append(member)
        if ready:
            member.wait_for("ready", member.earlier_readies + 1)
        return member

    def name(self, name):
        """Returns the full name of one of this group's queues or exchanges."""
        return name + self.suffix

    def wait_until_equal(self, members, what="equal stores"):
        """Waits until the members have no pending commands and equal stores. Returns that store."""

        stores = []

        def are_equal():
            try:
                stores[:] = [member.store() for member in members]
            except RefusedByTransport:  # a member has just restarted
                return False
            return all(store == stores[0] for store in stores)

        def screens():
            return "".join(
                f"\n{member.name}, exit status {member.process.poll()}:\n{member.screen()[-2000:]}"
                for member in members
            )

        wait_until(are_equal, lambda: what + screens())
        return stores[0]

    def connections(self):
        """The last events of each member's links to the broker, for the message of a time-out."""
        lines = []
        for member in self.members:
            events = [event for event in member.events() if event["event"] in ("connect", "disconnect")]
            lines += [f"\n{json.dumps(event)}" for event in events[-6:]]
        return "".join(lines)


class Member:
    """One process of a part: a replica, or the sequencer."""

    def __init__(self, group, name, role, settings):
        self.group = group
        self.name = name
        self.role = role
        self.settings = settings
        self.log_path = os.path.join(group.folder, f"{name}.jsonl")
        self.screen_path = os.path.join(group.folder, f"{name}.err")
        self.channel = None
        self._start()

    def _start(self):
        self.earlier_readies = len(self.events("ready"))
        defaults = {
            "NODE_ID": self.name,
            "LOG_FILE": self.log_path,
            "LOG_LEVEL": "debug",
            "DATA_DIR": os.path.join(self.group.folder, "data-" + self.name),
        }
        if self.role == "sequencer" and not self.group.has_had_sequencer:
            self.group.has_had_sequencer = True
            defaults["MEMBERS"] = self.name  # no node can have data yet, so it need not wait for any
        environment = self.group.environment() | defaults | self.settings

        with open(self.screen_path, "ab") as err:
            self.process = subprocess.Popen(
                [program(self.group.part), self.role],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=err,
                cwd=self.group.folder,
                env=environment,
            )

    # ---- starting and stopping ----

    def kill(self):
        self._close_channel()
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()

    def restart(self, ready=True):
        self.kill()
        self._start()
        if ready:
            self.wait_for("ready", self.earlier_readies + 1)

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def stop(self):
        """Sends SIGTERM, and returns the exit status."""
        self._close_channel()
        self.process.terminate()
        return self.process.wait(LIMIT)

    # ---- its log ----

    def events(self, kind=None):
        return read_log(self.log_path, kind)

    def wait_for(self, kind, count=1, where=lambda event: True):
        def enough():
            found = [event for event in self.events(kind) if where(event)]
            if len(found) < count and self.process.poll() is not None:
                raise early_exit(self.name, self.process, self.screen())
            return found if len(found) >= count else None

        return wait_until(
            enough, lambda: f"{count} {kind} events of {self.name}, screen: {self.screen()[-3000:]}"
        )

    def screen(self):
        with open(self.screen_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    # ---- calling it ----

    def _close_channel(self):
        if self.channel is not None:
            self.channel, channel = None, self.channel
            channel.close()

    def port(self):
        return self.wait_for("ready", self.earlier_readies + 1)[-1]["port"]

    def call(self, method, timeout=LIMIT, **request):
        """Calls Set, Get or Print; returns the reply as a dictionary."""
        channel = self.channel
        if channel is None:
            channel = self.channel = grpc.insecure_channel(f"127.0.0.1:{self.port()}")
        try:
            unary = channel.unary_unary(f"/kv.KvService/{method}")
            return json.loads(unary(json.dumps(request).encode(), timeout=timeout))
        except grpc.RpcError as error:
            self._close_channel()  # a restarted process may have another port
            raise RefusedByTransport(error.code().name, error.details()) from None

    def set(self, key, value, **more):
        return self.call("Set", key=key, value=value, **more)

    def read(self, method, **request):
        """Repeats a read while the replica answers that it has not caught up, as it may on a busy machine."""

        def caught_up():
            reply = self.call(method, **request)
            return reply["status"] == "ok" and "caught up" not in reply.get("warning", "") and reply

        return wait_until(caught_up, f"{self.name} to catch up")

    def get(self, key, **more):
        return json.loads(self.read("Get", key=key, **more)["local_value"])

    def store(self):
        """The replica's snapshot. PRINT is local in parte4 and one more command in the other parts."""
        return json.loads(self.read("Print")["snapshot"])


class Relay:
    """A TCP relay to the broker, at .url, which a test can cut and restore. It can also be slow."""

    def __init__(self, broker, bytes_per_second=math.inf):
        self.broker = broker
        self.bytes_per_second = bytes_per_second
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"amqp://guest:guest@127.0.0.1:{self.listener.getsockname()[1]}"
        self.sockets = []
        self.is_cut = False
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.sockets.append(self.listener)
        self.cut()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                outer, _ = self.listener.accept()
                if self.is_cut:
                    outer.close()
                    continue
                inner = socket.create_connection(("127.0.0.1", self.broker.port))
                self.sockets += [outer, inner]
                for pair in ((outer, inner), (inner, outer)):
                    threading.Thread(target=self._carry, args=pair, daemon=True).start()

    def _carry(self, source, sink):
        with contextlib.suppress(OSError):
            while piece := source.recv(4096):
                sink.sendall(piece)
                time.sleep(len(piece) / self.bytes_per_second)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def cut(self):
        self.is_cut = True
        while self.sockets:
            with contextlib.suppress(OSError):
                self.sockets.pop().shutdown(socket.SHUT_RDWR)

    def restore(self):
        self.is_cut = False


def message_has(words):
    """A condition for wait_for: the event's message contains `words`."""
    return lambda event: words in event.get("message", "")


class Stranger:
    """A foreign client of the broker. It uses Python's pika, as the original systems do."""

    def __init__(self, broker):
        self.connection = pika.BlockingConnection(pika.URLParameters(broker.urls[0]))
        self.channel = self.connection.channel()

    def publish(self, exchange, routing_key, body):
        body = body if isinstance(body, bytes) else body.encode()
        self.channel.basic_publish(exchange, routing_key, body)

    def take(self, queue):
        """Waits for the next message of a queue, and returns it as a dictionary."""

        def get():
            method, _, body = self.channel.basic_get(queue, auto_ack=True)
            return (json.loads(body),) if method is not None else None

        return wait_until(get, f"a message in {queue}")[0]

    def close(self):
        self.connection.close()


class Writer(threading.Thread):
    """A client that sets keys one after the other, and records the acknowledged writes."""

    def __init__(self, member, prefix, keys=5, pause=0.0):
        super().__init__(daemon=True)
        self.member, self.prefix, self.keys, self.pause = member, prefix, keys, pause
        self.acknowledged = []  # (uuid, key, value)
        self.unknown = 0
        self.stopping = threading.Event()

    def run(self):
        number = 0
        while not self.stopping.is_set() and not self.member.group.closed:
            number += 1
            message_uuid = str(uuid.uuid4())
            key, value = f"{self.prefix}{number % self.keys}", f"{self.prefix}-{number}"
            try:
                reply = self.member.set(key, value, message_uuid=message_uuid, timeout=10)
                if reply["status"] == "ok":
                    self.acknowledged.append((message_uuid, key, value))
            except (RefusedByTransport, AssertionError, ValueError, OSError):
                self.unknown += 1
                time.sleep(0.05)
            time.sleep(self.pause)

    def finish(self):
        self.stopping.set()
        self.join(LIMIT)
        assert not self.is_alive()
        return self.acknowledged


def start_writers(*members, **options):
    """Starts a Writer at each member. Each writer has keys of its own."""
    writers = [Writer(member, f"w{i}-", **options) for i, member in enumerate(members)]
    for writer in writers:
        writer.start()
    return writers


def wait_for_more_writes(writers, count):
    """Waits until the writers have together got more than `count` further acknowledgements."""

    def total():
        return sum(len(writer.acknowledged) for writer in writers)

    goal = total() + count
    wait_until(lambda: total() > goal, f"{count} more acknowledged writes")


def finish_all(writers):
    """Stops the writers, and returns the ids of all acknowledged commands."""
    return {message_uuid for writer in writers for message_uuid, _, _ in writer.finish()}


def wait_until_nothing_is_missing(store, replicas, writers):
    """Waits until the replicas are equal, and each key holds its writer's last acknowledged value or a later,
    unanswered one. In parte3 an acknowledged command may still be waiting for the sequencer."""
    missing = []

    def number_of(value):
        return int(value.rsplit("-")[-1])

    def nothing_missing():
        stored = store.wait_until_equal(replicas)
        latest = {key: value for writer in writers for _, key, value in writer.acknowledged}
        missing[:] = [
            (key, value, stored.get(key))
            for key, value in latest.items()
            if number_of(stored.get(key, "0")) < number_of(value)
        ]
        return not missing

    wait_until(nothing_missing, lambda: f"the acknowledged writes {missing}{store.connections()}")


def delivered_seqs(member):
    """Returns the numbers that a node has delivered since it last started or installed a peer's state."""
    seqs = []
    for event in member.events():
        if event["event"] == "start" or "installed_seq" in event:
            seqs = []
        elif event["event"] == "deliver":
            seqs.append(event["seq"])
    return seqs


def check_numbers(members):
    """Checks that the members' logs give each command one number, and each number to one command."""
    by_seq, by_uuid = {}, {}
    for member in members:
        for event in member.events("deliver"):
            assert by_seq.setdefault(event["seq"], event["message_uuid"]) == event["message_uuid"], event
            assert by_uuid.setdefault(event["message_uuid"], event["seq"]) == event["seq"], event


def check_no_gaps(members):
    for member in members:
        seqs = delivered_seqs(member)
        assert not seqs or seqs == list(range(seqs[0], seqs[0] + len(seqs))), (member.name, seqs)


def delivered_uuids(*members):
    return {event["message_uuid"] for member in members for event in member.events("deliver")}
