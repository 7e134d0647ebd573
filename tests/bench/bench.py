#!/usr/bin/python3
"""What Ordem costs, as ratios against reference programs that are measured in the same run.

    bench.py [--rounds N] [--json] [--soak N] [SECTION...]

Our program and the reference run in turn, and the table shows the median of the rounds. No time is asserted:
the exit status is 0 unless something could not run. The sections are in multicast.py (Parte 1), broker.py
(parts 2 to 4), paxos.py, rpc.py (the gRPC server), compare.py (the program lab), chat.py (Parte 5),
delays.py (slow links), and first_start.py (builds, and the first demo).
The course adds exercises.py (lab try) and page.py (the
exercises in Chromium).
"""

import argparse
import importlib
import json
import os
import signal
import subprocess
import sys

import broker
import chat
import compare
import delays
import first_start
import multicast
import paxos
import rpc
from harness import ROOT, Failure, say, show_table


def sections_of_the_course():
    folder = os.path.join(ROOT, "course/tests/bench")
    if not os.path.isdir(folder):
        return {}
    sys.path.append(folder)
    return importlib.import_module("exercises").SECTIONS | importlib.import_module("page").SECTIONS


SECTIONS = (
    multicast.SECTIONS
    | compare.SECTIONS
    | broker.SECTIONS
    | paxos.SECTIONS
    | rpc.SECTIONS
    | chat.SECTIONS
    | delays.SECTIONS
    | sections_of_the_course()
    | first_start.SECTIONS
)
LONG = broker.LONG_SECTIONS | paxos.LONG_SECTIONS  # only when they are named


def stop_on_signal(*_):
    raise KeyboardInterrupt


def read_options():
    parser = argparse.ArgumentParser(
        description="What Ordem costs, against reference programs in the same run."
    )
    parser.add_argument(
        "sections",
        nargs="*",
        metavar="SECTION",
        help=f"{' '.join(SECTIONS)} (all of these), {' '.join(LONG)}",
    )
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument(
        "--soak", type=int, default=paxos.SOAK_COUNT, metavar="N", help="commands of paxos-soak"
    )
    parser.add_argument("--json", action="store_true", help="one JSON array instead of the table")
    options = parser.parse_args()
    unknown = [name for name in options.sections if name not in SECTIONS | LONG]
    if unknown or options.rounds < 1:
        parser.error(f"sections are {' '.join(SECTIONS | LONG)}; rounds are at least 1")
    if options.soak < paxos.SOAK_STEPS:
        parser.error(f"--soak is at least {paxos.SOAK_STEPS}")
    return options


def main():
    options = read_options()
    LONG["paxos-soak"] = lambda _: paxos.measure_soak(options.soak)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, stop_on_signal)

    rows = []
    failures = []
    for name in options.sections or SECTIONS:
        say(f"{name}:")
        try:
            rows += (SECTIONS | LONG)[name](options.rounds)
        except (Failure, OSError, subprocess.SubprocessError) as failure:
            failures.append(f"{name} could not run: {failure}")
    if options.json:
        print(json.dumps([vars(row) | {"met": row.met()} for row in rows], indent=1))
    elif rows:
        show_table(rows)
    for failure in failures:
        say(failure)
    return 1 if failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
