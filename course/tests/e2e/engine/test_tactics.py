#!/usr/bin/python3
"""Each tactic of the search has a mistake that needs it. The head of its file names both (nemesis/tactic.h).

`make test-tactics` proves the lines, which takes half an hour; ONLY=text selects tactics."""

import glob
import math
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from node_solutions import levels, read
from ordem import ROOT, program
from tap import main
from wrong_programs import GROUPS

FILES = [path for folder in ("nemesis", "search") for path in glob.glob(f"{ROOT}/course/engine/{folder}/*.c")]
ONLY = os.environ.get("ONLY", "")
SAMPLES = 30, 90, 270  # finds; a small gain needs a large sample
WORK_PER_FIND_MAX = 3_000_000
DEVIATIONS_MIN = 2.5


def claims_of(path):
    """As (tactic, row, level)."""
    return re.findall(r"(?m)^ \*   ([\w-]+) +(\S+/\S+) at ([\w-]+)", read(path))


def tuning_rows():
    groups = GROUPS.keys() - {"held-out", "mutants"}
    return {row.name: row for group in groups for row in GROUPS[group]()}


def test_each_tactic_names_a_mistake_in_the_head_of_its_file():
    rows = tuning_rows()
    for path in FILES:
        used = set(re.findall(r'(?:tactic_is_on\(|chance\((?:nemesis, )?)"([\w-]+)"', read(path)))
        assert used == {tactic for tactic, *_ in claims_of(path)}, (path, used)
        for _, name, level in claims_of(path):
            assert name in rows and level in [each.key for each in levels(rows[name].exercise)], (name, level)


def measure(*arguments):
    """Returns the finds, the searches and the work."""
    command = [program("course/tests/tools/search_level"), *map(str, arguments)]
    return list(map(int, subprocess.check_output(command, encoding="utf-8").split()))


def exceeds_chance(finds, without):
    """Finds are rare events, so the variance of each count is at most about the count itself."""
    return finds - without > DEVIATIONS_MIN * math.sqrt(finds + without)


def check_claim(tactic, row, level):
    """Without the tactic, the search gets as many seeds and as much work as it needed with it."""
    with tempfile.TemporaryDirectory() as folder:
        target = *row.arguments(folder)[:2], level
        for sample in SAMPLES:
            finds, searches, work = measure(*target, sample, 10 * sample, WORK_PER_FIND_MAX * sample)
            without, _, _ = measure(*target, finds, searches, work, tactic)
            holds = exceeds_chance(finds, without)
            if holds:
                break
    line = f"{tactic:14}{finds:3} finds, {without:3} without it: {row.name} at {level}"
    print(line if holds else f"{line}: NOT PROVEN", flush=True)
    return holds


def prove():
    rows = tuning_rows()
    claims = [claim for path in sorted(FILES) for claim in claims_of(path)]
    chosen = [(tactic, rows[name], level) for tactic, name, level in claims if ONLY in tactic]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(lambda claim: check_claim(*claim), chosen)))


# No sanitizer: its test reads only sources.
if __name__ == "__main__":
    if sys.argv[1:] == ["--prove"]:
        sys.exit(not prove())
    main(sys.modules[__name__])
