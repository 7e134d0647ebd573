#!/usr/bin/python3
"""Tests each "To break it" comment at the head of a rule.

A test makes the proposed change in a copy, runs the command that the comment names, and expects a
violation. The edits on the design pages are tested in the same way."""

import contextlib
import glob
import json
import os
import re
import sys

from edits import apply_edits
from ordem import ROOT
from proposed_bugs import (
    CHAT_RULES,
    EDITS,
    PAXOS_RULES,
    READER,
    assert_same_experiments,
    broken_source,
    experiments_of,
    first_missing_line,
    source_of,
)
from rabbitmq import shared_broker
from repository_copy import copied_repository, type_in
from tap import main

# These comments name no command, and no test makes their changes.
NOT_TRIED = {"parte5-chat/rules/accounts.c", "parte5-chat/rules/reference.c"}

# The rules that `lab run` drives, and the guarantee that each comment says is violated.
VIOLATED = {
    "parte1-multicast/order.c": "no_duplicates",
    "parte2-multipub/order.c": "delivery",
    "parte3-sequencer/order.c": "total_order",
    "parte4-leader/order.c": "gap_free_seq",
}

RECOVERY = "docs/recovery.md"
CHAT = "parte5-chat/how-it-works.md"
CHAT_WITHOUT_MAJORITY = "parte5-chat/without-a-majority.md"


def advice_in(path):
    """Returns the text after "To break it" in the head comment of a rule, as one line."""
    head = source_of(path).partition("*/")[0]
    advice = head.partition("To break it")[2]
    return re.sub(r"\s+\* ?", " ", advice)


@contextlib.contextmanager
def broken_copy(path, text=None):
    """Yields a copy of the built repository, in which this file has `text`, or else its proposed change."""
    with copied_repository() as folder:
        # The copy consists of links. A write through one of them would change the original.
        stem = path.removesuffix(".c")
        for link in (path, f"build/obj/{stem}.o", f"build/obj/{stem}.d"):
            os.remove(os.path.join(folder, link))

        with open(os.path.join(folder, path), "w", encoding="utf-8") as source:
            source.write(text or broken_source(path))
        yield folder


def test_each_comment_has_a_change_that_fits_its_rule():
    rules = glob.glob("par*/**/*.c", root_dir=ROOT, recursive=True)
    rules += glob.glob("paxos/**/*.c", root_dir=ROOT, recursive=True)
    assert {path for path in rules if advice_in(path)} == set(EDITS) | NOT_TRIED
    for path in EDITS:
        assert broken_source(path) != source_of(path), path


def test_lab_run_finds_each_proposed_bug():
    for path, guarantee in VIOLATED.items():
        (command,) = re.findall(r"`(make [^`]* && build/lab run [^`]*)`", advice_in(path))
        with broken_copy(path) as folder:
            broker_url = "" if path.startswith("parte1") else shared_broker().url
            status, output = type_in(folder, command + " --json", AMQP_URL=broker_url)
        assert status == 1, (path, command, output[-2000:])

        (answer,) = (line for line in output.splitlines() if line.startswith("{"))
        verdicts = json.loads(answer)["verdicts"]
        verdict = verdicts[guarantee]
        assert verdict["outcome"] == "violated" and verdict["story"], (path, verdict)

        if guarantee == "total_order":  # the edit changes the order, and nothing else
            assert verdicts["no_duplicates"]["outcome"] == verdicts["delivery"]["outcome"] == "holds"


def test_a_sequencer_that_forgets_gives_a_command_two_numbers():
    path = "parte3-sequencer/sequencer.c"
    (command,) = re.findall(r"`(build/lab try [^`]*)`", advice_in(path))
    with broken_copy(path) as folder:
        status, output = type_in(folder, command + " --json", TRY_RUNS="400")
    assert status == 1, output[-2000:]
    assert json.loads(output.splitlines()[-1])["guarantees"]["gap_free_seq"]["outcome"] == "violated", output


def long_the_simulation_of_paxos_finds_each_proposed_bug():
    for path in PAXOS_RULES:
        with broken_copy(path) as folder:
            status, output = type_in(folder, "make sim")
        assert status != 0 and "the shortest schedule found has" in output, (path, output[-2000:])


def long_the_simulation_of_the_chat_finds_each_proposed_bug():
    for path in CHAT_RULES:
        with broken_copy(path) as folder:
            status, output = type_in(folder, "env -u ORDEM_TESTS make sim PART=parte5")
        assert status != 0 and re.search("SIM_STEPS=|SIM_SEED=", output), (path, output[-2000:])


def long_the_test_of_the_reader_finds_its_proposed_bug():
    test = "build/tests/unit/parte5-chat/rules/test_chat_reader"
    with broken_copy(READER) as folder:
        status, output = type_in(folder, f"make {test} && env -u ORDEM_TESTS {test}")
    assert status != 0 and "a post is missing" in output, output[-2000:]


def test_the_design_pages_fit_the_code():
    for page in RECOVERY, CHAT, CHAT_WITHOUT_MAJORITY:
        assert_same_experiments(page)
        for name, path in re.findall(r"\[`(\w+)`\]\((.*?)\)", source_of(page)):
            assert name in source_of(os.path.join(os.path.dirname(page), path)), (name, path)


def check_experiments(page, **settings):
    wrong = []
    for experiment in experiments_of(page):
        with broken_copy(experiment.path, experiment.source) as folder:
            line = f"unset ORDEM_LONG ORDEM_TESTS ONLY; {experiment.commands}"
            status, output = type_in(folder, line, **settings)
        missing = first_missing_line(experiment, output)
        if status == 0 or missing:
            wrong.append((experiment.path, experiment.commands, missing, output[-1500:]))
    assert not wrong, wrong


def long_each_mechanism_of_recovery_is_needed():
    check_experiments(RECOVERY, AMQP_URL=shared_broker().url)


# Bugs that only real processes show: the file, the edit, the test that finds it, and that test's complaint.
LEADER_BUGS = [
    (
        "parte4-leader/recovery/catch_up.c",
        ("if (order_install(", "if (!node->starts_leading && order_install("),
        "a_leader_with_an_empty_folder",
        "no follower sent its state to the new leader",
    ),
    (
        "common/replica/replica_links.c",
        ("links->sends_under_lock = !listens;", ""),
        "replaced_under_its_own_name",
        "the replaced leader has acknowledged a write",
    ),
    (
        "parte4-leader/recovery/catch_up.c",
        ("if (histories_keep_store(node, note))", "if (false)"),
        "an_old_copy_that_is_started_twice",
        "the follower has lost an update",
    ),
]


def long_the_tests_of_parte4_find_each_bug_in_a_change_of_leader():
    for path, edit, test, complaint in LEADER_BUGS:
        with broken_copy(path, apply_edits(source_of(path), [edit])) as folder:
            status, output = type_in(folder, f"unset ORDEM_LONG ORDEM_TESTS; make test ONLY={test}")
        assert status != 0 and complaint in output, output[-1500:]


def long_each_mechanism_of_the_chat_is_needed():
    check_experiments(CHAT)
    check_experiments(CHAT_WITHOUT_MAJORITY)


# No sanitizer: it finds nothing in a rule that is wrong on purpose.
if __name__ == "__main__":
    main(sys.modules[__name__])
