#!/usr/bin/python3
"""The search of `lab try` on solutions in other styles than those of course/tests/exercises.

They have no optional outputs, so the search must reach two nodes that disagree. SEEDS=N tries N seeds."""

import os
import re
import sys
import tempfile

from node_solutions import try_once
from ordem import ROOT
from tap import main

SEEDS = range(1, int(os.environ.get("SEEDS", "1")) + 1)
EXERCISES = {"paxos": "consensus", "raft": "raft", "commit": "two-phase-commit"}


def results(name):
    """Yields the answer for each seed. The first word of the file's name selects the exercise."""
    exercise = EXERCISES[re.match("[A-Z]?[a-z]+", name)[0].lower()]
    path = os.path.join(ROOT, "course/tests/exercises/other-styles", name)
    with tempfile.TemporaryDirectory() as folder:
        for seed in SEEDS:
            yield try_once(folder, exercise, path, "--seed", seed, XDG_CACHE_HOME=folder)


def assert_found(name):
    """The search is random, so one seed in ten may miss a deep mistake."""
    found = [result["outcome"] == "violated" for result in results(name)]
    assert found.count(False) <= len(found) // 10, (name, found)


def assert_passes(name):
    for result in results(name):
        assert result["outcome"] == "holds", (name, result)


def long_a_crash_comes_where_the_node_knows_more_than_its_disk():
    assert_found("raft-saves-only-if-longer.py")


def long_the_search_continues_runs_in_which_two_values_compete():
    assert_found("RaftWithLongerLog.java")


def long_a_slow_coordinator_passes():
    assert_passes("commit-slow.py")


def long_deep_mistakes_of_paxos_are_found():
    for name in ("accept-keeps-promise", "round-not-saved", "stale-accepted", "stale-promise"):
        assert_found(f"paxos-{name}.py")
    assert_found("paxos-roles-promise-not-saved.py")


def long_other_styles_pass():
    assert_passes("commit-textbook-waits-for-begin.py")
    assert_passes("raft-slow-timers.py")
    if len(SEEDS) > 1:
        assert_passes("paxos-roles.py")
        assert_passes("raft-dataclasses.py")


if __name__ == "__main__":
    main(sys.modules[__name__])
