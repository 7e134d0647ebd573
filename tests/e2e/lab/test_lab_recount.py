#!/usr/bin/python3
"""Recounts each figure of a run's summary from its logs, without any code of the judge.

SEEDS=7,8 chooses other random runs."""

import math
import os
import random
import re
import sys
from collections import Counter
from datetime import datetime
from pathlib import Path

from lab_runs import Run
from ordem import lab
from rabbitmq import shared_broker
from tap import main

PLANNED = 90
GREETINGS = ("login", "channel")  # the chat's clients send these before the planned commands
READS = ("GET", "history")
NODES = ["node1", "node2", "node3"]
MEMBERS = {
    "parte1": NODES,
    "parte2": NODES,
    "parte3": [*NODES, "sequencer"],
    "parte4": NODES,
    "paxos": ["proposer-1", "proposer-2", "acceptor-1", "acceptor-2", "acceptor-3", "learner-1"],
    "parte5": ["server1", "server2", "server3", "proxy", "broker"],
    "parte5-ha": ["server1", "server2", "proxy"],
}


def time_us(line):
    return round(datetime.fromisoformat(line["ts"]).timestamp() * 1e6)


def ids(lines):
    return {line["message_uuid"] for line in lines}


class Recount:
    """A run's lines, its JSON and its text."""

    def __init__(self, run):
        self.lines = [line for path in Path(run.folder).glob("*.jsonl") for line in run.log(path.stem)]
        self.said = run.judgement
        self.text = lab("compare", run.folder)[1]
        self.faults = run.log("lab")
        self.ends = self.about_commands("complete")
        self.oks = [line for line in self.ends if line["status"] == "ok"]
        self.deliveries = self.about_commands("deliver")

    def about_commands(self, event):
        return [line for line in self.lines if line["event"] == event and "message_uuid" in line]

    def expect_figures(self, pattern, *figures):
        """A sentence whose first figure would be 0 may be missing."""
        found = re.search(pattern.replace("#", r"(\d+)"), self.text)
        if found or figures[0] > 0:
            assert found and tuple(map(int, found.groups())) == figures, (pattern, figures, self.text)

    def check_counts(self):
        starts = [line for line in self.lines if line["event"] == "start" and line.get("role") != "listener"]
        assert self.said["lives"] == Counter(line["node"] for line in starts), self.said
        self.expect_figures("# nodes", len(NODES))
        self.expect_figures("# other process", len(self.said["lives"]) - len(NODES))
        sent_by_clients = [
            line for line in self.about_commands("invoke") if line["sender_id"] == line["node"]
        ]
        commands = ids(self.about_commands("send") + sent_by_clients + self.deliveries)
        self.expect_figures("# commands?, # deliver", len(commands), len(self.deliveries))

    def check_that_commands_add_up(self):
        begun = self.ends or self.about_commands("send")  # Parte 1 has no requests
        given_up = sum(line["count"] for line in self.lines if line["event"] == "give_up")
        greetings = sum(line["command_type"] in GREETINGS for line in begun)
        assert len(begun) - greetings + given_up == PLANNED, (len(begun), given_up, self.text)
        assert self.said["given_up"] == given_up, self.said
        self.expect_figures("gave up # of their #", given_up, PLANNED + greetings)

    def check_clients(self):
        statuses = Counter(line["status"] for line in self.ends)
        figures = len(self.ends), statuses["ok"], statuses["error"], statuses["unknown"]
        self.expect_figures("# operations?, # ok, # errors?, # unknown", *figures)
        latencies = sorted(line["latency_us"] for line in self.oks)
        for percent in (50, 99) if latencies else ():
            rank = math.ceil(len(latencies) * percent / 100)
            assert self.said["clients"]["latency_us"][f"p{percent}"] == latencies[rank - 1], self.said

    def check_silence(self):
        begin, end = time_us(self.faults[0]), max(map(time_us, self.ends), default=0)
        if begin >= end:
            return
        times = [begin, *(time for time in map(time_us, self.oks) if time >= begin), end]
        longest = max(later - earlier for earlier, later in zip(times, times[1:]))
        assert self.said["clients"]["longest_silence_us"] == longest, (longest, self.text)
        if not self.said["outage"]:
            self.expect_figures("without an ok: # ms", round(longest / 1000))

    def check_outage(self):
        if not self.said["outage"]:
            return
        causes = self.said["outage"]["after"]
        named = ", ".join(f"{fault['event']} {fault['target']}" for fault in causes)
        assert f'stopped after "{named}"' in self.text, self.text
        failed = [line for line in self.ends if line["status"] != "ok" and line["ts"] > causes[0]["ts"]]
        assert self.said["outage"]["failed"] == len(failed), (len(failed), self.text)
        unapplied = ids(line for line in self.oks if line["command_type"] not in READS) - ids(self.deliveries)
        assert self.said["outage"]["unapplied"] == len(unapplied), (len(unapplied), self.text)

    def check_subscribers(self):
        posts = ids(line for line in self.oks if line["command_type"] == "publish")
        arrivals = self.deliveries + self.about_commands("discard")
        fewest = min(
            len(posts & ids(line for line in arrivals if line["node"] == f"listener{number}"))
            for number in (1, 2, 3)
        )
        expected = {f"{fewest} of {len(posts)}"} if fewest < len(posts) else set()
        assert set(re.findall(r"received only (\d+ of \d+)", self.text)) == expected, (expected, self.text)


