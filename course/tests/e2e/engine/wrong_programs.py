"""All known wrong programs of the exercises, as the rows of `make test-search`.

A row's name is its exercise and its own name, such as raft/figure-8. A variant of a mistake adds a word:
raft/figure-8+mute has no optional outputs, and quorum-store/does-not-write-back+idle-20 waits for 20 idle
ticks before each request.

The folder reported has mistakes that other projects have made, in the format of edits.py. A head line
names the bug report. The search is never tuned on those of held-out.txt.
"""

import glob
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

from edits import apply_edits, read_edits
from node_solutions import EXERCISES, edited_solutions, folder_of, levels, listed, mistakes, read
from ordem import ROOT

MUTE = """

class Mute(SOLUTION):
    def output(self, body):
        if body["type"] not in OPTIONAL:
            super().output(body)
"""

# Such a node never rests, so no group of nodes ever has nothing to do.
HEARTBEATS = """

class Heartbeats(SOLUTION):
    def on_start(self):
        self.save("has started", True)
        self.set_timer("beat", 100)
        super().on_start()

    def on_message(self, sender, body):
        if body["type"] != "beat":
            super().on_message(sender, body)

    def on_timer(self, name):
        if name != "beat":
            return super().on_timer(name)
        self.send(self.others[0], {"type": "beat"})
        self.set_timer("beat", 100)
"""
EXERCISES_WITH_HEARTBEATS = "causal-order", "mutual-exclusion", "snapshot", "total-order", "two-phase-commit"

# It holds the requests for LENGTH events. WAIT is the statement that causes the next one.
HOLDS_REQUESTS = """

class HoldsRequests(SOLUTION):
    held, left = (), 0

    def on_request(self, body):
        self.held += (body,)
        if self.left == 0:
            self.left = LENGTH + 1
            self.count()

    def on_message(self, sender, body):
        self.count() if body["type"] == "count" else super().on_message(sender, body)

    def on_timer(self, name):
        self.count() if name == "count" else super().on_timer(name)

    def count(self):
        self.left = max(self.left - 1, 0)
        if self.left > 0:
            WAIT
            return
        held, self.held = self.held, ()
        for body in held:
            super().on_request(body)
"""
WAITS = {
    "idle": 'self.set_timer("count", 1)',
    "busy": 'self.save("left", self.left), self.set_timer("count", 1)',
    "message": 'self.send(self.id, {"type": "count"})',
}
LENGTHS = 2, 20, 100

# Each with its guarantee, and its forms of waiting. A message to oneself can be lost where nodes restart.
MISTAKES_THAT_WAIT = {
    "consensus/accepts-any-ballot": ("agreement", WAITS),
    "consensus/takes-the-lowest-ballot": ("agreement", WAITS),
    "mutual-exclusion/no-tie-break": ("exclusion", WAITS),
    "quorum-store/acknowledges-before-it-saves": ("linearizable", ("idle", "busy")),
    "quorum-store/delete-is-not-saved": ("linearizable", ("idle", "busy")),
    "quorum-store/does-not-write-back": ("linearizable", WAITS),
    "quorum-store/takes-the-number-from-its-own-copy": ("linearizable", WAITS),
    "remote-call/executes-an-older-call": ("at-most-once", WAITS),
}


@dataclass
class Row:
    exercise: str
    own_name: str
    files: list[str]
    source: str | None = None  # of its one file, if the repository does not have that
    options: tuple[str, ...] = ()
    guarantee: str | None = None  # if only this one counts, because a wait may break others

    @property
    def name(self) -> str:
        return f"{self.exercise}/{self.own_name}"

    def arguments(self, folder: str) -> list[str]:
        """Those of `lab try`. It writes the source, if there is one, below the folder."""
        files = self.files
        if self.source is not None:
            files = [
                os.path.join(folder, re.sub(r"[^\w+-]+", "_", self.name)[:150], os.path.basename(files[0]))
            ]
            os.makedirs(os.path.dirname(files[0]), exist_ok=True)
            with open(files[0], "w", encoding="utf-8") as file:
                file.write(self.source)
        return [self.exercise, *files, *self.options]

    def variant(self, word: str, subclass: str, guarantee: str | None = None) -> "Row":
        solution = re.search(r"(?m)^class (\w+)\(Node\)", self.source)[1]
        source = self.source + subclass.replace("SOLUTION", solution)
        return Row(self.exercise, f"{self.own_name}+{word}", self.files, source, self.options, guarantee)


Rows = Iterator[Row]


def table_of(*path: str) -> list[list[str]]:
    lines = re.sub(r"#.*", "", read("course/tests/exercises", *path)).splitlines()
    return [line.split() for line in lines if line.strip()]


