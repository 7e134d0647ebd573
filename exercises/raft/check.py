"""Raft: one leader in each term, the same value at each index, and reads that return no old value.

The optional outputs `vote` and `log` show the steps of Raft. A wrong step counts against the guarantee that
it endangers, although the run may end before two nodes disagree.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from checker import Body, Findings, Run, bad_field, integer, serve, text


class Elections:
    """The votes and leaders that the nodes have reported so far."""

    def __init__(self, nodes: list[str]) -> None:
        self.nodes = nodes
        self.leaders: dict[int, str] = {}  # by term
        self.votes: dict[tuple[str, int], str] = {}  # by voter and term
        self.last_terms: dict[str, int] = {}  # the term of each node's last vote
        self.crashed: set[str] = set()  # a crash may have come between a vote and its report

    def vote(self, node: str, body: Body) -> Findings:
        term, candidate = integer(node, body, "term"), body["candidate"]
        if candidate not in self.nodes:
            raise bad_field(node, body, "candidate", "the name of a node", "o nome de um nó")
        earlier = self.votes.setdefault((node, term), candidate)
        if earlier != candidate:
            yield (
                "one-leader",
                f"{node} votes for both {earlier} and {candidate} in term {term}",
                f"{node} vota em {earlier} e em {candidate} no mandato {term}",
            )
        if term < self.last_terms.get(node, term):
            yield (
                "one-leader",
                f"{node} votes in term {term} after it voted in term {self.last_terms[node]}",
                f"{node} vota no mandato {term} depois de votar no mandato {self.last_terms[node]}",
            )
        self.last_terms[node] = term

    def leader(self, node: str, term: int) -> Findings:
        other = self.leaders.setdefault(term, node)
        if other != node:
            yield (
                "one-leader",
                f"{other} and {node} both lead term {term}",
                f"{other} e {node} lideram o mandato {term}",
            )
        if not self.votes:
            return  # the solution does not report its votes
        voters = {each for each in self.nodes if self.votes.get((each, term)) == node}
        unknown = {each for each in self.crashed if (each, term) not in self.votes}
        count = len({node} | voters | unknown)
        if 2 * count <= len(self.nodes):
            yield (
                "one-leader",
                f"{node} leads term {term} with at most {count} of {len(self.nodes)} votes",
                f"{node} lidera o mandato {term} com no máximo {count} de {len(self.nodes)} votos",
            )


class Commit(NamedTuple):
    """The first `apply` of an index."""

    node: str
    value: Any
    term: int  # the highest term that had a leader by then


class Logs:
    """The applied entries and the logs that the nodes have reported so far."""

    def __init__(self, nodes: list[str]) -> None:
        self.size = len(nodes)
        self.requested: list[Any] = [None]  # None is a leader's empty entry
        self.applied: dict[str, list[Any]] = {}  # by each node, since its last start
        self.committed: list[Commit] = []  # index 1 is first
        self.logs: dict[str, list[Any]] = {node: [] for node in nodes}  # unknown from a crash to a report
        self.are_reported = False

    def apply(self, node: str, body: Body, term: int) -> Findings:
        index, value = integer(node, body, "index"), body["value"]
        expected = len(self.applied[node]) + 1
        self.applied[node].append(value)
        if value not in self.requested:
            yield (
                "in-order",
                f"{node} applies {value}, which no client has appended",
                f"{node} aplica “{value}”, que nenhum cliente pediu",
            )
        if index != expected:
            yield (
                "in-order",
                f"{node} applies index {index}, but its next index is {expected}",
                f"{node} aplica o índice {index}, mas seu próximo índice é {expected}",
            )
        if index == len(self.committed) + 1:
            self.committed.append(Commit(node, value, term))
            yield from self.check_committed_is_safe()
        elif 1 <= index <= len(self.committed) and self.committed[index - 1].value != value:
            first, other, _ = self.committed[index - 1]
            yield (
                "same-entries",
                f"at index {index}, {first} applies {other} and {node} applies {value}",
                f"no índice {index}, {first} aplica “{other}” e {node} aplica “{value}”",
            )

    def report(self, node: str, body: Body) -> Findings:
        entries = body["entries"]
        if not isinstance(entries, list) or not all(map(is_entry, entries)):
            raise bad_field(node, body, "entries", "a list of [term, value]", "uma lista de [mandato, valor]")
        self.logs[node] = entries
        self.are_reported = True
        yield from self.check_matching(node)
        yield from self.check_committed_is_safe()

    def check_matching(self, node: str) -> Findings:
        """Raft's Log Matching: logs with the same term at an index are equal up to that index."""
        for other, other_log in self.logs.items():
            differs_at = 0
            for index, (own, theirs) in enumerate(zip(self.logs[node], other_log), 1):
                if own != theirs and not differs_at:
                    differs_at = index
                if differs_at and own[0] == theirs[0]:
                    yield (
                        "same-entries",
                        f"{node} and {other} have term {own[0]} at index {index}, "
                        f"but their logs differ at index {differs_at}",
                        f"{node} e {other} têm o mandato {own[0]} no índice {index}, "
                        f"mas seus logs diferem no índice {differs_at}",
                    )

    def first_missing(self, node: str) -> int:
        """The first index whose committed value a node's log lacks, or 0."""
        values = [value for _, value in self.logs[node]]
        for index, commit in enumerate(self.committed, 1):
            if index > len(values) or values[index - 1] != commit.value:
                return index
        return 0

    def check_committed_is_safe(self) -> Findings:
        """No node that lacks an applied entry may be able to win an election."""
        if not self.are_reported or not self.committed:
            return
        ends = {node: end_of(log) for node, log in self.logs.items()}
        for node, end in ends.items():
            voters = sorted(voter for voter, its_end in ends.items() if its_end <= end)
            if 2 * len(voters) <= self.size:
                continue
            index = self.first_missing(node)
            if index:
                applier, value, _ = self.committed[index - 1]
                yield (
                    "same-entries",
                    f"{applier} applied {value} at index {index}, but {node} lacks that entry "
                    f"and could be elected by {', '.join(voters)}",
                    f"{applier} aplicou “{value}” no índice {index}, mas {node} não tem essa entrada "
                    f"e poderia ser eleito por {', '.join(voters)}",
                )

    def leader(self, node: str, term: int) -> Findings:
        """Raft's Leader Completeness: a leader has all entries that were committed in earlier terms."""
        if not self.are_reported or node not in self.logs:
            return
        index = self.first_missing(node)
        if index and term > self.committed[index - 1].term:
            applier, value, _ = self.committed[index - 1]
            yield (
                "same-entries",
                f"{node} leads term {term} without {value}, which {applier} applied at index {index}",
                f"{node} lidera o mandato {term} sem “{value}”, que {applier} aplicou no índice {index}",
            )


