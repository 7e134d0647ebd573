"""Consensus on one value.

The optional outputs `promise` and `accept` show the steps of Paxos. A wrong step counts against agreement,
which it endangers, although the run may end before two nodes decide differently.
"""

from __future__ import annotations

from checker import Body, Findings, Run, bad_field, integer, serve, text


def check_decisions(run: Run) -> Findings:
    proposed: set[str] = set()
    first_node, first_value = None, None
    for node, kind, body in run.events:
        if kind in ("request", "finally"):
            proposed.add(body["value"])
        elif kind == "output" and body["type"] == "decide":
            value = body["value"]
            if first_node is None:
                first_node, first_value = node, value
            if not isinstance(value, str) or value not in proposed:
                yield (
                    "validity",
                    f"{node} decides {value}, which no client has proposed",
                    f"{node} decide “{value}”, que nenhum cliente propôs",
                )
            if value != first_value:
                yield (
                    "agreement",
                    f"{first_node} decides {first_value}, and {node} decides {value}",
                    f"{first_node} decide “{first_value}”, e {node} decide “{value}”",
                )


def check_progress(run: Run) -> Findings:
    decided = {node for node, _ in run.outputs("decide")}
    undecided = [node for node in run.connected if node not in decided]
    if not decided:
        yield "progress", "no node decides", "nenhum nó decide"
    elif undecided and run.level != "first":  # without further proposals, a node need not learn the decision
        yield (
            "progress",
            f"{min(decided)} decides, but {undecided[0]} never does",
            f"{min(decided)} decide, mas {undecided[0]} nunca decide",
        )


class Acceptors:
    """What the acceptors have reported so far."""

    def __init__(self, size: int) -> None:
        self.size = size
        self.promised: dict[str, int] = {}  # the highest ballot that each node has promised
        self.accepted: dict[str, int] = {}  # the highest ballot in which each node has accepted
        self.values: dict[int, str] = {}  # by ballot
        self.all_values: set[str] = set()
        self.voters: dict[int, set[str]] = {}  # by ballot
        self.crashed: set[str] = set()  # a crash may have come between an action and its report

    def is_majority(self, nodes: set[str]) -> bool:
        return 2 * len(nodes) > self.size

    def promise(self, node: str, body: Body) -> Findings:
        ballot, reported = integer(node, body, "ballot"), body["accepted"]
        if reported is not None and type(reported) is not int:
            raise bad_field(node, body, "accepted", "a ballot or null", "um número de proposta ou null")
        self.promised[node] = max(ballot, self.promised.get(node, ballot))
        known = self.accepted.get(node)
        if known is None or known >= ballot:
            return
        if reported is None or reported < known:
            yield (
                "agreement",
                f"{node} promises ballot {ballot}, and does not tell that it accepted ballot {known}",
                f"{node} faz uma promessa à proposta {ballot} e não informa que aceitou a {known}",
            )

    def accept(self, node: str, body: Body) -> Findings:
        ballot, value = integer(node, body, "ballot"), text(node, body, "value")
        if ballot < self.promised.get(node, ballot):
            yield (
                "agreement",
                f"{node} accepts ballot {ballot} after it promised ballot {self.promised[node]}",
                f"{node} aceita a proposta {ballot} após uma promessa à proposta {self.promised[node]}",
            )
        elif ballot < self.accepted.get(node, ballot):
            known = self.accepted[node]
            yield (
                "agreement",
                f"{node} accepts ballot {ballot} after it accepted ballot {known}, which counts as a promise",
                f"{node} aceita a proposta {ballot} após aceitar a {known}, o que vale como promessa",
            )
        if self.values.setdefault(ballot, value) != value:
            yield (
                "agreement",
                f"ballot {ballot} has two values, {self.values[ballot]} and {value}",
                f"a proposta {ballot} tem dois valores, “{self.values[ballot]}” e “{value}”",
            )
        self.accepted[node] = max(ballot, self.accepted.get(node, ballot))
        self.voters.setdefault(ballot, set()).add(node)
        self.all_values.add(value)
        if len(self.all_values) > 1:
            yield from self.check_chosen_stays(ballot)

    def check_chosen_stays(self, changed: int) -> Findings:
        """Once a majority has accepted a value in a ballot, all higher ballots must have that value.

        Only pairs with the ballot that has changed are new. A proposer that never finishes makes hundreds.
        """
        for other in self.values:
            chosen, later = min(changed, other), max(changed, other)
            first, value = self.values[chosen], self.values[later]
            if value != first and self.is_majority(self.voters[chosen]):
                yield (
                    "agreement",
                    f"a majority accepted {first} in ballot {chosen}, but ballot {later} has {value}",
                    f"a maioria aceitou “{first}” na proposta {chosen}, mas a {later} traz “{value}”",
                )

    def decide(self, node: str, value: object) -> Findings:
        ballots = [ballot for ballot, its_value in self.values.items() if its_value == value]
        voters = [self.voters[ballot] for ballot in ballots] or [set()]
        may_be_chosen = any(self.is_majority(each | self.crashed) for each in voters)
        has_reports = bool(self.values)
        if has_reports and not may_be_chosen:
            yield (
                "agreement",
                f"{node} decides {value}, but no majority has accepted it in one ballot",
                f"{node} decide “{value}”, mas nenhuma maioria o aceitou em uma mesma proposta",
            )


def check_steps(run: Run) -> Findings:
    acceptors = Acceptors(len(run.nodes))
    for node, kind, body in run.events:
        if kind == "crash":
            acceptors.crashed.add(node)
        elif kind == "output" and body["type"] == "promise":
            yield from acceptors.promise(node, body)
        elif kind == "output" and body["type"] == "accept":
            yield from acceptors.accept(node, body)
        elif kind == "output":
            yield from acceptors.decide(node, body["value"])


def check(run: Run) -> Findings:
    yield from check_decisions(run)
    yield from check_steps(run)
    if run.ended:
        yield from check_progress(run)


serve(check)
