"""Runs a rule in Python for `--rule`. If the rule fails or hangs, prints FILE:LINE and the problem.

Usage: rule_main.py RULE FOLDER. RULE is the lab's copy of the file, and FOLDER is the place of the original.
"""

import io
import os
import signal
import sys

EVENT_SECONDS = 2  # of CPU time; an event takes less than a millisecond
ALARM_SECONDS = int(os.environ["ORDEM_RULE_ALARM"])


class Events(io.TextIOWrapper):
    """Standard input. The timers run from one event until the rule asks for the next."""

    was_read = False

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        set_timers(0, 0)
        self.was_read = True
        line = super().readline(size)
        set_timers(EVENT_SECONDS, ALARM_SECONDS)
        return line


def set_timers(cpu_seconds: int, seconds: int) -> None:
    signal.setitimer(signal.ITIMER_PROF, cpu_seconds)
    signal.alarm(seconds)


def on_timer(*_: object) -> None:
    raise TimeoutError("the rule does not return")


def describe(error: Exception, name: str) -> str:
    """Names the innermost line of the rule's file."""
    if isinstance(error, SyntaxError):
        return f"{os.path.basename(error.filename or name)}:{error.lineno}: SyntaxError: {error.msg}"
    line, call = 1, error.__traceback__
    while call is not None:
        if call.tb_frame.f_code.co_filename == name:
            line = call.tb_lineno or call.tb_frame.f_code.co_firstlineno
        call = call.tb_next
    return f"{name}:{line}: {type(error).__name__}: {error}"


def main(path: str, folder: str) -> None:
    name = os.path.basename(path)
    with open(path, encoding="utf-8") as file:
        source = file.read()

    # The rule's folder comes last, or a rule named token.py would replace Python's own module.
    sys.path[0] = os.path.join(os.path.dirname(__file__), "../../../examples/languages")
    sys.path.append(folder)
    sys.argv = [os.path.join(folder, name)]
    sys.stdin = events = Events(sys.stdin.buffer, encoding="utf-8")
    signal.signal(signal.SIGPROF, on_timer)
    signal.signal(signal.SIGALRM, on_timer)
    set_timers(EVENT_SECONDS, 3 * ALARM_SECONDS)  # the node waits longer for the first answer
    try:
        exec(compile(source, name, "exec"), {"__name__": "__main__", "__file__": sys.argv[0]})
    except BrokenPipeError:
        os._exit(0)  # the node has ended
    except Exception as error:
        sys.exit(describe(error, name))
    if not events.was_read:
        sys.exit(f"{name}:{len(source.splitlines())}: the file must end with ordem.run(YourRule)")


main(*sys.argv[1:])
