"""The cost of each test in its latest run. tests/run stores it, and starts the slowest tests first."""

import collections
import csv
import os
from pathlib import Path

from ordem import BUILD

FILE = Path(BUILD, "costs.tsv")

# `test` is the name of a Python function, or empty for a whole program.
Cost = collections.namedtuple("Cost", "processor_seconds seconds program test")


def read_costs() -> dict[tuple[str, str], Cost]:
    """Returns the costs by program and test. A missing or damaged file has none."""
    try:
        with open(FILE, encoding="utf-8", newline="") as file:
            _heading, *rows = csv.reader(file, csv.excel_tab)
        return {
            (program, test): Cost(float(used), float(waited), program, test)
            for used, waited, program, test in rows
        }
    except (OSError, ValueError):
        return {}


def store_costs(measured: list[Cost]) -> None:
    """Keeps the costs of the tests that did not run. The most expensive test gets the first row."""
    costs = read_costs() | {(cost.program, cost.test): cost for cost in measured}
    unfinished = FILE.with_suffix(f".{os.getpid()}")  # another run may read the file meanwhile
    FILE.parent.mkdir(parents=True, exist_ok=True)
    with open(unfinished, "w", encoding="utf-8", newline="") as file:
        rows = [Cost._fields, *sorted(costs.values(), reverse=True)]
        csv.writer(file, csv.excel_tab, lineterminator="\n").writerows(rows)
    unfinished.replace(FILE)
