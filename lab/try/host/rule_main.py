"""Runs a rule in Python. If the rule fails or hangs, it reports FILE:LINE and the problem.

Usage: rule_main.py check|run RULE FOLDER. RULE is the lab's copy of the file, and FOLDER has the rule's other
modules. `check` only compiles. The variables are those of rule_program.h, rule_failure.h and rule_watch.h.
"""

from __future__ import annotations

import _thread
import ast
import builtins
import functools
import io
import json
import os
import select
import signal
import sys
import time
from importlib.machinery import FrozenImporter, ModuleSpec, PathFinder, SourceFileLoader
from types import CodeType, FrameType, ModuleType
from typing import Any, NoReturn

import _posixsubprocess

EVENT_SECONDS = 2  # of CPU time; an event takes less than a millisecond
ALARM_SECONDS = int(os.environ.get("ORDEM_RULE_ALARM", 0))
IS_SIMULATED = "ORDEM_RULE_SIMULATED" in os.environ
WATCH_PATH = os.environ.get("ORDEM_RULE_WATCH", "")
THREADS_MAX = 256 if ALARM_SECONDS > 0 else 16  # left by earlier incarnations; lab grade allows few
EXIT_RENEW = 75  # RULE_PROGRAM_RENEW
STDOUT_NAMES = 1, "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"

# A token.py of the rule lives in this package, so that Python's modules still get their own token.py.
PACKAGE = "_rule"

INIT, TICK = b'{"event":"init"', b'{"event":"tick","now_ms":'

MODE, PATH, FOLDER = sys.argv[1:]
NAME = os.path.basename(PATH)
PYTHON_PATH = list(sys.path)
MAIN_THREAD = _thread.get_ident()
ANSWERS = os.dup(1)
own_files = {NAME}
own_modules = {"__main__"}
python_import, python_input = builtins.__import__, builtins.input
python_open, python_write = open, os.write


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


def is_library(path: str) -> bool:
    """True for the lab's ordem.py, and for the user's copy of any version."""
    return path.endswith("/ordem.py")


def find_own_line(frame: FrameType | None) -> tuple[str, int]:
    """Returns the file and the line of the rule's innermost call."""
    while frame is not None and frame.f_code.co_filename not in own_files:
        frame = frame.f_back
    return (NAME, 1) if frame is None else (os.path.basename(frame.f_code.co_filename), frame.f_lineno)


def find_remedy(error: BaseException, call: str) -> str:
    """`call` is the library's innermost function, if the error has happened there."""
    if type(error).__name__ == "_NotAnAction":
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
        elif is_library(code.co_filename):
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


class OwnLoader(SourceFileLoader):
    def get_code(self, fullname: str) -> CodeType:
        return compile_file(self.path, self.path)


class LibraryLoader(SourceFileLoader):
    """Runs the user's copy of the library only once, because it keeps the channel for the answers."""

    loaded: dict[str, ModuleType] = {}

    def exec_module(self, module: ModuleType) -> None:
        if self.path not in self.loaded:
            super().exec_module(module)
            self.loaded[self.path] = module
        vars(module).update(vars(self.loaded[self.path]))


class OwnFinder:
    """Python's own search. It notes which modules lie beside the rule."""

    @staticmethod
    def find_spec(name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path)
        if spec is None:
            return None
        beside = os.path.join(FOLDER, *name.removeprefix(f"{PACKAGE}.").split("."))
        places = spec.submodule_search_locations or [str(spec.origin).removesuffix(".py")]
        if any(os.path.abspath(place) == beside for place in places):
            own_modules.add(name)
            if isinstance(spec.loader, SourceFileLoader):
                loader = LibraryLoader if is_library(spec.loader.path) else OwnLoader
                spec.loader = loader(name, spec.loader.path)
        return spec


@functools.cache
def hides_other_module(name: str, importer: str) -> bool:
    """True if python3 would prefer the rule's neighbour to an installed module. A file never means itself."""
    if name in ("ordem", *sys.builtin_module_names) or FrozenImporter.find_spec(name) is not None:
        return False
    own = PathFinder.find_spec(name, [FOLDER])
    if own is None or own.origin in (None, importer):
        return False
    return PathFinder.find_spec(name, PYTHON_PATH) is not None


def import_own_first(
    name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
) -> Any:
    """Replaces __import__. The rule's files find their neighbours first, and other modules do not."""
    importer = globals or {}
    is_rule = importer.get("__name__") in own_modules
    if is_rule and level == 0 and hides_other_module(name.partition(".")[0], importer.get("__file__", "")):
        return python_import(name, {"__package__": PACKAGE}, locals, fromlist, 1)
    return python_import(name, globals, locals, fromlist, level)


