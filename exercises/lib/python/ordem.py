"""Ordem's library for Python. A solution has one subclass of Node:

    from ordem import Node

    class Echo(Node):
        def on_message(self, sender, body):
            self.send(sender, {"type": "echo"})

The lab starts it with `python3 ordem.py FILE`. The other files of this folder are not for solutions.
"""

from __future__ import annotations

import sys
from typing import Any, Dict

import ordem_step as step
from ordem_step import Misuse, act
from ordem_values import decode, encode, encode_plain, quote

Body = Dict[str, Any]  # a message, a request or an output: a dict with a "type"

_SHORT_TIMER_MS = 10  # a shorter time may be meant as seconds, so the lab gets its line
_LONGEST_TIMER_MS = 1 << 30


class Node:
    """One process of a distributed system. The lab calls one `on_` method at a time.

    Messages and saved values are copied, and keep their types. An output must be plain JSON.
    """

    id: str  # this node's name, such as "node2"
    nodes: list[str]  # the names of all nodes, in the same order at each node
    others: list[str]  # the same without this node
    given: Body  # what the exercise gives to this node, such as its vote
    restarted: bool  # whether this node has crashed before
    _disk: dict[str, str]  # the saved values, as JSON

    def on_start(self) -> None:
        """The node starts, or restarts after a crash. A crash keeps only what the node saved."""

    def on_request(self, body: Body) -> None:
        """This node's client asks for something. The exercise lists the requests."""

    def on_message(self, sender: str, body: Body) -> None:
        """A message arrives."""
        raise Misuse(
            "a message arrives, but the class has no method on_message(self, sender, body)",
            "chegou uma mensagem, mas a classe não tem o método on_message(self, sender, body)",
        )

    def on_timer(self, name: str) -> None:
        """A timer fires."""
        raise Misuse(
            "a timer fires, but the class has no method on_timer(self, name)",
            "um temporizador disparou, mas a classe não tem o método on_timer(self, name)",
        )

    def send(self, to: str, body: Body) -> None:
        """Sends a copy of `body` to a node, which may be this one."""
        if to not in step.cluster:
            raise Misuse(
                f"send: {to!r} is not a node. The nodes are {', '.join(step.cluster)}",
                f"send: {to!r} não é um nó. Os nós são {', '.join(step.cluster)}",
            )
        act(f'["send","{to}",{encode(_checked_body("send", body), True)}]')

    def output(self, body: Body) -> None:
        """Reports a result to the checker. The exercise lists the outputs."""
        act(f'["output",{encode_plain(_checked_body("output", body))}]')

    def set_timer(self, name: str, ms: float, at_most_ms: float | None = None) -> None:
        """Calls on_timer(name) once, after `ms` milliseconds. Replaces a pending timer of that name.

        For a random time-out, give two times: the lab picks one between them.
        """
        latest = ms if at_most_ms is None else at_most_ms
        if not 0 <= ms <= latest:
            raise Misuse(
                "set_timer: the times must be 0 ms or more, the smaller one first",
                "set_timer: os tempos devem ser de 0 ms ou mais, o menor primeiro",
            )
        if 0 < latest < _SHORT_TIMER_MS:
            times = f"{float(ms):g},{float(latest):g},{quote(step.place(sys._getframe(1)))}"
        elif latest < _LONGEST_TIMER_MS:
            times = f"{int(ms)},{int(latest)}"
        else:
            times = f"{int(min(ms, _LONGEST_TIMER_MS))},{_LONGEST_TIMER_MS}"
        act(f'["timer",{_encode_name("set_timer", name)},{times}]')

    def cancel_timer(self, name: str) -> None:
        """Stops the timer of that name, if it is pending."""
        act(f'["cancel",{_encode_name("cancel_timer", name)}]')

    def save(self, key: str, value: Any) -> None:
        """Writes a copy of `value` to this node's disk. One call is atomic; a crash may come between two."""
        text = encode(value)
        act(f'["save",{_encode_name("save", key)},{text}]')
        self._disk[key] = text

    def load(self, key: str, default: Any = None) -> Any:
        """Returns a copy of the value that was last saved under `key`, or `default`."""
        return decode(self._disk[key]) if key in self._disk else default

    def now(self) -> int:
        """This node's clock, in milliseconds since 1970. The clocks of other nodes show other times."""
        return step.now_ms()

    def random(self) -> float:
        """A random number from 0 to below 1. A repeated run gets the same numbers."""
        return step.fraction(step.draw())


def _checked_body(function: str, body: object) -> Body:
    if not isinstance(body, dict) or not isinstance(body.get("type"), str):
        raise Misuse(
            f'{function}: the body must be a dict with a "type", such as {{"type": "hello"}}',
            f'{function}: o corpo deve ser um dict com "type", como {{"type": "hello"}}',
        )
    return body


def _encode_name(function: str, name: object) -> str:
    if not isinstance(name, str):
        raise Misuse(
            f"{function}: the name must be a str, not {name!r}",
            f"{function}: o nome deve ser uma str, e não {name!r}",
        )
    return quote(name)


if __name__ == "__main__":
    import ordem_host

    ordem_host.main()
