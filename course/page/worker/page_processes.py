"""Lets several programs share the page's one interpreter, as if each were a process.

A program imports its own copy of each module that is not loaded at the start. Python has only one copy of a
few modules that a host changes, so their members are exchanged when another program runs.
"""

from __future__ import annotations

import gc
import sys
from importlib import import_module
from types import ModuleType
from typing import Any

# Most solutions need these, and no host changes them. So all programs use one copy.
COMMON = """abc bisect collections copy dataclasses dis enum functools heapq inspect itertools json math
    pickle pkgutil re runpy signal typing encodings.utf_8_sig"""

# ordem_forbidden.py and ordem_simulated.py change these, and Pyodide has loaded some of them for itself.
PRIVATE = "asyncio concurrent datetime logging multiprocessing pathlib random secrets socket threading uuid"

# Python has only one copy of each of these, so a process keeps their members while another one runs.
EXCHANGED = {name: vars(import_module(name)) for name in ("builtins", "os", "sys", "time", "_thread")}

RECURSION_LIMIT = 1000  # Python's usual one
ALLOCATIONS_PER_COLLECTION = 20_000  # as in ordem_host.py


class Process:
    def __init__(self, folders: list[str]) -> None:
        """`folders` come first in its sys.path."""
        self.modules: dict[str, ModuleType] = {}
        self.members = {name: dict(members) for name, members in _first_members.items()}
        own_sys = self.members["sys"]
        own_sys["path"] = folders + [folder for folder in own_sys["path"] if folder]
        own_sys["path_hooks"] = list(own_sys["path_hooks"])
        own_sys["path_importer_cache"] = dict(own_sys["path_importer_cache"])

    def enter(self) -> None:
        """Makes this the process whose modules Python sees."""
        global _current
        if _current is not self:
            _current._save()
            self._restore()
            _current = self

    def _save(self) -> None:
        """Takes this process's modules out of the interpreter, and copies the exchanged members."""
        self.modules = {name: sys.modules.pop(name) for name in sys.modules.keys() - _common_modules}
        self.members = _copy_members()

    def _restore(self) -> None:
        for module, members in EXCHANGED.items():
            own = self.members[module]
            for name in members.keys() - own.keys():  # clear() would remove builtins that this code needs
                del members[name]
            members.update(own)
        sys.modules.update(self.modules)

    def end(self) -> None:
        if _current is self:
            _idle.enter()
        self.modules.clear()
        self.members.clear()
        sys.setrecursionlimit(RECURSION_LIMIT)


def _copy_members() -> dict[str, dict[str, Any]]:
    return {name: dict(members) for name, members in EXCHANGED.items()}


def _prepare_modules() -> set[str]:
    """Loads the common modules, and unloads the private ones. Returns the names of those that remain."""
    for name in COMMON.split():
        import_module(name)
    for name in [name for name in sys.modules if name.partition(".")[0] in PRIVATE.split()]:
        del sys.modules[name]
    sys.dont_write_bytecode = False  # each host imports the library again
    gc.set_threshold(ALLOCATIONS_PER_COLLECTION)
    gc.freeze()
    return set(sys.modules)


_common_modules = _prepare_modules()
_first_members = _copy_members()
_current = _idle = Process([])
