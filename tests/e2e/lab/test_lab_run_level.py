#!/usr/bin/python3
"""Tests `lab run --level`, and what `lab run` says about an edited short program."""

import json
import re
import shlex
import sys

from ordem import ROOT, expect_usage_error, lab, scratch_folder
from rabbitmq import shared_broker
from short_edits import edited_copy
from tap import main
from test_lab_compare_screen import at_terminal

SHORT_FOLDER = f"{ROOT}/parte1-multicast/short"
HARMLESS_EDIT = ("/* ---- the rule ---- */", "/* ---- my rule ---- */")
TICKING = (
    (
        "/* ---- the program ---- */",
        'static void tick(void) { cJSON *m = control_new("tick"); multicast_send(m); cJSON_Delete(m); }\n'
        "static void ignore(cJSON *message) { (void)message; }\n",
    ),
    ("    keyboard_open(", "    control_listen(ignore);\n    timer_set(100, tick);\n    keyboard_open("),
)


def run(folder, line):
    status, out, err = lab("run", *shlex.split(line), "--out", f"{folder}/out", cwd=SHORT_FOLDER)
    return status, out + err


def headline(out):
    return out.strip().splitlines()[0]


def test_only_the_levels_guarantees_decide():
    with scratch_folder() as folder:
        # Without loss and duplicates, the unedited program is reliable. The delays break all three orders.
        status, out = run(folder, "--level reliable --loss 0 --duplicate 0 --delay 0-100ms")
        assert status == 0 and headline(out).startswith("✓ reliable: "), out
        assert re.search("Not demanded: ✗ FIFO per sender, .*✗ total order", out), out
        assert "promise" not in out and "differ" not in out and out.count("✗ total order") == 1, out
        assert re.search(r"more runs: \S+ try --level reliable\n", out), out


def long_a_level_brings_its_faults_and_a_saved_run_repeats_it():
    with scratch_folder() as folder:
        status, out = run(folder, "--level fifo")
        assert status == 1 and headline(out) == "✗ fifo: this run breaks FIFO per sender.", out
        status, out, _ = lab("run", "--again", f"{folder}/out", "--json")
        level = json.loads(out)["level"]
        assert status == 1 and (level["name"], level["outcome"]) == ("fifo", "violated"), out


def test_another_level_names_try():
    for arguments, words in (
        (["parte3", "--level", "restart"], "try parte3 --level restart"),
        (["parte2", "--level", "fifo"], "only --level order, causal"),
        (["parte3", "--level", "my bank.level"], "try parte3 --level 'my bank.level'"),
        (["paxos", "--level", "order"], "try paxos --level order"),
        (["parte1", "--level", "fifo", "--expect", "causal"], "leave out --expect"),
    ):
        expect_usage_error(["run", *arguments], words)


def test_an_edited_program_gets_no_promise_of_its_part_and_no_guess_at_its_level():
    with scratch_folder() as folder:
        status, out = run(folder, edited_copy(folder, "parte1", HARMLESS_EDIT) + " --writers 1 --ops 3")
        assert status == 0 and "promise" not in out and "--loss" not in out and " try" not in out, out
        assert "use run --level with one of: order, reliable, fifo, causal" in out, out


def test_the_lab_does_not_advise_a_fault_that_the_run_has_had():
    with scratch_folder() as folder:
        status, out = run(folder, ".. --loss 0.2 --writers 1 --ops 1 --reads 0 --seed 1")
        assert status == 0 and "✓ delivery" in out, out
        assert re.search(r" run \.\. --duplicate", out) and "--loss" not in out, out


def test_missing_deliveries_get_the_wait_and_with_a_timer_no_verdict():
    with scratch_folder() as folder:
        for edits, expected, sign in ([HARMLESS_EDIT], 1, "✗"), (TICKING, 2, "?"):
            file = edited_copy(folder, "parte1", *edits)
            status, out = run(folder, f"{file} --level reliable --duplicate 0 --patience 1")
            assert status == expected and headline(out).startswith(f"{sign} reliable: "), out
            assert re.search(r"stopped waiting after \d+ s .* add\s+--patience \d+", out, re.S), out


def long_each_unedited_part_gets_its_verdict_on_one_screen():
    for part, level, sign in (
        ("parte1", "order", "✗"),
        ("parte1", "reliable", "✗"),
        ("parte1", "causal", "✗"),
        ("parte2", "order", "✗"),
        ("parte2", "causal", "✗"),
        ("parte3", "order", "✓"),
        ("parte4", "order", "✓"),
    ):
        with scratch_folder() as folder:
            settings = {"language": "pt_BR.UTF-8", "AMQP_URL": shared_broker().url}
            rows = at_terminal("run", part, "--level", level, "--out", folder, **settings)
            assert rows[0].startswith(f"  {sign} {level}: ") and len(rows) <= 23, "\n".join(rows)


def long_a_takeover_that_fails_among_late_messages_gets_no_verdict():
    with scratch_folder() as folder:
        arguments = ["parte4", "--level", "takeover", "--delay", "150-200ms", "--out", folder]
        status, out, err = lab("run", *arguments, AMQP_URL=shared_broker().url)
        assert status == 2 and headline(out).startswith("? takeover: ") and "ms late" in out, out + err


if __name__ == "__main__":
    main(sys.modules[__name__])
