#!/usr/bin/python3
"""The runs contain zero, and counters that pass 9. Right-looking lines fail there.

course/tests/exercises/surprises.txt has such lines, in the format of edits.py. `str` stands for JavaScript's
comparison of arrays and its default `sort`. SEEDS=N tries N seeds."""

import os
import sys
import tempfile
from pathlib import Path

from edits import apply_edits, read_edits
from node_solutions import folder_of, read, try_once
from tap import main

SEEDS = range(1, int(os.environ.get("SEEDS", "1")) + 1)


def long_each_surprise_is_found():
    missed = []
    for head, edits in read_edits(folder_of("surprises.txt")).items():
        name, solution = head.split(": ")
        exercise = name.partition("/")[0]
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, solution)
            path.write_text(apply_edits(read(folder_of(exercise), solution), edits), encoding="utf-8")
            for seed in SEEDS:
                result = try_once(folder, exercise, path, "--seed", seed)
                print(f"# {name}, seed {seed}: {result.get('failure', {}).get('level')}")
                if result["outcome"] != "violated":
                    missed.append((name, seed))
    assert not missed, missed


# No sanitizer: most of the time goes into students' programs.
if __name__ == "__main__":
    main(sys.modules[__name__])
