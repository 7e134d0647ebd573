"""Measures Parte 1: nodes in a multicast group. The reference is bare_recvmmsg. Each measurement has its own
group, on the interface lo.

Throughput: three blasters encode all their commands first, and then send them as fast as they can to three
receivers, which are either nodes (build/parte1) or the reference. The blasters watch the receivers' queues
through duplicated descriptors (pidfd_getfd), and wait while one is half full. So even a slow receiver with
the default receive buffer loses nothing.

Time runs from the start of the blasters until every receiver has processed the end marker of each blaster. A
node has done so when GET of each marker's key, typed at its prompt, no longer answers null."""

import ctypes
import json
import os
import random
import select
import socket
import struct
import time
from dataclasses import dataclass

from harness import (
    LIMIT,
    Failure,
    Lab,
    Process,
    Row,
    environment_without,
    in_turn,
    median,
    program,
    ratio_row,
    say,
)

RECEIVERS = 3
SENDERS = 3
RECEIVE_BUFFER = 16 << 20  # what a node asks for by default
SO_MEMINFO = 55
PIDFD_GETFD = 438
QUEUED, BUFFER, DROPS = 0, 1, 8  # indexes into the nine numbers of SO_MEMINFO

THROUGHPUT_COUNT = 150_000  # commands of each sender
LOGGED_COUNT = 60_000
LOSS_RATE = 100_000  # datagrams a second, of all senders together
LOSS_SECONDS = 3
KEYS = 200_000
FLOOD_KEYS = 1000


class Queue:
    """The receive queue of another process's socket, seen through a descriptor of our own."""

    def __init__(self, descriptor):
        self.socket = socket.socket(fileno=descriptor)

    def _number(self, index):
        return struct.unpack("9I", self.socket.getsockopt(socket.SOL_SOCKET, SO_MEMINFO, 36))[index]

    def is_empty(self):
        return self._number(QUEUED) == 0

    def drops(self):
        return self._number(DROPS)

    def buffer(self):
        return self._number(BUFFER) // 2  # the kernel doubles what it was asked for

    def descriptor(self):
        return self.socket.fileno()

    def close(self):
        self.socket.close()


def duplicate_queue(pid, address):
    """The Queue of the process's socket that is bound to the address; None where the kernel refuses."""
    libc = ctypes.CDLL(None, use_errno=True)
    try:
        pidfd = os.pidfd_open(pid)
    except (AttributeError, OSError):
        return None
    try:
        for name in os.listdir(f"/proc/{pid}/fd"):
            try:
                if not os.readlink(f"/proc/{pid}/fd/{name}").startswith("socket:"):
                    continue
            except OSError:
                continue
            descriptor = libc.syscall(PIDFD_GETFD, pidfd, int(name), 0)
            if descriptor < 0:
                return None
            queue = Queue(descriptor)
            if queue.socket.family == socket.AF_INET and queue.socket.getsockname() == address:
                return queue
            queue.close()
    finally:
        os.close(pidfd)
    return None


def network_drops():
    """Datagrams that this machine's kernel dropped before they came to any socket."""
    try:
        with open("/proc/net/softnet_stat") as file:
            return sum(int(line.split()[1], 16) for line in file)
    except OSError:
        return 0


# ---- receivers ----


class Receiver(Process):
    """A member of the multicast group. `queue` is None if the kernel does not let us watch its socket."""

    queue = None

    def watch(self):
        self.queue = duplicate_queue(self.pid, (self.lab.group, self.lab.port))

    def end(self):
        if self.queue is not None:
            self.queue.close()
        super().end()


