#!/usr/bin/python3
"""A student may hand in a clone of release 2.1.0, or single files of it."""

import subprocess
import sys
import tempfile

from files import write
from grading import column
from ordem import ROOT, Skip
from tap import main
from test_grade_short import SHORT, grade

RELEASE = "f46ca590"


def git(*arguments):
    done = subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        raise Skip(f"the clone lacks the commit {RELEASE}")
    return done.stdout


def long_the_shared_files_of_the_last_release_earn_the_same_points():
    shared = git("ls-tree", "--name-only", RELEASE, "common/short/").split()
    clones = {"whole": shared, "unsolved": shared}
    clones |= {
        name.replace(".", "-"): [f"common/short/{name}"] for name in ("short.h", "node.c", "command.c")
    }
    with tempfile.TemporaryDirectory() as folder:
        for student, paths in clones.items():
            for path in *paths, SHORT:
                write(folder, f"class/{student}/{path}", git("show", f"{RELEASE}:{path}"))
            if student != "unsolved":
                patch = git("show", f"{RELEASE}:course/repairs/parte3.restart.patch")
                subprocess.run(
                    ["git", "apply"], input=patch, text=True, cwd=f"{folder}/class/{student}", check=True
                )

        _, text, rows = grade(folder, "--short", "--level", "restart", "--solution", "none", TRY_RUNS="40")
        assert column(rows, "points") == dict.fromkeys(clones, "1") | {"unsolved": "0"}, text


if __name__ == "__main__":
    main(sys.modules[__name__])
