"""The one checker of the table: writes resume, acknowledged writes are present, the replicas agree, and
elections stop."""

import re
import time
from datetime import datetime

from excuses import NO_EXCUSE, find_excuse

from ordem import wait_until

CALM, CALM_MAX = 3, 20  # seconds without an election


def wait_until_none(find_fault):
    """Waits until find_fault() returns nothing. It starts clients, so it is called only once a second."""
    faults = []

    def is_clean():
        time.sleep(1 if faults else 0)
        faults.append(find_fault())
        return not faults[-1]

    wait_until(is_clean, lambda: faults[-1])


def wait_for_writes(machines):
    """The first acknowledgement may belong to a write from before the fault, so this waits for three."""
    goals = {machine: len(machine.writer.acknowledged) + 3 for machine in machines}
    for machine, goal in goals.items():
        wait_until(
            lambda: len(machine.writer.acknowledged) >= goal,
            lambda: f"writes from machine {machine.index + 1}, which got {machine.writer.last_answer}",
        )


def find_fault_in_elections(room):
    """Duelling leaders back off. So each election lengthens the calm that must follow the last one."""
    times = re.findall(r'^{"ts":"([^"]*)".*"event":"elect"', room.logged_since(room.checked), re.M)
    calm = min(CALM + 1.5 * len(times), CALM_MAX)
    if times and time.time() < datetime.fromisoformat(max(times)).timestamp() + calm:
        return f"the elections do not stop: the members have logged {len(times)} steps of them"
    return None


def find_fault_in_replicas(room, machines, survivors):
    owed = set(room.acknowledged) | survivors
    replicas = [room.system.read_replica(machine) for machine in machines]
    for machine, words in zip(machines, replicas):
        name = f"the replica on machine {machine.index + 1}"
        assert len(set(words)) == len(words), f"{name} has a write twice"
        if missing := owed - set(words) - machine.excused:
            return f"{name} lacks {len(missing)} acknowledged writes, such as {min(missing)}"
        foreign = [word for word in words if not word.startswith(room.group)]
        if foreign:
            return f"{name} has writes of another group, such as {foreign[0]}"

    if room.system.name == "parte2":  # it does not repair a replica that has lost writes
        lost = set().union(*(machine.excused for machine in machines))
        replicas = [set(words) - lost for words in replicas]
    if any(words != replicas[0] for words in replicas):
        return f"the replicas differ: they have {[len(words) for words in replicas]} writes"
    return None


def find_fault_in_reads(room, machines):
    word = room.acknowledged[-1]
    if any(word in machine.excused for machine in room.machines):  # no client has written since the loss
        return None
    for machine in machines:
        if not room.system.is_readable(room, machine, word):
            return f"a client on machine {machine.index + 1} does not always read {word}"
    return None


def check(room, fault=None, victim=None):
    """Checks all promises, except those that the pages waive for this fault of that machine.

    In an idle room it checks those that need no write. Returns the machines whose clients are served."""
    excuse = find_excuse(room.system, fault, victim.index) if fault else NO_EXCUSE
    room.stage = fault or f"after {room.stage}"
    if excuse.logged and not room.is_idle:
        unlogged = f'no process has logged "{excuse.logged}"'
        wait_until_none(lambda: not re.search(excuse.logged, room.logged_since(room.checked)) and unlogged)

    served = [machine for machine in room.machines if not excuse.unserved(machine, victim)]
    current = [machine for machine in room.machines if not excuse.stale(machine, victim)]
    survivors = excuse.survivors(room)
    for machine in room.machines:
        if excuse.forgets(machine, victim):
            machine.excused |= room.words_before_last_stop() - survivors

    writing = [] if room.is_idle else served
    wait_for_writes(writing)
    with room.idle():
        wait_until_none(
            lambda: find_fault_in_replicas(room, current, survivors) or find_fault_in_reads(room, served)
        )
        if room.checked and not excuse.keeps_electing:  # no fault has caused the first election
            wait_until_none(lambda: find_fault_in_elections(room))
    room.checked = room.log_sizes()
    wait_for_writes(writing)  # the next fault hits clients that are writing
    return served
