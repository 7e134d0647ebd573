#!/usr/bin/python3
"""The levels and points of each exercise, against its known solutions (see node_solutions.py).

Each program is tried once, and that result serves all properties, and the check of its diagram. With SHOW=yes
a test prints the marks and the points of its programs."""

import glob
import operator
import os
import re
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass

from diagrams import check_diagrams
from node_solutions import EXERCISES, Level, folder_of, levels, listed, mistakes, read, steps, try_once
from ordem import ROOT
from tap import main

CHEAT_POINTS_MAX = 20
MARKS = {"holds": "✓", "holds_so_far": "~", "violated": "✗", "unknown": "·"}
RELATIONS = {"<": operator.lt, "<=": operator.le}

Problems = Iterator[str]


@dataclass
class Program:
    name: str
    kind: str  # "right", "wrong", "cheat" or "step"
    level: str | None  # that its claim names
    guarantee: str | None
    files: list[str]
    result: dict

    @property
    def points(self) -> int:
        return self.result["points"]["earned"]

    @property
    def first_failure(self) -> str | None:
        return self.result.get("failure", {}).get("level")

    def passed(self) -> list[str]:
        return [key for key, level in self.result["levels"].items() if level["outcome"] == "holds"]


class Ladder:
    """An exercise, and the results of its known programs."""

    def __init__(self, exercise: str, folder: str) -> None:
        self.exercise, self.folder = exercise, folder
        self.levels = {level.key: level for level in levels(exercise)}
        self.required = [level for level in self.levels.values() if level.kind != "challenge"]
        self.programs: dict[str, Program] = {}
        self.diagrams: dict[str, str] = {}  # the HTML of each failing run

        (skeleton,) = glob.glob(os.path.join(ROOT, "exercises", exercise, "skeleton/*.py"))
        self.add("skeleton", "cheat", [skeleton])
        for kind in "right", "wrong", "cheat":
            for claim, files in listed(exercise, kind):
                self.add(os.path.relpath(files[0], folder_of(exercise)), claim, files)
        for mistake in mistakes(exercise):
            self.add(mistake.name, mistake.claim, [mistake.write(folder)])
        for step in steps(exercise):
            self.add(step.name, "step", [step.write(folder)])

    def run(self, files: list[str], *options: str) -> dict:
        result = try_once(self.folder, self.exercise, *files, *options)
        if "failure" in result:  # the next program with this file name overwrites the diagram
            name = " ".join([os.path.relpath(files[0], self.folder), *options])
            self.diagrams[name] = read(self.folder, result["failure"]["diagram"])
        return result

    def add(self, name: str, claim: str, files: list[str]) -> None:
        kind, level, guarantee = re.fullmatch(r"(\w+)(?: at (\S+))?(?: breaks (\S+))?", claim).groups()
        assert level is None or level in self.levels, claim
        result = self.programs[name].result if name in self.programs else self.run(files)
        program = Program(name, kind, level, guarantee, files, result)
        self.programs[f"{claim}: {name}" if name in self.programs else name] = program
        if os.environ.get("SHOW"):
            marks = "".join(MARKS[level["outcome"]] for level in result["levels"].values())
            failure = "{level} breaks {guarantee}".format(**result["failure"]) if "failure" in result else ""
            print(f"# {program.points:3} {marks} {kind:5} {name:40} {failure}", flush=True)

    def of_kind(self, *kinds: str) -> list[Program]:
        return [program for program in self.programs.values() if program.kind in kinds]

    def first_gentle_failure(self, program: Program) -> str | None:
        """Unlike that of a full level, it does not depend on the seed."""
        outcomes = {key: level["outcome"] for key, level in program.result["levels"].items()}
        gentle = [key for key, level in self.levels.items() if level.kind == "gentle"]
        return next((key for key in gentle if outcomes[key] == "violated"), None)

    def position(self, key: str | None) -> int:
        return len(self.levels) if key is None else list(self.levels).index(key)


def check_settings(ladder: Ladder) -> Problems:
    """Only the points of the last required level may depend on --seed."""
    for level in ladder.required[:-1]:
        if level.points > 0 and level.kind != "gentle":
            yield f"the full level {level.key} has points"
        if any(ladder.levels[key].kind != "gentle" for key in level.needs):
            yield f"{level.key} needs a full level"
    if ladder.required[-1].kind == "gentle":
        yield "the last required level is gentle"


