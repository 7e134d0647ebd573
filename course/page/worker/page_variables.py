"""Shows the variables of a node in Python, and finds its handlers."""

from __future__ import annotations

import inspect
from collections import deque
from types import ModuleType
from typing import Any

LIBRARY_FIELDS = {"id", "nodes", "others", "restarted", "_disk"}
MOST_CHARACTERS = 2000
MOST_ITEMS = 200
MOST_DEPTH = 6


def list_variables(copy: Any) -> list[tuple[str, str]]:
    """The fields of a host's copy of a node, and then its global and static variables."""
    variables = {name: value for name, value in _fields(copy.node).items() if name not in LIBRARY_FIELDS}
    if variables.get("given") == {}:
        del variables["given"]
    for owner, name in copy.shared.variables.places if copy.shared else ():
        if isinstance(owner, type) and name in vars(owner):
            variables[f"{owner.__name__}.{name}"] = vars(owner)[name]
        elif owner in copy.program.modules.values() and name in vars(owner):
            variables[f"global {name}"] = vars(owner)[name]
    return [(name, _show_safely(value)) for name, value in variables.items()]


def find_handler(node: object, event: str, files: dict[str, str]) -> dict[str, Any] | None:
    """The lines of the method for a kind of event; None if it is not in one of the solution's files."""
    for name in (f"on_{event}", "__init__") if event == "start" else (f"on_{event}",):
        code = getattr(inspect.unwrap(getattr(type(node), name)), "__code__", None)
        if code and code.co_filename in files:
            last = max(line or 0 for _, line, _, _ in code.co_positions())
            return {"file": files[code.co_filename], "first": code.co_firstlineno, "last": last}
    return None


def _fields(value: object) -> dict[str, Any]:
    members = [pair for kind in type(value).__mro__ for pair in vars(kind).items()]
    slots = [name for name, member in members if inspect.ismemberdescriptor(member)]
    return {name: getattr(value, name) for name in slots if hasattr(value, name)} | getattr(
        value, "__dict__", {}
    )


def _show_safely(value: object) -> str:
    try:
        text = _show(value, ())
    except BaseException as error:  # of the solution's own __repr__
        text = f"<{type(value).__name__}: {type(error).__name__}>"
    return text if len(text) <= MOST_CHARACTERS else text[:MOST_CHARACTERS] + "…"


def _show(value: Any, outer: tuple[object, ...]) -> str:
    """As repr, but sets are sorted, and an object shows its fields instead of its address."""
    kind: Any = type(value)
    if any(value is each for each in outer) or len(outer) > MOST_DEPTH:
        return "…"

    def show(item: object) -> str:
        return _show(item, (*outer, value))

    def join(texts: list[str]) -> str:
        return ", ".join(texts[:MOST_ITEMS] + ["…"] * (len(texts) > MOST_ITEMS))

    if isinstance(value, dict):
        return f"{{{join([f'{show(key)}: {show(item)}' for key, item in value.items()])}}}"
    if isinstance(value, (set, frozenset)) and value:
        return f"{{{join(sorted(show(item) for item in value))}}}"
    if isinstance(value, (list, deque)):
        return f"[{join([show(item) for item in value])}]"
    if kind is tuple:
        return f"({join([show(item) for item in value])}{',' if len(value) == 1 else ''})"
    if inspect.isroutine(value) or isinstance(value, ModuleType):
        return f"<{value.__name__}>"
    if hasattr(value, "_disk") and hasattr(value, "id"):  # a helper's reference to its node
        return f"<{value.id}>"
    if kind.__repr__ is object.__repr__:
        return f"{kind.__name__}({join([f'{name}={show(item)}' for name, item in _fields(value).items()])})"
    return repr(value)
