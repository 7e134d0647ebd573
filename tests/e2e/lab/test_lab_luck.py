#!/usr/bin/python3
"""A guarantee that held by luck says so, and the command that the lab suggests breaks it."""

import json
import re
import shlex
import sys
from pathlib import Path

from browser import shared_browser
from lab_runs import Run
from ordem import ROOT, expect_usage_error, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

PARTS = ["parte1", "parte2", "parte3", "parte4", "paxos"]
# One client on a good network: nothing can overtake its commands.
HARMLESS = ["--writers", "1", "--ops", "8", "--reads", "0.5", "--keys", "1", "--rate", "20"]


def broken_in_readme(part: str) -> set[str]:
    """The guarantees with ✗ in that part's column, without the two that only the demo measures."""
    rows = re.findall(r"^\| \[(.*)\]\(.*\) \| ([✓✗–| ]+) \|$", Path(ROOT, "README.md").read_text(), re.M)
    broken = {title.lower() for title, marks in rows if marks.split(" | ")[PARTS.index(part)] == "✗"}
    return {title for title in broken if not title.startswith("survives")}


def verdicts(text: str, pattern: str) -> set[str]:
    """The titles of the verdict lines that fit `pattern`, in which TITLE marks their place."""
    line = "^ +" + pattern.replace("TITLE", r"([\w -]+?)  +")
    return {title.lower() for title in re.findall(line, text, re.M)}


def lucky(text: str) -> set[str]:
    return verdicts(text, r"\(?✓\)? TITLE.*\((?:not promised|promised only with --wait)\)$")


def suggested_arguments(text: str) -> list[str]:
    (command,) = re.findall(r"To test (?:it|them):\n +(.*)", text)
    return shlex.split(command)[1:]


def write_harmless_log(folder: str, *parts: str) -> str:
    """Each node delivers one SET. A client then reads it."""
    write = {"message_uuid": "w", "sender_id": "node1", "command_type": "SET", "key": "x", "value": "1"}
    read = {"message_uuid": "r", "sender_id": "node1", "command_type": "GET", "key": "x"}
    nodes = {f"node{number}": part for number, part in enumerate(parts, 1)}
    has_clients = parts[0] != "parte1"

    lines = [(node, "start", {"part": part}) for node, part in nodes.items()]
    lines += [(node, "ready", {}) for node in nodes]
    lines += [("client1", "invoke", write)] * has_clients + [("node1", "send", write)]
    lines += [(node, "deliver", write | {"ordem_local": 1}) for node in nodes]
    if has_clients:
        lines += [("client1", "complete", write | {"status": "ok"}), ("client1", "invoke", read)]
        lines += [("client1", "complete", read | {"status": "ok", "value": "1"})]
    lines += [(node, "stop", {}) for node in nodes]

    path = Path(folder, "log.jsonl")
    with path.open("w") as log:
        for number, (node, event, fields) in enumerate(lines):
            head = {"ts": f"2000-01-01T00:00:{number:02}.000000Z", "node": node, "event": event}
            print(json.dumps(head | fields), file=log)
    return str(path)


def judge_harmless_log(*parts: str) -> str:
    with scratch_folder() as folder:
        status, out, err = lab("compare", write_harmless_log(folder, *parts))
    assert status == 0, out + err
    return out


# Tier: edit
def test_exactly_the_guarantees_with_a_cross_in_the_readme_are_marked():
    for part in PARTS:
        out = judge_harmless_log(part, part)
        assert lucky(out) == broken_in_readme(part), (part, out)
        assert ("To test" in out) == (part != "paxos"), out


def test_logs_of_an_unknown_part_or_of_two_parts_get_no_mark():
    for parts in ("mine", "mine"), ("parte2", "parte3"):
        assert "promised" not in judge_harmless_log(*parts)


def test_the_suggested_command_breaks_each_marked_guarantee_and_no_promise():
    for part in PARTS[:4]:
        arguments = suggested_arguments(judge_harmless_log(part, part))
        with scratch_folder() as folder:
            status, out, err = lab(*arguments, "--out", folder, AMQP_URL=shared_broker().url)
        assert status == 1 and verdicts(out, "✗ TITLE") == broken_in_readme(part), (arguments, out + err)
        assert "To test" not in out, out
        assert verdicts(out, r"✗ TITLE.*\(expected.*\)$") == broken_in_readme(part), out