class Reads:
    """A read must return the last value of the log at some moment between its request and its answer."""

    def __init__(self) -> None:
        self.open: dict[tuple[str, str], int] = {}  # by node and id: the length of the committed log by then
        self.answered: set[str] = set()

    def ask(self, node: str, body: Body, committed: list[Commit]) -> None:
        self.open[node, body["id"]] = len(committed)

    def answer(self, node: str, body: Body, committed: list[Commit]) -> Findings:
        name, value = text(node, body, "id"), body["value"]
        if (node, name) not in self.open:
            raise bad_field(node, body, "id", "that of a read at this node", "o de uma leitura neste nó")
        self.answered.add(name)
        length = self.open[node, name]
        before = [commit for commit in committed[:length] if commit.value is not None]
        since = [commit.value for commit in committed[length:] if commit.value is not None]
        if value in since or value == (before[-1].value if before else None):
            return
        shown = "null" if value is None else value
        if value is None or any(commit.value == value for commit in before):
            applier, newer, _ = before[-1]
            yield (
                "fresh-reads",
                f"{node} answers {shown}, although {applier} had applied {newer} before the read {name} began",
                f"{node} responde “{shown}”, embora {applier} tenha aplicado “{newer}” antes da leitura “{name}”",
            )
        else:
            yield (
                "fresh-reads",
                f"{node} answers {shown}, which no node has applied",
                f"{node} responde “{shown}”, que nenhum nó aplicou",
            )

    def check_progress(self, run: Run) -> Findings:
        last_reads = [body["id"] for _, body in run.of("finally", "read")]
        if last_reads and self.answered.isdisjoint(last_reads):
            yield (
                "serves-reads",
                "no node answers a new read, although nothing fails any more",
                "nenhum nó responde a uma leitura nova, embora nada mais falhe",
            )


def end_of(log: list[Any]) -> tuple[int, int]:
    """The term and the index of the last entry. Voters compare logs by this pair."""
    if not log:
        return 0, 0
    term, _ = log[-1]
    return term, len(log)


def is_entry(entry: object) -> bool:
    return isinstance(entry, list) and len(entry) == 2 and type(entry[0]) is int


def check_progress(run: Run, elections: Elections, logs: Logs) -> Findings:
    leaders = set(elections.leaders.values())
    if not leaders:
        yield "elects", "no node becomes the leader", "nenhum nó se torna líder"
    elif leaders.isdisjoint(run.connected):
        yield (
            "elects",
            f"the majority has lost its leader {min(leaders)}, and elects no other",
            f"a maioria perdeu seu líder {min(leaders)} e não elege outro",
        )
    last_requests = [body["value"] for _, body in run.of("finally", "append")]
    for node in run.connected:
        if last_requests and not any(value in last_requests for value in logs.applied[node]):
            yield (
                "progress",
                f"{node} applies no new request, although nothing fails any more",
                f"{node} não aplica nenhum pedido novo, embora nada mais falhe",
            )


def check(run: Run) -> Findings:
    nodes = run.nodes
    elections, logs, reads = Elections(nodes), Logs(nodes), Reads()
    for node, kind, body in run.events:
        what = body["type"] if kind == "output" else kind
        if what == "apply":
            yield from logs.apply(node, body, max(elections.leaders, default=0))
        elif what == "log":
            yield from logs.report(node, body)
        elif what == "vote":
            yield from elections.vote(node, body)
        elif what == "leader":
            term = integer(node, body, "term")
            yield from elections.leader(node, term)
            yield from logs.leader(node, term)
        elif what == "answer":
            yield from reads.answer(node, body, logs.committed)
        elif what in ("request", "finally") and body["type"] == "read":
            reads.ask(node, body, logs.committed)
        elif what in ("request", "finally"):
            logs.requested.append(body["value"])
        elif what == "start":
            logs.applied[node] = []
        elif what == "crash":
            elections.crashed.add(node)
            logs.logs.pop(node, None)
        elif what == "end":
            yield from check_progress(run, elections, logs)
            yield from reads.check_progress(run)


serve(check)
