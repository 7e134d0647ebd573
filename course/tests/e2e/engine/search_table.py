#!/usr/bin/python3
"""`make test-search`: tries each wrong program of wrong_programs.py, and prints a table.

A row has the level that fails first and the work until then, for each seed. A gentle level does not depend on
the seed, so such a row needs only one. The status is 1 if the search misses a row with every seed, unless
course/tests/exercises/search-misses.txt lists it.

    ONLY=text          only the rows with this text in their name or group
    SEEDS=3            how many seeds
    WITHOUT=tactic     switches a tactic off
"""

import os
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from node_solutions import levels
from ordem import program
from test_tactics import FILES, claims_of
from wrong_programs import GROUPS, Row, table_of

SEEDS = range(1, int(os.environ.get("SEEDS") or 3) + 1)
ONLY = os.environ.get("ONLY", "")
WITHOUT = ["--without", os.environ["WITHOUT"]] if os.environ.get("WITHOUT") else []


@dataclass
class Result:
    level: str | None  # None if the search has missed the mistake
    work: int | None = None

    def __str__(self):
        return (self.level or "MISSED") + (f" {self.work // 1000}k" if self.work is not None else "")


def run(folder, *command):
    environment = os.environ | {"XDG_CACHE_HOME": folder, "LC_ALL": "C.UTF-8"}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, encoding="utf-8")


def is_find(row: Row, level, guarantee=None):
    """A refusal shows no mistake. Only a mutant may earn one, because it may not start or may never end."""
    if level == "no-verdict":
        return row.own_name.startswith("mutant-")
    return level != "passes" and row.guarantee in (None, guarantee)


def try_here(row: Row, folder, seed):
    done = run(
        folder, program("course/tests/tools/search_row"), *row.arguments(folder), "--seed", seed, *WITHOUT
    )
    assert done.returncode == 0, (row.name, done.stderr)
    work, level, *guarantee = done.stdout.split()
    return Result(level if is_find(row, level, *guarantee) else None, int(work))


def try_seeds(row: Row, folder):
    gentle = {level.key for level in levels(row.exercise) if level.kind == "gentle"}
    results = []
    for seed in SEEDS:
        results.append(try_here(row, folder, str(seed)))
        if results[-1].level in gentle:
            break
    return results


def print_table(folder):
    """Returns the names of the rows that every seed misses."""
    missed, sums = [], []
    for group, make_rows in GROUPS.items():
        rows = [row for row in make_rows() if ONLY in row.name or ONLY == group]
        found = Counter()
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            for row, results in zip(rows, pool.map(lambda row: try_seeds(row, folder), rows)):
                print(f"{row.name[:64]:64}", ", ".join(map(str, results)), flush=True)
                finds = [result.level is not None for result in results]
                found.update(every=all(finds), some=any(finds))
                missed += [] if any(finds) else [row.name]
        sums.append(f"{group:10}{len(rows):6}{found['every']:18}{found['some']:16}")
    print(f"\n{'':10}  rows   with every seed  with some seed", *sums, "", sep="\n")
    return missed


def main():
    tactics = sorted(tactic for path in FILES for tactic, *_ in claims_of(path))
    if WITHOUT and WITHOUT[1] not in tactics:
        sys.exit(f"WITHOUT names no tactic. There are: {', '.join(tactics)}")
    known = {" ".join(words) for words in table_of("search-misses.txt")}
    with tempfile.TemporaryDirectory() as folder:
        unknown = [name for name in print_table(folder) if name not in known]
    for name in unknown:
        print(f"every seed misses {name}, which is not in search-misses.txt")
    return bool(unknown)


if __name__ == "__main__":
    sys.exit(main())
