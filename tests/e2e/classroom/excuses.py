"""The promises that a system cannot keep during or after a fault. Each excuse quotes its page.

Whatever an excuse does not name must survive: the writes at the other replicas, and all later writes."""

import re
from collections.abc import Callable
from fnmatch import fnmatch
from typing import NamedTuple

from logs import parse_event

# ---- sets of machines; the victim is the machine with the fault ----


def none(machine, victim):
    return False


def every(machine, victim):
    return True


def itself(machine, victim):
    return machine is victim


def others(machine, victim):
    return machine is not victim


# ---- earlier writes that a replica must have, even if it may forget others ----


def no_writes(room):
    return set()


def writes_in_the_history(room):
    """The writes among the last 4,096 commands before the last start of Parte 3's sequencer."""
    next_seq = int(re.findall(r'"next_seq":(\d+)', room.logged_since(room.checked))[0])
    lines = re.findall(r'^.*"event":"send".*"seq":.*$', room.logged_since({}), re.M)
    numbered = filter(None, map(parse_event, lines))
    kept = range(next_seq - 4096 + 10, next_seq)  # a command that was published twice takes two places
    writes = {event["key"] for event in numbered if event["command_type"] == "SET" and event["seq"] in kept}
    assert len(writes) > 3500, len(writes)
    return writes


class Excuse(NamedTuple):
    page: str
    row: str  # words of that page
    logged: str  # a regular expression; a process must log it
    unserved: Callable = none  # the clients of these machines may fail while the fault lasts
    stale: Callable = none  # these replicas may differ while the fault lasts
    forgets: Callable = none  # these replicas may lose the writes from before the fault
    survivors: Callable = no_writes  # but they must have these
    keeps_electing: bool = False


NO_EXCUSE = Excuse("", "", "")
MACHINES = "docs/machines.md"
PARTE2 = "parte2-multipub/README.md"
RECOVERY = "docs/recovery.md"
PAXOS = "paxos/README.md"
PAXOS_FAILURES = "paxos/reference.md"
CHAT = "parte5-chat/operating.md"
LOST_LINK = '"event":"(disconnect|unreachable)"'
NO_ANSWER = "no answer"  # from a client; on a volume, a follower has no link that it could lose

# ---- the network ----

CLOSED_FIRST = Excuse(MACHINES, "the other machines cannot use the system", LOST_LINK, others, others)
CLOSED_LEARNER = Excuse(
    PAXOS_FAILURES,
    "drops the connections to an acceptor, learner",
    '"disconnect","peer":"learner',
    stale=itself,
)
CLOSED_SERVER = Excuse(CHAT, "| A firewall blocks a server's port. |", "open TCP port 556")
MOVED_FIRST = Excuse(MACHINES, "| a broker, or most of the acceptors |", LOST_LINK, every, every)
MOVED_MEMBER = Excuse(MACHINES, "treat it as crashed", "has lost the address", stale=itself)

# ---- lost data ----

# A node of Parte 2 cannot know what it has lost, so it logs only its start.
RESTARTED_NODE = Excuse(PARTE2, "A node that restarts has lost its data", '"event":"start"')
SKIPPED_GAP = Excuse(
    RECOVERY,
    "| All nodes and the sequencer restart after more than",
    "the installed store lacks",
    forgets=every,
    survivors=writes_in_the_history,
)
EMPTY_BROKER = Excuse(MACHINES, "A restarted `lab broker` is empty", r'"next_seq":1\b', forgets=every)
LOST_MAJORITY = Excuse(
    PAXOS, "does not survive the loss of most acceptors' disks", "paxos members|another cluster", every, every
)

# ---- another group's data ----

FOREIGN_LEADER = Excuse(
    RECOVERY, "with the folder of another group | It exits", "another group.*another DATA_DIR", every, itself
)
FOREIGN_MEMBER = Excuse(
    PAXOS_FAILURES,
    "A member starts with another cluster's data",
    "another cluster: correct DATA_DIR",
    stale=itself,
)
FOREIGN_SERVER = Excuse(CHAT, "| A server has another chat's data. |", "another chat.*afresh", stale=itself)
FOREIGN_VOLUME = Excuse(CHAT, "waits for that volume", "another volume", stale=itself)

OLD_PROPOSER = FOREIGN_MEMBER._replace(stale=none, forgets=every)

# ---- two machines that run the same commands ----

TAKEN_NAME = Excuse(MACHINES, "waits until that name is free", "already uses the name", itself, itself)
REPLACED_LEADER = Excuse(
    RECOVERY, "| A leader is replaced under its own name", "has taken this leader's name", every, itself
)
TWO_PROPOSERS = Excuse(MACHINES, "keep taking the lead from each other", "", keeps_electing=True)
SECOND_BROKER = Excuse(MACHINES, "may lead behind its own broker", "", every)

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
    "parte3 ? restart of all, after many writes": SKIPPED_GAP,
    "parte3 ? restart of all, with a new broker": EMPTY_BROKER,
    "parte2 ? all but one afresh": RESTARTED_NODE._replace(forgets=others),
    "parte2 ? restart": RESTARTED_NODE._replace(forgets=itself),
    "parte2 ? namesake gone": TAKEN_NAME._replace(logged="", unserved=none, stale=none, forgets=itself),
    "parte4 1 namesake": REPLACED_LEADER,
    "parte4 2 namesake": TAKEN_NAME._replace(unserved=none),
    "chat-lease 1 namesake": SECOND_BROKER,
    "paxos* namesake": TWO_PROPOSERS,
    "parte? ? namesake": TAKEN_NAME,
    "paxos* all but one afresh": OLD_PROPOSER,
    "paxos 1 empty folder": LOST_MAJORITY,
    "paxos 1 foreign data": LOST_MAJORITY,
    "parte4 1 foreign data": FOREIGN_LEADER,
    "paxos* foreign data": FOREIGN_MEMBER,
    "chat-lease ? foreign data": FOREIGN_VOLUME,
    "chat* foreign data": FOREIGN_SERVER,
}


def find_excuse(system, fault, index):
    cell = f"{system.name} {index + 1} {fault}"
    return next((excuse for pattern, excuse in EXCUSES.items() if fnmatch(cell, pattern)), NO_EXCUSE)
