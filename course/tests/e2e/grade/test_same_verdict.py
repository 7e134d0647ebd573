#!/usr/bin/python3
"""The same files get the same verdict from a handout's `./lab try` and from `lab grade`."""

import subprocess
import sys
import tempfile

from grading import grade, need_sandbox
from ordem import ROOT
from tap import main
from test_handout import borrow_build, hand_out

sys.path.append(f"{ROOT}/tests/e2e/rules")
from rule_files import CHAIN, IN_JAVA, IN_PYTHON, WITH_ID, java_chain, python_rule, write_files  # noqa: E402

PASSES, FAILS, NO_VERDICT = 0, 1, 2


def verdict_of(row):
    if row["state"] != "tried":
        return NO_VERDICT
    return PASSES if row["points"] == "4" else FAILS


def expect_verdicts(submissions, failures, runs):
    """`failures` has the verdict of each submission that does not pass."""
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        handout = hand_out(folder, "parte2")
        borrow_build(handout)
        at_home = {}
        for name, files in submissions.items():
            rule = write_files(f"{folder}/class/{name}", files)
            command = ["env", f"TRY_RUNS={runs}", "bash", "./lab", "try", rule]
            at_home[name] = subprocess.run(command, cwd=handout, capture_output=True).returncode
        _, text, rows = grade(folder, f"{folder}/class", TRY_RUNS=str(runs))

    assert at_home == {name: verdict_of(row) for name, row in rows.items()}, (at_home, text)
    assert at_home == dict.fromkeys(submissions, PASSES) | failures, at_home


def test_python():
    submissions = {name: IN_PYTHON[name] for name in ("uuid", "lib")}
    submissions["seeded"] = {
        "order.py": python_rule(WITH_ID, "import random\nrandom.seed(7)\nME = random.random()")
    }
    expect_verdicts(submissions, {"seeded": FAILS}, runs=3)


def long_every_habit():
    """It has more runs than the grader's sandbox allows threads."""
    misnamed = {
        "python": {"order.py": CHAIN.replace("def receive", "def on_receive")},
        "java": {"Order.java": java_chain().replace("receive", "onReceive")},
    }
    expect_verdicts(IN_PYTHON | IN_JAVA | misnamed, dict.fromkeys(misnamed, NO_VERDICT), runs=70)


# No sanitizer: rules are compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
