#!/usr/bin/python3
"""course/docs/laptops.md, typed on three network namespaces: one in Python, Java and JavaScript each."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys

from machines import classroom
from node_solutions import folder_of, read
from ordem import LIMIT, wait_until
from tap import main

PAGE = read("course/docs/laptops.md")
FILES = ["raft.py", "java/Raft.java", "javascript/raft.js"]
STORES = ["gossip.py", "java/Eventual.java", "javascript/store.js", "c/store.c"]

# Prints the name of each file or folder that is flushed.
SHOWS_FLUSHES = r"""
#include <stdio.h>
#include <string.h>
#include <unistd.h>
int fsync(int descriptor)
{
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".data")) {
        dprintf(STDERR_FILENO, "flushed %s\n", strrchr(path, '/') + 1);
    }
    return 0;
}
"""


class Laptop:
    def __init__(self, machine, source, number, exercise="raft"):
        self.machine = machine
        name = os.path.basename(source)
        (machine.folder / name).write_text(read(folder_of(exercise), source))
        line = re.findall(r"^build/lab run .* --as .*", PAGE, re.M)[number]
        self.line = line.replace("raft raft.py", f"{exercise} {name}")

    def start(self):
        self.screen = self.machine.folder / "screen.txt"
        with open(self.screen, "w", encoding="utf-8") as screen:
            self.process = subprocess.Popen(
                ["nsenter", "-n", "-t", str(self.machine.pid), *shlex.split(self.line)],
                cwd=self.machine.folder,
                stdin=subprocess.PIPE,
                stdout=screen,
                stderr=screen,
                start_new_session=True,
            )
        self.machine.callback(self.stop, self.process)
        return self

    def stop(self, process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
        process.wait(LIMIT)
        process.stdin.close()

    def shows(self, text):
        return text in self.screen.read_text()

    def type(self, line):
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()

    def outputs(self, kind):
        lines = re.findall(r"^(\{.*\})\n", self.screen.read_text(), re.M)
        return [body for body in map(json.loads, lines) if body["type"] == kind]

    def term(self):
        """The last term that this node has led, or 0."""
        return max((body["term"] for body in self.outputs("leader")), default=0)

    def log(self):
        return [body["value"] for body in self.outputs("apply")]

    def kill(self):
        os.kill(int(re.search(r"as process (\d+)", self.screen.read_text())[1]), signal.SIGKILL)
        self.process.wait(LIMIT)


def append(laptops, value):
    """A slow machine may change the leader meanwhile, so the student tries again."""

    def is_applied():
        if not any(value in laptop.log() for laptop in laptops):
            max(laptops, key=Laptop.term).type(f"append value={value}")
        return all(value in laptop.log() for laptop in laptops)

    wait_until(is_applied, f"the value {value} on all screens")


def long_raft_in_three_languages_survives_its_leader():
    with classroom((11, 12, 13)) as machines:
        laptops = [Laptop(machine, FILES[number], number) for number, machine in enumerate(machines)]
        first = laptops[0].start()
        for line in ("node1: connected", "node2 (192.168.0.12:7002): no node listens there yet"):
            assert line in PAGE
            wait_until(lambda: first.shows(line), line)
        assert not first.shows("started")
        for laptop in laptops[1:]:
            laptop.start()
        wait_until(lambda: any(laptop.term() for laptop in laptops), "a leader")
        append(laptops, "a")

        leader = max(laptops, key=Laptop.term)
        others = [laptop for laptop in laptops if laptop is not leader]
        leader.kill()
        wait_until(lambda: any(laptop.term() > leader.term() for laptop in others), "a new leader")
        append(others, "b")
        leader.start()
        wait_until(lambda: "b" in leader.log(), "the old leader's log")

        log = leader.log()
        for laptop in laptops:
            laptop.kill()
        for laptop in laptops:
            laptop.start()
        append(laptops, "c")
        assert log[0] == "a" and all(laptop.log()[: len(log)] == log for laptop in laptops)


def long_each_language_explains_a_silent_peer_a_busy_port_and_a_wrong_request():
    with classroom((11, 20)) as (machine, other):
        for source in [*FILES, "c/raft.c"]:
            laptop = Laptop(machine, source, 0).start()  # no machine has the peers' addresses
            wait_until(lambda: laptop.shows("node2 (192.168.0.12:7002): no answer. Check"), source)
            second = subprocess.run(
                ["nsenter", "-n", "-t", str(machine.pid), *shlex.split(laptop.line)],
                cwd=machine.folder,
                capture_output=True,
                text=True,
                input="",
                timeout=LIMIT,
            )
            assert second.returncode == 1 and "cannot listen on port 7001" in second.stdout, second

            browser = (
                "import socket; socket.create_connection(('192.168.0.11',7001)).sendall(b'GET /\\n{}\\n')"
            )
            subprocess.run(["nsenter", "-n", "-t", str(other.pid), sys.executable, "-c", browser], check=True)
            laptop.type("append a")
            wait_until(lambda: laptop.shows("write a request as in"), source)
            wait_until(lambda: laptop.shows('-> node2 {"type":"request_vote","term":2'), source)
            laptop.kill()
            shutil.rmtree(machine.folder / "runs")


def long_each_language_stays_on_loopback_with_local_peers_and_shows_no_control_character():
    with classroom((11,)) as (machine,):
        for source in [*FILES, "c/raft.c"]:
            laptop = Laptop(machine, source, 0)
            far_line = laptop.line
            laptop.line = re.sub(r'".*"', "localhost,127.0.0.1,127.0.0.2", far_line)
            laptop.start()
            wait_until(lambda: laptop.shows("waiting for all nodes"), source)
            listeners = [line.split()[3] for line in machine.execute("ss", "-Hltn").splitlines()]
            assert listeners in (["127.0.0.1:7001"], ["[::ffff:127.0.0.1]:7001"]), (source, listeners)

            laptop.type("")
            message = '{"from":"node2","body":{"type":"a\x9b2Jb"}}\n'.encode()
            peer = f"import socket; socket.create_connection(('127.0.0.1', 7001)).sendall({message!r})"
            machine.execute(sys.executable, "-c", peer)
            wait_until(lambda: laptop.shows(r'<- node2 {"type":"a\u009b2Jb"}'), laptop.screen.read_text)
            laptop.stop(laptop.process)
            shutil.rmtree(machine.folder / "runs")

            laptop.line = f"env BIND_HOST=127.0.0.1 {far_line}"
            assert laptop.start().process.wait(LIMIT) == 1 and laptop.shows("set BIND_HOST=0.0.0.0"), source


def long_each_language_shows_accents_as_they_were_typed():
    with classroom((11,)) as (machine,):
        for source in STORES:
            laptop = Laptop(machine, source, 0, "eventual-store").start()
            wait_until(lambda: laptop.shows("waiting for all nodes"), source)
            laptop.type("write id=a key=x value=ação")
            laptop.type("read id=b key=x")
            wait_until(lambda: len(laptop.outputs("answer")) == 2, source)
            assert laptop.shows('"value":"ação"') and not laptop.shows("\\u00"), laptop.screen.read_text()
            laptop.kill()
            shutil.rmtree(machine.folder / "runs")


# No sanitizer: it refuses a library that is loaded before its own.
def long_each_language_flushes_its_disk_before_it_answers():
    with classroom((11,)) as (machine,):
        library = machine.folder / "flushes.so"
        command = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", library]
        subprocess.run(command, input=SHOWS_FLUSHES, text=True, check=True)
        for source in STORES:
            laptop = Laptop(machine, source, 0, "eventual-store")
            laptop.line = f"env LD_PRELOAD={library} {laptop.line}"
            laptop.start()
            wait_until(lambda: laptop.shows("waiting for all nodes"), source)
            laptop.type("write id=a key=x value=b")
            wait_until(lambda: laptop.outputs("answer"), source)
            laptop.kill()
            before_answer = laptop.screen.read_text().partition('{"type":"answer"')[0]
            flushed = re.findall(r"^flushed (.*)", before_answer, re.M)
            # The node writes its disk at its start, and then for the request.
            assert flushed[:4] == 2 * ["disk.json.new", "node1.data"], (source, before_answer)
            shutil.rmtree(machine.folder / "runs")


if __name__ == "__main__":
    main(sys.modules[__name__])
