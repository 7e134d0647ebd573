#!/usr/bin/python3
"""Tests paxos/short/short.c: on a simulated bad network, and with the experiments of docs/short.md."""

import json
import os
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, program, scratch_folder
from short_group import Group, compile_short, replacing
from tap import main

ADOPTION = "command_replace(&attempt.command, promise.command); /* the adoption */"

# ---- seeded runs with loss, repetition, reordering and a kill ----


def simulate(edit=lambda source: source, seeds=1000):
    """Returns the first failure, such as "seed 7: two commands have one number", or ""."""
    source = edit(Path(ROOT, "paxos/short/short.c").read_text())
    with scratch_folder() as folder:
        for node in "123":
            Path(folder, f"node{node}.c").write_text(f"#define main main{node}\n{source}")
        shared = [os.path.join(ROOT, "tests/e2e/parts/short_paxos_runs.c"), f"{ROOT}/common/short/command.c"]
        line = ["cc", f"-I{ROOT}", "-o", "runs", "node1.c", "node2.c", "node3.c", *shared, "-luv", "-lcjson"]
        subprocess.run(line, cwd=folder, check=True)

        done = subprocess.run(
            ["./runs", "1", str(seeds)],
            cwd=folder,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )
    assert (done.returncode == 0) == (done.stderr == ""), done
    return done.stderr


# No sanitizer: it compiles its own program
def test_the_nodes_agree_and_finish_under_loss_and_kills():
    failure = simulate()
    assert failure == "", failure


# No sanitizer: it compiles its own program
def test_without_the_adoption_two_commands_get_one_number():
    assert "two commands have one number" in simulate(replacing(ADOPTION, ""))


def long_the_runs_find_other_mistakes_and_none_in_the_real_code():
    assert simulate(seeds=10000) == ""
    for old, new, failure in (
        ("promise.voted_ballot > attempt.voted_ballot", "promise.voted_ballot > 0", "two commands"),
        ("accept.ballot < acceptor->promised", "false", "two commands"),
        ("acceptor->promised = prepare.ballot;", "", "two commands"),
        ("|| attempt.has_promised[promise.from]", "", "two commands"),
        ("learner->voted_ballot[node] == ballot", "learner->voted_ballot[node] > 0", "two commands"),
        ("next_seq < highest_chosen", "false", "stays behind"),
        ("timer_set(attempt_ms + random_below(attempt_ms), propose);", "", "seed"),
    ):
        assert failure in simulate(replacing(old, new), seeds=10000), old


# ---- the experiments of the page, with real processes ----


def start(group, *numbers, built=program("paxos-short"), **settings):
    return [group.add(f"node{number}", [built, f"node{number}"], **settings) for number in numbers]


def deliveries(node):
    return [(event["seq"], event["value"]) for event in node.events("deliver")]


def test_two_nodes_go_on_and_one_waits():
    with Group("paxos") as group:
        first, second, third = start(group, 1, 2, 3)
        first.type("SET x 1")
        for node in (first, second, third):
            node.wait_for_events("deliver")

        first.kill()
        second.type("SET x 2")
        for node in (second, third):
            node.wait_for_events("deliver", 2)
            assert node.get("x") == "2"

        second.kill()
        third.type("SET x 3")
        third.wait_for_text("prepare  #3", 2)
        assert "node3 promises (1 of 3)" in third.screen() and "accept   #3" not in third.screen()
        assert third.get("x") == "2"


def test_commands_that_are_typed_at_once_get_one_order_and_the_judge_agrees():
    with Group("paxos") as group:
        nodes = start(group, 1, 2, 3, LAG_MS="20")
        for node in nodes:
            node.type("\n".join(f"SET x {node.name} {i}" for i in range(3)))
        for node in nodes:
            node.wait_for_events("deliver", 9)
        outcomes = group.judge()
        assert {"total_order", "convergence", "gap_free_seq", "delivery", "fifo"} <= outcomes[
            "holds"
        ], outcomes
        assert not outcomes["violated"], outcomes


