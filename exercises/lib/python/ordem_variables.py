"""Finds the places outside a node's object that can change: in modules, classes, functions and closures.

All nodes run in one process, so the host gives these places the node's own values before each event.
"""

from __future__ import annotations

from dis import Instruction
from enum import Enum
from types import CellType, FunctionType, ModuleType
from typing import Any, Iterator

import ordem_simulated
import ordem_step as step
from ordem_solution import Program

_MODULES_OF_DATA = {"array", "collections", "functools", "queue", "random", "threading", "_thread", "types"}


class Unset:
    """The value of a variable that the solution has not assigned yet."""


class Variables:
    def __init__(self, program: Program, code: list[Instruction]) -> None:
        self.own_modules = set(program.modules)
        self.owners: list[Any] = list(program.modules.values())  # modules, classes, functions and cells
        self.places: list[tuple[object, str]] = []

        stores = [(before, each) for before, each in zip(code, code[1:]) if each.opname == "STORE_ATTR"]
        self.assigned_globals = {each.argval for each in code if each.opname == "STORE_GLOBAL"}
        self.assigned_cells = {each.argval for each in code if each.opname == "STORE_DEREF"}
        # Of anything but `self`, as in `Raft.count += 1` or `cls.count = 0`.
        self.assigned_attributes = {each.argval for before, each in stores if not _is_self(before)}
        self.created_attributes = [(before.argval, each.argval) for before, each in stores]

        for owner in self.owners:  # grows by what it finds
            if isinstance(owner, FunctionType):
                self.add_closure(owner)
            if not isinstance(owner, CellType):
                self.places += [(owner, name) for name in sorted(self.changing_names(owner))]
                for value in vars(owner).values():
                    self.add_owner(value)
        if any(each.argval == "seed" for each in code):
            self.places.append((ordem_simulated, "chosen_position"))
        self.compares_identities = self.has_identity_test(code)

    def values(self) -> list[Any]:
        return [getattr(owner, name, Unset) for owner, name in self.places]

    def assign(self, values: list[Any]) -> None:
        for (owner, name), value in zip(self.places, values):
            if getattr(owner, name, Unset) is value:
                continue
            if value is Unset:
                delattr(owner, name)
            else:
                setattr(owner, name, value)

    def is_new_owner(self, value: object) -> bool:
        return not any(value is owner for owner in self.owners)

    def add_owner(self, value: Any) -> None:
        if isinstance(value, (staticmethod, classmethod)):
            value = value.__func__
        is_own = isinstance(value, (type, FunctionType)) and value.__module__ in self.own_modules
        if is_own and not isinstance(value, type(Enum)) and self.is_new_owner(value):
            self.owners.append(value)

    def add_closure(self, function: FunctionType) -> None:
        if function.__code__.co_filename not in step.files:
            return
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
            if cell != CellType() and self.is_new_owner(cell):  # the first is false for an empty cell
                value = cell.cell_contents
                self.owners.append(cell)
                self.add_owner(value)
                if self.is_mutable(value) or (name in self.assigned_cells and not _is_code(value)):
                    self.places.append((cell, "cell_contents"))

    def changing_names(self, owner: Any) -> set[str]:
        members = {name: value for name, value in vars(owner).items() if not name.startswith("__")}
        names = {name for name, value in members.items() if self.is_mutable(value)}
        names |= {name for name in self.assigned_attributes & members.keys() if not _is_code(members[name])}
        names |= {name for holder, name in self.created_attributes if holder == owner.__name__}
        if isinstance(owner, ModuleType):
            names |= self.assigned_globals
        elif isinstance(owner, FunctionType):
            names |= {
                name for name in ("__defaults__", "__kwdefaults__") if self.is_mutable(getattr(owner, name))
            }
        return names - {"_field_defaults"}  # a constant of each named tuple

    def is_mutable(self, value: object) -> bool:
        """Whether a value is data that can change. Loggers and similar objects do not count."""
        if isinstance(value, tuple):
            return any(self.is_mutable(item) for item in value)
        if callable(value) and hasattr(value, "__self__"):  # such as itertools.count().__next__
            return self.is_mutable(value.__self__)
        if isinstance(value, Enum) or _is_code(value) or _is_stateless(value):
            return False
        if isinstance(value, (list, dict, set, bytearray, Iterator)) or type(value) is object:
            return True
        return type(value).__module__ in self.own_modules | _MODULES_OF_DATA

    def has_identity_test(self, code: list[Instruction]) -> bool:
        """Whether the code has `role is LEADER` for a string, which is false for a copy of that string."""
        holders = [owner for owner in self.owners if isinstance(owner, (type, ModuleType))]
        strings = {name for owner in holders for name, value in vars(owner).items() if type(value) is str}
        for before, each in zip(code, code[1:]):
            if each.opname == "IS_OP" and isinstance(before.argval, str):
                if before.opname == "LOAD_CONST" or before.argval in strings:
                    return True
        return False


def _is_self(instruction: Instruction) -> bool:
    """Whether an instruction puts `self` on the stack. Python 3.13 loads two variables in one instruction."""
    loaded = instruction.argval[-1] if isinstance(instruction.argval, tuple) else instruction.argval
    return "LOAD_" in instruction.opname and loaded == "self"


def _is_code(value: object) -> bool:
    return isinstance(value, (type, ModuleType)) or hasattr(type(value), "__get__")


def _is_stateless(value: object) -> bool:
    """Streams such as sys.stdout, the simulation's generators, and types such as list[int]."""
    return hasattr(value, "flush") or type(value).__name__ in (
        "Simulated",
        "SystemRandom",
        "GenericAlias",
        "UnionType",
    )
