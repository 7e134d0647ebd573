#!/usr/bin/python3
"""`lab compare` on other programs' logs of mutual exclusion and of elections."""

import json
import os
import sys

from ordem import lab
from tap import main
from test_lab_compare_cases import LOGS, judge

TEXT_LINES = (
    r"(?<time>\S+) (?<node>\w+) (?:(?<request>pede)|(?<enter>entra)|(?<leave>sai)|(?<stop>fim)"
    r"|segue (?<leader>\w+))"
)


def log(script, step_ms=1000):
    """JSON lines for "NODE EVENT [LEADER]; ...". The lab's kill names its target instead of a leader."""
    lines = []
    for number, step in enumerate(script.split(";")):
        node, event, *rest = step.split()
        record = {"ts": 1767225600000 + number * step_ms, "node": node, "event": event}
        if rest:
            record["target" if event == "kill" else "leader"] = int(rest[0]) if rest[0].isdigit() else rest[0]
        lines.append(json.dumps(record) + "\n")
    return "".join(lines)


def expect(found, guarantee, outcome, words=""):
    """Checks the outcome of one guarantee, and that its story or finding has these words."""
    verdict = found[guarantee]
    assert verdict["outcome"] == outcome and words in verdict.get("story", verdict["finding"]), found


# ---- mutual exclusion ----


def test_deliveries_with_a_leave_count_as_entries():
    found = judge(f"{LOGS}/exclusion-logs/overlap.jsonl")
    expect(found, "mutual_exclusion", "violated", "b entered while a was still inside")
    assert found["status"] == 1 and "delivery" not in found, found


def test_a_client_that_waits_in_a_running_log_has_not_starved():
    found = judge(f"{LOGS}/exclusion-logs/waiting.jsonl")
    expect(found, "entry", "unknown", "b still waits")
    assert found["entry"]["so_far"], found


def test_request_enter_and_leave_events_are_judged():
    stops = "; a stop; b stop"
    for script, exclusion, entry in [
        ("a request; b request; a enter; a leave; b enter; b leave" + stops, "holds", "holds"),
        ("a request; a request; a enter; a leave; b connect" + stops, "holds", "holds"),  # one for each peer
        ("a request; b request; a enter; b enter; a leave; b leave" + stops, "violated", "holds"),
        ("a request; b request; a enter; b enter; b leave" + stops, "violated", "holds"),
        ("a request; b request; a enter; a leave" + stops, "holds", "violated"),
        ("a request; b request" + stops, "not_applicable", "violated"),  # a deadlock
        ("a request; b request; a enter; a leave", "holds", "unknown"),
        ("a enter; a leave; b enter; b leave" + stops, "holds", "not_applicable"),
        ("a enter; b enter" + stops, "unknown", "not_applicable"),  # the program logs no leave
        ("a enter; b enter; b leave", "unknown", "not_applicable"),  # a may have crashed
        ("a enter; lab kill a; b enter; b leave; b stop", "holds", "not_applicable"),
        ("a enter; a leave; a enter; a leave; a stop", "unknown", "not_applicable"),  # one log alone
    ]:
        found = judge(text=log(script))
        outcomes = found["mutual_exclusion"]["outcome"], found["entry"]["outcome"]
        assert outcomes == (exclusion, entry), (script, found)


def test_equal_times_prove_no_overlap():
    in_turn = "a enter; a leave; b enter; b leave; a enter; a leave; a stop; b stop"
    expect(judge(text=log(in_turn, step_ms=0)), "mutual_exclusion", "holds")
    together = "a enter; b enter; a leave; b leave; a stop; b stop"
    expect(judge(text=log(together, step_ms=0)), "mutual_exclusion", "unknown", "log finer times")


def test_the_clocks_of_two_machines_prove_no_overlap():
    lines = [
        json.loads(line) for line in log("a start; b start; a enter; b enter; a leave; b leave").splitlines()
    ]
    text = "".join(json.dumps(line | {"machine": line["node"]}) + "\n" for line in lines)
    expect(judge(text=text), "mutual_exclusion", "unknown", "from one clock")


