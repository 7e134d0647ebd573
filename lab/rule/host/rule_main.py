"""Runs a rule in Python. If the rule fails or hangs, it reports FILE:LINE and the problem.

Usage: rule_main.py check|run RULE FOLDER. RULE is the lab's copy of the file, and FOLDER has the rule's other
modules. `check` only compiles. The variables are those of lab/rule/rule_program.h and rule_failure.h.
"""

from __future__ import annotations

import ast
import builtins
import functools
import importlib.machinery
import io
import json
import os
import signal
import sys
import time
from types import CodeType, ModuleType
from typing import Any, NoReturn

# The course has another module of this name, which the type checker would find.
ordem: Any = importlib.import_module("ordem")

EVENT_SECONDS = 2  # of CPU time; an event takes less than a millisecond
ALARM_SECONDS = int(os.environ.get("ORDEM_RULE_ALARM", 0))
IS_SIMULATED = "ORDEM_RULE_SIMULATED" in os.environ

# The rule's modules live in this package, so that a token.py of the rule does not replace Python's own.
PACKAGE = "_rule"

INIT, TICK = '{"event":"init"', '{"event":"tick"'

MODE, PATH, FOLDER = sys.argv[1:]
NAME = os.path.basename(PATH)
own_files = {NAME}
python_import = builtins.__import__


# ---- Failures ----


def words(english: str, portuguese: str) -> str:
    settings = (os.environ.get(name) for name in ("LC_ALL", "LC_MESSAGES", "LANG"))
    return portuguese if next(filter(None, settings), "").startswith("pt") else english


def fail(file: str, line: int | None, problem: str) -> NoReturn:
    place = f"{os.path.basename(file)}:{line}"
    if path := os.environ.get("ORDEM_RULE_FAILURE"):
        with open(path, "a", encoding="utf-8") as events:
            print(json.dumps({"at": place, "problem": problem}), file=events)
    print(f"{place}: {problem}", file=sys.__stderr__, flush=True)
    os._exit(1)  # a thread of the rule would keep the process alive


def find_remedy(error: BaseException, call: str) -> str:
    """`call` is the library's innermost function, if the error has happened there."""
    if isinstance(error, ordem._NotAnAction):
        return words(
            "a method must not be async, and must yield actions, such as ordem.send(message)",
            "um método não pode ser async, e deve produzir ações com yield, como ordem.send(message)",
        )
    remedies = {
        "run": words(
            "give ordem.run a class whose __init__ has no arguments, and use init(self, node_id, members)",
            "passe a ordem.run uma classe sem argumentos em __init__, e use init(self, node_id, members)",
        ),
        "_answer": words(
            "the node calls init(node_id, members), submit(command), receive(message) and tick(now_ms)",
            "o nó chama init(node_id, members), submit(command), receive(message) e tick(now_ms)",
        ),
        "_action": words(
            "a message holds only strings, finite numbers, booleans, None, lists, tuples and dicts",
            "uma mensagem só contém strings, números finitos, booleanos, None, listas, tuplas e dicts",
        ),
    }
    return remedies.get(call, "") if isinstance(error, (TypeError, ValueError, AttributeError)) else ""


def report(error: BaseException) -> NoReturn:
    """Names the innermost line of the rule's files, or else the method that the library has called."""
    if isinstance(error, SyntaxError):
        fail(error.filename or NAME, error.lineno, f"SyntaxError: {error.msg}")
    file, line, library_call = NAME, 1, ""
    call = error.__traceback__
    while call is not None:
        frame, code = call.tb_frame, call.tb_frame.f_code
        if code.co_filename in own_files:
            file, line, library_call = code.co_filename, call.tb_lineno or code.co_firstlineno, ""
        elif frame.f_globals is vars(ordem):
            library_call = code.co_name
            handler = getattr(frame.f_locals.get("handler"), "__code__", None)
            if handler is not None and handler.co_filename in own_files:
                file, line = handler.co_filename, handler.co_firstlineno
        call = call.tb_next
    parts = type(error).__name__.lstrip("_"), str(error), find_remedy(error, library_call)
    fail(file, line, ": ".join(filter(None, parts)))


# ---- The rule's files ----


