"""An eventually consistent store.

The checker accepts any winner of concurrent writes. It knows only that a write replaces the versions that the
clients of its node had seen: those that they had written or read, and all that these had replaced.
"""

from __future__ import annotations

from typing import Any

from calls import Call, Calls
from checker import Findings, Run, integer, serve

EMPTY = -1  # the version of a key before its first write. Any other is the position of a write or delete

# A solution passes these levels even if it cannot break a tie.
LEVELS_WITHOUT_TIES = ("versions", "deletes")


def show(value: Any) -> str:
    return "null" if value is None else str(value)


class Key:
    """The versions of one key."""

    def __init__(self, nodes: list[str]) -> None:
        self.values: dict[int, Any] = {EMPTY: None}
        self.replaces: dict[int, set[int]] = {EMPTY: set()}
        self.seen: dict[str, set[int]] = {node: {EMPTY} for node in nodes}
        self.seen_before: dict[int, set[int]] = {}  # by the position of a request

    def ask(self, call: Call) -> None:
        self.seen_before[call.asked_at] = set(self.seen[call.node])
        if call.request["type"] != "read":
            self.values[call.asked_at] = call.request.get("value")
            self.replaces[call.asked_at] = self.seen_before[call.asked_at]

    def see(self, node: str, version: int) -> None:
        self.seen[node] |= {version} | self.replaces[version]

    def answer(self, call: Call) -> Findings:
        node, value = call.node, call.answer["value"]
        if call.request["type"] != "read":
            self.see(node, call.asked_at)
            return
        seen = self.seen_before[call.asked_at]
        versions = [version for version, its_value in self.values.items() if its_value == value]
        current = [each for each in versions if not any(each in self.replaces[other] for other in seen)]
        if not versions:
            yield (
                "no-invention",
                f"{node} reads {show(value)}, which no client has written to that key",
                f"{node} lê “{show(value)}”, que nenhum cliente escreveu nessa chave",
            )
        elif not current:
            newer = self.values[max(other for other in seen if versions[-1] in self.replaces[other])]
            yield word_old_value(node, value, newer)
        elif len(current) == 1:  # several deletes have the same value
            self.see(node, current[0])


def word_old_value(node: str, value: Any, newer: Any) -> tuple[str, ...]:
    english = "a delete" if newer is None else f"the write of {newer}"
    portuguese = "um delete" if newer is None else f"a escrita de “{newer}”"
    return (
        "no-old-value",
        f"{node} reads {show(value)}, although it has seen {english}, which replaced that",
        f"{node} lê “{show(value)}”, embora tenha visto {portuguese}, que substituiu esse valor",
    )


def check_keys(run: Run, calls: list[Call]) -> Findings:
    nodes = run.nodes
    keys = {name: Key(nodes) for name in {call.request["key"] for call in calls}}
    steps = {call.asked_at: call for call in calls}
    steps.update({call.answered_at: call for call in calls if call.answer})
    for position, call in sorted(steps.items()):
        if position == call.asked_at:
            keys[call.request["key"]].ask(call)
        else:
            yield from keys[call.request["key"]].answer(call)


def check_counts(calls: list[Call]) -> Findings:
    increments = [call for call in calls if call.request["type"] == "increment"]
    for call in calls:
        if call.request["type"] == "count" and call.answer:
            count = integer(call.node, call.answer, "value")
            most = sum(each.asked_at < call.answered_at for each in increments)
            if not 0 <= count <= most:
                yield (
                    "no-invention",
                    f"{call.node} counts {count}, but the number of increments so far is {most}",
                    f"{call.node} conta {count}, mas o número de incrementos até aqui é {most}",
                )


def check_side(calls: list[Call], side: list[str]) -> Findings:
    """The last answers of nodes that reach each other must be equal, and have these nodes' increments."""
    last = {(c.node, c.request.get("key")): c for c in calls if c.is_final and c.node in side}
    answered = [call for call in last.values() if call.answer]
    least = sum(c.request["type"] == "increment" and c.node in side and bool(c.answer) for c in calls)
    for call in answered:
        key = call.request.get("key")
        first = next(each for each in answered if each.request.get("key") == key)
        value, other = call.answer["value"], first.answer["value"]
        if value != other:
            english, portuguese = (f", for the key {key}", f", para a chave {key}") if key else ("", "")
            yield (
                "converges",
                f"{first.node} still answers {show(other)}, and {call.node} {show(value)}{english}",
                f"{first.node} ainda responde “{show(other)}”, e {call.node}, “{show(value)}”{portuguese}",
            )
        if call.request["type"] == "count" and value < least:
            yield (
                "counts-all",
                f"{call.node} counts {value}, but it and the nodes that it reaches answered {least} in all",
                f"{call.node} conta {value}, mas ele e os nós que ele alcança confirmaram {least} no total",
            )


def without_ties(calls: list[Call]) -> list[Call]:
    """The calls for the keys that at most one node has written."""
    writers: dict[str, set[str]] = {}
    for call in calls:
        if call.request["type"] != "read":
            writers.setdefault(call.request["key"], set()).add(call.node)
    return [call for call in calls if len(writers.get(call.request["key"], ())) <= 1]


def check(run: Run) -> Findings:
    calls = Calls(run)
    yield from calls.check_one_answer("no-invention")
    yield from check_keys(run, [call for call in calls.all if "key" in call.request])
    yield from check_counts(calls.all)
    if run.ended:
        yield from calls.check_answered("available", run.running)
        converging = without_ties(calls.all) if run.level in LEVELS_WITHOUT_TIES else calls.all
        yield from check_side(converging, run.connected)
        yield from check_side(converging, run.cut_off)


serve(check)