def select_challenge(exercise: str, claim: str) -> tuple[str, ...]:
    """A right program may fail a challenge, so a row tries one only if its claim names it."""
    named = [
        level.key for level in levels(exercise) if level.kind == "challenge" and level.key in claim.split()
    ]
    return ("--level", named[0]) if named else ()


def mistakes_of_lists() -> Rows:
    for exercise in EXERCISES:
        for mistake in mistakes(exercise):
            options = select_challenge(exercise, mistake.claim)
            yield Row(exercise, mistake.name, [mistake.file], mistake.source, options)


def mistakes_of_algorithms() -> Rows:
    for exercise in EXERCISES:
        for path in sorted(glob.glob("mistakes-*.txt", root_dir=folder_of(exercise))):
            algorithm = path.removeprefix("mistakes-").removesuffix(".txt")
            for mistake in edited_solutions(exercise, path):
                name, options = f"{algorithm}/{mistake.name}", ("--algorithm", algorithm)
                yield Row(exercise, name, [mistake.file], mistake.source, options)


def listed_programs(kind: str) -> Rows:
    for exercise in EXERCISES:
        for file, claim in {files[0]: claim for claim, files in listed(exercise, kind)}.items():
            name = os.path.relpath(file, folder_of(exercise))
            yield Row(exercise, name, [file], options=select_challenge(exercise, claim))


def programs_of_folder(folder: str, list_name: str) -> Rows:
    for exercise, name, *verdict in table_of(folder, list_name):
        if verdict != ["passes"]:
            yield Row(exercise, name, [os.path.join(folder_of(folder), name)])


def known() -> Rows:
    yield from mistakes_of_lists()
    yield from mistakes_of_algorithms()
    yield from listed_programs("wrong")
    yield from programs_of_folder("other-styles", "wrong.txt")
    yield from programs_of_folder("students", "verdicts.txt")


def without_optional_outputs(row: Row) -> Rows:
    """Nothing, if the program has none."""
    optional = re.findall(r"(?m)^optional +(\S+)", read("exercises", row.exercise, "exercise.txt"))
    if row.files[0].endswith(("raft.py", "paxos.py")):
        yield row.variant("mute", MUTE.replace("OPTIONAL", repr(optional)))


def mute() -> Rows:
    for row in mistakes_of_lists():
        yield from without_optional_outputs(row)


def heartbeats() -> Rows:
    for row in mistakes_of_lists():
        if row.exercise in EXERCISES_WITH_HEARTBEATS and row.files[0].endswith(".py"):
            yield row.variant("heartbeats", HEARTBEATS)


def wait(row: Row, form: str, length: int, guarantee: str | None = None) -> Row:
    subclass = HOLDS_REQUESTS.replace("WAIT", WAITS[form]).replace("LENGTH", str(length))
    return row.variant(f"{form}-{length}", subclass, guarantee)


def waiting() -> Rows:
    yield from programs_of_folder("waiting", "verdicts.txt")
    for row in mistakes_of_lists():
        guarantee, forms = MISTAKES_THAT_WAIT.get(row.name, (None, ()))
        for form in forms:
            for length in LENGTHS:
                yield wait(row, form, length, guarantee)


def reported(list_name: str) -> Rows:
    """The optional outputs would show most of them at their first wrong step, so they are left out."""
    for head, edits in read_edits(os.path.join(folder_of("reported"), list_name)).items():
        name, exercise, file = re.match(r"([\w-]+): (\S+) (\S+) after ", head).groups()
        row = Row(exercise, name, [file], apply_edits(read("course/tests/exercises", file), edits))
        yield next(without_optional_outputs(row), row)


def mutants() -> Rows:
    """Those of `make test-mutants` that are not harmless. Here each changed field becomes the number 1."""
    mutate = os.path.join(ROOT, "exercises/lib/mutants/mutate.py")
    for exercise in EXERCISES:
        file = next(files[0] for _, files in listed(exercise, "right") if files[0].endswith(".py"))
        path = os.path.join(folder_of(exercise), "harmless.txt")
        harmless = read(path).splitlines() if os.path.exists(path) else []
        fields = subprocess.check_output([sys.executable, mutate, file], encoding="utf-8").split("\f")
        for number, (name, source) in enumerate(zip(fields[1::3], fields[2::3])):
            if name not in harmless:
                yield Row(exercise, f"mutant-{number}/{name}", [file], source)


GROUPS = {
    "known": known,
    "cheats": lambda: listed_programs("cheat"),
    "mute": mute,
    "heartbeats": heartbeats,
    "waiting": waiting,
    "reported": lambda: reported("tuning.txt"),
    "held-out": lambda: reported("held-out.txt"),
    "mutants": mutants,
}
