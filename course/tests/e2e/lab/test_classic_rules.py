#!/usr/bin/python3
"""Tests the staged races and the stories with the algorithms of docs/languages.md.

Some of their rules solve exercises, so they live in the course, which a copy for students omits.
"""

import json
import sys
from pathlib import Path

from clone import try_in_clone
from ordem import ROOT, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

RULES = Path(ROOT, "course/tests/rules")
EXAMPLES = Path(ROOT, "examples/languages")


def lab_with_broker(*arguments):
    with scratch_folder() as folder:
        return lab(*arguments, "--out", folder, AMQP_URL=shared_broker().url)[1]


def test_the_race_alone_breaks_weaker_orders():
    for rule, broken in ("causal.py", "convergence"), ("last_writer_wins.py", "causal order"):
        out = lab_with_broker("run", "parte2", "--race", "--ops", "1", "--rule", f"{RULES}/{rule}")
        assert "✗ total order" in out and f"✗ {broken}" in out, out


def test_only_a_rule_that_repeats_a_write_survives_the_loss_of_all_its_copies():
    options = "--race", "--loss", "0.000001", "--ops", "1", "--json"
    for rule, outcome in ("relay.py", "violated"), ("nack.py", "holds"):
        out = lab_with_broker("run", "parte1", *options, "--rule", f"{RULES}/{rule}")
        assert json.loads(out)["verdicts"]["delivery"]["outcome"] == outcome, out


def sides_with(rule, *parts):
    program = f"env PYTHONPATH={EXAMPLES} python3 -B {RULES}/{rule}"
    return lab_with_broker("demo", *parts, "--program", program)


def test_a_rule_that_waits_for_a_token_gets_a_result_and_no_words_of_its_part():
    screen = sides_with("token_on_demand.py", "parte2", "parte3")
    assert screen.count("the replicas agree") == 2 and "Parte 2: your rule" in screen, screen
    assert "while no sequencer runs" not in " ".join(screen.split()), screen


def test_one_lost_packet_spares_the_relayed_copies():
    screen = sides_with("relay.py", "parte1", "parte2")
    assert "✓ node3 gets the write" in screen, screen


def try_rule(path, *options):
    return try_in_clone("parte2", "--rule", str(path), *options, TRY_RUNS="200")[:2]


# No sanitizer: the simulation is a plain build
def test_the_search_has_two_keys_and_explains_the_expected_guarantee():
    status, out = try_rule(RULES / "last_writer_wins.py", "--expect", "total")
    assert status == 1 and "✗ total order: " in out and "SET y=" in out, out
    status, out = try_rule(RULES / "last_writer_wins.py", "--expect", "convergence")
    assert status == 0 and "All expected guarantees held" in out, out


# No sanitizer: the simulation is a plain build
def test_the_story_shows_a_message_that_the_broker_repeats():
    with scratch_folder() as folder:
        rule = Path(folder, "textbook.py")
        rule.write_text((RULES / "fixed_sequencer.py").read_text().replace("self.seen.add", "len"))
        status, out = try_rule(rule)
    assert status == 1 and "receives again" in out and "do not show the cause" not in out, out


if __name__ == "__main__":
    main(sys.modules[__name__])