def read_source(path: str) -> str:
    """Editors on Windows also save UTF-16 and CP1252."""
    with open(path, "rb") as file:
        data = file.read()
    try:
        return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
    except UnicodeDecodeError:
        return data.decode("cp1252", "replace")


def is_generator(node: ast.AST) -> bool:
    if isinstance(node, (ast.Yield, ast.YieldFrom)):
        return True
    return any(
        is_generator(each) for each in ast.iter_child_nodes(node) if not isinstance(each, ast.FunctionDef)
    )


def imported_actions(node: ast.AST) -> list[str]:
    """Returns the names that an import gives to `send` and `deliver`."""
    actions = "send", "deliver"
    if isinstance(node, ast.Import):
        modules = [each.asname or each.name for each in node.names if each.name == "ordem"]
        return [f"{module}.{action}" for module in modules for action in actions]
    if isinstance(node, ast.ImportFrom) and node.module == "ordem":
        return [each.asname or name for each in node.names for name in actions if each.name in (name, "*")]
    return []


def refuse_lost_actions(tree: ast.Module, name: str) -> None:
    """A call that only makes actions has no effect as a statement. The rule would get a ✗ for a typo."""
    functions = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)]
    defined = {each.name for each in functions}
    generators = defined - {each.name for each in functions if not is_generator(each)}
    keywords = {prefix + each: "yield from" for each in generators for prefix in ("", "self.")}
    for node in ast.walk(tree):
        keywords.update(dict.fromkeys(imported_actions(node), "yield"))
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            callee = ast.unparse(node.value.func)
            if callee in keywords and (keywords[callee] != "yield" or callee not in defined):
                problem = words("this call has no effect: write", "esta chamada não tem efeito: escreva")
                fail(name, node.lineno, f"SyntaxError: {problem} {keywords[callee]} {callee}(…)")


@functools.cache
def compile_file(path: str, name: str) -> CodeType:
    own_files.add(name)
    tree = ast.parse(read_source(path), name)
    if ALARM_SECONDS > 0:  # lab grade gives such a rule the points that it earns
        refuse_lost_actions(tree, name)
    code: CodeType = compile(tree, name, "exec", dont_inherit=True)
    return code


class OwnLoader(importlib.machinery.SourceFileLoader):
    def get_code(self, fullname: str) -> CodeType:
        return compile_file(self.path, self.path)


