"""What all exercises with the request `broadcast value=V` and the output `deliver value=V` have in common."""

from __future__ import annotations

from checker import Findings, Run, text


def check_integrity(run: Run) -> Findings:
    """The guarantees no-creation and no-duplicates."""
    broadcast: set[str] = set()
    delivered: set[tuple[str, str]] = set()
    for node, kind, body in run.events:
        if kind == "request":
            broadcast.add(body["value"])
        elif kind == "output":
            value = text(node, body, "value")
            if value not in broadcast:
                yield (
                    "no-creation",
                    f"{node} delivers {value}, which no client has broadcast",
                    f"{node} entrega “{value}”, que nenhum cliente difundiu",
                )
            if (node, value) in delivered:
                yield (
                    "no-duplicates",
                    f"{node} delivers {value} twice",
                    f"{node} entrega “{value}” duas vezes",
                )
            delivered.add((node, value))


def check_delivery(run: Run) -> Findings:
    """The guarantee delivery: all correct nodes deliver what a correct node broadcasts."""
    if not run.ended:
        return
    correct = run.correct
    delivered = {(node, body["value"]) for node, body in run.outputs("deliver")}
    for sender, body in run.requests("broadcast"):
        value = body["value"]
        for node in correct:
            if sender in correct and (node, value) not in delivered:
                yield (
                    "delivery",
                    f"{sender} broadcasts {value}, but {node} never delivers it",
                    f"{sender} difunde “{value}”, mas {node} nunca o entrega",
                )
