"""Tuples that have travelled. A solution may use one as a tuple, or as the list that JSON makes of it."""

from __future__ import annotations

from typing import Any, Callable

Operation = Callable[[Any, Any], Any]

_COMPARISONS = ("__eq__", "__ne__", "__lt__", "__le__", "__gt__", "__ge__")


def _like_list(operation: Operation) -> Operation:
    return lambda self, other: operation(self, list(other) if isinstance(other, tuple) else other)


class Tuple(list[Any]):
    """A list that also compares and hashes as a tuple."""

    __slots__ = ()
    __eq__, __ne__ = _like_list(list.__eq__), _like_list(list.__ne__)
    __lt__, __le__ = _like_list(list.__lt__), _like_list(list.__le__)
    __gt__, __ge__ = _like_list(list.__gt__), _like_list(list.__ge__)

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(self))

    def __repr__(self) -> str:
        return repr(tuple(self))

    def __getitem__(self, index: Any) -> Any:
        item = list.__getitem__(self, index)
        return Tuple(item) if type(index) is slice else item

    def __add__(self, other: Any) -> Any:
        return Tuple([*self, *other]) if isinstance(other, (tuple, Tuple)) else list.__add__(self, other)

    def __radd__(self, other: Any) -> Any:
        return Tuple([*other, *self]) if isinstance(other, tuple) else NotImplemented


def _like_tuple(operation: Operation) -> Operation:
    return lambda self, other: operation(self, tuple(other) if isinstance(other, list) else other)


_WITH_LISTS: dict[str, Operation] = {name: _like_tuple(getattr(tuple, name)) for name in _COMPARISONS}
_WITH_LISTS["__add__"] = lambda self, other: [*self, *other] if type(other) is list else (*self, *other)
_WITH_LISTS["__radd__"] = lambda self, other: [*other, *self] if type(other) is list else NotImplemented


def let_mix_with_lists(named_tuple: type) -> None:
    """A named tuple must arrive with its own class, so that class gets the operations that it lacks."""
    for name, operation in _WITH_LISTS.items():
        if getattr(named_tuple, name, None) is getattr(tuple, name, None):
            setattr(named_tuple, name, operation)
