"""The base of the end-to-end tests: finds the built programs, runs `lab`, and waits for conditions.

No test asserts how long something takes. A wait has a generous limit only so that a hung test ends.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

SUPPORT = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.abspath(os.path.join(SUPPORT, "..", "..", ".."))
BUILD = os.path.join(ROOT, os.environ.get("BUILD", "build"))
HAS_COURSE = os.path.isdir(os.path.join(ROOT, "course"))
TEST_FOLDERS = ["tests", "course/tests"] if HAS_COURSE else ["tests"]
LIMIT = 180  # seconds: for a slow machine that is busy, under a sanitizer

os.environ["LANG"] = os.environ["LC_ALL"] = "C.UTF-8"  # programs speak English to tests, in any locale
os.environ.pop("LANGUAGE", None)
os.environ.pop("PYTHONPATH", None)  # tests/run sets it; programs under test must not import these modules
# The lab starts python3 thousands of times. The shim of a version manager needs ten times as long to start.
# The link has a folder of its own, because /usr/bin would also put the system's compiler first.
PYTHON_FOLDER = os.path.join(ROOT, "build", "python")
os.makedirs(PYTHON_FOLDER, exist_ok=True)
with contextlib.suppress(FileExistsError):
    os.symlink(os.path.realpath(sys.executable), os.path.join(PYTHON_FOLDER, "python3"))
os.environ["PATH"] = PYTHON_FOLDER + os.pathsep + os.environ["PATH"]
signal.signal(signal.SIGHUP, signal.SIG_DFL)  # programs would inherit the effect of nohup
os.environ["CI"] = "true"  # the lab then stops its RabbitMQ with each run


class TimeOut(AssertionError):
    """A test waited in vain. An overloaded machine can cause that, so tests/run tries the test again."""


class PortBusy(AssertionError):
    """Another process took a port before the test's program could bind it. tests/run tries the test again."""


class Skip(Exception):
    """This machine cannot run the test. The message gives the reason."""


def program(name):
    return os.path.join(BUILD, name)


def scratch_folder():
    """Returns a temporary folder for a `with` block. Its removal tolerates processes that still write."""
    return tempfile.TemporaryDirectory(prefix="ordem-test-", ignore_cleanup_errors=True)


def environment_without(*prefixes):
    """Returns the environment without the variables whose names begin with one of the prefixes."""
    return {name: value for name, value in os.environ.items() if not name.startswith(prefixes)}


def succeeds(*command):
    """Returns true if the command exists and exits with status 0. Tests use it to probe the machine."""
    return shutil.which(command[0]) and subprocess.run(command, capture_output=True).returncode == 0


def wait_until(condition, what):
    """Waits until condition() is true, and returns its result.

    `what` describes the condition for the error message. If it is a function, only a time-out calls it."""
    started = time.monotonic()
    while True:
        result = condition()
        if result:
            return result
        waited = time.monotonic() - started
        if waited > LIMIT:
            raise TimeOut(f"waited in vain: {what() if callable(what) else what}")
        time.sleep(min(0.01 + waited / 20, 0.1))  # frequent checks would slow the programs down


@contextlib.contextmanager
def paused(process):
    """Stops a process for a `with` block. It first gets a moment to become idle."""
    time.sleep(0.5)
    process.send_signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def process_state(pid):
    """Returns the kernel's letter for a process: R if it can run, S if it waits, T if it is stopped."""
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        return file.read().rpartition(")")[2].split()[0]


def early_exit(name, process, screen):
    """Returns the exception for a process that exited while a test waited for it."""
    kind = PortBusy if "address already in use" in screen.lower() else AssertionError
    return kind(f"{name} ended with {process.returncode}: {screen}")


def as_typed(output):
    """Replaces the lab's absolute path, quoted or not, by the one that a user types."""
    quoted = "'" + program("lab").replace("'", r"'\''") + "'"
    return output.replace(quoted, "build/lab").replace(program("lab"), "build/lab")


def lab(*arguments, input=None, cwd=None, path=None, **environment):
    """Runs lab; returns its exit status, standard output and standard error."""
    done = subprocess.run(
        [path or program("lab"), *arguments],
        input=input,
        cwd=cwd,
        capture_output=True,
        timeout=5 * LIMIT,
        env=os.environ | environment,
    )
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def expect_usage_error(arguments, words):
    """Checks that lab refuses the arguments with exit status 2, and with one line that has these words."""
    status, out, err = lab(*arguments)
    assert status == 2 and out == "", (arguments, status, out, err)
    assert words in err and err.count("\n") == 1, (arguments, err)


def alive(marker):
    """Returns the ids of the processes whose environment contains `marker`."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/environ", "rb") as file:
                if marker.encode() in file.read():
                    found.append(int(pid))
        except OSError:
            pass
    return found
