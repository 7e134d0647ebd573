"""Gives Python's modules the simulation's clock and random numbers, and each node its own logging."""

from __future__ import annotations

import io
import os
import sys
from importlib import import_module
from typing import Any, Callable

import ordem_step as step

chosen_position: int | None = None  # in the stream that random.seed(n) has chosen; a variable of the node


def simulate(modules: set[str]) -> None:
    """Changes the modules that a file imports. The others are not loaded, which saves time."""
    if modules & {"secrets", "uuid"}:
        modules = modules | {"random"}
    marks = dict(step.marks)
    for name in [name for name in _CHANGES if name in modules or name in ("time", "os")]:
        _CHANGES.pop(name)()
    step.marks.clear()  # a module may read the clock when it is loaded
    step.marks.update(marks)


def _seconds(*_clock: int) -> float:
    return step.now_ms() / 1000


def _nanoseconds(*_clock: int) -> int:
    return step.now_ms() * 1_000_000


def _change_time() -> None:
    time: Any = import_module("time")
    for name in ("time", "monotonic", "perf_counter", "process_time", "thread_time", "clock_gettime"):
        setattr(time, name, _seconds)
        setattr(time, f"{name}_ns", _nanoseconds)

    def at_default_time(convert: Callable[[float], Any]) -> Callable[..., Any]:
        return lambda seconds=None: convert(_seconds() if seconds is None else seconds)

    for name in ("localtime", "gmtime", "ctime"):
        setattr(time, name, at_default_time(getattr(time, name)))
    strftime, asctime = time.strftime, time.asctime
    time.strftime = lambda form, moment=None: strftime(form, moment or time.localtime())
    time.asctime = lambda moment=None: asctime(moment or time.localtime())


def _change_datetime() -> None:
    module: Any = import_module("datetime")

    class Compatible(type):
        """datetime.min and others keep the original class."""

        def __instancecheck__(cls, value: object) -> bool:
            return isinstance(value, original) if cls is datetime else super().__instancecheck__(value)

    original = module.datetime  # it is written in C, and cannot be changed

    class datetime(original, metaclass=Compatible):  # type: ignore[misc,valid-type]
        __module__, __qualname__, __slots__ = "datetime", "datetime", ()

        @classmethod
        def now(cls, tz: Any = None) -> Any:
            return cls.fromtimestamp(_seconds(), tz)

        @classmethod
        def utcnow(cls) -> Any:
            return cls.now(module.timezone.utc).replace(tzinfo=None)

    module.datetime = datetime


def _bits(count: int, draw: Callable[[], int]) -> int:
    bits = 0
    for _ in range(0, count, 64):
        bits = bits << 64 | draw()
    return bits >> (-count % 64)


def _change_os() -> None:
    os.urandom = lambda size: _bits(8 * size, step.draw).to_bytes(size, "big")
    os.getpid = lambda: 1000 + int(step.event["node"].removeprefix("node"))


def _draw_chosen() -> int:
    global chosen_position
    if chosen_position is None:
        return step.draw()
    chosen_position, bits = step.split_mix(chosen_position)
    return bits


def _change_random() -> None:
    random: Any = import_module("random")

    class Simulated(random.Random):  # type: ignore[misc]
        """The generator behind random.choice and the module's other functions. It has no state."""

        def seed(self, a: Any = None, version: int = 2) -> None:
            global chosen_position
            chosen_position = None if a is None else random.Random(a).getrandbits(64)

        def random(self) -> float:
            return step.fraction(_draw_chosen())

        def getrandbits(self, k: int) -> int:
            return _bits(k, _draw_chosen)

        def gauss(self, mu: float = 0.0, sigma: float = 1.0) -> Any:
            return self.normalvariate(mu, sigma)  # the original keeps a number for its next call

        def __reduce__(self) -> str:
            return "_inst"

    seed = random.Random.seed
    random.Random.seed = lambda self, a=None, version=2: seed(self, step.draw() if a is None else a, version)
    Simulated.__module__ = "random"
    original, random._inst, random._urandom = random._inst, Simulated.__new__(Simulated), os.urandom
    for name, function in list(vars(random).items()):
        if getattr(function, "__self__", None) is original:
            setattr(random, name, getattr(random._inst, name))


def _change_uuid() -> None:
    uuid: Any = import_module("uuid")

    def without_memory(make: Callable[..., Any]) -> Callable[..., Any]:
        """The versions with a time remember their last one, which may be another node's."""

        def made(*arguments: Any, **keywords: Any) -> Any:
            uuid._last_timestamp = uuid._last_timestamp_v6 = uuid._last_timestamp_v7 = None
            return make(*arguments, **keywords)

        return made

    uuid._generate_time_safe = None
    uuid.getnode = os.getpid
    for name in {"uuid1", "uuid6", "uuid7"} & vars(uuid).keys():
        setattr(uuid, name, without_memory(getattr(uuid, name)))


def _change_logging() -> None:
    logging: Any = import_module("logging")

    def handlers(logger: Any) -> Any:
        """Each node has its own list. It begins with the handlers that the files' top level has added."""
        common = vars(logger).setdefault("handlers", [])
        if step.is_loading:
            return common
        return vars(logger).setdefault("handlers_by_node", {}).setdefault(step.event["node"], list(common))

    def set_handlers(logger: Any, new: list[Any]) -> None:
        handlers(logger)[:] = new

    def add_handler(logger: Any, handler: Any) -> None:
        """A line that runs at each start replaces the handler that it added before."""
        frame = sys._getframe(1)
        where = step.place(frame), type(handler), getattr(handler, "baseFilename", None)
        kept = [each for each in logger.handlers if each is not handler and each.added_at != where]
        handler.added_at, logger.handlers = where, [*kept, handler]

    def make_record(*arguments: Any, **keywords: Any) -> Any:
        """A record reads the clock, but the step has used the time only if a format shows it."""
        had_read = step.CLOCK_MARK in step.marks
        record = logging.LogRecord(*arguments, **keywords)
        if not had_read:
            step.marks.pop(step.CLOCK_MARK, None)
        return record

    def format_time(*arguments: Any, **keywords: Any) -> Any:
        step.now_ms()
        return original_format_time(*arguments, **keywords)

    original_format_time = logging.Formatter.formatTime
    logging.Formatter.formatTime = format_time
    logging.setLogRecordFactory(make_record)
    logging.Handler.added_at = None
    logging.Logger.handlers = property(handlers, set_handlers)
    logging.Logger.addHandler = add_handler
    logging.FileHandler._open = lambda self: io.StringIO()  # thousands of runs would fill the disk
    logging.FileHandler.handle = lambda self, record: False


_CHANGES = {
    "time": _change_time,
    "os": _change_os,
    "datetime": _change_datetime,
    "random": _change_random,
    "uuid": _change_uuid,
    "logging": _change_logging,
}
