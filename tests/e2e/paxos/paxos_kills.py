#!/usr/bin/python3
"""Kills, pauses and cuts off random members of Paxos. Every acknowledged write must survive, reads must be
linearizable, and the learners must end with the same state.

    paxos_kills.py [FIRST [LAST]]          default: schedules 1 to 100

A number always gives the same schedule. Prints TAP, and the command that repeats each failed schedule. `make
test-seeds` runs it; it takes ten minutes."""

import concurrent.futures
import json
import os
import random
import shlex
import shutil
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))

from ordem import lab

END_MS = 2500  # time of the latest fault; clients write for three seconds
CLIENTS = "--writers 3 --rate 60 --ops 540 --reads 0.3 --keys 6 --timeout 2s".split()


def members(role, count):
    return [f"{role}-{number}" for number in range(1, count + 1)]


def pick_victims(draw, counts):
    """Returns (member, time in ms) for each kill: of a few members, or sometimes of all."""
    all_members = [name for role, count in counts.items() for name in members(role, count)]
    if draw.random() < 0.1:
        return [(name, END_MS // 2) for name in all_members]
    chosen = draw.sample(all_members + ["leader", "leader"], draw.randint(1, 4))
    if draw.random() < 0.3:
        chosen += draw.sample(members("acceptor", counts["acceptor"]), draw.randint(1, counts["acceptor"]))
    return [(name, draw.randint(200, END_MS)) for name in sorted(set(chosen))]


def schedule(number):
    """Returns the arguments of the run with that number."""
    draw = random.Random(number)
    counts = {
        "proposer": draw.choice([2, 3, 5]),
        "acceptor": draw.choice([3, 5]),
        "learner": draw.choice([2, 3]),
    }
    arguments = [f"--{role}s={count}" for role, count in counts.items()]
    victims = pick_victims(draw, counts)
    arguments += [f"--kill={name}@{at}ms" for name, at in victims]
    arguments += [f"--restart-after={draw.randint(200, 1500)}ms", f"--seed={number}"]

    # Some schedules add a bad network, a leader that is cut off with a minority, or a paused acceptor.
    acceptors = members("acceptor", counts["acceptor"])
    if draw.random() < 0.3:
        arguments += ["--delay=0-10ms", "--loss=0.01"]

    if draw.random() < 0.3:
        start = draw.randint(200, END_MS - 800)
        side = ["leader"] + draw.sample(acceptors, (len(acceptors) - 1) // 2)
        arguments.append(f"--partition={','.join(side)}@{start}ms-{start + draw.randint(300, 1500)}ms")

    untouched = [name for name in acceptors if name not in dict(victims)]
    if untouched and draw.random() < 0.3:
        start = draw.randint(200, END_MS - 800)
        arguments.append(f"--pause={draw.choice(untouched)}@{start}ms-{start + draw.randint(300, 1500)}ms")
    return arguments


def run(number, folder):
    """Runs one schedule. Returns what failed, and the number of answered commands."""
    status, out, err = lab(
        "run", "paxos", *CLIENTS, *schedule(number), "--json", "--out", os.path.join(folder, str(number))
    )
    if out == "":
        return f"exit status {status}: {err[-300:]}", 0

    judgement = json.loads(out)
    broken = [
        f"{name}: {verdict['outcome']}, {verdict['finding']}"
        for name, verdict in judgement["verdicts"].items()
        if verdict["outcome"] != "holds"
    ]
    answered = judgement["clients"]["ok"]

    if answered == 0:
        broken.append("no client was ever answered")
    if not broken:
        shutil.rmtree(os.path.join(folder, str(number)))
    return "; ".join(broken), answered


def main(first=1, last=100):
    folder = tempfile.mkdtemp(prefix="ordem-kills-")
    numbers = range(int(first), int(last) + 1)
    print("1..1")
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        found = list(pool.map(lambda number: run(number, folder), numbers))

    failures = {number: broken for number, (broken, _) in zip(numbers, found) if broken}
    answered = sum(count for _, count in found)
    result = "not ok" if failures else "ok"
    summary = f"{len(numbers) - len(failures)} of {len(numbers)} schedules of kills kept every guarantee"
    print(f"{result} 1 - {summary}, with {answered} commands answered", flush=True)
    for number, broken in failures.items():
        print(f"# schedule {number}: {broken}")
        print(f"#     {shlex.join(['build/lab', 'run', 'paxos', *CLIENTS, *schedule(number)])}")

    if failures:
        print(f"# their logs: {folder}")
        sys.exit(1)
    shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
