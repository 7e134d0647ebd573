"""The main() of a test file: runs its tests, and prints the results as TAP for tests/run."""

import contextlib
import errno
import os
import signal
import subprocess
import sys
import threading
import time
import traceback

from logs import GrowingFile
from ordem import PortBusy, Skip, TimeOut


class Process(subprocess.Popen):
    """Replaces Popen, also inside subprocess.run, to record crashes. A test with a crash fails."""

    crashes = []
    CRASHES = (signal.SIGILL, signal.SIGTRAP, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGSEGV)

    @property
    def returncode(self):
        return self._status

    @returncode.setter
    def returncode(self, status):
        self._status = status
        if status is not None and -status in self.CRASHES:
            self.crashes.append(f"{self.args} crashed: signal {-status}")


subprocess.Popen = Process


def is_bad_luck(error):
    """True for a time-out or a busy port, unless it came while an assertion had already failed."""
    is_busy = isinstance(error, PortBusy) or getattr(error, "errno", None) == errno.EADDRINUSE
    is_late = isinstance(error, (TimeOut, TimeoutError, subprocess.TimeoutExpired))
    earlier = error.__context__
    while earlier is not None and type(earlier) is not AssertionError:
        earlier = earlier.__context__
    return (is_busy or is_late) and earlier is None


def run_test(test):
    """Returns the exceptions that ended the test or one of its threads, and one for each crashed process."""
    errors = []

    def record_assertion(failure):
        if isinstance(failure.exc_value, AssertionError):
            errors.append(failure.exc_value)
        else:
            threading.__excepthook__(failure)

    threading.excepthook = record_assertion
    Process.crashes.clear()
    GrowingFile.known.clear()
    try:
        test()
    except Skip:
        raise
    except Exception as error:
        errors.append(error)
    return errors + [AssertionError(crash) for crash in Process.crashes]


@contextlib.contextmanager
def cost_printed(name):
    """Prints a test's cost for tests/run. The processor time includes the processes that the test reaped."""
    started, used = time.monotonic(), sum(os.times()[:4])
    try:
        yield
    finally:
        print(f"# cost of {name}: {sum(os.times()[:4]) - used:.2f} s in {time.monotonic() - started:.2f} s")


def main(module, shares=1):
    """Runs the module's functions test_…, or long_… if ORDEM_LONG is set, and prints TAP.

    If ORDEM_TESTS lists names, only these tests run. A test that failed only by a time-out or a busy port is
    marked "# AGAIN". tests/run reads `shares` in the source, and divides the tests among that many processes:
    use it if the tests mostly wait, and do not depend on each other."""
    del shares
    prefix = "long_" if os.environ.get("ORDEM_LONG") else "test_"
    wanted = [name.removeprefix(prefix) for name in os.environ.get("ORDEM_TESTS", "").split()]
    tests = {
        name.removeprefix(prefix): test for name, test in vars(module).items() if name.startswith(prefix)
    }

    if wanted:
        tests = {name: test for name, test in tests.items() if name in wanted}
        if not tests:
            sys.exit("ORDEM_TESTS names no test of this file")

    print(f"1..{len(tests)}")
    failed = False
    for number, (name, test) in enumerate(tests.items(), 1):
        try:
            with cost_printed(name):
                errors = run_test(test)
        except Skip as reason:
            print(f"ok {number} - {name} # SKIP {reason}", flush=True)
            continue

        if not errors:
            print(f"ok {number} - {name}", flush=True)
            continue
        failed = True
        mark = " # AGAIN" if all(map(is_bad_luck, errors)) else ""
        print(f"not ok {number} - {name}{mark}")
        for error in errors:
            for line in "".join(traceback.format_exception(error)).splitlines():
                print(f"# {line}", flush=True)
    sys.exit(1 if failed else 0)
