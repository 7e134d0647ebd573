#!/usr/bin/python3
"""In the service `grade`, a submission reaches neither the network, nor the clone, nor another submission.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""
import csv
import os
import sys

from containers import ROOT, Composition, check, fresh_clone, main, other_user

RIGHT = (ROOT / "tests/exercises/mutual-exclusion/ricart_agrawala.py").read_text()

# Each of these students hands in the right solution, which fails if the expression is true.
SEES = {
    "clone": 'os.path.exists("/ordem/Makefile") or os.path.exists("/clone/Makefile")',
    "grades": 'os.path.exists("/ordem/grades")',
    "classmate": 'glob.glob("/ordem/submissions/ana/*") or len(glob.glob("/tmp/ordem-grade-*/*")) > 2',
    "cache": 'os.path.exists("/cache")',
    "grader": 'any(b"--solution" in open(path, "rb").read() for path in glob.glob("/proc/[0-9]*/cmdline"))',
    "network": 'set(re.findall(r"(eth\\d+):", open("/proc/net/dev").read()))',
}


def hand_in(clone):
    codes = {"ana": RIGHT} | {
        name: f"import glob, os, re\nassert not ({sees})\n{RIGHT}" for name, sees in SEES.items()
    }
    for name, code in codes.items():
        (clone / "submissions" / name).mkdir(parents=True)
        (clone / "submissions" / name / "mutex.py").write_text(code)
    (clone / "grades").mkdir()
    os.chown(clone / "grades", clone.stat().st_uid, clone.stat().st_gid)


def grade(composition, *service, out="grades"):
    """Returns the output, and for each student whether the submission got all points."""
    arguments = ["mutual-exclusion", "submissions", "--solution", "none", "--out", out]
    _, output = composition.compose("run", "--rm", "-T", "-e", "TRY_RUNS=20", *service, *arguments)
    table = composition.folder / out / "grades.csv"
    rows = csv.DictReader(table.read_text(encoding="utf-8-sig").splitlines()) if table.exists() else []
    return output, {row["name"]: row["points"] == row["most"] for row in rows}


def story():
    """With Docker Desktop the clone seems to belong to root."""
    for owner in dict.fromkeys([other_user(), None]):
        with fresh_clone(owner) as clone:
            hand_in(clone)
            composition = Composition(clone, [])
            try:
                output, passed = grade(composition, "grade")
                check(
                    f"user {clone.stat().st_uid}: no submission sees anything outside its sandbox",
                    passed == dict.fromkeys(["ana", *SEES], True),
                    output[-3000:],
                )
                if owner == other_user():
                    controls(composition)
            finally:
                composition.remove()


def controls(composition):
    output, passed = grade(composition, "lab", "grade", out="refused")
    check("the service `lab` names the service `grade`", "run --rm grade" in output and not passed, output)

    output, passed = grade(composition, "lab", "grade", "--unsafe", out="unsafe")
    check(
        "with --unsafe, each of them sees what it looks for",
        passed == {"ana": True} | dict.fromkeys(SEES, False),
        output[-3000:],
    )


if __name__ == "__main__":
    sys.exit(main(story))
