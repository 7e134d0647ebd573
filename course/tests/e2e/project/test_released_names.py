#!/usr/bin/python3
"""The names in the last release's manual stay: levels, guarantees, columns of grades and keys of JSON.

Scripts and points files use them. course/tests/released/names.txt lists them, in lines such as
"guarantees of raft at elects: elects no-error". To list the names of a new release, run this at its commit,
and delete the names that its manual lacks:

    LIST_NAMES=yes make test ONLY=released_names

No sanitizer: other tests run the same commands.
"""

import collections
import csv
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ordem import LIMIT, ROOT, program, scratch_folder
from tap import main

NAMES = Path(ROOT, "course/tests/released/names.txt")
HEAD = "# The names in the manual of the last release. test_released_names.py checks this list.\n"
LAB = program("lab")
EXERCISES = Path(ROOT, "exercises")
SKELETON = EXERCISES / "mutual-exclusion/skeleton/mutex.py"

# The keys of these objects are names of levels, guarantees, requests, nodes or the store's keys.
TABLES = {"levels", "guarantees", "per_request", "differences"}


def lab(folder, *arguments):
    done = subprocess.run([LAB, *arguments], cwd=folder, capture_output=True, text=True, timeout=10 * LIMIT)
    assert done.stdout, done
    return done.stdout


def paths_in(value, path=""):
    """Yields the path of each key, such as levels.*.outcome."""
    if isinstance(value, list):
        for item in value:
            yield from paths_in(item, path)
    elif isinstance(value, dict):
        is_table = path.rpartition(".")[2] in TABLES
        for key, item in value.items():
            own = f"{path}.{'*' if is_table else key}".lstrip(".")
            yield own
            yield from paths_in(item, own)


def tasks():
    """Yields a skeleton, a file of settings and the arguments for each exercise, and for each algorithm."""
    for skeleton in sorted(EXERCISES.glob("*/skeleton/*.py")):
        exercise = skeleton.parents[1]
        yield skeleton, exercise / "exercise.txt", [exercise.name]
        for algorithm in sorted(exercise.glob("algorithms/*.txt")):
            yield skeleton, algorithm, [exercise.name, "--algorithm", algorithm.stem]


def names_of_exercises(folder):
    """A points file and grades.csv name a guarantee at a level as LEVEL.GUARANTEE."""
    names = collections.defaultdict(set)
    for skeleton, settings, task in tasks():
        level = re.search(r"^(?:level|keep) +(\S+)", settings.read_text(), re.M)[1]  # one level is enough
        answer = json.loads(
            lab(folder, "try", "--algorithm", "any", *task, skeleton, "--level", level, "--json")
        )
        assert "levels" in answer, (task, answer)
        names["keys of lab try"] |= set(paths_in(answer))
        for key, found in answer["levels"].items():
            names[f"guarantees of {' '.join(task)} at {key}"] = set(found["guarantees"])

    with_points = lab(folder, "try", "mutual-exclusion", SKELETON, "--json")
    names["keys of lab try"] |= set(paths_in(json.loads(with_points)))
    return names


def names_of_verdicts(folder):
    answer = json.loads(lab(folder, "compare", "--json", f"{ROOT}/tests/logs/early-restart"))
    names = {"keys of lab compare": set(paths_in(answer))}

    chat = Path(folder, "chat.jsonl")
    chat.write_text(
        '{"ts":"2026-01-01T10:00:00Z","node":"a","event":"start","part":"parte5","role":"server"}\n'
    )
    names["guarantees of the chat"] = set(json.loads(lab(folder, "compare", "--json", chat))["verdicts"])
    return names


def names_of_grades(folder):
    Path(folder, "class/ana").mkdir(parents=True)
    shutil.copy(SKELETON, Path(folder, "class/ana"))
    options = "--algorithm ricart-agrawala --solution none --seed 7 --unsafe".split()
    lab(folder, "grade", "mutual-exclusion", "class", *options)

    names = {}
    for name in "grades.csv", "moodle.csv":
        with Path(folder, "grades", name).open(encoding="utf-8-sig", newline="") as table:
            names[f"columns of {name}"] = {column.replace(" ", "_") for column in next(csv.reader(table))}
    for name in "pages/ana/results.json", "pages/ana/classroom.json":
        names[f"keys of {name}"] = set(paths_in(json.loads(Path(folder, "grades", name).read_text())))
    return names


def read_list():
    lines = [line.partition(": ") for line in NAMES.read_text().splitlines() if not line.startswith("#")]
    return {subject: set(names.split()) for subject, _, names in lines}


def write_list(found):
    NAMES.write_text(
        HEAD + "".join(f"{subject}: {' '.join(sorted(found[subject]))}\n" for subject in sorted(found))
    )


def test_levels_guarantees_columns_and_keys_keep_their_released_names():
    with scratch_folder() as folder:
        found = names_of_exercises(folder) | names_of_verdicts(folder) | names_of_grades(folder)
    if os.environ.get("LIST_NAMES"):
        write_list(found)

    lost = {subject: names - found.get(subject, set()) for subject, names in read_list().items()}
    assert lost and not any(lost.values()), {subject: names for subject, names in lost.items() if names}


if __name__ == "__main__":
    main(sys.modules[__name__])
