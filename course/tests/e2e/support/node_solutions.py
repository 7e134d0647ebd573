"""The known solutions of the exercises, each in its folder of course/tests/exercises.

solutions.txt lists whole files, in the format of `lab try --solutions`: right solutions, wrong ones, and
cheats, which try to pass without the algorithm. mistakes.txt has small changes of the right ones, in the
format of edits.py, each under a head line such as this:

    no-tie-break: ricart_agrawala.py at fifo breaks exclusion

`at` names the first level that fails, and `breaks` a guarantee; both are optional. If `at` names a full
level, gentle ones may fail before it, and the reverse.

steps.txt has, in the same format, the program that a student has after each step of the exercise's page, up
to the first that passes. Its heads are "step-1: FILE" and so on; a program may have no edits.

ranks.txt says how a teacher would rank these programs. It names each mistake at least once. In a line such as

    step-3 <= one-mistake another < cheats/file.py

each program must earn less than (<), or at most as much as (<=), each program of the next group. A line
that begins with "missed:" is a known miss: the teacher ranks so, but the points do not.
"""

import dataclasses
import json
import os
import re
import subprocess

from edits import apply_edits, read_edits
from ordem import LIMIT, ROOT, lab, program

EXERCISES = sorted(
    name
    for name in os.listdir(os.path.join(ROOT, "exercises"))
    if os.path.exists(os.path.join(ROOT, "exercises", name, "exercise.txt"))
)


def read(*path):
    with open(os.path.join(ROOT, *path), encoding="utf-8") as file:
        return file.read()


def lab_in(folder, *arguments, **environment):
    """The lab writes its diagram below the working directory."""
    os.chdir(folder)
    try:
        return lab(*arguments, **environment)
    finally:
        os.chdir(ROOT)


def try_once(folder, *arguments, **environment):
    """The JSON of `lab try ARGUMENTS`, which must reach a verdict. It demands no algorithm by default."""
    done = subprocess.run(
        [program("lab"), "try", "--json", "--algorithm", "any", *map(str, arguments)],
        cwd=folder,
        capture_output=True,
        encoding="utf-8",
        timeout=10 * LIMIT,
        env=os.environ | environment,
    )
    assert done.returncode in (0, 1) and not done.stderr, (arguments, done.stdout + done.stderr)
    return json.loads(done.stdout)


def folder_of(exercise):
    return os.path.join(ROOT, "course/tests/exercises", exercise)


def listed(exercise, kind, list_name="solutions.txt"):
    """The lines of solutions.txt that begin with "right", "wrong" or "cheat", as (claim, paths)."""
    lines = re.findall(rf"^({kind}\b[^:]*):(.*)", read(folder_of(exercise), list_name), re.M)
    return [
        (claim, [os.path.join(folder_of(exercise), file) for file in files.split()]) for claim, files in lines
    ]


def cheats(exercise):
    """Their paths. Each cheat is one file."""
    return [path for _, (path,) in listed(exercise, "cheat")]


@dataclasses.dataclass
class Mistake:
    name: str
    file: str  # the name of the solution's file, without its folder
    claim: str  # such as "wrong at fifo breaks exclusion"
    source: str

    def write(self, folder):
        """Writes the mistake into a folder of its own below `folder`, and returns its path."""
        os.makedirs(os.path.join(folder, self.name))
        path = os.path.join(folder, self.name, self.file)
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.source)
        return path


def edited_solutions(exercise, list_name):
    found = []
    for head, edits in read_edits(os.path.join(folder_of(exercise), list_name)).items():
        name, solution, claim = re.fullmatch(r"([\w-]+): (\S+)(.*)", head).groups()
        source = apply_edits(read(folder_of(exercise), solution), edits)
        found.append(Mistake(name, os.path.basename(solution), "wrong" + claim, source))
    return found


def mistakes(exercise):
    return edited_solutions(exercise, "mistakes.txt")


def steps(exercise):
    return edited_solutions(exercise, "steps.txt")


@dataclasses.dataclass
class Level:
    key: str
    kind: str  # "gentle", "challenge" or ""
    points: int
    needs: list[str]  # as its settings name them


def levels(exercise: str) -> list[Level]:
    found = []
    for block in re.split(r"(?m)^level +", read("exercises", exercise, "exercise.txt"))[1:]:
        key, kind = re.match(r"([\w-]+) *(\w*)", block).groups()
        points = re.search(r"^points +(\d+)", block, re.M)
        needs = " ".join(re.findall(r"^needs +([^#\n]*)", block, re.M)).split()
        found.append(Level(key, kind, int(points[1]) if points else 0, needs))
    return found