def test_a_broken_promise_is_not_expected():
    with scratch_folder() as folder:
        path = Path(write_harmless_log(folder, "paxos", "paxos"))
        path.write_text(path.read_text().replace('"ok", "value": "1"', '"ok", "value": null'))
        out = lab("compare", str(path))[1]
    assert "✗ linearizable reads" in out and "expected" not in out, out


def test_a_staged_race_needs_no_workload_and_no_luck():
    """The only other command is a SET of another key."""
    orders = {"causal_order", "total_order", "convergence"}
    for part, options, expected in (
        ("parte1", [], orders),
        ("parte2", ["--wait"], orders | {"linearizable_reads"}),
        ("parte3", [], {"linearizable_reads"}),
        ("parte3", ["--wait"], set()),
        ("parte4", ["--wait"], {"linearizable_reads"}),
    ):
        options = ["--race", "--ops", "1", "--reads", "0", *options]
        with Run(part, *options, AMQP_URL=shared_broker().url) as run:
            found = {name: outcome for name, outcome in run.outcomes().items() if outcome != "not_applicable"}
            assert found == dict.fromkeys(expected, "violated"), (part, options, found)
            assert part != "parte3" or run.events("node1", "hold"), "node1 got no command before its turn"


def test_the_workload_after_a_race_has_the_faults_of_its_seed():
    def losses(*options: str) -> list[tuple[str, str]]:
        with Run("parte1", "--loss", "0.2", "--ops", "30", "--reads", "0", *options) as run:
            faults = [fault for node in ("node1", "node2") for fault in run.events(node, "fault")]
            return sorted((fault["node"], fault["value"]) for fault in faults if fault["fault"] == "loss")

    assert losses("--race") == losses() != []


def test_a_race_needs_two_nodes_and_two_writers():
    for option in "--nodes", "--writers":
        expect_usage_error(["run", "parte1", "--race", option, "1"], "two nodes and two writers")


def test_a_run_marks_its_luck_unless_its_options_make_it_a_promise():
    with scratch_folder() as folder:
        status, out, _ = lab("run", "parte1", *HARMLESS, "--out", folder)
        assert status == 0 and lucky(out) == broken_in_readme("parte1"), out
        status, out, _ = lab(
            "run", "parte3", *HARMLESS, "--wait", "--out", folder, AMQP_URL=shared_broker().url
        )
        assert status == 0 and "✓ linearizable reads" in out and "promised" not in out, out
        out = lab("compare", folder)[1]
        assert "✓ linearizable reads" in out and "promised" not in out, out


def test_compare_expects_no_violation_from_a_rule_that_run_json_calls_the_users():
    with scratch_folder() as folder:
        out = lab("run", "parte1", "--race", "--ops", "1", "--out", folder)[1]
        assert "(expected)" in out, out
        description = Path(folder, "run.json")
        original = json.loads(description.read_text())
        for members, is_expected in (
            ({}, True),
            ({"short": True, "rule": "unedited.c"}, True),
            ({"short": True, "showed_own_rule": True}, False),
            ({"programs": ["python3 rule.py"]}, False),
        ):
            description.write_text(json.dumps(original | members))
            for logs in folder, f"{folder}/*.jsonl":
                status, out, _ = lab("compare", logs)
                assert status == 1 and ("expected" in out) == is_expected, (members, out)


def long_the_report_marks_luck_and_names_no_path():
    with scratch_folder() as folder:
        lab("report", write_harmless_log(folder, "parte2", "parte2"), "--out", f"{folder}/report.html")
        browser = shared_browser()
        browser.open(f"{folder}/report.html", width=1280, height=720)
        rows = browser.run(
            "return [...document.querySelectorAll('.verdicts tr')].map((row) => row.innerText)"
        )
        marked = {row.split("\t")[0].lower() for row in rows if row.endswith("(not promised)")}
        assert marked == broken_in_readme("parte2"), rows
        command = browser.run("return document.querySelector('.luck code').innerText")
        assert command == "build/lab run parte2 --race" and browser.errors() == []


if __name__ == "__main__":
    main(sys.modules[__name__])