def write_at_a_late_node(group, **options):
    """node2 and node3 choose a command. Then node1 starts, and proposes another for the same number."""
    second, third = start(group, 2, 3, **options)
    third.type("SET x 1")
    for node in (second, third):
        node.wait_for_events("deliver")
    (first,) = start(group, 1, **options)
    first.type("SET x 2")
    first.wait_for_events("deliver")
    return first, second


# Tier: edit
def test_a_late_node_is_refused_and_then_adopts_the_earlier_command():
    with Group("paxos") as group:
        late, second = write_at_a_late_node(group)
        for node in (late, second):
            node.wait_for_events("deliver", 2)
            assert deliveries(node) == [(1, "1"), (2, "2")]
        assert (
            "refuses: it has promised" in late.screen()
            and "my command tries the next number" in late.screen()
        )
        assert "refuse   #1 ballot 11" in second.screen() and "broken" not in second.screen()
        assert not group.judge()["violated"]


# Tier: submission
def long_the_edit_of_the_page_gives_two_commands_one_number():
    with Group("paxos") as group:
        built = compile_short("paxos", group.folder, replacing(ADOPTION, ""))
        late, second = write_at_a_late_node(group, built=built)
        second.wait_for_text("Paxos is broken: two commands have the number 1.")
        assert (deliveries(late), deliveries(second)) == ([(1, "2")], [(1, "1")])
        assert "convergence" in group.judge()["violated"]


# ---- what the program cannot do, it says ----


def test_a_restarted_node_and_the_settings_of_a_full_cluster_get_a_warning():
    with Group("paxos") as group:
        first, second = start(group, 1, 2)
        second.type("SET x 1")
        first.wait_for_events("deliver")
        second.kill()

        again = group.add("again", [program("paxos-short"), "node2"], ACCEPTORS="localhost:8101")
        assert "cannot join a full cluster" in again.screen() and "restarted" not in first.screen()
        again.type("SET x 2")
        first.wait_for_text("node2 has restarted, or runs twice")


def test_one_datagram_with_the_highest_valid_ballot_does_not_stop_the_group():
    prepare = {"kind": "prepare", "from": 3, "process": 7, "seq": 1, "promised": 0, "voted_ballot": 0}
    with Group("paxos") as group:
        first, second = start(group, 1, 2)
        ballots = (
            10**9 + 300,
            10**9 + 200,
        )  # the limit is too low for the first, and equal to the second
        group.send_datagrams(
            *(json.dumps(prepare | {"ballot": each}).encode() for each in ballots), port=5008
        )
        first.wait_for_text(f"promise  #1 ballot {ballots[1]}")
        first.type("SET x 1")
        second.wait_for_events("deliver")
        assert second.screen().count("A message was ignored") == 1, second.screen()


def test_a_bad_message_is_ignored():
    command = {"command_type": "SET", "key": "x", "value": "1", "sender_id": "node2", "message_uuid": "u"}
    good = {
        "kind": "accept",
        "from": 2,
        "process": 7,
        "seq": 1,
        "ballot": 12,
        "promised": 0,
        "voted_ballot": 0,
    }
    good["command"] = command
    changes = [
        {"kind": "veto"},
        {"from": 4},
        {"from": 0},
        {"seq": 10**7},
        {"ballot": 2**31},
        {"ballot": -1},
    ]
    changes += [{"promised": 1e300}, {"command": {}}, {"kind": "promise", "command": 1}]
    bad = [command, [], *(good | change for change in changes)]
    bad += [{name: good[name] for name in good if name != lacking} for lacking in good]
    with Group("paxos") as group:
        (node,) = start(group, 1)
        group.send_datagrams(b"", b"{", *(json.dumps(each).encode() for each in [*bad, good]), port=5008)
        node.wait_for_text('vote     #1 ballot 12: SET x="1" node2')
        assert node.screen().count("A message was ignored") == len(bad) + 2, node.screen()


if __name__ == "__main__":
    main(sys.modules[__name__])
