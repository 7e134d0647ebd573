"""Stops a solution that sleeps, starts a thread, or uses a file or the network.

The lab must be able to repeat a run, so a node may depend only on its events. This explains a mistake at its
line; it is not a sandbox. Python's own modules may still call these functions.
"""

from __future__ import annotations

import builtins
import importlib
import sys
from typing import Any

import ordem_step as step

# For each module: the reason, and the functions that are forbidden for it.
_FORBIDDEN = {
    "builtins": {"input": "input", "file": "open", "exit": "exit quit"},
    "sys": {"exit": "exit"},
    "time": {"sleep": "sleep"},
    "os": {"thread": "fork system", "exit": "_exit"},
    "pathlib": {"file": "Path.open Path.read_text Path.write_text Path.read_bytes Path.write_bytes"},
    "threading": {"thread": "Thread.start", "sleep": "Timer.start Event.wait Condition.wait"},
    "_thread": {"thread": "start_new_thread"},
    "multiprocessing": {"thread": "Process.start Pool"},
    "concurrent": {"thread": "futures.ThreadPoolExecutor.submit futures.ProcessPoolExecutor.submit"},
    "asyncio": {"thread": "run create_task get_event_loop new_event_loop", "sleep": "sleep"},
    "socket": {"network": "socket.__init__ create_connection create_server"},
}

builtins.exit = builtins.quit = sys.exit  # type: ignore[assignment]  # Python lacks them without `site`


def forbid(modules: set[str]) -> None:
    """Makes the forbidden functions of these modules fail when the solution calls them."""
    for name in sorted(modules & _FORBIDDEN.keys()):
        module = importlib.import_module(name)
        if name == "concurrent":
            importlib.import_module("concurrent.futures")
        for reason, functions in _FORBIDDEN.pop(name).items():
            for function in functions.split():
                _guard(module, function, reason)


def _guard(owner: Any, path: str, reason: str) -> None:
    *outer, name = path.split(".")
    for each in outer:
        owner = getattr(owner, each)
    if not hasattr(owner, name):  # os.fork on Windows
        return
    original = getattr(owner, name)

    def guarded(*arguments: Any, **keywords: Any) -> Any:
        caller = sys._getframe(1).f_code.co_filename
        if caller in step.files or caller == "<string>":  # the second is code that a dataclass generated
            raise step.Forbidden(reason)
        return original(*arguments, **keywords)

    setattr(owner, name, guarded)