class Reference(Receiver):
    """A bare_recvmmsg process."""

    def __init__(self, lab, number):
        command = [program("tests/bench/bare_recvmmsg"), lab.group, lab.port, RECEIVE_BUFFER, SENDERS]
        super().__init__(lab, command)
        self.granted = int(self.expect("ready")[0])
        self.watch()
        self.finished = False

    def has_output(self):
        readable, _, _ = select.select([self.process.stdout], [], [], 0)
        return b"\n" in self.pending or bool(readable)

    def is_done(self, senders):
        """Returns true if it has received every end marker."""
        if not self.finished and self.has_output():
            self.received, self.dropped = (int(word) for word in self.expect("done"))
            self.finished = True
        return self.finished

    def lost(self):
        return self.dropped


class Node(Receiver):
    """A parte1 process."""

    def __init__(self, lab, number, level="warning"):
        self.log = os.path.join(lab.folder, f"node{number}.jsonl")
        settings = {
            "NODE_ID": f"node{number}",
            "MULTICAST_GROUP": lab.group,
            "MULTICAST_PORT": str(lab.port),
            "MULTICAST_TTL": "0",
            "MULTICAST_RECEIVE_BUFFER": str(RECEIVE_BUFFER),
            "LOG_LEVEL": level,
            "LOG_FILE": self.log,
        }
        inherited = environment_without("NET_", "MULTICAST_", "LOG_", "NODE_ID")
        super().__init__(lab, [program("parte1")], inherited | settings)
        self.write("HELP\n")  # answered as soon as the node is in the group
        self.read_line()
        self.watch()
        self.granted = self.queue.buffer() if self.queue else RECEIVE_BUFFER

    def is_done(self, senders):
        """Returns true if it has applied every end marker. Asks the node only when its queue is empty."""
        if self.queue is not None and not self.queue.is_empty():
            return False
        ends = [f"end-{sender}" for sender in senders]
        self.write("".join(f"GET {end}\n" for end in ends))
        answers = {}
        while len(answers) < len(ends):
            key, separator, value = self.read_line().partition(" = ")
            if separator and key in ends:  # else it belongs to the answer to HELP
                answers[key] = value
        return "null" not in answers.values()

    def lost(self):
        logged = 0
        with open(self.log) as file:
            for line in file:
                if '"receive_buffer_full"' in line:
                    logged += json.loads(line)["count"]
        return max(logged, self.queue.drops() if self.queue else 0)


class Group(Lab):
    """A Lab with a multicast group of its own."""

    def __init__(self):
        super().__init__()
        self.group = f"239.255.{random.randrange(256)}.{random.randrange(1, 255)}"
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind(("", 0))
            self.port = probe.getsockname()[1]

    def start_receivers(self, kind, count=RECEIVERS, **settings):
        return [kind(self, i + 1, **settings) for i in range(count)]

    def start_blasters(self, receivers, senders, count, keys, rate=0, closed=True):
        """Starts blasters, and lets them encode their commands. If `closed`, they wait for slow receivers."""
        queues = [receiver.queue for receiver in receivers]
        descriptors = [queue.descriptor() for queue in queues] if closed and None not in queues else []
        blasters = {}
        for sender in senders:
            command = [program("tests/bench/blaster"), self.group, self.port, sender, count, keys, rate]
            blasters[sender] = Process(self, command + descriptors, descriptors=descriptors)
        for blaster in blasters.values():
            blaster.sizes = tuple(int(word) for word in blaster.expect("ready"))
        return blasters


# ---- one flood of datagrams ----


@dataclass
class Flood:
    """The result of one flood."""

    total: int  # datagrams sent
    lost: int  # by the worst receiver
    per_second: float
    send_seconds: float
    cpu_us: float  # of one receiver, for each datagram
    sender_cpu_us: float  # this includes the kernel's copy to each receiver's queue
    granted: int  # the smallest receive buffer
    closed: bool  # the blasters waited for slow receivers

    @property
    def total_cpu_us(self):
        return RECEIVERS * self.cpu_us + self.sender_cpu_us


