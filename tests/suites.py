"""Which tests a suite has. This module reads the tests' source, and imports none of them.

A test is a function test_… or long_… in Python, or a cmocka test in C. A comment directly above a Python test
can mark it:

    # Tier: edit                a test_… function also runs in `make test`
    # Tier: submission          a long_… function also runs in `.ci/run`
    # Tier: submission only     the same, but other long tests include its work, so a release omits it
    # Alone: REASON             the test runs after the others, with no other test beside it
    # No sanitizer: REASON      the test runs only with the plain build
    # ThreadSanitizer: REASON   the test also runs under that sanitizer

Anywhere else in a file, the last two mark all its tests."""

import dataclasses
import os
import re
from collections.abc import Callable

from ordem import BUILD, ROOT, TEST_FOLDERS

PYTHON_TEST = re.compile(r"^((?:[#@].*\n)*)def ((?:test|long)_\w+)", re.M)
C_TEST = re.compile(r"^static void (\w+)\(void \*\*", re.M)
TIER = re.compile(r"^# Tier: (.*)", re.M)


class BadMark(Exception):
    """A comment `Tier:` that has no effect."""


@dataclasses.dataclass
class Test:
    name: str | None  # None stands for a whole script that has a main of its own
    is_long: bool
    tier: str  # the first that runs it: "edit", "submission", "submission only" or "release"
    marks: str  # the comments above the test, and the rest of its file

    def has_mark(self, name: str) -> bool:
        return re.search(rf"^(#|/\*) {name}: ", self.marks, re.M) is not None

    def allows(self, build: str) -> bool:
        if "sanitize-thread" in build:
            return self.has_mark("ThreadSanitizer")
        return "sanitize-" not in build or not self.has_mark("No sanitizer")


SUITES: dict[str, Callable[[Test], bool]] = {
    "edit": lambda test: test.tier == "edit",
    "quick": lambda test: not test.is_long,
    "plain": lambda test: not test.is_long and test.tier != "edit",
    "sample": lambda test: test.is_long and test.tier != "release",
    "long": lambda test: test.is_long and test.tier != "submission only",
}


def source_of(program: str) -> str:
    """Returns the text of a Python test, or of the C file from which a test program was built."""
    below_tests = program.rpartition("tests/")[2]
    c_files = [os.path.join(ROOT, folder, below_tests + ".c") for folder in TEST_FOLDERS]
    for path in (*c_files, program):
        if os.path.isfile(path):
            with open(path, encoding="utf-8", errors="replace") as file:
                return file.read()
    return ""


def python_tests(program: str, source: str) -> list[Test]:
    rest = PYTHON_TEST.sub("", source)
    if TIER.search(rest):
        raise BadMark(f"{program}: a comment `Tier:` must be directly above a test")

    tests = []
    for comments, name in PYTHON_TEST.findall(source):
        is_long = name.startswith("long_")
        usual = "release" if is_long else "submission"
        earlier = ["submission", "submission only"] if is_long else ["edit"]
        mark = TIER.search(comments)
        if mark and mark[1] not in earlier:
            raise BadMark(f"{program}: above {name}, `Tier:` must be {' or '.join(earlier)}")
        tests.append(Test(name, is_long, mark[1] if mark else usual, comments + rest))
    return tests or [Test(None, False, "submission", source)]


def tests_of(program: str) -> list[Test]:
    """Unit tests and simulations start no process, so all tests in C belong to the first tier."""
    source = source_of(program)
    if program.endswith(".py"):
        return python_tests(program, source)
    return [Test(name, False, "edit", source) for name in C_TEST.findall(source) or [None]]


def tests_in_suite(program: str, suite: str) -> list[Test]:
    """The program's tests that belong to the suite, and that may run with the programs in BUILD."""
    build = os.path.relpath(BUILD, ROOT)
    return [test for test in tests_of(program) if SUITES[suite](test) and test.allows(build)]
