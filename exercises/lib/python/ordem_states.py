"""Keeps the state of each node between its events, and numbers the states.

A node's state is its object and its own values of the solution's variables. After each event it is pickled.
Equal pickles get equal numbers, so the lab can return to a state without repeating the events that led to it.
A state that cannot be pickled, such as one with a generator, gets no number.

Nodes usually share one run of the files' top level. If that reads the clock or draws a random number, they
share it only for the same time and seed. If its variables cannot be copied, each start runs it anew.
"""

from __future__ import annotations

import pickle
from typing import Any

import ordem_pickles
import ordem_simulated
import ordem_step as step
from ordem import Node
from ordem_solution import Program, Solution
from ordem_variables import Variables

_MOST_BYTES = 60 << 20  # of all numbered states; later states get no number
_OVERHEAD_BYTES = 200  # of a numbered state, besides its pickle
_LARGEST_PICKLE = 16 << 10  # copying a larger state for each event costs more than its number saves
_MOST_PROGRAMS = 200  # that are kept for later starts
_NEW_SET, _NEW_FROZENSET = pickle.EMPTY_SET + pickle.MEMOIZE, pickle.FROZENSET + pickle.MEMOIZE


class Shared:
    """A program that several nodes run."""

    def __init__(self, program: Program, solution: Solution) -> None:
        self.program = program
        self.variables = Variables(program, solution.instructions)
        self.class_name = program.node_class.__name__.encode()
        self.has_plain_states = not any("__slots__" in vars(each) for each in program.node_class.__mro__)
        ordem_pickles.share(self.variables.owners)
        values = None if self.variables.compares_identities else ordem_pickles.dumps(self.variables.values())
        self.first_values = values if values and ordem_pickles.can_load(values) else None
        classes = [owner for owner in self.variables.owners if isinstance(owner, type)]
        self.untested = {each.__name__.encode() for each in classes if not issubclass(each, Node)}

    def pickle(self, node: Node, values: list[Any]) -> tuple[tuple[str, ...] | None, bytes | None]:
        """The names of the node's fields and the pickle of their values; or None and the whole node's."""
        if self.has_plain_states:  # the fast way
            fields = node.__dict__
            try:
                pickled = pickle.dumps((values, *fields.values()), pickle.HIGHEST_PROTOCOL)
                if self.class_name not in pickled:  # no field leads back to the node
                    return tuple(fields), pickled
            except Exception:
                pass
            self.has_plain_states = False
        return None, ordem_pickles.dumps((values, node))

    def can_keep(self, pickled: bytes) -> bool:
        """Loads a pickle on trial if it is the first with one of the solution's classes."""
        if len(pickled) > _LARGEST_PICKLE:
            return False
        new = self.untested and {name for name in self.untested if name in pickled}
        if new and not ordem_pickles.can_load(pickled):
            return False
        self.untested -= new
        return True


class Copy:
    """A node that the lab can give an event. The lab keeps several for each name, in different states."""

    __slots__ = ("program", "shared", "cluster", "node", "values", "number", "can_pickle")

    node: Node
    values: list[Any]  # of the variables; of `random.seed` alone, if the program is not shared

    def __init__(self, program: Program, shared: Shared | None, cluster: tuple[str, ...]) -> None:
        self.program, self.shared, self.cluster = program, shared, cluster
        self.number = 0  # the next event must begin with a fresh copy of this state
        self.can_pickle = shared is not None and shared.first_values is not None


