#!/usr/bin/python3
"""`lab compare` names what it cannot use of its input, and adds nothing to it."""

import re
import sys
from pathlib import Path

from ordem import lab, scratch_folder
from tap import main

LOG = """\
10:00:00.100 INFO ana sends m1
10:00:00.110 INFO ana delivers m1
10:00:00.120 INFO bia delivers m1
10:00:00.200 INFO bia sends m2
10:00:00.210 INFO ana delivers m2
10:00:00.220 INFO bia delivers m2
"""
DUPLICATE = "10:00:00.230 WARN bia delivers m2\n"
EVENT = "(?:(?<send>sends)|delivers)"
PATTERN = rf"(?<time>\S+) \w+ (?<node>\w+) {EVENT} (?<uuid>\w+)"


def compare(files, *arguments):
    """Returns the status, the output, and the warnings as one line."""
    with scratch_folder() as folder:
        for name, text in files.items():
            Path(folder, name).write_text(text)
        status, out, err = lab("compare", *files, *arguments, cwd=folder)
    return status, out, " ".join(err.split())


def with_pattern(old, new, log=LOG):
    assert old in PATTERN, old
    return compare({"run.log": log}, "--lines", PATTERN.replace(old, new, 1))


# ---- groups of --lines ----


def test_no_violation_rests_on_an_unknown_group():
    for old, new, name in ("<node>", "<host>", "host"), (EVENT, r"(?<action>\w+)", "action"):
        status, out, err = with_pattern(old, new)
        assert status == 2 and out == "" and "no verdict" in err, (name, out, err)
        assert re.search(f'"{name}". It can use: .*node.* send ', err), err


def test_an_unknown_group_is_named_and_changes_no_verdict():
    for log in LOG, LOG + DUPLICATE:
        status, out, err = with_pattern("<time>", "<ts>", log)
        assert '"ts"' in err and (status, out) == with_pattern("?<time>", "?:", log)[:2], (out, err)


def test_a_true_duplicate_stays_a_violation():
    status, out, err = with_pattern(r" \w+ ", r" (?<level>\w+) ", LOG + DUPLICATE)
    assert status == 1 and "bia delivered m2 twice" in out and '"level"' in err, (out, err)

    # The files name the nodes. The pattern has no event, and a time or a counter is none.
    files = {"ana.log": "10:00:01 1 m1\n", "bia.log": "10:00:01 1 m1\n10:00:02 2 m1\n"}
    status, out, err = compare(files, "--lines", r"(?<ts>\S+) (?<lamport>\d+) (?<uuid>\w+)")
    assert status == 1 and "bia delivered m1 twice" in out, (out, err)


def test_a_group_that_only_serves_to_match_is_not_named():
    for group in r"(\w+)", "(?:INFO|WARN)", r"(?<level>\w+)":
        assert with_pattern(r" \w+ ", f" {group} ") == with_pattern("", "") and with_pattern("", "")[2] == ""


def test_unknown_events_and_an_order_that_is_no_number_are_named():
    assert 'events: "sends" "delivers".' in with_pattern(EVENT, r"(?<event>\w+)")[2]
    assert with_pattern(EVENT, r"(?<event>send|deliver)s")[2] == ""
    assert 'the group "order"' in with_pattern(r"(?<uuid>\w+)", r"(?<order>(?<uuid>\w+))")[2]
    assert with_pattern(r"(?<uuid>\w+)", r"(?<uuid>m(?<order>\d+))")[2] == ""


# ---- screens, and times ----


def test_the_screen_of_a_short_program_gets_the_advice_that_works():
    _, out, _ = compare({"ana.log": 'ana is ready.\ndeliver  SET x "1" (ana)\n'})
    assert "LOG_FILE" in out and "2>&1" not in out, out


def test_the_heading_of_a_run_has_only_the_date_that_the_log_has():
    events = "0 ana start", "0 bia start", "1 ana send ID", "2 ana deliver ID", "2 bia deliver ID"
    events += "5 ana stop", "5 bia stop"
    pattern = r"(?<time>.+:\d\d) (?<node>[a-z]+) (?<event>\w+)(?: (?<uuid>\w+))?"
    for date, shown in ("", ""), ("Dec 26 ", "12-26 "), ("2026-12-26 ", "2026-12-26 "):
        log = "".join(
            f"{date}{hour}:00:0{event}\n".replace("ID", f"m{hour}") for hour in (10, 11) for event in events
        )
        _, out, _ = compare({"run.log": log}, "--lines", pattern)
        assert f"Run 2 of 2 in these files, started at {shown}11:00:00\n" in out, out


if __name__ == "__main__":
    main(sys.modules[__name__])
