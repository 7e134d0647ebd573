#!/usr/bin/python3
"""`lab try` on programs with the habits of students' code: casts, static fields, clocks, random numbers."""

import atexit
import os
import shutil
import sys
import tempfile

from node_solutions import try_once
from ordem import ROOT
from tap import main

FOLDER = os.path.join(ROOT, "course/tests/exercises/students")
SEEDS = range(1, int(os.environ.get("SEEDS", "1")) + 1)

scratch = tempfile.mkdtemp(prefix="ordem-test-")
atexit.register(shutil.rmtree, scratch)


def check(is_chosen):
    with open(os.path.join(FOLDER, "verdicts.txt"), encoding="utf-8") as file:
        claims = [line.split() for line in file if not line.startswith("#")]
    for exercise, name, *verdict in claims:
        for seed in SEEDS if is_chosen(exercise, verdict) else []:
            path = os.path.join(FOLDER, name)
            result = try_once(scratch, exercise, path, "--seed", seed, XDG_CACHE_HOME=scratch)
            assert (result["outcome"] == "holds") == (verdict == ["passes"]), (name, seed, result)
            if result["outcome"] != "holds":
                failure = result["failure"]
                assert verdict[1] in ("*", failure["level"]), (name, seed, failure)
                assert verdict[2] == failure["guarantee"], (name, seed, failure)


def long_mistakes_are_found():
    check(lambda _, verdict: verdict != ["passes"])


def long_right_programs_pass():
    """A pass of Paxos or Raft takes long, so only a sweep over seeds has them."""
    is_sweep = len(SEEDS) > 1
    check(
        lambda exercise, verdict: verdict == ["passes"]
        and (is_sweep or exercise not in ("consensus", "raft"))
    )


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