def forget_last_incarnation() -> None:
    """A restarted node has no global variables, and its loggers have no handlers."""
    for name in own_modules:
        sys.modules.pop(name, None)
    sys.path[:] = dict.fromkeys(sys.path)  # the rule may add a folder in each incarnation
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

        python_import("queue")  # it and `threading` keep the real clock for their timeouts
        self.random = random
        self.entropy = random.Random()  # of the operating system; the rule's own seed does not affect it
        seed, self.real_sleep = random.Random.seed, time.sleep

        def seed_repeatably(generator: Any, a: Any = None, version: int = 2) -> None:
            seed(generator, self.entropy.getrandbits(64) if a is None else a, version)

        replacements: dict[tuple[object, str], Any] = {
            (time, "sleep"): self.sleep,
            (time, "time"): self.read_clock,
            (time, "monotonic"): self.read_clock,
            (time, "time_ns"): lambda: int(self.read_clock() * 1e9),
            (random.Random, "seed"): seed_repeatably,
            (random, "seed"): functools.partial(seed_repeatably, vars(random)["_inst"]),
            (random, "_urandom"): self.entropy.randbytes,  # for `secrets`
            (os, "urandom"): self.entropy.randbytes,  # for uuid4
        }
        for (module, name), function in replacements.items():
            setattr(module, name, function)

    def boot(self, init: bytes) -> None:
        """The event names the node, so the nodes differ from the first line of the file."""
        self.entropy.seed(b"entropy" + init)
        self.random.seed(init)
        self.now_ms = 0
        self.ahead_us = sum(init) % 10  # two nodes never read the same time
        self.at_first_init: tuple[Any, Any, int] | None = None

    def rewind(self) -> None:
        """For a file with its own loop, which runs only once: each "init" finds the same machine."""
        if self.at_first_init is None:
            self.at_first_init = self.entropy.getstate(), self.random.getstate(), self.ahead_us
        entropy, numbers, self.ahead_us = self.at_first_init
        self.entropy.setstate(entropy)
        self.random.setstate(numbers)
        self.now_ms = 0

    def sleep(self, seconds: float) -> None:
        if _thread.get_ident() != MAIN_THREAD:
            self.real_sleep(seconds)

    def read_clock(self) -> float:
        if _thread.get_ident() == MAIN_THREAD:
            self.ahead_us += 10
        return self.START_S + self.now_ms / 1e3 + self.ahead_us / 1e6


REAL_CLOCKS = """datetime.now datetime.utcnow perf_counter perf_counter_ns monotonic_ns process_time
    process_time_ns thread_time clock_gettime clock_gettime_ns localtime gmtime strftime ctime""".split()


def watch_call(frame: FrameType, event: str, function: Any) -> None:
    """A profiler that notes what the machine does not simulate."""
    name = function.__qualname__ if event == "c_call" else ""
    if name in ("start_new_thread", "start_joinable_thread"):
        note_unsimulated("thread", "%s:%d" % find_own_line(frame))
    elif name in REAL_CLOCKS and frame.f_code.co_filename in own_files:
        note_unsimulated(name, "%s:%d" % find_own_line(frame))


def note_unsimulated(what: str, place: str) -> None:
    if os.path.exists(WATCH_PATH):
        with open(WATCH_PATH, "a", encoding="utf-8") as notes:
            print(what, place, file=notes)


def watch_if_asked() -> None:
    if os.path.exists(WATCH_PATH):
        sys.setprofile(watch_call)
    elif sys.getprofile() is watch_call:
        sys.setprofile(None)


# ---- Events ----


class Restart(BaseException):
    """A further "init" has come, so the rule's file starts again."""


def put_back_init() -> None:
    """Makes the node repeat the event, so that the rule can read it in any way."""
    os.write(ANSWERS, b"again\n")


def refuse_keyboard(file: str, line: int) -> NoReturn:
    fail(file, line, words("a rule has no keyboard: use submit", "uma regra não tem teclado: use submit"))


def input_without_prompt(prompt: object = "", /) -> str:
    """Replaces input. Without a prompt, a file may read its events with it."""
    if prompt:
        refuse_keyboard(*find_own_line(sys._getframe(1)))
    return python_input()


class Events(io.FileIO):
    """Standard input for one incarnation. The timers run from an event until the rule asks for the next.

    The first reader gets the events: either the library, or a loop of the file itself.
    """

    has_begun = False  # the rule has asked for an event
    own_loop: tuple[str, int] | None = None  # the line that has asked, unless it was the library
    next_init = b""  # the line that has caused a Restart
    has_ended = False
    is_inside_line = False

    def readinto(self, buffer: Any, /) -> int:
        reader = sys._getframe(1)
        by_library = is_library(reader.f_code.co_filename)
        is_first = not self.has_begun or self.next_init != b""  # the file may have caught the Restart
        if is_first:
            self.has_begun = True
            self.own_loop = None if by_library else find_own_line(reader)
        elif by_library != (self.own_loop is None):
            refuse_keyboard(*(self.own_loop or find_own_line(reader)))

        set_timers(0, 0)
        data = os.read(0, len(buffer))
        set_timers(EVENT_SECONDS, ALARM_SECONDS)
        self.next_init, self.has_ended = b"", data == b""
        if not self.is_inside_line:
            self.follow(data, may_restart=by_library and not is_first)
        self.is_inside_line = not data.endswith(b"\n")
        buffer[: len(data)] = data
        return len(data)

    def follow(self, event: bytes, may_restart: bool) -> None:
        if event.startswith(TICK) and machine is not None:
            machine.now_ms = int(event[len(TICK) :].rstrip(b"}\n"))
        if not event.startswith(INIT):
            return
        is_own_loop = self.own_loop is not None or _thread.get_ident() != MAIN_THREAD
        if may_restart and not is_own_loop:
            self.next_init = event
            put_back_init()
            raise Restart
        if is_own_loop and machine is not None:
            machine.rewind()
            watch_if_asked()
            if _thread._count() > 0:
                note_unsimulated("thread", NAME)


