"""Real runs for the tests: their results, and faults that a level of an exercise allows."""

import csv
import json
import random
import re
import tempfile

from node_solutions import listed, read
from ordem import LIMIT, lab

PATIENT = ("--timeout", f"{LIMIT}s")  # for a run that must not end with ? on a slow machine


def run(*arguments, **environment):
    """Returns the document of --json, with the further keys `status`, `warnings`, `page` and `table`."""
    with tempfile.TemporaryDirectory() as folder:
        status, out, err = lab("run", *arguments, "--json", "--out", folder, **environment)
        assert out.startswith("{") and "verdicts" in json.loads(out), (arguments, status, out, err)
        return json.loads(out) | {
            "status": status,
            "warnings": " ".join(err.split()),
            "page": read(folder, "report.html"),
            "table": list(csv.DictReader(read(folder, "figures.csv").splitlines())),
        }


def with_outcome(result, outcome):
    """The findings of the guarantees with this outcome, by key."""
    return {key: each["finding"] for key, each in result["verdicts"].items() if each["outcome"] == outcome}


def levels(exercise):
    """The settings of each level by their first word. `level` is the key, and `kind` what follows it."""
    found = [{}]
    for line in read("exercises", exercise, "exercise.txt").splitlines():
        word, _, rest = line.partition(" ")
        if word == "level":
            head = rest.partition(":")[0].split()
            found.append(found[0] | {"level": head[0], "kind": head[1:]})
        elif word == "like":
            model = next(level for level in found[1:] if level["level"] == rest.strip())
            found[-1] = model | {key: found[-1][key] for key in ("level", "kind")}
        else:
            found[-1][word] = rest.split()
    return found[1:]


def right_solutions(exercise):
    """Each one as (files, the levels that it passes). Real runs do not use gentle levels."""
    every = levels(exercise)
    for claim, files in listed(exercise, "right"):
        if last := re.search(r" at (\S+)", claim):
            passed = every[: [level["level"] for level in every].index(last[1]) + 1]
        else:
            passed = [level for level in every if "challenge" not in level["kind"]]
        if full := [level for level in passed if "gentle" not in level["kind"]]:
            yield files, full


def faults_of(level, seed):
    """Options with each kind of fault that the level allows, at random times within the first requests."""
    chance = random.Random(seed)
    network, crashes, size = level.get("network", []), level.get("crashes", ["0"]), level["nodes"][0]
    nodes = [f"node{number}" for number in range(1, int(size) + 1)]
    victim = chance.choice([node for node in nodes if node not in crashes])
    when = f"{victim}@{chance.randrange(10, 150)}ms"

    options = ["--level", level["level"], "--nodes", size, "--seed", str(seed), "--delay", "0-15ms"]
    for word, option in (("reorders", "--reorder"), ("loses", "--loss"), ("duplicates", "--duplicate")):
        options += [option, "0.1"] if word in network else []
    if "heals" in level.get("partition", []):
        options += ["--partition", f"{chance.choice(nodes)}@{chance.randrange(200)}ms", "--for", "300ms"]
    if "down" in level.get("minority", []):
        options += ["--kill", when]
    elif crashes[0] != "0":
        options += ["--kill", when, *(["--restart-after", "50ms"] if "restart" in crashes else [])]
    elif not any(word.startswith("within") for word in network) and "--partition" not in options:
        options += [chance.choice(["--pause", "--partition"]), when, "--for", "100ms"]
    return options
