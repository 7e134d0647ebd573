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
    takes_foreign_data: bool = False


NO_EXCUSE = Excuse("", "", "")
MACHINES = "docs/machines.md"
PARTE2 = "parte2-multipub/README.md"
PARTE3 = "parte3-sequencer/README.md"
PARTE4 = "parte4-leader/README.md"
PAXOS = "paxos/README.md"
CHAT = "parte5-chat/README.md"
LOST_LINK = '"event":"(disconnect|unreachable)"'
NO_ANSWER = "no answer"  # from a client; on a volume, a follower has no link that it could lose

# ---- the network ----

CLOSED_FIRST = Excuse(MACHINES, "the other machines cannot use the system", LOST_LINK, others, others)
CLOSED_LEARNER = Excuse(
    PAXOS, "drops the connections to an acceptor, learner", '"disconnect","peer":"learner', stale=itself
)
CLOSED_SERVER = Excuse(CHAT, "| a firewall blocks a server's port |", "open TCP port 556")
MOVED_FIRST = Excuse(MACHINES, "| a broker, or most of the acceptors |", LOST_LINK, every, every)
MOVED_MEMBER = Excuse(MACHINES, "treat it as crashed", "has lost the address", stale=itself)

# ---- lost data ----

# A node of Parte 2 cannot know what it has lost, so it logs only its start.
RESTARTED_NODE = Excuse(PARTE2, "Restart a node: it diverges", '"event":"start"')
SKIPPED_GAP = Excuse(
    PARTE3, "| All nodes restart after more than", "no process has the commands", forgets=every
)
EMPTY_BROKER = Excuse(MACHINES, "A restarted `lab broker` is empty", r'"next_seq":1\b', forgets=every)
LOST_MAJORITY = Excuse(
    PAXOS, "does not survive the loss of most acceptors' disks", "paxos members|another cluster", every, every
)

# ---- another group's data ----

FOREIGN_LEADER = Excuse(
    PARTE4,
    "| A leader starts with another group's data folder |",
    "updates of an earlier leader are lost",
    forgets=every,
    takes_foreign_data=True,
)
FOREIGN_MEMBER = Excuse(PAXOS, "with another cluster's data |", "another cluster.*afresh", stale=itself)
FOREIGN_SERVER = Excuse(CHAT, "| a server has another chat's data |", "another chat.*afresh", stale=itself)
FOREIGN_VOLUME = Excuse("parte5-chat/operating.md", "wait for that volume", "another volume", stale=itself)

# Patterns for "SYSTEM MACHINE FAULT". The first match applies.
EXCUSES = {
    "paxos-three ? firewall": CLOSED_LEARNER,
    "chat-lease 1 firewall": CLOSED_FIRST._replace(logged=NO_ANSWER),
    "* 1 firewall": CLOSED_FIRST,
    "paxos 2 firewall": CLOSED_LEARNER,
    "chat 2 firewall": CLOSED_SERVER,
    "chat-majority ? firewall": CLOSED_SERVER,
    "paxos-three ? new address": MOVED_MEMBER,
    "chat-lease 1 new address": MOVED_FIRST._replace(logged=NO_ANSWER),
    "* 1 new address": MOVED_FIRST,
    "paxos 2 new address": MOVED_MEMBER,
    "chat 2 new address": MOVED_MEMBER,
    "chat-majority ? new address": MOVED_MEMBER,
    "parte2 ? empty folder": RESTARTED_NODE._replace(forgets=itself),
    "parte2 ? restart of all*": RESTARTED_NODE._replace(forgets=every),
    "parte3 ? restart of all": SKIPPED_GAP,
    "parte3 ? restart of all, with a new broker": EMPTY_BROKER,
    "paxos 1 empty folder": LOST_MAJORITY,
    "paxos 1 foreign data": LOST_MAJORITY,
    "parte4 1 foreign data": FOREIGN_LEADER,
    "paxos* foreign data": FOREIGN_MEMBER,
    "chat-lease ? foreign data": FOREIGN_VOLUME,
    "chat* foreign data": FOREIGN_SERVER,
}


def find_excuse(system, fault, victim):
    cell = f"{system.name} {victim.index + 1} {fault}"
    return next((excuse for pattern, excuse in EXCUSES.items() if fnmatch(cell, pattern)), NO_EXCUSE)
