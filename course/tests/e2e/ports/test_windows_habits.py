#!/usr/bin/python3
"""What Windows does differently, caused on Linux."""

import contextlib
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time

from node_solutions import folder_of
from ordem import LIMIT, ROOT, lab, program, wait_until
from ports import reserved_port
from tap import main

STORES = [
    f"{folder_of('eventual-store')}/{file}"
    for file in ("gossip.py", "java/Eventual.java", "javascript/store.js")
]

# Each failing run of this node has an output.
ENTERS_TWICE = """
from ordem import Node
class Twice(Node):
    def on_request(self, body):
        self.output({"type": "enter"})
        self.output({"type": "enter"})
"""

# Refuses two of three renames of a node's disk, as a virus scanner does.
SCANNER = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
int rename(const char *from, const char *to)
{
    static int count;
    if (strstr(from, "disk.json") && ++count % 3 != 0) {
        errno = EACCES;
        return -1;
    }
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
"""


def test_lint_refuses_names_that_another_system_cannot_hold():
    check = re.search(
        r"^names_are_portable\(\) \{.*?^\}", pathlib.Path(ROOT, "tools/lint").read_text(), re.S | re.M
    )
    good = ["null", "nul-byte", "com10", "a/console.c", "ação.md", "a b/c"]
    bad = ["a/nul", "AUX.c", "com1/x", "lpt².txt", "a:b", "a?", "dot./x", "space ", "back\\slash", "tab\tx"]
    with tempfile.TemporaryDirectory() as folder:

        def lint(*names):
            for name in names:
                pathlib.Path(folder, name).parent.mkdir(exist_ok=True)
                pathlib.Path(folder, name).touch()
            script = f"git init -q && git -c core.protectNTFS=false add . && {check[0]}\nnames_are_portable"
            clean = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
            return subprocess.run(["sh", "-c", script], cwd=folder, capture_output=True, text=True, env=clean)

        assert lint(*good).returncode == 0
        done = lint(*bad, "Docs/a", "docs/b", "AÇÃO.md")
        named = [line.rpartition(": ")[0] for line in done.stdout.splitlines()]
        assert done.returncode == 1 and sorted(named) == sorted([*bad, "docs", "ação.md"]), done


def test_the_old_console_gets_marks_that_its_fonts_have():
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "twice.py").write_text(ENTERS_TWICE)
        for command in "try", "run":
            status, out, _ = lab(command, "mutual-exclusion", "twice.py", cwd=folder, ORDEM_MARKS="plain")
            assert status == 1 and " X " in out and "»" in out and not set("✓✗⇒") & set(out), out
        assert " √ " in out, out


def in_stage(script):
    command = [sys.executable, "-S", "-B", "-c", script]
    subprocess.run(command, cwd=f"{ROOT}/exercises/lib/stage", check=True, timeout=LIMIT)


def test_the_relay_tells_windows_to_ignore_closed_ports():
    """The hosted workflow causes the condition itself: see comparison.py."""
    in_stage("""
import asyncio, ctypes, sys, types, relay
calls = []
def ioctl(descriptor, code, value, size, *rest):
    calls.append((descriptor.value, code.value, value._obj.value, size, len(rest)))
async def main():
    ctypes.windll = types.SimpleNamespace(ws2_32=types.SimpleNamespace(WSAIoctl=ioctl))
    sys.platform = "win32"
    udp = (await relay.open_datagrams(0, print)).get_extra_info("socket")
    assert calls == [(udp.fileno(), 0x80000000 | 0x18000000 | 12, 0, 4, 5)], calls
asyncio.run(main())
""")


def test_netstat_does_not_stop_the_channels():
    """This netstat answers only after the event loop has made another turn."""
    in_stage("""
import asyncio, subprocess, threading, types, ports
TABLE = b" TCP 127.0.0.1:10001 0.0.0.0:0 LISTENING  TCP [::1]:10002 [::]:0 LISTENING "
TABLE += b" TCP 127.0.0.1:10003 127.0.0.1:50000 ESTABLISHED  udp4 0 0 *.10004 *.* "
has_turned = threading.Event()
subprocess.run = lambda *_, **__: has_turned.wait() and types.SimpleNamespace(stdout=TABLE)
ports._SOCKET_TABLES = "none"
async def main():
    asyncio.get_running_loop().call_soon(has_turned.set)
    found = [await ports.listening_addresses(port) for port in range(10001, 10005)]
    assert found == [{"127.0.0.1"}, {"::1"}, set(), {"*"}], found
asyncio.run(main())
""")


def test_a_late_answer_of_netstat_does_not_accuse_a_program():
    """The first answer describes the program's start, but arrives after the time-out."""
    in_stage("""
import asyncio, time, types, own_program
answers = [set(), {"127.0.0.1"}]
async def answer_an_hour_later(port):
    asyncio.get_running_loop().time = lambda: time.monotonic() + 3600
    return answers.pop(0)
own_program.listening_addresses = answer_an_hour_later
program = object.__new__(own_program.OwnProgram)
program.name, program.settings, program.has_listened = "node1", {"patience_ms": 600_000}, True
program.members, readiness = {"node1": program}, []
program.become_ready = lambda: readiness.append("before the last look")
program.ports = types.SimpleNamespace(of_node=lambda name: 10001)
found = asyncio.run(program.wait_until_listening())
assert found == {"127.0.0.1"} and not readiness, (found, readiness)
""")


@contextlib.contextmanager
def node(file, peer_port, **variables):
    """Starts node1 by hand. Yields its keyboard, and a function that returns its screen."""
    with tempfile.TemporaryDirectory() as folder, reserved_port() as own:
        screen = pathlib.Path(folder, "screen.txt")
        peers = f"127.0.0.1:{own},127.0.0.1:{peer_port}"
        command = [program("lab"), "run", "eventual-store", file, "--as", "node1", "--peers", peers]
        with screen.open("w") as output:
            options = {
                "stdin": subprocess.PIPE,
                "stdout": output,
                "bufsize": 0,
                "env": os.environ | variables,
            }
            with subprocess.Popen(command, cwd=folder, **options) as process:
                try:
                    yield process.stdin, screen.read_text
                finally:
                    process.kill()


def long_a_node_repeats_a_refused_rename():
    with tempfile.TemporaryDirectory() as folder, reserved_port() as nowhere:
        command = ["cc", "-shared", "-fPIC", "-o", f"{folder}/scanner.so", "-x", "c", "-"]
        subprocess.run(command, input=SCANNER.encode(), check=True)
        for file in STORES:
            with node(file, nowhere, LD_PRELOAD=f"{folder}/scanner.so") as (keyboard, screen):
                keyboard.write(b"write id=a key=x value=b\n")
                wait_until(lambda: re.search('"answer"|fails', screen()), screen)
                assert "fails" not in screen(), screen()


def long_a_node_waits_for_a_refusal_that_takes_two_seconds():
    """A full backlog drops each further SYN. A slow machine can only lengthen the measured time."""
    with (
        socket.create_server(("127.0.0.1", 0), backlog=0) as full,
        socket.create_connection(full.getsockname()),
    ):
        for file in STORES:
            began = time.monotonic()
            with node(file, full.getsockname()[1]) as (_, screen):
                wait_until(lambda: "no answer" in screen(), screen)
                assert time.monotonic() - began > 3.5, file


# No sanitizer: it refuses a library that is loaded before its own, and these tests are about the nodes.
if __name__ == "__main__":
    main(sys.modules[__name__])
