#!/usr/bin/python3
"""Tests that the lab names the cause when a student's first rule fails, and blames no similar correct one."""

import sys
from pathlib import Path

from clone import try_in_clone
from ordem import ROOT, lab, scratch_folder
from rabbitmq import shared_broker
from rule_files import python_rule, write_files
from tap import main

SEQUENCER = Path(ROOT, "examples/languages/sequencer.py").read_text()

HOLD_BACK = python_rule("""
    def init(self, node_id, members):
        self.next_seq, self.held = 1, {}

    def submit(self, command):
        yield ordem.send(command)

    def receive(self, message):
        self.held[message["seq"]] = message
        while self.next_seq in self.held:
            yield ordem.deliver(self.held.pop(self.next_seq))
            self.next_seq += 1
""")

PRIMARY = python_rule("""
    def init(self, node_id, members):
        self.leading, self.next_seq = False, 1

    def lead(self, epoch):
        self.leading = True
        self.epoch = self.known_epoch = epoch

    def submit(self, command):
        if not self.leading:
            yield ordem.refuse(command)
            return
        update = dict(command, seq=self.next_seq, epoch=self.epoch)
        self.next_seq += 1
        yield ordem.record(update)
        yield ordem.send(update)
        yield ordem.deliver(update)

    def receive(self, message):
        if not self.leading and message["seq"] == self.next_seq:
            self.next_seq += 1
            yield ordem.deliver(message)
""")
WITHOUT_SEQ = PRIMARY.replace("send(update)", "send(command)")

NUMBERS = """
    def init(self, node_id, members):
        self.first, self.numbers = members[0], {}

    def submit(self, command):
        yield ordem.send(command, to=self.first)

    def receive(self, message):
        if "seq" in message:
            yield ordem.deliver(message)
        else:
            seq = self.numbers.setdefault(message["message_uuid"], FIRST + len(self.numbers))
            yield ordem.send(dict(message, seq=seq))
"""


def screen_of(part, source, *options, runs=30):
    """Returns the status, and the output as one line."""
    with scratch_folder() as folder:
        rule = write_files(folder, {"mine.py": source})
        status, out, _ = try_in_clone(part, "--rule", rule, *options, TRY_RUNS=str(runs))
    return status, " ".join(out.split())


def test_a_renamed_attribute_is_named_and_gets_no_violation():
    status, screen = screen_of("parte3", SEQUENCER.replace("self.next_seq", "self.expected"))
    assert status == 2 and "never reports next_seq" in screen and "✗" not in screen, screen
    status, screen = screen_of("parte4", PRIMARY.replace("self.leading", "self.is_leader"), runs=5)
    assert status == 2 and "never reports leading" in screen, screen


def long_an_attribute_that_the_node_does_not_read_may_have_any_name():
    status, screen = screen_of("parte3", SEQUENCER.replace("self.held", "self.waiting"))
    assert status == 0 and "never reports" not in screen, screen


def long_a_renamed_attribute_hides_no_broken_guarantee():
    renamed = SEQUENCER.replace("self.next_seq", "self.expected")
    status, screen = screen_of("parte3", renamed.replace("ordem.hold(", "ordem.deliver("))
    assert status == 1 and "✗ no duplicates" in screen and "never reports next_seq" in screen, screen


def long_a_rule_that_reports_its_state_must_make_progress():
    status, screen = screen_of("parte3", SEQUENCER.replace("yield ordem.recover()", "yield from ()"))
    assert status == 1 and "never reports" not in screen, screen


def test_a_node_that_joins_late_is_in_the_trace():
    status, screen = screen_of("parte3", HOLD_BACK, "--expect", "delivery", runs=100)
    assert status == 1 and screen.count("joins the group") == 1, screen
    assert "no run called give_up" in screen and "order_" not in screen, screen


def test_the_trace_says_why_an_update_is_discarded():
    status, screen = screen_of("parte4", WITHOUT_SEQ, runs=5)
    assert status == 1 and "discards a message: seq is missing" in screen, screen
    assert "seq is missing" not in screen_of("parte4", PRIMARY, runs=5)[1]


def long_a_run_says_why_an_update_is_discarded():
    for source, is_discarded in (WITHOUT_SEQ, True), (PRIMARY, False):
        with scratch_folder() as folder:
            rule = write_files(folder, {"mine.py": source})
            options = "--rule", rule, "--ops", "3", "--reads", "0", "--out", f"{folder}/out"
            status, out, err = lab("run", "parte4", *options, AMQP_URL=shared_broker().url)
        assert status == (1 if is_discarded else 0) and "do not show the cause" not in out, out + err
        assert ("seq is missing" in " ".join(out.split())) == is_discarded, out


def test_numbers_begin_at_one():
    status, screen = screen_of(
        "parte2", python_rule(NUMBERS, "FIRST = 0"), "--expect", "gap_free_seq", runs=3
    )
    assert status == 1 and "with the number 0, but seq must begin at 1" in screen, screen
    status, screen = screen_of(
        "parte2", python_rule(NUMBERS, "FIRST = 1"), "--expect", "gap_free_seq", runs=3
    )
    assert status == 0, screen


# No sanitizer: the simulation is a plain build
if __name__ == "__main__":
    main(sys.modules[__name__])
