"""Runs nodes of Parte 1 in a private multicast group, and sends datagrams to them."""

import json
import os
import random
import shutil
import socket
import struct
import subprocess
import tempfile
import time
import uuid

from logs import read_log
from ordem import LIMIT, early_exit, environment_without, program, wait_until


class Group:
    """A multicast group of its own on the loopback interface, and the nodes in it."""

    def __init__(self, **settings):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        self.address = f"239.255.{random.randrange(256)}.{random.randrange(1, 255)}"
        self.port = random.randrange(10000, 32000)  # below the ephemeral ports
        self.settings = settings
        self.nodes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def environment(self, **settings):
        """Returns the environment of a node, without any settings of the user who runs the tests."""
        clean = environment_without("NET_", "MULTICAST_", "LOG_", "NODE_ID")
        group = {
            "MULTICAST_GROUP": self.address,
            "MULTICAST_PORT": str(self.port),
        }
        return clean | group | self.settings | settings

    def start(self, name, ready=True, **settings):
        node = Node(self, name, settings)
        self.nodes.append(node)
        if ready:
            node.wait_for("ready", node.earlier_starts + 1)
        return node

    def start_many(self, count, **settings):
        return [self.start(f"node{i + 1}", **settings) for i in range(count)]

    def send(self, *datagrams):
        """Sends datagrams to the group from a new socket, and returns that socket's address."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton("127.0.0.1"))
            sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, 0)
            for datagram in datagrams:
                sender.sendto(datagram, (self.address, self.port))
            return f"127.0.0.1:{sender.getsockname()[1]}"

    def listener(self):
        """Returns a socket that has joined the group in the same way as the original Python node."""
        receiver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        receiver.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        receiver.bind(("", self.port))
        receiver.setsockopt(
            socket.IPPROTO_IP,
            socket.IP_ADD_MEMBERSHIP,
            struct.pack("4s4s", socket.inet_aton(self.address), socket.inet_aton("127.0.0.1")),
        )
        receiver.settimeout(LIMIT)
        return receiver


class Node:
    """One parte1 process. A test types commands into its standard input, and reads its log."""

    def __init__(self, group, name, settings):
        self.name = name
        self.log_path = os.path.join(group.folder, f"{name}.jsonl")
        self.answers_path = os.path.join(group.folder, f"{name}.out")
        self.screen_path = os.path.join(group.folder, f"{name}.err")
        self.earlier_starts = len(self.events("start"))
        environment = group.environment(**({"NODE_ID": name, "LOG_FILE": self.log_path} | settings))

        with open(self.answers_path, "ab") as out, open(self.screen_path, "ab") as err:
            self.process = subprocess.Popen(
                [program("parte1"), "node"], stdin=subprocess.PIPE, stdout=out, stderr=err, env=environment
            )

    def type(self, *lines):
        self.process.stdin.write("".join(line + "\n" for line in lines).encode())
        self.process.stdin.flush()

    def answers(self):
        with open(self.answers_path, encoding="utf-8") as file:
            return file.read()

    def screen(self):
        with open(self.screen_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    def events(self, kind=None):
        return read_log(self.log_path, kind)

    def delivered(self):
        """Returns the delivered commands as (type, key, value)."""
        return [(e["command_type"], e.get("key"), e.get("value")) for e in self.events("deliver")]

    def wait_for(self, kind, count=1):
        def enough():
            found = self.events(kind)
            if len(found) < count and self.process.poll() is not None:
                raise early_exit(self.name, self.process, self.screen())
            return found if len(found) >= count else None

        return wait_until(
            enough, lambda: f"{count} {kind} events of {self.name}, screen: {self.screen()[-2000:]}"
        )

    def wait(self):
        self.process.stdin.close()
        return self.process.wait(LIMIT)

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.process.stdin.close()


def command(command_type="SET", key="x", value="1", **fields):
    """Returns a CommandMessage as the original system writes it. A field that is `...` is left out."""
    message = {
        "command_type": command_type,
        "key": key,
        "value": value,
        "sender_id": "stranger",
        "message_uuid": str(uuid.uuid4()),
        "timestamp": time.time(),
    } | fields
    return json.dumps({name: field for name, field in message.items() if field is not ...}).encode()
