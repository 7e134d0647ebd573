"""A pickler for what pickle itself refuses in a node's state: lambdas, closures, locks and counters."""

from __future__ import annotations

import _thread
import io
import itertools
import pickle
from types import CellType, CodeType, FunctionType, ModuleType
from typing import Any, Iterable

import ordem_step as step

_RLock = _thread.RLock  # type: ignore[attr-defined]

_shared: dict[int, Any] = {}  # by id: the objects that all copies of a state have in common


def share(objects: Iterable[object]) -> None:
    """Makes pickles refer to these functions, classes and cells, instead of copying them."""
    _shared.update((id(each), each) for each in objects)


def dumps(value: object) -> bytes | None:
    """Returns None for a value that cannot be pickled."""
    file = io.BytesIO()
    try:
        _Pickler(file, pickle.HIGHEST_PROTOCOL).dump(value)
    except Exception:
        return None
    return file.getvalue()


def can_load(pickled: bytes) -> bool:
    """Some objects can be pickled but not unpickled, such as frozen ones with __slots__."""
    marks = dict(step.marks)
    try:
        pickle.loads(pickled)
    except Exception:
        return False
    finally:
        step.marks.clear()  # the copy of a random.Random() draws a seed
        step.marks.update(marks)
    return True


class _Pickler(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is CodeType or kind is ModuleType:
            share([value])
        if id(value) in _shared:
            return _find_shared, (id(value), isinstance(value, type) and value.__name__)
        if kind is FunctionType and value.__code__.co_filename in step.files:
            share([value.__globals__])
            parts = value.__code__, id(value.__globals__), value.__closure__
            rest = value.__defaults__, value.__kwdefaults__, vars(value)
            return _make_function, parts, rest, None, None, _fill_function
        if kind is CellType:  # filled later, because its content may lead back to it
            return _make_cell, (), (value.cell_contents,), None, None, _fill_cell
        if kind is itertools.count:
            return _make_count, (repr(value),)
        if kind is _thread.LockType:
            return _make_lock, (value.locked(),)
        if kind is _RLock and not value._is_owned():
            return _RLock, ()
        return NotImplemented


def _find_shared(identity: int, _name: object) -> Any:
    """The name shows which classes a pickle has."""
    return _shared[identity]


def _make_function(code: CodeType, module_identity: int, closure: Any) -> FunctionType:
    return FunctionType(code, _shared[module_identity], closure=closure)


def _fill_function(function: FunctionType, rest: Any) -> None:
    function.__defaults__, function.__kwdefaults__, function.__dict__ = rest


def _make_cell() -> CellType:
    return CellType()


def _fill_cell(cell: CellType, contents: tuple[object]) -> None:
    (cell.cell_contents,) = contents


def _make_count(text: str) -> Any:
    """Since Python 3.14, only its text tells the state of a counter: "count(3, 2)"."""
    numbers = text.removeprefix("count(").removesuffix(")").split(", ")
    return itertools.count(*(int(each) if each.lstrip("-").isdigit() else float(each) for each in numbers))


def _make_lock(is_locked: bool) -> Any:
    lock = _thread.allocate_lock()
    if is_locked:
        lock.acquire()
    return lock