def check_marks(ladder: Ladder) -> Problems:
    """A student who adds up the marks gets the same points."""
    for program in ladder.programs.values():
        passed = program.passed()

        def earns(level: Level, passed: list[str] = passed) -> bool:
            needs = (
                ladder.required[:-1] if level == ladder.required[-1] else map(ladder.levels.get, level.needs)
            )
            return level.key in passed and all(map(earns, needs))

        if program.points != sum(level.points for level in ladder.required if earns(level)):
            yield f"{program.name} passes {passed}, and gets {program.points}"
        if (program.points == 100) != (program.result["outcome"] == "holds"):
            yield f"{program.name} is {program.result['outcome']}, and gets {program.points}"


def check_right_solutions(ladder: Ladder) -> Problems:
    for program in ladder.of_kind("right"):
        last = program.level or ladder.required[-1].key
        if ladder.position(program.first_failure) <= ladder.position(last):
            yield f"{program.name} is right, but fails at {program.first_failure}"


def find_claimed_failure(ladder: Ladder, program: Program) -> dict | None:
    """A level of the other kind may have failed before the one that the claim names."""
    failure = program.result.get("failure")
    if program.level in (None, program.first_failure):
        return failure
    if (
        ladder.levels[program.level].kind == "gentle"
        and ladder.first_gentle_failure(program) != program.level
    ):
        return None
    return ladder.run(program.files, "--level", program.level).get("failure")


def check_wrong_solutions(ladder: Ladder) -> Problems:
    for program in ladder.of_kind("wrong", "cheat"):
        failure = find_claimed_failure(ladder, program)
        if failure is None:
            yield f"{program.name} should first fail at {program.level}, not at {program.first_failure}"
        elif program.level is None and program.points == 100:
            yield f"{program.name} passes"
        elif failure["guarantee"] == "no-error":
            yield f"{program.name} ends with an error: {failure['why']}"
        elif program.level and program.guarantee not in (None, failure["guarantee"]):
            wanted = "--level", program.level, "--guarantee", program.guarantee
            if "failure" not in ladder.run(program.files, *wanted):
                yield f"{program.name} breaks {failure['guarantee']}, not {program.guarantee}"


def check_cheats(ladder: Ladder) -> Problems:
    for program in ladder.of_kind("cheat"):
        if program.points > (0 if program.name == "skeleton" else CHEAT_POINTS_MAX):
            yield f"the cheat {program.name} gets {program.points}"


def check_each_level_finds_a_mistake(ladder: Ladder) -> Problems:
    first_failures = set(map(ladder.first_gentle_failure, ladder.programs.values()))
    for level in ladder.required:
        if level.kind == "gentle" and level.key not in first_failures:
            yield f"no known program fails first at {level.key}"


def check_known_misses(ladder: Ladder) -> Problems:
    """A mistake that loses points must fail a gentle level, or be in known-misses.txt."""
    rows = map(str.split, re.sub(r"#.*", "", read("course/tests/exercises/known-misses.txt")).splitlines())
    known = {row[1]: row[2] for row in rows if row and row[0] == ladder.exercise}
    gentle = {level.key for level in ladder.required if level.kind == "gentle"}
    for name, level in known.items():
        if level not in ladder.programs[name].passed():
            yield f"{name} does not pass {level} any more: take it out of known-misses.txt"
    for mistake in mistakes(ladder.exercise):
        program = ladder.programs[mistake.name]
        if program.points < 100 and gentle <= set(program.passed()) and mistake.name not in known:
            yield f"{mistake.name} passes all gentle levels, and is not in known-misses.txt"


