"""The lab's programs in Python, as objects that answer lines. They use exercises/lib as it is."""

from __future__ import annotations

import gc
import json
import os
import runpy
import signal
import sys
from importlib import import_module
from types import CodeType, FrameType
from typing import Any, Callable

import page_variables
from page_processes import Process

LIBRARIES = "/exercises/lib"
SIGNALS_PER_EVENT = 3  # python.js sends one after each second of a question
LARGE_HOST_ANSWERS = 2000

monitoring: Any = getattr(sys, "monitoring", None)  # the Python of lint is older than Pyodide's


def watch_lines(on_line: Callable[[CodeType, int], None] | None) -> None:
    """Calls a function before each line of Python; None ends that."""
    monitoring.register_callback(monitoring.DEBUGGER_ID, monitoring.events.LINE, on_line)
    monitoring.set_events(monitoring.DEBUGGER_ID, monitoring.events.LINE if on_line else 0)


class Checker:
    def __init__(self, folder: str, *command: str) -> None:
        self.folder, self.command = folder, command
        self.process = Process([folder, f"{LIBRARIES}/checker"])
        self.check: Any = None

    def start(self) -> None:
        self.process.enter()
        os.chdir(self.folder)
        sys.argv = list(self.command)
        self.library: Any = import_module("checker")
        self.library.serve = lambda check: setattr(self, "check", check)
        self.variables = runpy.run_path(self.command[0], run_name="__main__")  # keeps them alive
        if self.check is None:
            raise RuntimeError("in a browser, a checker must call serve() of the module checker")

    def ask(self, lines: str, _records_lines: bool) -> str:
        """Changing the process takes longer than most checks, so only a late import does that."""
        if self.check is None:
            self.start()
        try:
            return self.answer(lines)
        except ImportError:
            self.process.enter()
            return self.answer(lines)

    def answer(self, line: str) -> str:
        streams = sys.stdout, sys.stderr
        sys.stdout = sys.stderr = sys.__stderr__
        try:
            found = self.library.findings(self.check, self.library.Run(json.loads(line)))
        finally:
            sys.stdout, sys.stderr = streams
        return json.dumps(found, ensure_ascii=False) + "\n" if found else "[]\n"

    def describe(self, _node: str) -> None:
        return None

    def stop(self) -> None:
        self.process.end()


class Stuck(BaseException):
    """Ends a step that takes too long."""


class NodeHost:
    asked: NodeHost | None = None  # the one that is answering

    def __init__(self, path: str) -> None:
        self.path = path
        self.process = Process([f"{LIBRARIES}/python"])
        self.host: Any = None
        self.answer_count = 0
        self.event: dict[str, Any] = {}
        self.lines: set[tuple[str, int]] = set()  # that have run for that event
        self.signalled_event: object = None
        self.signal_count = 0  # during that event
        self.stuck_at = ""

    def start(self) -> None:
        self.host = import_module("ordem_host").Host(self.path)
        self.step: Any = import_module("ordem_step")
        self.values: Any = import_module("ordem_values")
        sys.stdout, sys.stderr = self.host.streams

    def ask(self, lines: str, records_lines: bool) -> str:
        self.process.enter()
        if self.host is None:
            self.start()
        self.lines.clear()
        if records_lines:
            watch_lines(self.record_line)
        NodeHost.asked = self
        try:
            return self.answer(lines)
        finally:
            NodeHost.asked = None
            if records_lines or self.stuck_at:
                watch_lines(None)

    def answer(self, lines: str) -> str:
        host, parse, wrapper = self.host, self.values.parse, self.values.WRAPPER
        host.answers.clear()
        for line in lines[:-1].split("\n"):
            self.event = parse(line)[0]
            host.answer(self.event, wrapper in line)
            if self.stuck_at:
                host.answers[-1] = json.dumps([["stuck", self.stuck_at]]) + "\n"
                break
        self.answer_count += len(host.answers)
        return "".join(host.answers)

    def record_line(self, code: CodeType, line: int) -> None:
        if code.co_filename in self.step.files:
            self.lines.add((self.step.files[code.co_filename], line))

    def on_signal(self, frame: FrameType | None) -> None:
        self.signal_count = self.signal_count + 1 if self.signalled_event is self.event else 1
        self.signalled_event = self.event
        if self.signal_count >= SIGNALS_PER_EVENT and (place := self.step.place(frame)):
            self.stuck_at = self.stuck_at or place
            watch_lines(self.refuse_line)
            raise Stuck

    def refuse_line(self, code: CodeType, _line: int) -> None:
        """Also ends a loop that catches all exceptions."""
        if code.co_filename in self.step.files:
            raise Stuck

    def describe(self, node: str) -> str | None:
        """The lab names a copy after its node only if each node has a program of its own."""
        copy = self.host and self.host.states.copies.get(node)
        if not hasattr(copy, "node"):
            return None
        self.process.enter()
        description = {
            "variables": page_variables.list_variables(copy),
            "handler": page_variables.find_handler(copy.node, self.event["event"], self.step.files),
            "lines": sorted(self.lines),
        }
        return json.dumps(description)

    def stop(self) -> None:
        """The stored states are in cycles, and WebAssembly's memory never shrinks."""
        self.process.end()
        self.host = self.step = self.values = None
        if self.answer_count > LARGE_HOST_ANSWERS:
            gc.collect()


def on_signal(_signal: int, frame: FrameType | None) -> None:
    if NodeHost.asked is not None:
        NodeHost.asked.on_signal(frame)


signal.signal(signal.SIGTERM, on_signal)
monitoring.use_tool_id(monitoring.DEBUGGER_ID, "ordem")
