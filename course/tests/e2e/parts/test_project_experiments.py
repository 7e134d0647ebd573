#!/usr/bin/python3
"""A project's experiment is one `lab run --level`: ✗ before it is solved, and ✓ afterwards."""

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main


def copy_of_part(folder, part):
    (source,) = Path(ROOT).glob(f"{part}-*/short")
    return shutil.copytree(source, Path(folder, source.relative_to(ROOT)))


def solve(folder, model):
    subprocess.run(["git", "apply", f"{ROOT}/course/repairs/{model}.patch"], cwd=folder, check=True)


def expect_verdict(short, level, sign):
    """A busy machine may turn the ✗ of a takeover into a ?."""
    status, out, err = lab("run", "--level", level, "--out", "out", cwd=short, AMQP_URL=shared_broker().url)
    if level != "takeover" or "ms late" not in out:
        assert status == "✓✗?".index(sign) and out.lstrip().startswith(f"{sign} {level}: "), out + err
    return out


# No sanitizer: the simulation is a plain build
def long_each_experiment_fails_and_then_passes_and_so_does_its_advice():
    for model in "parte1.reliable", "parte1.fifo", "parte1.causal", "parte2.causal", "parte4.takeover":
        part, level = model.split(".")
        with scratch_folder() as folder:
            short = copy_of_part(folder, part)
            expect_verdict(short, level, "✗")
            solve(folder, model)
            advice = re.search(r"more runs: \S+ (.*)", expect_verdict(short, level, "✓"))[1]
            assert advice == f"try --level {level}", advice
            status, out, err = lab(*shlex.split(advice), cwd=short, TRY_RUNS="20")
            assert status == 0, out + err


def long_a_takeover_that_reports_no_leader_does_not_fail():
    with scratch_folder() as folder:
        short = copy_of_part(folder, "parte4")
        solve(folder, "parte4.takeover")
        source = short / "short.c"
        assert "node_report_lead();" in source.read_text()
        source.write_text(source.read_text().replace("node_report_lead();", ""))
        out = expect_verdict(short, "takeover", "?")
        assert "node_report_lead()" in out or "ms late" in out, out


if __name__ == "__main__":
    main(sys.modules[__name__])