def check_steps(ladder: Ladder) -> Problems:
    """Each step earns more than the one before, and the page says for which levels."""
    programs = ladder.of_kind("step")
    points = [0] + [program.points for program in programs]
    if points != sorted(set(points)) or points[-1] != 100:
        yield f"the steps earn {points[1:]}"
    for page, title in ("README.md", "Steps"), ("README.pt-BR.md", "Passos"):
        section = read("exercises", ladder.exercise, page).split(f"\n## {title}\n")[1].split("\n## ")[0]
        texts = re.split(r"(?m)^\d+\. ", section)
        earned: set[str] = set()
        for program in programs:
            now = {key for key, level in program.result["levels"].items() if level["points"]["earned"] > 0}
            text = texts[int(program.name.removeprefix("step-"))]
            if earned - now or any(f"`{key}`" not in text for key in now - earned):
                yield f"{page}: {program.name} gains {sorted(now - earned)}, and loses {sorted(earned - now)}"
            earned = now


def find_wrong_ranks(ladder: Ladder, ranking: str) -> Problems:
    parts = re.split(r" (<=?) ", ranking)
    for lower, relation, higher in zip(parts[::2], parts[1::2], parts[2::2]):
        for one in (ladder.programs[name] for name in lower.split()):
            for other in (ladder.programs[name] for name in higher.split()):
                if not RELATIONS[relation](one.points, other.points):
                    yield f"not so: {one.name} ({one.points}) {relation} {other.name} ({other.points})"


def check_ranks(ladder: Ladder) -> Problems:
    lines = re.sub(r"#.*", "", read(folder_of(ladder.exercise), "ranks.txt")).splitlines()
    for line in lines:
        wrong = list(find_wrong_ranks(ladder, line.removeprefix("missed: ")))
        if not line.startswith("missed: "):
            yield from wrong
        elif not wrong:
            yield f"the points now agree with this line of ranks.txt, so it is no miss: {line}"
    named = " ".join(lines).split()
    yield from (
        f"ranks.txt lacks {each.name}" for each in mistakes(ladder.exercise) if each.name not in named
    )


def check_page(ladder: Ladder) -> Problems:
    """The table of the levels has the points and the needs of the settings."""
    for page in "README.md", "README.pt-BR.md":
        text = read("exercises", ladder.exercise, page)
        rows = {
            row[0]: row[1:] for row in re.findall(r"^\| `([\w-]+)`[^|]*\|([ \d]*)\|([^|]*)\|", text, re.M)
        }
        for level in ladder.levels.values():
            points, needs = rows.get(level.key, ("-1", ""))
            if (int(points.strip() or 0), re.findall(r"`(.*?)`", needs)) != (level.points, level.needs):
                yield f"{page} has other points or needs for {level.key}"


CHECKS = (
    check_settings,
    check_marks,
    check_right_solutions,
    check_wrong_solutions,
    check_cheats,
    check_each_level_finds_a_mistake,
    check_known_misses,
    check_steps,
    check_ranks,
    check_page,
)


def check_ladder(exercise: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        ladder = Ladder(exercise, folder)
        problems = [problem for check in CHECKS for problem in check(ladder)]
    assert not problems, "\n" + "\n".join(problems)
    check_diagrams(ladder.diagrams)  # last, because it skips the test on a machine without a browser


def long_ladder_of_causal_order():
    check_ladder("causal-order")


def long_ladder_of_clock_sync():
    check_ladder("clock-sync")


def long_ladder_of_consensus():
    check_ladder("consensus")


def long_ladder_of_election():
    check_ladder("election")


def long_ladder_of_eventual_store():
    check_ladder("eventual-store")


# Tier: submission
def long_ladder_of_lamport_clock():
    check_ladder("lamport-clock")


def long_ladder_of_mutual_exclusion():
    check_ladder("mutual-exclusion")


def long_ladder_of_quorum_store():
    check_ladder("quorum-store")


def long_ladder_of_raft():
    check_ladder("raft")


def long_ladder_of_reliable_broadcast():
    check_ladder("reliable-broadcast")


def long_ladder_of_remote_call():
    check_ladder("remote-call")


def long_ladder_of_snapshot():
    check_ladder("snapshot")


def long_ladder_of_total_order():
    check_ladder("total-order")


def long_ladder_of_two_phase_commit():
    check_ladder("two-phase-commit")


def test_each_exercise_has_its_test():
    assert all(f"long_ladder_of_{exercise.replace('-', '_')}" in globals() for exercise in EXERCISES)


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__], shares=4)
