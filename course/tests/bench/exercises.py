"""`lab try` on the exercises: how soon it shows a known mistake, and what a pass costs.

Each mistake runs once, and each pass once in a round. Times are processor times of the lab, the student's
program and the checker together, without compiling. If REFERENCE_ORDEM names a built checkout of another
version, each mistake also runs there, and so does each pass, on that version's own solution."""

import json
import os
import resource
import subprocess
import sys
import tempfile
import time

from harness import LIMIT, ROOT, Failure, Lab, Row, median, program, ratio_row, say

sys.path += [os.path.join(ROOT, folder, "e2e/support") for folder in ("tests", "course/tests")]
from node_solutions import EXERCISES, folder_of, mistakes  # noqa: E402

RIGHT = [
    ("mutual-exclusion", "ricart_agrawala.py"),
    ("consensus", "paxos.py"),
    ("raft", "raft.py"),
    ("raft", "java/Raft.java"),
]
SAMPLE_SECONDS = 0.05
REFERENCE = os.environ.get("REFERENCE_ORDEM")


def processor_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def tree_mib(pid):
    """The memory of a process and its descendants. A shared page counts in equal parts for its users."""
    try:
        with open(f"/proc/{pid}/smaps_rollup") as file:
            own = sum(int(line.split()[1]) for line in file if line.startswith("Pss:")) / 1024
        with open(f"/proc/{pid}/task/{pid}/children") as file:
            return own + sum(tree_mib(child) for child in file.read().split())
    except OSError:  # it has just ended
        return 0


def try_solution(folder, exercise, path, lab=None):
    """Returns the answer as JSON, the processor time, and the most memory."""
    command = [lab or program("lab"), "try", "--json", "--algorithm", "any", exercise, path]
    options = {"cwd": folder, "env": os.environ | {"XDG_CACHE_HOME": folder}}
    if path.endswith(".java"):  # --again compiles, and takes no time besides
        again = [lab or program("lab"), "try", exercise, path, "--again"]
        subprocess.run(again, capture_output=True, timeout=LIMIT, **options)
    before, mib = processor_seconds(), 0
    # The answer goes to a file, because a long one would fill a pipe while this function samples the memory.
    with tempfile.TemporaryFile() as answer, subprocess.Popen(command, stdout=answer, **options) as process:
        while process.poll() is None:
            mib = max(mib, tree_mib(process.pid))
            time.sleep(SAMPLE_SECONDS)
        if process.returncode not in (0, 1):
            raise Failure(f"lab try has no verdict on {path}")
        answer.seek(0)
        return json.loads(answer.read().splitlines()[-1]), processor_seconds() - before, mib


def fails_a_challenge(answer):
    return any(level["challenge"] and level["outcome"] == "violated" for level in answer["levels"].values())


def measure_mistakes(folder):
    """A mistake that only a challenge shows does not end the search, and does not count."""
    seconds, reference, missed = [], [], []
    for exercise in EXERCISES:
        for mistake in mistakes(exercise):
            if not mistake.file.endswith((".py", ".java")):
                continue
            path = mistake.write(os.path.join(folder, exercise))
            answer, used, _ = try_solution(folder, exercise, path)
            say(f"  {exercise} {mistake.name}: {used:.2f} s")
            if answer["outcome"] == "violated":
                seconds.append(used)
                reference += [time_reference(folder, exercise, path)] if REFERENCE else []
            elif not fails_a_challenge(answer):
                missed.append(mistake.name)
    count, quick = len(seconds) + len(missed), sum(used <= 2 for used in seconds)
    row = Row(
        "exercises",
        "mistakes found and shrunk within 2 s",
        f"{quick} of {count}",
        figure=100 * quick / count,
        at_least=90,
        unit=" %",
        notes=[
            f"median {median(seconds):.2f} s, longest {max(seconds):.2f} s",
            missed and f"not found: {', '.join(missed)}",
        ],
    )
    if not REFERENCE:
        return [row]
    medians = [median(seconds)], [median(reference)]
    return [row, ratio_row("exercises", "the median mistake", *medians, "{:.2f} s", inverse=True)]


def time_reference(folder, exercise, path):
    return try_solution(folder, exercise, path, os.path.join(REFERENCE, "build/lab"))[1]


def measure_pass(folder, exercise, name, rounds):
    ours, reference = [], []
    for _ in range(rounds):
        answer, used, mib = try_solution(folder, exercise, os.path.join(folder_of(exercise), name))
        if answer["outcome"] != "holds":
            raise Failure(f"{name} does not pass: its outcome is {answer['outcome']}")
        ours.append(used)
        if REFERENCE:
            path = os.path.join(REFERENCE, "course/tests/exercises", exercise, name)
            reference.append(time_reference(folder, exercise, path))
    seconds = median(ours)
    rows = [
        Row("exercises", f"time to pass {name}", f"{seconds:.1f} s", figure=seconds, at_most=10, unit=" s"),
        Row("exercises", "memory for that", f"{mib:.0f} MiB", figure=mib, at_most=286, unit=" MiB"),  # 300 MB
        Row("exercises", "steps in a second", f"{answer['steps'] / seconds:,.0f}"),
    ]
    if REFERENCE:  # a quarter more time is 0.8 of the speed
        rows += [ratio_row("exercises", "that pass", ours, reference, "{:.1f} s", inverse=True, at_least=0.8)]
    return rows


def measure_exercises(rounds):
    with Lab() as lab:
        rows = measure_mistakes(lab.folder)
        for exercise, name in RIGHT:
            rows += measure_pass(lab.folder, exercise, name, rounds)
    return rows


SECTIONS = {"exercises": measure_exercises}
