"""For exercises in which each request has an `id`, and gets one output `answer` with that `id`."""

from __future__ import annotations

from checker import Body, Findings, Run, text


class Call:
    """A request and its answer. A position is an index of `run.events`."""

    def __init__(self, node: str, request: Body, asked_at: int, is_final: bool) -> None:
        self.node = node
        self.request = request
        self.asked_at = asked_at
        self.is_final = is_final  # a request of the calm ending
        self.answer: Body = {}  # empty until the node answers
        self.answered_at = 0
        self.is_lost = False  # the node crashed before it answered


class Calls:
    """The calls of a run, in the order of their requests."""

    def __init__(self, run: Run) -> None:
        self.all: list[Call] = []
        self.strays: list[tuple[str, str]] = []  # the node and id of each answer without an open request
        unanswered: dict[tuple[str, str], Call] = {}
        for position, (node, kind, body) in enumerate(run.events):
            if kind in ("request", "finally"):
                self.all.append(Call(node, body, position, kind == "finally"))
                unanswered[node, body["id"]] = self.all[-1]
            elif kind == "output":
                call = unanswered.pop((node, text(node, body, "id")), None)
                if call is None:
                    self.strays.append((node, body["id"]))
                else:
                    call.answer, call.answered_at = body, position
            elif kind == "crash":
                for call in unanswered.values():
                    call.is_lost = call.is_lost or call.node == node

    def check_one_answer(self, key: str) -> Findings:
        for node, name in self.strays:
            yield (
                key,
                f"{node} answers {name}, but it has no open request with that id",
                f"{node} responde a “{name}”, mas não tem pedido aberto com esse id",
            )

    def check_answered(self, key: str, nodes: list[str]) -> Findings:
        """These nodes must have answered each request that no crash has ended."""
        for call in self.all:
            if call.node in nodes and not call.answer and not call.is_lost:
                what, name = call.request["type"], call.request["id"]
                yield (
                    key,
                    f"{call.node} does not answer the {what} with the id {name}",
                    f"{call.node} não responde ao {what} de id “{name}”",
                )