class OwnFinder:
    @staticmethod
    def find_spec(name: str, path: Any, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        spec = (
            importlib.machinery.PathFinder.find_spec(name, path) if name.startswith(f"{PACKAGE}.") else None
        )
        if spec is not None and isinstance(spec.loader, importlib.machinery.SourceFileLoader):
            spec.loader = OwnLoader(name, spec.loader.path)
        return spec


@functools.cache
def is_own_module(name: str, importer: str) -> bool:
    """As in Python, a folder without __init__.py yields to any other module. A file never means itself."""
    path = os.path.join(FOLDER, name)
    if name in ("ordem", *sys.builtin_module_names) or f"{path}.py" == importer:
        return False
    if os.path.isfile(f"{path}.py") or os.path.isfile(f"{path}/__init__.py"):
        return True
    return os.path.isdir(path) and name not in sys.stdlib_module_names


def import_own_first(
    name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
) -> Any:
    """Replaces __import__. The rule's files find their neighbours first, and other modules do not."""
    importer = globals or {}
    is_rule = importer.get("__name__", "").partition(".")[0] in ("__main__", PACKAGE)
    if is_rule and level == 0 and is_own_module(name.partition(".")[0], importer.get("__file__", "")):
        return python_import(name, {"__package__": PACKAGE}, locals, fromlist, 1)
    return python_import(name, globals, locals, fromlist, level)


def forget_last_life() -> None:
    """A restarted node has no global variables, and its loggers have no handlers."""
    for name in [each for each in sys.modules if each.startswith(f"{PACKAGE}.")]:
        del sys.modules[name]
    sys.modules[PACKAGE] = ModuleType(PACKAGE)
    sys.modules[PACKAGE].__path__ = [FOLDER]
    if logging := sys.modules.get("logging"):
        for logger in logging.root, *logging.root.manager.loggerDict.values():
            getattr(logger, "handlers", []).clear()


# ---- Simulated runs ----


class SimulatedMachine:
    """Gives clocks, sleep and random numbers a repeatable meaning."""

    START_S = 1_767_225_600

    def __init__(self) -> None:
        import random
        import uuid

        importlib.import_module("queue")  # it and `threading` keep the real clock for their timeouts
        self.seed = random.seed
        self.follow(INIT)
        replacements: dict[tuple[ModuleType, str], Any] = {
            (time, "sleep"): lambda seconds: None,
            (time, "time"): self.read_clock,
            (time, "monotonic"): self.read_clock,
            (time, "time_ns"): lambda: int(self.read_clock() * 1e9),
            (uuid, "uuid4"): lambda: uuid.UUID(int=random.getrandbits(128), version=4),
        }
        for (module, name), function in replacements.items():
            setattr(module, name, function)

    def follow(self, event: str) -> None:
        if event.startswith(INIT):
            self.seed(event)
            self.now_ms = 0
            self.ahead_us = sum(event.encode()) % 10  # two nodes never read the same time
        elif event.startswith(TICK):
            self.now_ms = json.loads(event)["now_ms"]

    def read_clock(self) -> float:
        self.ahead_us += 10
        return self.START_S + self.now_ms / 1e3 + self.ahead_us / 1e6


# ---- Events ----


class Restart(BaseException):
    """A further "init" has come, so the rule's file starts again."""


class Events(io.TextIOWrapper):
    """Standard input. The timers run from one event until the rule asks for the next."""

    count = 0  # of the lines in this life of the node
    next_init = ""  # the line that has caused a Restart
    has_ended = False
    is_reserved = False  # only the library may read
    machine: SimulatedMachine | None = None

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        is_library = sys._getframe(1).f_globals is vars(ordem)
        if self.is_reserved and not is_library:
            raise EOFError(
                words("a rule has no keyboard: use submit", "uma regra não tem teclado: use submit")
            )
        set_timers(0, 0)
        line, self.next_init = self.next_init or super().readline(size), ""
        set_timers(EVENT_SECONDS, ALARM_SECONDS)
        if is_library and self.count > 0 and line.startswith(INIT):
            self.count, self.next_init = 0, line
            raise Restart
        if self.machine is not None:
            self.machine.follow(line)
        self.count += 1
        self.has_ended = line == ""
        return line


def set_timers(cpu_seconds: int, seconds: int) -> None:
    if ALARM_SECONDS > 0:  # lab grade has its own limits
        signal.setitimer(signal.ITIMER_PROF, cpu_seconds)
        signal.alarm(seconds)


def on_timer(*_: object) -> None:
    raise TimeoutError(words("the rule does not return", "a regra não retorna"))


def run_life(code: CodeType, events: Events) -> bool:
    """Runs the rule's file from its first line. Returns True if the node restarts."""
    forget_last_life()
    if events.machine is not None:
        events.machine.follow(INIT)
    module = sys.modules["__main__"] = ModuleType("__main__")
    module.__file__ = sys.argv[0]
    try:
        exec(code, vars(module))
    except BrokenPipeError:
        os._exit(0)  # the node has ended
    except BaseException as error:
        if not events.next_init and not events.has_ended:
            report(error)
    if not events.next_init and events.count == 0:
        problem = words("the file must end with", "o arquivo deve terminar com")
        fail(NAME, len(read_source(PATH).splitlines()), f"{problem} ordem.run(YourRule)")
    return events.next_init != ""


def main() -> None:
    try:
        code = compile_file(PATH, NAME)
    except (SyntaxError, ValueError) as error:
        report(error)
    if MODE == "check":
        return

    sys.stdin = events = Events(sys.stdin.buffer, encoding="utf-8")
    events.is_reserved = "ordem" in code.co_names  # without the library, a file answers the events itself
    if events.is_reserved:
        ordem._take_stdout()
    if IS_SIMULATED:
        events.machine = SimulatedMachine()
    sys.argv = [os.path.join(FOLDER, NAME)]
    sys.path.append(FOLDER)  # for importlib
    sys.meta_path.insert(0, OwnFinder)
    builtins.__import__ = import_own_first
    signal.signal(signal.SIGPROF, on_timer)
    signal.signal(signal.SIGALRM, on_timer)
    set_timers(EVENT_SECONDS, 3 * ALARM_SECONDS)  # the node waits longer for the first answer
    while run_life(code, events):
        pass


main()
