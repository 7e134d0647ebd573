"""Clock synchronisation: each answer is compared with the true time at which the node gives it."""

from __future__ import annotations

import math

from checker import Findings, Run, number, serve

BOUND_MS = 70


def check_close(node: str, error: float) -> Findings:
    if abs(error) > BOUND_MS:
        english, portuguese = ("ahead of", "adiantada") if error > 0 else ("behind", "atrasada")
        shown = math.ceil(abs(error))
        yield (
            "close",
            f"{node} answers a time that is {shown} ms {english} the true time",
            f"{node} responde uma hora {shown} ms {portuguese} em relação à hora certa",
        )


def check_forward(node: str, step: float) -> Findings:
    if step < 0:
        yield (
            "forward",
            f"{node} answers a time that is {math.ceil(-step)} ms before its previous answer",
            f"{node} responde uma hora {math.ceil(-step)} ms anterior à sua resposta precedente",
        )


def check(run: Run) -> Findings:
    open_reads = dict.fromkeys(run.nodes, 0)
    due: dict[str, int] = {}  # the true time of a read that the node must answer at once
    last: dict[str, float] = {}  # each node's last answer
    for (node, kind, body), true_ms in zip(run.events, run.times):
        for waiting, since in due.items():
            if true_ms > since:
                yield (
                    "prompt",
                    f"{waiting} has answered before, but lets a read wait for {true_ms - since} ms",
                    f"{waiting} já respondeu antes, mas deixa uma leitura esperar {true_ms - since} ms",
                )
        if kind in ("request", "finally"):
            open_reads[node] += 1
            if node in last:
                due[node] = true_ms
        elif kind == "output":
            ms = number(node, body, "ms")
            yield from check_close(node, ms - true_ms)
            yield from check_forward(node, ms - last.get(node, ms))
            last[node] = ms
            open_reads[node] = max(open_reads[node] - 1, 0)
            due.pop(node, None)
    for node, count in open_reads.items():
        if run.ended and count > 0:
            yield "answered", f"{node} leaves a read unanswered", f"{node} deixa uma leitura sem resposta"


serve(check)