def write_descriptor(descriptor: int, data: Any, /) -> int:
    """Replaces os.write. What the rule prints before it takes an event is not an answer."""
    if descriptor != 1 or events.has_begun:
        return python_write(descriptor, data)
    if select.select([0], [], [], 0)[0]:
        return python_write(2, data)
    events.has_begun = True  # it reads without sys.stdin
    set_timers(0, 0)
    return python_write(1, data)


class Output(io.FileIO):
    """Standard output."""

    def write(self, data: Any, /) -> int:
        return write_descriptor(1, data)


def open_file(file: Any, mode: str = "r", *arguments: Any, **options: Any) -> Any:
    """Replaces open. Standard output stays an Output, whichever name the rule opens it by."""
    name = os.fspath(file) if isinstance(file, os.PathLike) else file
    if name not in STDOUT_NAMES:
        return python_open(file, mode, *arguments, **options)
    output = Output(1, "w", closefd=False)
    if "b" in mode:
        return output
    return io.TextIOWrapper(io.BufferedWriter(output), "utf-8", line_buffering=True)


def start_child(start: Any, *arguments: Any, **options: Any) -> Any:
    """What a child process prints, as for os.system("clear"), is not an answer."""
    stdout = os.dup(1)
    os.dup2(2, 1)
    try:
        return start(*arguments, **options)
    finally:
        os.dup2(stdout, 1)
        os.close(stdout)


def set_timers(cpu_seconds: int, seconds: int) -> None:
    if ALARM_SECONDS > 0:  # lab grade has its own limits
        signal.setitimer(signal.ITIMER_PROF, cpu_seconds)
        signal.alarm(seconds)


def on_timer(*_: object) -> None:
    raise TimeoutError(words("the rule does not return", "a regra não retorna"))


def open_streams() -> None:
    global events
    events = Events(0, closefd=False)
    stdin = io.TextIOWrapper(io.BufferedReader(events), "utf-8")
    stdout = open_file(1, "w")
    vars(sys).update(stdin=stdin, __stdin__=stdin, stdout=stdout, __stdout__=stdout)


def run_incarnation(code: CodeType, init: bytes) -> bytes:
    """Runs the rule's file from its first line. Returns the next "init" if the node restarts."""
    select.select([0], [], [])  # Output expects the first event there
    forget_last_incarnation()
    open_streams()
    if machine is not None:
        machine.boot(init)
        watch_if_asked()
    module = sys.modules["__main__"] = ModuleType("__main__")
    module.__file__ = sys.argv[0]
    try:
        exec(code, vars(module))
    except BrokenPipeError:
        os._exit(0)  # the node has ended
    except BaseException as error:
        if not events.next_init and not events.has_ended:
            report(error)
    if not events.has_begun and not has_living_thread():
        problem = words("the file must end with", "o arquivo deve terminar com")
        fail(NAME, len(read_source(PATH).splitlines()), f"{problem} ordem.run(YourRule)")
    return events.next_init


def has_living_thread() -> bool:
    """True if a thread outlives the file's last line. It may read the events."""
    import threading

    return sum(not thread.daemon for thread in threading.enumerate()) > 1


def main() -> None:
    try:
        code = compile_file(PATH, NAME)
    except (SyntaxError, ValueError) as error:
        report(error)
    if MODE == "check":
        return

    sys.argv = [os.path.join(FOLDER, NAME)]
    sys.path.append(FOLDER)
    sys.meta_path.insert(sys.meta_path.index(PathFinder), OwnFinder)
    vars(builtins).update(__import__=import_own_first, input=input_without_prompt)
    for module in builtins, io:
        vars(module).update(open=functools.partial(open_file))  # as a class's attribute, it gets no self
    vars(os).update(write=write_descriptor)
    for module, name in (os, "system"), (os, "posix_spawn"), (_posixsubprocess, "fork_exec"):
        setattr(module, name, functools.partial(start_child, getattr(module, name)))
    signal.signal(signal.SIGPROF, on_timer)
    signal.signal(signal.SIGALRM, on_timer)
    init = b""
    if machine is not None:
        init = sys.stdin.buffer.readline()
        put_back_init()
    set_timers(EVENT_SECONDS, 3 * ALARM_SECONDS)  # the node waits longer for the first answer
    while init := run_incarnation(code, init):
        if _thread._count() > THREADS_MAX:
            os._exit(EXIT_RENEW)


events: Events
machine = SimulatedMachine() if IS_SIMULATED else None
main()
