"""Atomic commit: all nodes commit one transaction, or all abort it."""

from checker import Findings, Run, one_of, serve


def check_commits_follow_begin(run: Run) -> Findings:
    for node, kind, body in run.events:
        if kind == "request":
            return
        if kind == "output" and body["outcome"] == "commit":
            yield "validity", f"{node} commits before begin", f"{node} decide commit antes do begin"


def check(run: Run) -> Findings:
    against = [node for node, given in run.of("start") if given["vote"] == "no"]
    decisions = [(node, one_of(node, body, "outcome", ["commit", "abort"])) for node, body in run.outputs()]
    has_begun = bool(run.requests("begin"))
    for node, outcome in decisions:
        first_node, first_outcome = decisions[0]
        if outcome != first_outcome:
            yield (
                "agreement",
                f"{first_node} decides {first_outcome}, and {node} decides {outcome}",
                f"{first_node} decide {first_outcome}, e {node} decide {outcome}",
            )
        if outcome == "commit" and against:
            yield (
                "validity",
                f"{node} commits although {against[0]} votes no",
                f"{node} decide commit, embora {against[0]} vote não",
            )
        if outcome == "abort" and has_begun and not against and not run.troubled:
            yield (
                "no-needless-abort",
                f"{node} aborts although all vote yes and nothing fails",
                f"{node} decide abort, embora todos votem sim e nada falhe",
            )
    yield from check_commits_follow_begin(run)
    undecided = [node for node in run.running if node not in dict(decisions)]
    if run.ended and has_begun and undecided:
        yield "termination", f"{undecided[0]} never decides", f"{undecided[0]} nunca decide"


serve(check)
