#!/usr/bin/python3
"""Tests that `lab run paxos` kills, pauses and cuts off members as planned, while its clients keep writing.

test_paxos*.py and tests/sim test how Paxos itself handles these faults."""

import datetime
import json
import os
import sys

from lab_runs import Run
from ordem import expect_usage_error, lab
from tap import main

# Five clients write for three seconds. Their time-out is long enough for a slow machine.
USERS = ["--writers", "5", "--rate", "60", "--ops", "900", "--keys", "20", "--timeout", "60s"]
PROPOSERS = ["proposer-1", "proposer-2", "proposer-3"]


def expect_all_holds(run):
    assert run.status == 0 and run.outcomes() == {}, (run.outcomes(), run.judgement["verdicts"])


def long_each_request_is_decided_and_reaches_every_learner():
    with Run("paxos", "--ops", "300", "--reads", "0.3", "--rate", "100", "--timeout", "60s") as run:
        expect_all_holds(run)
        requests = run.requests()
        assert len(requests) == 300 and run.statuses() == {"ok": 300}, run.statuses()

        sets = {}
        for invocation, completion in requests:
            assert invocation["sender_id"] == invocation["node"] == completion["node"]
            assert ("value" in completion) == (invocation["command_type"] == "GET")
            if invocation["command_type"] == "SET":
                sets[invocation["message_uuid"]] = (
                    invocation["key"],
                    invocation["value"],
                    invocation["node"],
                )

        orders = []
        for number in (1, 2, 3):
            delivered = run.events(f"learner-{number}", "deliver")
            orders.append([event["message_uuid"] for event in delivered])
            applied = {
                event["message_uuid"]: (event["key"], event["value"], event["sender_id"])
                for event in delivered
                if event["command_type"] == "SET"
            }
            assert applied == sets
            assert [event["seq"] for event in delivered] == list(range(1, len(delivered) + 1))
        assert orders[0] == orders[1] == orders[2]
        assert run.judgement["verdicts"]["linearizable_reads"]["finding"].startswith("all ")
        assert run.judgement["nodes"] == 3 and run.judgement["coordinators"] == 6
        assert not os.path.exists(os.path.join(run.folder, "lab.jsonl"))


def long_the_clients_outwait_a_slow_network():
    """A read takes up to 1.8 s, which is more than a quarter of the usual timeout."""
    with Run(*"paxos --delay 300ms --ops 18 --reads 0.5".split()) as run:
        assert run.statuses() == {"ok": 18}, run.statuses()


def long_the_options_set_the_numbers_of_members():
    with Run(
        *"paxos --proposers 2 --acceptors 5 --learners 1 --ops 60 --writers 2 --rate 100".split(),
        *("--timeout", "60s"),
    ) as run:
        assert run.statuses() == {"ok": 60}
        logs = sorted(name for name in os.listdir(run.folder) if name.endswith(".jsonl"))
        acceptors = [f"acceptor-{number}" for number in range(1, 6)]
        names = [*acceptors, "clients", "learner-1", "proposer-1", "proposer-2"]
        assert logs == [f"{name}.jsonl" for name in names]

        # A single learner cannot be compared with another.
        assert run.outcomes() == {"total_order": "unknown", "convergence": "unknown"}, run.outcomes()
        again, out, err = lab("run", "--again", run.folder, "--json", "--out", f"{run.folder}/again")
        assert again == 2 and err == "" and json.loads(out)["clients"]["ok"] == 60


# Tier: submission
def long_another_proposer_takes_over_when_the_leader_is_killed():
    with Run("paxos", *USERS, "--kill", "leader@1s", "--restart-after", "3s") as run:
        expect_all_holds(run)
        (kill, dead), (restart, back) = run.planned()
        assert (kill, restart) == ("kill", "restart") and dead == back

        successors = run.successors(dead, *PROPOSERS)
        assert successors != [] and successors[0] != dead, (dead, successors)
        # The clients retried at other proposers, so every request was answered.
        assert run.statuses() == {"ok": 900}, run.statuses()
        assert run.judgement["lives"][dead] == 2
        assert run.judgement["clients"]["longest_silence_us"] > 0


def test_two_kills_of_the_leader_hit_two_leaders_in_turn():
    kills = "--ops 30 --kill leader@10ms --kill leader@20ms".split()
    with Run("paxos", *kills) as run:
        assert len({target for _, target in run.planned()}) == 2, run.planned()
    # The second kill has to wait for the restart of the only proposer.
    with Run("paxos", *kills, "--proposers", "1", "--restart-after", "100ms") as run:
        assert [action for action, _ in run.planned()] == ["kill", "restart"] * 2, run.planned()


def long_a_leader_with_a_minority_is_replaced():
    with Run("paxos", *USERS, "--partition", "leader,acceptor-1@800ms-4s") as run:
        expect_all_holds(run)
        (cut, side), (heal, _) = run.planned()
        old = side.partition(",")[0]
        assert (cut, heal) == ("partition", "heal") and side == f"{old},acceptor-1"
        assert set(run.successors(old, *PROPOSERS)) - {old} != set()
        assert run.statuses().get("ok", 0) > 800, run.statuses()


def long_a_pause_is_as_long_as_planned_even_if_it_waited_for_a_leader():
    with Run(
        "paxos",
        *USERS,
        *[f"--kill={name}@500ms" for name in PROPOSERS],
        *"--restart-after 2s --pause leader@1s-2s".split(),
    ) as run:
        expect_all_holds(run)
        (pause,), (resume,) = run.events("lab", "pause"), run.events("lab", "resume")
        last_restart = run.events("lab", "restart")[-1]
        assert pause["target"] == resume["target"] and pause["ts"] > last_restart["ts"]
        length = datetime.datetime.fromisoformat(resume["ts"]) - datetime.datetime.fromisoformat(pause["ts"])
        assert length.total_seconds() > 0.8


def long_an_invalid_target_of_a_kill_is_named():
    for arguments, words in [
        (["--kill", "node1@1s"], 'there is no "node1" in this run'),
        (["--kill", "acceptor-4@1s"], 'there is no "acceptor-4"'),
        (["--partition", "leader,acceptor-9@1s-2s"], 'there is no "acceptor-9"'),
        (["--acceptors", "0"], "--acceptors"),
        (["--proposers", "32"], "--proposers"),
    ]:
        expect_usage_error(["run", "paxos", *arguments], words)


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
