#!/usr/bin/python3
"""Checks, for many seeds, that a bad network breaks total order in parts 1 and 2 but not in parts 3 and 4.

    seeds.py [FIRST [LAST]]          default: seeds 1 to 100

Prints TAP, one test for each part. Parts 1 and 2 must break total order with at least 99 % of the seeds.
Parts 3 and 4 must keep total order and converge with every seed. `make test-seeds` runs it; it takes a
quarter of an hour."""

import concurrent.futures
import json
import os
import shutil
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))

from ordem import lab
from rabbitmq import Broker

EXPECTED = {"parte1": "violated", "parte2": "violated", "parte3": "holds", "parte4": "holds"}


def run(part, seed, broker, folder):
    """Runs a part, and returns the verdicts on total order and convergence."""
    status, out, err = lab(
        "run",
        part,
        *("--delay", "0-30ms"),
        *("--seed", str(seed)),
        "--json",
        *("--out", os.path.join(folder, f"{part}-{seed}")),
        AMQP_URL=broker.url,
    )

    if status not in (0, 1):
        return f"exit status {status}: {err[-300:]}", None
    guarantees = json.loads(out)["verdicts"]
    return guarantees["total_order"]["outcome"], guarantees["convergence"]["outcome"]


def as_expected(part, total_order, convergence):
    if EXPECTED[part] == "violated":
        return total_order == "violated"
    return total_order == convergence == "holds"


def check_part(number, part, seeds, outcomes):
    """Prints the TAP line of one part, and each surprising seed. Returns true if the part passed."""
    surprises = {seed: found for seed, found in zip(seeds, outcomes) if not as_expected(part, *found)}
    allowed = len(seeds) // 100 if EXPECTED[part] == "violated" else 0
    passed = len(surprises) <= allowed

    result = "ok" if passed else "not ok"
    good = len(seeds) - len(surprises)
    print(f"{result} {number} - {part}: total order {EXPECTED[part]} under {good} of {len(seeds)} seeds")
    for seed, (total_order, convergence) in surprises.items():
        print(f"# seed {seed}: total order {total_order}, convergence {convergence}")
    sys.stdout.flush()
    return passed


def main(first=1, last=100):
    folder = tempfile.mkdtemp(prefix="ordem-seeds-")
    seeds = range(int(first), int(last) + 1)
    failed = 0
    print(f"1..{len(EXPECTED)}")
    with Broker() as broker, concurrent.futures.ThreadPoolExecutor(2) as pool:
        for number, part in enumerate(EXPECTED, 1):
            outcomes = list(pool.map(lambda seed: run(part, seed, broker, folder), seeds))
            if not check_part(number, part, seeds, outcomes):
                failed += 1
    shutil.rmtree(folder, ignore_errors=True)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