def wait_for_all(receivers, blasters):
    """Returns the time at which the last receiver finished."""
    waiting = list(receivers)
    start = time.monotonic()
    nudge = start + 0.25
    while waiting:
        waiting = [receiver for receiver in waiting if not receiver.is_done(blasters)]
        now = time.monotonic()
        if now > start + LIMIT:
            raise Failure(f"{waiting[0].name} had not taken everything after {LIMIT} seconds")
        if waiting and now > nudge:  # an end marker must have been lost
            for blaster in blasters.values():
                blaster.write("again\n")
            nudge = now + 0.25
        if waiting:
            time.sleep(0.001 if waiting[0].queue else 0.02)
    return now


def cpu_of(processes):
    return sum(process.cpu_seconds() for process in processes)


def flood(kind, count, rate=0, closed=True, **settings):
    with Group() as lab:
        receivers = lab.start_receivers(kind, **settings)
        senders = [f"s{i + 1}" for i in range(SENDERS)]
        blasters = lab.start_blasters(receivers, senders, count, FLOOD_KEYS, rate, closed)
        dropped_before = network_drops()
        cpu_before = cpu_of(receivers)
        sender_cpu_before = cpu_of(blasters.values())

        start = time.monotonic()
        for blaster in blasters.values():
            blaster.write("go\n")
        send_seconds = max(float(blaster.expect("sent")[0]) for blaster in blasters.values())
        seconds = wait_for_all(receivers, blasters) - start
        cpu = cpu_of(receivers) - cpu_before
        sender_cpu = cpu_of(blasters.values()) - sender_cpu_before

        total = SENDERS * (count + 1)  # with the end markers
        lost = max(receiver.lost() for receiver in receivers) + network_drops() - dropped_before
        lost = min(lost, total)
        return Flood(
            total=total,
            lost=lost,
            per_second=(total - lost) / seconds,
            send_seconds=send_seconds,
            cpu_us=cpu / RECEIVERS / total * 1e6,
            sender_cpu_us=sender_cpu / total * 1e6,
            granted=min(receiver.granted for receiver in receivers),
            closed=closed and all(receiver.queue for receiver in receivers),
        )


# ---- the sections ----


def flood_in_turn(rounds, section, count, level="warning", **options):
    """Floods nodes and the reference `rounds` times each. Returns the Floods of both."""
    ours, bare = [], []
    for number in range(rounds):
        for kind in in_turn((Node, Reference), number):
            if kind is Node:
                ours.append(flood(Node, count, level=level, **options))
            else:
                bare.append(flood(Reference, count, **options))
        say(
            f"  {section}: round {number + 1} of {rounds}: {ours[-1].per_second:,.0f}/s against "
            f"{bare[-1].per_second:,.0f}/s, {ours[-1].lost} and {bare[-1].lost} lost"
        )
    return ours, bare


def throughput_notes(floods):
    lost = sum(result.lost for result in floods)
    granted = min(result.granted for result in floods)
    notes = [f"{lost} datagrams lost, the figures are corrected for that" if lost else "nothing lost"]
    if granted < RECEIVE_BUFFER:
        notes.append(f"receive buffer {granted} bytes, all that the kernel grants")
    if not all(result.closed for result in floods):
        notes.append("the kernel shows no receiver's queue: open loop")
    return notes


def throughput_rows(section, target, rounds, count, level):
    ours, bare = flood_in_turn(rounds, section, count, level)

    def row(what, field, form, **options):
        our_figures = [getattr(result, field) for result in ours]
        bare_figures = [getattr(result, field) for result in bare]
        return ratio_row(section, what, our_figures, bare_figures, form, **options)

    notes = throughput_notes(ours + bare)
    rate = row("datagrams/s per receiver", "per_second", "{:,.0f}", at_least=target, unit="x", notes=notes)
    if any(result.lost for result in ours + bare):
        return [rate]  # a side that lost datagrams did less work, so its costs would mislead

    note = "its sender's and its three receivers'; other load disturbs it less than the line above"
    return [
        rate,
        row("the same by CPU time of all", "total_cpu_us", "{:.2f} us", inverse=True, notes=[note]),
        row("CPU per datagram, receiver", "cpu_us", "{:.2f} us"),
        row("CPU per datagram, sender", "sender_cpu_us", "{:.2f} us"),
    ]


