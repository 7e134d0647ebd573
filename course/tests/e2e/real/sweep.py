#!/usr/bin/python3
"""Runs each right solution RUNS times for real, beside a busy loop on each core. No run may end with ✗.

The runs go through the levels that the solution passes, with all faults that each level allows. ONLY selects
solutions by their path, JOBS is the number of runs at a time, and BUSY_NICE lowers the loops' priority.
With BUSY=no there are no loops.
"""

import collections
import concurrent.futures
import contextlib
import os
import subprocess
import sys

from real_runs import faults_of, right_solutions, run, with_outcome

from node_solutions import EXERCISES
from ordem import ROOT

RUNS = int(os.environ.get("RUNS", "20"))
MARKS = {"holds": "✓", "unknown": "?", "violated": "✗"}


@contextlib.contextmanager
def busy_loops():
    """Each loop also ends when this process is killed."""
    loop = f"while kill -0 {os.getpid()}; do :; done"
    command = ["nice", "-n", os.environ.get("BUSY_NICE", "0"), "sh", "-c", loop]
    cores = () if os.environ.get("BUSY") == "no" else os.sched_getaffinity(0)
    loops = [subprocess.Popen(command) for _ in cores]
    try:
        yield
    finally:
        for each in loops:
            each.kill()
            each.wait()


def play(case):
    """Returns the mark. Prints the command and the findings of a run that does not hold."""
    exercise, files, levels, seed = case
    arguments = [exercise, *files, *faults_of(levels[-seed % len(levels)], seed)]
    result = run(*arguments)
    mark = MARKS[result["outcome"]]
    assert "goes beyond" not in result["warnings"], (arguments, result["warnings"])
    if mark != "✓":
        findings = with_outcome(result, result["outcome"])
        print(mark, "lab run", *arguments, "\n   ", findings, *result["problems"], flush=True)
    return mark


def main():
    solutions = [
        (exercise, [os.path.relpath(file, ROOT) for file in files], levels)
        for exercise in EXERCISES
        for files, levels in right_solutions(exercise)
        if os.environ.get("ONLY", "") in files[0]
    ]
    total = collections.Counter()
    os.chdir(ROOT)
    with busy_loops(), concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
        for solution in solutions:
            marks = list(pool.map(play, [(*solution, seed) for seed in range(1, RUNS + 1)]))
            print("".join(marks), solution[1][0], flush=True)
            total.update(marks)
    print(", ".join(f"{total[mark]} {mark}" for mark in MARKS.values()))
    return 1 if total["✗"] else 0


if __name__ == "__main__":
    sys.exit(main())
