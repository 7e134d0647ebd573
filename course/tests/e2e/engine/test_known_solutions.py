#!/usr/bin/python3
"""The exercises against their known solutions: the right ones pass, and each mistake and cheat is refuted."""

import glob
import os
import re
import sys
import tempfile

from node_solutions import EXERCISES, cheats, folder_of, listed, mistakes, try_once
from ordem import Skip, lab
from tap import main

SEEDS = range(1, min(int(os.environ.get("SEEDS", "1")), 20) + 1)


def check_list(exercise, path, seed):
    """Returns what the lab said if a line of the list of solutions is not true; otherwise None."""
    status, out, err = lab("try", exercise, "--solutions", path, "--seed", str(seed))
    assert status in (0, 1), out + err
    return out if status == 1 else None


def failure(exercise, file, *options):
    """The failure that the lab finds."""
    with tempfile.TemporaryDirectory() as folder:
        result = try_once(folder, exercise, file, *options)
    assert "failure" in result, (exercise, file, result)
    return result["failure"]


def expect_refuted(exercise, claim, file):
    """Searches only the claim's level. The program must break a guarantee, not raise an error."""
    level = re.search(r" at (\S+)", claim)
    found = failure(exercise, file, *(["--level", level[1]] if level else []))
    assert found["guarantee"] != "no-error", (file, found)


def test_each_exercise_has_several_mistakes_and_cheats():
    for exercise in EXERCISES:
        assert len(mistakes(exercise)) >= 4 and len(cheats(exercise)) >= 3, exercise
        files = glob.glob(os.path.join(folder_of(exercise), "cheats/*.py"))
        assert sorted(cheats(exercise)) == sorted(files), exercise


# Tier: edit
def test_the_first_mistake_of_each_exercise_is_found():
    with tempfile.TemporaryDirectory() as folder:
        for exercise in EXERCISES:
            mistake = mistakes(exercise)[0]
            expect_refuted(exercise, mistake.claim, mistake.write(os.path.join(folder, exercise)))


# Tier: edit
def test_a_right_solution_of_each_exercise_passes_the_level_of_its_first_mistake():
    for exercise in EXERCISES:
        _, files = listed(exercise, "right")[0]
        level = re.search(r" at (\S+)", mistakes(exercise)[0].claim)[1]
        with tempfile.TemporaryDirectory() as folder:
            result = try_once(folder, exercise, *files, "--level", level)
        assert result["outcome"] == "holds", (exercise, result)


# Tier: submission only
def long_the_first_mistake_against_each_guarantee_is_found():
    """A checker that has lost one of its checks fails here. test_ladders.py tries all mistakes."""
    for exercise in EXERCISES:
        tried = set()
        for mistake in mistakes(exercise):
            claim = re.search(r" at (\S+) breaks (\S+)", mistake.claim)
            if claim is None or claim[2] in tried:
                continue
            level, guarantee = claim.groups()
            tried.add(guarantee)
            with tempfile.TemporaryDirectory() as folder:
                found = failure(exercise, mistake.write(folder), "--level", level, "--guarantee", guarantee)
            assert found["guarantee"] == guarantee, (exercise, mistake.name, found)


def long_the_listed_solutions_pass_their_levels():
    if len(SEEDS) == 1:
        raise Skip("make test-seeds runs it; test_ladders.py tries the first seed")
    for exercise in EXERCISES:
        for seed in SEEDS:
            said = check_list(exercise, os.path.join(folder_of(exercise), "solutions.txt"), seed)
            assert not said, (exercise, seed, said)


def long_each_mistake_is_found_as_listed_with_nine_of_ten_seeds():
    if len(SEEDS) == 1:
        raise Skip("make test-seeds runs it")
    for exercise in EXERCISES:
        for mistake in mistakes(exercise):
            with tempfile.TemporaryDirectory() as folder:
                path = os.path.join(folder, "solutions.txt")
                with open(path, "w", encoding="utf-8") as file:
                    file.write(f"{mistake.claim}: {mistake.write(folder)}\n")
                misses = list(filter(None, (check_list(exercise, path, seed) for seed in SEEDS)))
                assert len(misses) <= len(SEEDS) // 10, (exercise, mistake.name, misses)


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
