"""Measures `lab compare` relative to jq, and the report relative to `lab compare`."""

import os
import shutil
import subprocess
import time
from dataclasses import dataclass

from harness import LIMIT, Failure, Lab, Row, median, program, ratio_row, say

COMPARE_NODES = 5
COMPARE_COMMANDS = 200_000
REPORT_LINES = 1_000_000


@dataclass
class Cost:
    """The time and memory of one run of a program."""

    seconds: float
    cpu: float
    mib: float


def logs_in(folder):
    return sorted(os.path.join(folder, name) for name in os.listdir(folder))


def run_compare(folder):
    return run_lab("compare", *logs_in(folder))


def run_lab(*arguments):
    return run_on_one_core(program("lab"), *arguments)


def run_jq(folder):
    """The reference only parses each line, and prints one field."""
    return run_on_one_core("jq", "-c", ".event", *logs_in(folder))


def run_on_one_core(*command):
    core = min(os.sched_getaffinity(0))
    start = time.monotonic()
    process = subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        preexec_fn=lambda: os.sched_setaffinity(0, {core}),
    )
    try:
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    except BaseException:
        process.kill()
        process.wait()
        raise
    finally:
        process.stdout.close()
    if process.returncode != 0:
        raise Failure(
            f"{command[0]} {command[1]} ended with status {process.returncode} on good logs: "
            f"{output.decode(errors='replace')[:600]}"
        )
    return Cost(time.monotonic() - start, cpu=usage.ru_utime + usage.ru_stime, mib=usage.ru_maxrss / 1024)


def measure_compare(rounds):
    if shutil.which("jq") is None:
        raise Failure("jq is the reference: tools/setup bench installs it")
    single, double, parsed = [], [], []
    with Lab() as lab:
        single_logs, double_logs = os.path.join(lab.folder, "times1"), os.path.join(lab.folder, "times2")
        make_logs(single_logs, COMPARE_NODES, COMPARE_COMMANDS)
        make_logs(double_logs, COMPARE_NODES, 2 * COMPARE_COMMANDS)
        for number in range(rounds):
            single.append(run_compare(single_logs))
            parsed.append(run_jq(single_logs))
            double.append(run_compare(double_logs))
            say(
                f"  compare: round {number + 1} of {rounds}: {single[-1].seconds:.2f} s, "
                f"{double[-1].seconds:.2f} s for twice as much"
            )

    deliveries = COMPARE_NODES * COMPARE_COMMANDS
    seconds = median([cost.seconds for cost in single])
    growth = median([twice.seconds / once.seconds for once, twice in zip(single, double)])
    return [
        ratio_row(
            "compare",
            "deliver lines/s on one core",
            [deliveries / cost.seconds for cost in single],
            [deliveries / cost.seconds for cost in parsed],
            "{:,.0f}",
            at_least=3,
            unit="x",
            notes=[
                "the reference is `jq -c .event` on the same logs",
                f"{deliveries:,} deliver lines and {COMPARE_COMMANDS:,} send lines of {COMPARE_NODES} nodes: "
                f"{seconds:.2f} s, {median([cost.cpu for cost in single]):.2f} s of CPU, "
                f"{median([cost.mib for cost in single]):,.0f} MiB",
            ],
        ),
        Row(
            "compare",
            "time for twice as many lines",
            f"{median([cost.seconds for cost in double]):.2f} s",
            f"{seconds:.2f} s",
            growth,
            notes=["the reference is the time for the lines above"],
        ),
    ]


def make_logs(folder, nodes, commands):
    os.mkdir(folder)
    done = subprocess.run(
        [program("tests/bench/make_logs"), folder, str(nodes), str(commands)],
        stdin=subprocess.DEVNULL,
        timeout=LIMIT,
    )
    if done.returncode != 0:
        raise Failure(f"make_logs ended with status {done.returncode}")


def measure_report(rounds):
    compared, reported = [], []
    with Lab() as lab:
        folder, page = os.path.join(lab.folder, "logs"), os.path.join(lab.folder, "report.html")
        make_logs(folder, COMPARE_NODES, REPORT_LINES // (COMPARE_NODES + 1))
        for number in range(rounds):
            compared.append(run_compare(folder))
            reported.append(run_lab("report", folder, "--out", page))
            say(
                f"  report: round {number + 1} of {rounds}: "
                f"{reported[-1].seconds:.2f} s, compare {compared[-1].seconds:.2f} s"
            )
        mib = os.path.getsize(page) / 2**20

    return [
        ratio_row(
            "report",
            f"time for {REPORT_LINES:,} log lines",
            [cost.seconds for cost in reported],
            [cost.seconds for cost in compared],
            "{:.2f} s",
            at_most=3,
            unit="x",
            notes=[
                "the reference is `lab compare` on the same lines",
                f"{median([cost.mib for cost in reported]):,.0f} MiB of memory",
            ],
        ),
        Row("report", "size of that report", f"{mib:.1f} MiB", figure=mib, at_most=25, unit=" MiB"),
    ]


SECTIONS = {"compare": measure_compare, "report": measure_report}
