#!/usr/bin/python3
"""In the service `grade`, a submission reaches neither the network, nor the clone, nor another submission.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import os
import re
import sys

from containers import Composition, check, fresh_clone, main, other_user

THINGS = ["cache", "classmate", "clone", "grader", "grades", "network"]

# This submission fails at its start, with a message that lists what it can see. The student's page quotes it.
PROBE = """
import glob, os
from ordem import Node


class Mutex(Node):
    def on_start(self):
        copies = glob.glob("/tmp/ordem-grade-*/**/mutex.py", recursive=True)
        sees = {
            "cache": os.path.exists("/cache"),
            "classmate": glob.glob("/*/submissions/*") or len(copies) > 1,
            "clone": os.path.exists("/ordem/Makefile") or os.path.exists("/clone/Makefile"),
            "grader": glob.glob("/proc/[0-9]*/cwd/Makefile"),
            "grades": glob.glob("/*/grades"),
            "network": glob.glob("/proc/sys/net/ipv4/conf/eth*"),
        }
        raise RuntimeError("SEES<" + ",".join(name for name in sees if sees[name]) + ">")
"""


def hand_in(clone):
    for name in ("ana", "bia"):
        (clone / "submissions" / name).mkdir(parents=True)
        (clone / "submissions" / name / "mutex.py").write_text(f"# {name}\n{PROBE}")
    (clone / "grades").mkdir()
    os.chown(clone / "grades", clone.stat().st_uid, clone.stat().st_gid)


def grade(composition, *service, out="grades"):
    """Returns the output, and the lists that the pages of the students quote."""
    arguments = ["mutual-exclusion", "submissions", "--solution", "none", "--out", out]
    _, output = composition.compose("run", "--rm", "-T", *service, *arguments)
    pages = [page.read_text() for page in (composition.folder / out).glob("pages/*/feedback.txt")]
    return output + "".join(pages), set(re.findall(r"SEES<([a-z,]*)>", "".join(pages)))


def controls(composition):
    output, seen = grade(composition, "lab", "grade", out="refused")
    check("the service `lab` names the service `grade`", "run --rm grade" in output and not seen, output)

    output, seen = grade(composition, "lab", "grade", "--unsafe", out="unsafe")
    check("with --unsafe, the submissions see everything", seen == {",".join(THINGS)}, output[-3000:])


def story():
    """With Docker Desktop the clone seems to belong to root."""
    for owner in dict.fromkeys([other_user(), None]):
        with fresh_clone(owner) as clone:
            hand_in(clone)
            composition = Composition(clone, [])
            try:
                output, seen = grade(composition, "grade")
                name = f"user {clone.stat().st_uid}: the submissions see nothing outside their sandbox"
                check(name, seen == {""}, output[-3000:])
                if owner == other_user():
                    controls(composition)
            finally:
                composition.remove()


if __name__ == "__main__":
    sys.exit(main(story))
