"""The processes, sockets and clock of a real run. The lab decides what happens; this program does it.

The lab's first line has the settings. Each later line is a list of commands, such as
[["kill","node1"],["wait",20]]. The answer to each line has the time, and the events since the last answer.
When its input ends, the program kills all nodes. course/engine/real/stage.h is the other side.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
import threading
import traceback
from typing import Any

import machine
from background import in_background, report_failures
from journal import Journal, Json
from library_node import LibraryNode
from member import Member
from network import Network
from own_program import OwnProgram
from processes import adopt_orphans

from ports import Ports


class Stage:
    def __init__(self) -> None:
        self.journal = Journal()
        self.members: dict[str, Member] = {}
        self.data_folder = tempfile.mkdtemp(prefix="ordem-")  # two runs at once must not share a disk
        self.starts: list[asyncio.Task[None]] = []

    async def open(self, settings: Json) -> None:
        names = [node["name"] for node in settings["nodes"]]
        self.network, ports = Network(self.journal, names, settings["network"]), Ports(names)
        for node in settings["nodes"]:
            kind = OwnProgram if isinstance(node["command"], str) else LibraryNode
            self.members[node["name"]] = kind(node, self.network, ports, self.data_folder)
        for member in self.members.values():
            member.members = self.members
            await member.open_ports()

    async def start(self, names: list[str]) -> None:
        """The nodes begin together, however long each takes to load."""
        members = [self.members[name] for name in names]
        await asyncio.gather(*(member.prepare() for member in members))
        for member in members:
            await member.begin()

    async def perform(self, command: str, subject: Any = None, body: Any = None) -> None:
        if command == "wait":
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.journal.has_news.wait(), subject / 1000)
        elif command in ("request", "finally"):
            self.members[subject].request(command, body)
        elif command == "start":
            self.starts.append(in_background(self.start(subject)))
        elif command == "kill":
            position = len(self.journal.events)
            await self.members[subject].kill()
            self.journal.add_crash(subject, position)
        elif command in ("pause", "resume"):
            getattr(self.members[subject].family, command)()
            self.journal.add(command, subject)
        elif command == "finish":
            await self.finish()
        else:
            self.change_network(command, subject)

    def change_network(self, command: str, side: list[str]) -> None:
        if command == "partition":
            self.network.partition(side)
        elif command == "heal":
            self.network.heal()
        else:
            self.network.become_calm()
        self.journal.add(command, "", body=side or [])

    def status(self) -> Json:
        lateness = [member.lateness_ms() for member in self.members.values()]
        return {
            "now_us": self.journal.now_us(),
            "is_at_rest": all(member.is_at_rest() for member in self.members.values()),
            "longest_delay_ms": round(max(delay for delay, _ in lateness)),
            "latest_timer_ms": round(max(timer for _, timer in lateness)),
            "events": self.journal.take(),
        }

    async def finish(self) -> None:
        for start in self.starts:
            start.cancel()
        await asyncio.gather(*(member.finish() for member in self.members.values()))
        shutil.rmtree(self.data_folder, ignore_errors=True)


def answer(value: Json) -> None:
    sys.stdout.buffer.write(json.dumps(value, ensure_ascii=False).encode(errors="replace") + b"\n")
    sys.stdout.buffer.flush()


async def serve(stage: Stage, lines: asyncio.Queue[bytes | BaseException]) -> None:
    while line := await lines.get():
        if isinstance(line, BaseException):
            raise line
        if not stage.members:
            await stage.open(json.loads(line))
            answer({**stage.status(), "machine": machine.describe()})
        else:
            for command in json.loads(line):
                await stage.perform(*command)
            answer(stage.status())


async def main() -> None:
    loop = asyncio.get_running_loop()
    lines: asyncio.Queue[bytes | BaseException] = asyncio.Queue()

    def end_input(*_: object) -> None:
        loop.call_soon_threadsafe(lines.put_nowait, b"")

    def read_input() -> None:
        for line in sys.stdin.buffer:
            loop.call_soon_threadsafe(lines.put_nowait, line)
        end_input()

    adopt_orphans()
    machine.allow_many_sockets()
    for name in {"SIGINT", "SIGTERM", "SIGHUP"} & vars(signal).keys():
        signal.signal(getattr(signal, name), end_input)
    report_failures(lines.put_nowait)
    threading.Thread(target=read_input, daemon=True).start()
    stage = Stage()
    try:
        await serve(stage, lines)
    except BrokenPipeError:
        pass  # the lab has ended
    except Exception as error:
        failure = str(error) if isinstance(error, OSError) else traceback.format_exc()
        await stage.finish()
        answer({"failure": failure})
    finally:
        await stage.finish()
        os._exit(0)  # a normal end would wait for the thread that reads


if __name__ == "__main__":
    asyncio.run(main())