def measure_throughput(rounds):
    return throughput_rows("throughput", 0.65, rounds, THROUGHPUT_COUNT, "warning")


def measure_logged(rounds):
    return throughput_rows("logged", 0.25, rounds, LOGGED_COUNT, "info")


def measure_loss(rounds):
    count = LOSS_RATE * LOSS_SECONDS // SENDERS
    ours, bare = flood_in_turn(rounds, "loss", count, rate=LOSS_RATE // SENDERS, closed=False)

    rate = median([r.total / r.send_seconds for r in ours])
    granted = min(result.granted for result in ours)
    lost = sum(r.lost for r in ours)
    return [
        Row(
            "loss",
            f"lost at {LOSS_RATE:,}/s",
            f"{lost}",
            f"{sum(r.lost for r in bare)}",
            figure=lost,
            at_most=0,
            notes=[
                f"{sum(r.total for r in ours):,} datagrams to each of {RECEIVERS} nodes, "
                f"sent at {rate:,.0f}/s",
                f"lost per round: {', '.join(str(r.lost) for r in ours)}" if lost else "",
                f"receive buffer {granted} bytes" if granted < RECEIVE_BUFFER else "",
            ],
        )
    ]


def measure_memory(rounds):
    rss, pss = {Node: [], Reference: []}, {Node: [], Reference: []}
    for _ in range(rounds):
        with Group() as lab:
            receivers = [kind(lab, 1) for kind in (Node, Reference)]
            time.sleep(0.5)
            for receiver in receivers:
                rss[type(receiver)].append(receiver.memory("status", "VmRSS") / 2**20)
                pss[type(receiver)].append(receiver.memory("smaps_rollup", "Pss") / 2**20)

    def row(what, sizes, **options):
        return Row(
            "memory", what, f"{median(sizes[Node]):.2f} MiB", f"{median(sizes[Reference]):.2f} MiB", **options
        )

    return [
        row("idle node, VmRSS", rss, figure=median(rss[Node]), at_most=8, unit=" MiB"),
        row("idle node, PSS", pss),
    ]


def measure_keys(rounds):
    overheads = []
    lost = 0
    for _ in range(rounds):
        with Group() as lab:
            nodes = lab.start_receivers(Node, 1)
            # If the queue cannot be watched, send at half the rate of the loss section.
            rate = 0 if nodes[0].queue else LOSS_RATE // 2
            blasters = lab.start_blasters(nodes, ["s1"], KEYS, KEYS, rate)
            before = nodes[0].memory("status", "VmRSS")
            blasters["s1"].write("go\n")
            blasters["s1"].expect("sent")
            wait_for_all(nodes, blasters)
            growth = nodes[0].memory("status", "VmRSS") - before
            lost_now = nodes[0].lost()
        key_bytes, value_bytes = blasters["s1"].sizes
        overheads.append(growth / (KEYS - lost_now) - key_bytes - value_bytes)
        lost += lost_now
        say(f"  keys: {overheads[-1]:.1f} bytes")

    figure = median(overheads)
    return [
        Row(
            "keys",
            "bytes per key besides key and value",
            f"{figure:.0f}",
            figure=figure,
            at_most=150,
            notes=[
                f"{KEYS:,} keys of {key_bytes} bytes, values of {value_bytes} as JSON",
                f"{lost} datagrams lost" if lost else "",
            ],
        )
    ]


SECTIONS = {
    "throughput": measure_throughput,
    "logged": measure_logged,
    "loss": measure_loss,
    "memory": measure_memory,
    "keys": measure_keys,
}