def recount(part, faults):
    """Returns the run's JSON."""
    arguments = f"--ops {PLANNED} --rate 20 {faults}"
    if part != "parte1":
        arguments += " --timeout 500ms"
    print(f"# lab run {part} {arguments}", flush=True)
    broker = {"AMQP_URL": shared_broker().url} if part in ("parte2", "parte3", "parte4") else {}
    with Run(part, *arguments.split(), **broker) as run:
        figures = Recount(run)
    figures.check_counts()
    figures.check_that_commands_add_up()
    figures.check_clients()
    figures.check_silence()
    figures.check_outage()
    figures.check_subscribers()
    return figures.said


def test_the_commands_of_a_node_that_awaits_its_restart_are_counted():
    assert recount("parte1", "--kill node1@200ms --restart-after 1s")["given_up"] > 0


def test_a_silence_counts_after_other_clients_are_done():
    recount("parte3", "--kill node2@200ms --restart-after 2s --wait")


def test_posts_that_no_subscriber_gets_are_counted():
    assert "received only" in recount("parte5", "--kill proxy@300ms")["verdicts"]["in_order"]["finding"]


def test_an_outage_names_both_kills_that_took_the_majority():
    said = recount("paxos", "--kill acceptor-1@100ms --kill acceptor-2@900ms")
    assert said["outage"]["after"] == said["interventions"], said


def random_faults(part, seed):
    chance = random.Random(f"{part} {seed}")
    paused, *killed = chance.sample(MEMBERS[part], chance.randint(2, 3))
    faults = [f"--kill {member}@{chance.randint(100, 1200)}ms" for member in killed]
    faults.append(f"--pause {paused}@{chance.randint(100, 1200)}ms --for {chance.randint(100, 900)}ms")
    if chance.random() < 0.5:
        faults.append(f"--restart-after {chance.randint(100, 2000)}ms")
    if chance.random() < 0.5 and part != "parte5-ha":  # it has no simulated network
        faults.append(f"--delay 0-{chance.randint(1, 200)}ms")
    return " ".join([*faults, f"--seed {seed}"])


def long_the_figures_of_random_runs_agree_with_their_logs():
    for seed in os.environ.get("SEEDS", "1,2").split(","):
        for part in MEMBERS:
            recount(part, random_faults(part, seed))


if __name__ == "__main__":
    main(sys.modules[__name__])
