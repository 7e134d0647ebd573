"""Reliable broadcast: the correct nodes deliver the same values, even if a sender crashes."""

from broadcasts import check_delivery, check_integrity
from checker import Findings, Run, serve


def check(run: Run) -> Findings:
    yield from check_integrity(run)
    yield from check_delivery(run)
    if not run.ended:
        return
    correct = run.correct
    deliveries = [(node, body["value"]) for node, body in run.outputs("deliver")]
    for node, value in deliveries:
        missing = [other for other in correct if (other, value) not in deliveries]
        if missing and node in correct:
            yield (
                "agreement",
                f"{node} delivers {value}, but {missing[0]} never does",
                f"{node} entrega “{value}”, mas {missing[0]} nunca o entrega",
            )
        elif missing:
            yield (
                "uniform",
                f"{node} delivers {value} and crashes, and {missing[0]} never delivers it",
                f"{node} entrega “{value}” e cai, e {missing[0]} nunca o entrega",
            )


serve(check)
