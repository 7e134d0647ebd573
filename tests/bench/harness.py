"""Shared by the benchmarks: starting and stopping processes, taking turns, and printing the table."""

import contextlib
import os
import select
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.join(ROOT, os.environ.get("BUILD", "build"))
os.environ["LANG"] = os.environ["LC_ALL"] = "C.UTF-8"  # programs speak English to the benchmarks
LIMIT = 120  # the longest wait for anything, in seconds


class Failure(Exception):
    """A benchmark could not run. The message gives the reason."""


def median(numbers):
    return statistics.median(numbers)


def say(text):
    print(text, file=sys.stderr, flush=True)


def program(name):
    path = os.path.join(BUILD, name)
    if not os.access(path, os.X_OK):
        raise Failure(f"{path} is not built: make bench builds it")
    return path


# ---- processes ----


def environment_without(*prefixes):
    """Returns our environment without the variables that would change a program's defaults."""
    return {name: value for name, value in os.environ.items() if not name.startswith(prefixes)}


def cpu_seconds(pid):
    """Returns the CPU time of all threads of a process, in nanosecond precision if the kernel has it."""
    try:
        total = 0
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has just ended
                with open(f"/proc/{pid}/task/{thread}/schedstat") as file:
                    total += int(file.read().split()[0])
        return total / 1e9
    except (OSError, ValueError, IndexError):
        with open(f"/proc/{pid}/stat") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        user, system = fields[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


class Process:
    """One of our programs, with pipes for its input and output. Reads its CPU time and memory from /proc."""

    def __init__(self, lab, command, environment=None, descriptors=()):
        self.name = os.path.basename(command[0])
        with open(os.path.join(lab.folder, "errors"), "ab") as errors:
            self.process = subprocess.Popen(
                [str(word) for word in command],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL if environment else errors,
                env=environment,
                pass_fds=descriptors,
                cwd=lab.folder,
            )
        self.lab = lab
        lab.processes.append(self)
        self.pid = self.process.pid
        self.pending = b""

    def write(self, text):
        try:
            self.process.stdin.write(text.encode())
            self.process.stdin.flush()
        except BrokenPipeError as error:
            raise Failure(f"{self.name} has ended") from error

    def read_line(self, limit=LIMIT):
        deadline = time.monotonic() + limit
        descriptor = self.process.stdout.fileno()
        while b"\n" not in self.pending:
            left = deadline - time.monotonic()
            if left <= 0 or not select.select([descriptor], [], [], left)[0]:
                raise Failure(f"{self.name} printed nothing for {limit} seconds")
            piece = os.read(descriptor, 65536)
            if not piece:
                raise Failure(f"{self.name} ended with status {self.process.wait()}{self.lab.complaints()}")
            self.pending += piece
        line, self.pending = self.pending.split(b"\n", 1)
        return line.decode()

    def expect(self, word):
        """Reads a line that must begin with `word`, and returns its other words."""
        line = self.read_line().split()
        if not line or line[0] != word:
            raise Failure(f"{self.name} printed {' '.join(line)!r} instead of {word!r}")
        return line[1:]

    def cpu_seconds(self):
        """Time on a processor so far, of all its threads."""
        return cpu_seconds(self.pid)

    def memory(self, file_name, field):
        """Returns a field of /proc/PID/FILE, converted from kB to bytes."""
        with open(f"/proc/{self.pid}/{file_name}") as file:
            for line in file:
                if line.startswith(field + ":"):
                    return int(line.split()[1]) * 1024
        raise Failure(f"/proc/{self.pid}/{file_name} has no {field}")

    def end(self):
        """Kills the process, and waits until it has exited."""
        self.process.kill()
        self.process.wait()
        for stream in (self.process.stdin, self.process.stdout):
            with contextlib.suppress(OSError):  # the reader may be gone
                stream.close()


class Lab:
    """The folder, the processes and the ports of one measurement. Leaving the Lab releases all of them."""

    def __init__(self, within=None):
        self.folder = tempfile.mkdtemp(prefix="ordem-bench-", dir=within)
        self.processes = []
        self.port_holders = []

    def reserve_port(self):
        """Returns a port that the kernel gives to no other socket, until the measurement ends.

        The holder does not listen. A server can still bind the port, because both set SO_REUSEADDR."""
        holder = socket.socket()
        self.port_holders.append(holder)
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return holder.getsockname()[1]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        # A second Ctrl-C must not leave anything behind.
        previous_handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
        for process in self.processes:
            process.end()
        for holder in self.port_holders:
            holder.close()
        shutil.rmtree(self.folder, ignore_errors=True)
        signal.signal(signal.SIGINT, previous_handler)

    def complaints(self):
        """Returns the programs' standard error, and the last lines of their logs."""
        texts = []
        for name in sorted(os.listdir(self.folder)):
            if name == "errors" or name.endswith(".jsonl"):
                with open(os.path.join(self.folder, name), errors="replace") as file:
                    texts += file.read().splitlines()[-3:]
        return "".join(f"\n{text}" for text in texts)


def disk_lab():
    """Returns a Lab below build/. /tmp may be in memory, where a flush costs nothing."""
    return Lab(BUILD)


# ---- rounds ----


class Answers:
    """The "done" line of chat_blaster or paxos_blaster. `cpu` is the CPU seconds that the answers cost."""

    def __init__(self, fields, cpu=0):
        count, seconds, p50_us, p99_us = fields
        self.per_second = int(count) / float(seconds)
        self.p50_ms = int(p50_us) / 1000
        self.p99_ms = int(p99_us) / 1000
        self.cpu_us = cpu / int(count) * 1e6


def show_rate(result):
    return f"{result.per_second:,.0f}/s"


def in_turn(sides, number):
    """Returns the names of the sides in their order for this round. Each round has another one first."""
    names = list(sides)
    first = number % len(names)
    return names[first:] + names[:first]


def take_turns(rounds, section, sides, show=show_rate):
    """Calls the function of each side `rounds` times. Returns the results by side."""
    results = {name: [] for name in sides}
    for number in range(rounds):
        for name in in_turn(sides, number):
            results[name].append(sides[name]())
        latest = ", ".join(f"{name} {show(results[name][-1])}" for name in sides)
        say(f"  {section}: round {number + 1} of {rounds}: {latest}")
    return results


# ---- the table ----


@dataclass
class Row:
    """A line of the table: a ratio if there is a reference, otherwise only our own figure."""

    section: str
    what: str
    ours: str
    reference: str = ""
    ratio: float | None = None
    figure: float | None = None  # what the target applies to; by default the ratio
    at_least: float | None = None
    at_most: float | None = None
    unit: str = ""
    spread: tuple | None = None  # the lowest and the highest ratio of all rounds
    notes: list | tuple = ()  # empty ones are dropped

    def __post_init__(self):
        if self.figure is None:
            self.figure = self.ratio
        self.notes = [note for note in self.notes if note]

    def met(self):
        """Returns whether the figure meets its target, or None if it has none."""
        if self.at_least is not None:
            return self.figure >= self.at_least
        if self.at_most is not None:
            return self.figure <= self.at_most
        return None

    def target(self):
        if self.met() is None:
            return ""
        bound = f"at least {self.at_least:,}" if self.at_least is not None else f"at most {self.at_most:,}"
        return f"{bound}{self.unit}: {'met' if self.met() else 'MISSED'}"


def ratio_row(section, what, ours, reference, form, inverse=False, **options):
    """Makes a Row from the figures of both sides, one for each round. `form` formats their medians. With
    `inverse`, the figures are costs, and the ratio still says how much faster we are."""
    ratios = [theirs / our if inverse else our / theirs for our, theirs in zip(ours, reference)]
    medians = form.format(median(ours)), form.format(median(reference))
    return Row(section, what, *medians, median(ratios), spread=(min(ratios), max(ratios)), **options)


def plural(clients):
    return "1 client" if clients == 1 else f"{clients} clients"


def show_table(rows):
    alignments = "<<>>><<"
    table = [("", "", "ours", "reference", "ratio", "rounds", "target")]
    for row in rows:
        ratio = f"{row.ratio:.2f}x" if row.ratio is not None else ""
        spread = f"{row.spread[0]:.2f}x-{row.spread[1]:.2f}x" if row.spread else ""
        table.append((row.section, row.what, row.ours, row.reference, ratio, spread, row.target()))
    widths = [max(map(len, column)) for column in zip(*table)]

    def show_line(line):
        cells = [f"{cell:{align}{width}}" for cell, align, width in zip(line, alignments, widths)]
        print("  ".join(cells).rstrip())

    show_line(table[0])
    for line, row in zip(table[1:], rows):
        show_line(line)
        for note in row.notes:
            print(f"{'':{widths[0]}}    {note}")