def test_text_lines_about_a_critical_section_are_judged():
    steps = ["a pede", "b pede", "a entra", "b entra", "a sai", "b sai", "a fim", "b fim"]
    timed = "".join(f"10:00:0{second} {step}\n" for second, step in enumerate(steps))
    found = judge("--lines", TEXT_LINES, text=timed)
    expect(found, "mutual_exclusion", "violated", "b entered while a was still inside")
    assert [line["line"] for line in found["mutual_exclusion"]["evidence"]] == [3, 4, 5], found
    lamport = "".join(f"{number} {step}\n" for number, step in enumerate(steps))
    expect(judge("--lines", TEXT_LINES, text=lamport), "mutual_exclusion", "unknown", "no time of day")


# ---- elections ----


def test_leader_events_are_judged():
    first = "n1 leader n3; n2 leader n3; n3 leader n3; "
    for script, same, highest in [
        (first + "n1 stop; n2 stop; n3 stop", "holds", "holds"),
        ("p9 leader 10; p10 elect 10; p9 stop; p10 stop", "holds", "holds"),
        (first + "n3 stop; n2 leader n2; n1 leader n2; n1 stop; n2 stop", "holds", "holds"),
        (first + "lab kill n3; n2 leader n2; n1 leader n2; n1 stop; n2 stop", "holds", "holds"),
        (first + "lab kill n3; n2 leader n2; n1 stop; n2 stop", "violated", "violated"),
        (
            first + "n2 leader n2; n1 leader n2; n1 stop; n2 stop",
            "unknown",
            "unknown",
        ),  # n3's log is truncated
        ("n1 leader n1; n2 leader n2; n1 stop; n2 stop", "violated", "violated"),
        ("n1 leader n1; n2 leader n1; n1 stop; n2 stop", "holds", "violated"),
        ("n1 leader n1; n2 leader n2", "unknown", "unknown"),  # it still runs
        ("n1 leader n3; n2 leader n3; n1 stop; n2 stop", "holds", "unknown"),  # n3's log is missing
        ("n1 leader; n2 leader; n1 stop; n2 stop", "unknown", "unknown"),  # n1 may follow n2 silently
    ]:
        found = judge(text=log(script))
        outcomes = found["same_leader"]["outcome"], found["highest_leads"]["outcome"]
        assert outcomes == (same, highest), (script, found)


def test_an_election_that_the_shutdown_interrupts_is_not_a_violation():
    script = "n1 leader n3; n2 leader n3; n3 leader n3; n3 stop; n2 leader n2; n1 stop; n2 stop"
    expect(judge(text=log(script, step_ms=10)), "same_leader", "unknown", "stopped during an election")
    expect(judge(text=log(script)), "same_leader", "violated", "n1 follows n3, and n2 follows n2")


def test_text_lines_about_an_election_are_judged():
    text = "10:00:00 a segue a\n10:00:01 b segue b\n10:00:05 a fim\n10:00:05 b fim\n"
    expect(judge("--lines", TEXT_LINES, text=text), "same_leader", "violated", "a follows a, and b follows b")


# ---- logs with commands ----


def with_commands(script):
    """Two nodes deliver one command, and then log the events of the script."""
    command = {"message_uuid": "m1", "sender_id": "a", "command_type": "SET", "key": "x", "value": 1}
    steps = [("a", "send"), ("a", "deliver"), ("b", "deliver")]
    lines = [{"ts": 1767225500000, "node": node, "event": event} | command for node, event in steps]
    return "".join(json.dumps(line) + "\n" for line in lines) + log(script + "; a stop; b stop")


def test_request_leave_and_leader_may_mean_something_else():
    found = judge(text=with_commands("client request; a leader; b leader; b leave"))
    assert found["status"] == 0 and found["nodes"] == 2, found
    assert "entry" not in found and "same_leader" not in found, found


def test_one_log_may_have_several_subjects():
    found = judge(text=with_commands("a leader a; b leader a; a enter; b enter; a leave; b leave"))
    expect(found, "total_order", "holds")
    expect(found, "mutual_exclusion", "violated")
    expect(found, "same_leader", "holds")
    expect(found, "highest_leads", "not_applicable")


def test_expect_says_why_a_guarantee_was_not_judged():
    for guarantee, reason in [
        ("mutual exclusion", "no log has an enter event"),
        ("same leader", "no log has a leader event"),
    ]:
        status, _, err = lab("compare", "--expect", guarantee, os.path.join(LOGS, "slow-network"))
        assert (status, err) == (2, f"lab: {guarantee}: {reason}\n")


if __name__ == "__main__":
    main(sys.modules[__name__])
