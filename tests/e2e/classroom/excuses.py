"""The promises that a system cannot keep during or after a fault. Each excuse quotes its page."""

from collections.abc import Callable
from fnmatch import fnmatch
from typing import NamedTuple

# ---- sets of machines; the victim is the machine with the fault ----


def none(machine, victim):
    return False


def every(machine, victim):
    return True


def itself(machine, victim):
    return machine is victim


def others(machine, victim):
    return machine is not victim


class Excuse(NamedTuple):
    page: str
    row: str  # words of that page
    logged: str  # a regular expression; a process must log it
    unserved: Callable = none  # the clients of these machines may fail while the fault lasts
    stale: Callable = none  # these replicas may differ while the fault lasts
    forgets: Callable = none  # these replicas may lose the writes from before the fault


NO_EXCUSE = Excuse("", "", "")
MACHINES = "docs/machines.md"
LOST_LINK = '"event":"disconnect"'

CLOSED_FIRST = Excuse(MACHINES, "the other machines cannot use the system", LOST_LINK, others, others)
CLOSED_OTHER = Excuse(MACHINES, "whose data falls behind until you open the ports", "firewall", stale=itself)
MOVED_FIRST = Excuse(MACHINES, "| a broker, or most of the acceptors |", LOST_LINK, every, every)
MOVED_OTHER = Excuse(MACHINES, "treat it as crashed", "has lost the address", stale=itself)

# A node of Parte 2 cannot know what it has lost, so it logs only its start.
RESTARTED_NODE = Excuse("parte2-multipub/README.md", "Restart a node: it diverges", '"event":"start"')
SKIPPED_GAP = Excuse(
    "parte3-sequencer/README.md",
    "| No process can fill the gap |",
    "no process has the commands",
    forgets=every,
)
EMPTY_BROKER = Excuse(MACHINES, "A restarted `lab broker` is empty", '"next_seq":1\\b', forgets=every)

# Patterns for "SYSTEM MACHINE FAULT". The first match applies.
EXCUSES = {
    "paxos-three ? firewall": CLOSED_OTHER,
    "* 1 firewall": CLOSED_FIRST,
    "paxos 2 firewall": CLOSED_OTHER,
    "chat 2 firewall": CLOSED_OTHER,
    "chat-majority ? firewall": CLOSED_OTHER,
    "paxos-three ? new address": MOVED_OTHER,
    "* 1 new address": MOVED_FIRST,
    "paxos 2 new address": MOVED_OTHER,
    "chat 2 new address": MOVED_OTHER,
    "chat-majority ? new address": MOVED_OTHER,
    "parte2 ? empty folder": RESTARTED_NODE._replace(forgets=itself),
    "parte2 ? restart of all*": RESTARTED_NODE._replace(forgets=every),
    "parte3 ? restart of all": SKIPPED_GAP,
    "parte3 ? restart of all, with a new broker": EMPTY_BROKER,
}


def find_excuse(system, fault, victim):
    cell = f"{system.name} {victim.index + 1} {fault}"
    return next((excuse for pattern, excuse in EXCUSES.items() if fnmatch(cell, pattern)), NO_EXCUSE)