class States:
    def __init__(self, solution: Solution) -> None:
        self.solution = solution
        self.programs: dict[tuple[int | None, int | None], Shared] = {}  # by the time and the seed
        self.used: set[str] = set()  # the marks of the top level
        self.can_share = True
        self.copies: dict[int | str, Copy] = {}
        self.numbers: dict[Any, int] = {}
        self.states: list[Any] = [None]  # by number: the program, the cluster, the fields' names, the pickle
        self.tuples: dict[Any, Any] = {}  # so that equal clusters and names are stored once
        self.size = 0

    def start(self, key: int | str, nodes: list[str]) -> Copy:
        """Returns a copy without a node, and gives the variables their first values."""
        self.copies.pop(key, None)
        shared = self.programs.get(self.program_key())
        if shared:
            program = shared.program
            self.solution.change_to(program)
        else:
            program = self.solution.load()
            step.actions.clear()  # only some starts would have the prints of the files' top level
            shared = self.share(program)
        if shared and shared.first_values:
            shared.variables.assign(pickle.loads(shared.first_values))
        step.marks.clear()
        step.marks.update(program.marks)
        step.cluster = self.tuples.setdefault(tuple(nodes), tuple(nodes))
        copy = self.copies[key] = Copy(program, shared, step.cluster)
        return copy

    def program_key(self) -> tuple[int | None, int | None]:
        now = step.event.get("now", 0) if step.CLOCK_MARK in self.used else None
        return now, step.event.get("seed", 0) if step.RANDOM_MARK in self.used else None

    def share(self, program: Program) -> Shared | None:
        self.used.update(program.marks)
        if not self.can_share or len(self.programs) == _MOST_PROGRAMS:
            return None
        shared = Shared(program, self.solution)
        self.can_share = shared.first_values is not None or not shared.variables.places
        if not self.can_share:
            return None
        self.programs[self.program_key()] = shared
        return shared

    def resume(self, key: int | str, number: int | None) -> Copy:
        """Returns a copy in the numbered state, or else as its last event left it."""
        number = number or self.copies[key].number
        copy = self.restore(key, number) if number else self.copies[key]
        if copy.program is not self.solution.program:
            self.solution.change_to(copy.program)
        if copy.shared is None:
            (ordem_simulated.chosen_position,) = copy.values
        elif copy.values:
            copy.shared.variables.assign(copy.values)
        step.cluster = copy.cluster
        return copy

    def restore(self, key: int | str, number: int) -> Copy:
        shared, cluster, names, pickled = self.states[number]
        copy = self.copies[key] = Copy(shared.program, shared, cluster)
        if copy.program is not self.solution.program:  # pickle finds classes in sys.modules
            self.solution.change_to(copy.program)
        if names is None:
            copy.values, copy.node = pickle.loads(pickled)
        else:
            copy.values, *fields = pickle.loads(pickled)
            copy.node = object.__new__(copy.program.node_class)
            copy.node.__dict__.update(zip(names, fields))
        step.marks.clear()  # the copy of a random.Random() has drawn a seed
        return copy

    def suspend(self, copy: Copy) -> int:
        """Keeps a node's state after an event. Returns its number, or 0."""
        shared = copy.shared
        if shared is None:
            copy.values = [ordem_simulated.chosen_position]
            return 0
        copy.values = shared.variables.values() if shared.variables.places else []
        if not copy.can_pickle:
            return 0
        names, pickled = shared.pickle(copy.node, copy.values)
        if pickled is None or not shared.can_keep(pickled):
            copy.can_pickle = False
            return 0
        state = shared, copy.cluster, self.tuples.setdefault(names, names), pickled
        number = self.numbers.get(state, 0)
        if not number and self.size < _MOST_BYTES:
            number = self.numbers[state] = len(self.states)
            self.states.append(state)
            self.size += len(pickled) + _OVERHEAD_BYTES
        if (_NEW_SET in pickled or _NEW_FROZENSET in pickled) and not _rebuilds_sets(copy.node, pickled):
            copy.number = number
        return number


def _rebuilds_sets(node: Node, pickled: bytes) -> bool:
    """Builds the node's sets anew, as unpickling does. Returns False if some sets are nested.

    The copy of a set may have another order, but a node must do the same however the lab reached its state.
    """
    sets = {id(value): value for value in node.__dict__.values() if type(value) is set}
    if len(sets) != pickled.count(_NEW_SET) or _NEW_FROZENSET in pickled:
        return False
    for each in sets.values():
        items = tuple(each)
        each.clear()
        each.update(items)
    return True
