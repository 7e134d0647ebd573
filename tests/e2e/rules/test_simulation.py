#!/usr/bin/python3
"""Simulates the real programs of parts 2 to 4: they survive all faults, and each known bug is found."""

import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import uuid

from ordem import LIMIT, ROOT, program
from rabbitmq import shared_broker
from tap import main

PARTE2, PARTE3, PARTE4 = "parte2-multipub", "parte3-sequencer", "parte4-leader"

ANOTHER_RAN = "is_contradicted || recovery->rule->next_seq - 1 > recovery->known_seq"

# Each bug replaces one text in the part's sources by another. White space is ignored.
BUGS = {
    PARTE2: {
        "applies repeated commands": ["replica_is_repeat(replica, message)", "false"],
    },
    PARTE3: {
        "ignores gaps": ["actions_add(out, ACTION_RECOVER, NULL);", ""],
        "reads no history": ["{.type = AMQP_LOOK, .name = process->history_queue},", ""],
        "numbers repeated commands": [
            "if (ids_find(&sequencer->ordered, command, NULL))",
            "if (0)",
        ],
        "acknowledges before the number is safe": [
            "event_send(&process->shell.log, message);",
            "event_send(&process->shell.log, message); "
            "amqp_link_ack(&process->links.consumer, receipt.connection, receipt.tag);",
        ],
        "remembers the request of one node only": ["random_hash(node) % LAST_ASKS_MAX", "0"],
        "takes no lock": [".name = process->role_lock", ".name = process->links.lock"],
        "numbers anew after a lost connection": [ANOTHER_RAN, "true"],
        "ignores another sequencer's numbers": [ANOTHER_RAN, "false"],
        "takes the history for confirmed": [
            "history_add(&recovery->history, message, false);",
            "history_add(&recovery->history, message, true);",
        ],
        "forgets commands that came before its queue": ["submit_early(node);", ""],
        "installs a state in the rule only": ["replica_install(&node->replica, note);", ""],
        "gives up while the sequencer is down": ["sequencer_is_down(node) || recovery", "recovery"],
    },
    PARTE4: {
        "records nothing": ["actions_add(out, ACTION_RECORD, update);", ""],
        "sends before it records": [
            "actions_add(out, ACTION_RECORD, update); actions_add(out, ACTION_SEND, update);",
            "actions_add(out, ACTION_SEND, update); actions_add(out, ACTION_RECORD, update);",
        ],
        "keeps its epoch": [
            "order->leading = true;",
            "order->leading = true; epoch = order->epoch > 0 ? order->epoch : epoch;",
        ],
        "does not record a peer's state": [
            "update_log_replace(&node->log,",
            "0 && update_log_replace(&node->log,",
        ],
        "hides a newer epoch": [
            "bool lags = node->order.known_epoch > node->order.epoch;",
            "bool lags = false;",
        ],
        "leads after it has stepped down": ["order->leading = false;", ""],
        "takes updates of older epochs": ["|| message->epoch < order->known_epoch", ""],
        "ignores gaps": ["order->stuck_since_ms = now_ms; actions_add(out, ACTION_RECOVER, NULL);", ""],
    },
}


# These bugs need more commands than a window holds, or a lost disk.
BUGS_AT_LIMITS = {
    PARTE3: {
        "shares only a complete store": [
            "if (from_seq == REPAIR_SEQ) { return summary_is_better(offered, own); }",
            "return false;",
        ],
        "reads from an incomplete store": ["if (skipped > 0) { error_set(", "if (0) { error_set("],
        "drops a write with a reused id": [
            "ids_add(&sequencer->ordered, message,",
            "recent_add(&sequencer->ordered, message->message_uuid,",
        ],
        "keeps no checkpoint": ["send_checkpoint(process, note);", ""],
        "admits a node of an earlier run": ["if (can_compare &&", "if (0 &&"],
        "numbers before the nodes have reported": ["recovery->awaits_nodes = recovery->found_nothing;", ""],
        "lists only the last takeover": [
            "while (take_entry(&earlier, &takeover))",
            "while (0 && take_entry(&earlier, &takeover))",
        ],
        "accepts a node whose numbers were reused": [
            "own_seq <= last_common_seq &&",
            "last_common_seq > 0 &&",
        ],
    },
    PARTE4: {
        "mixes two histories": ["leader_settle_dispute(node, note);", ""],
        "loses updates silently": ["audit_tick(&node->audit);", ""],
        "leaves the group without a leader": ["watch_successor(node);", ""],
        "admits another group's log": ["if (!group_admits(node, note))", "if (0)"],
        "takes a reused id for a retry": ["ids_is_reused(&node->replica.applied, command) ?", "0 ?"],
    },
}


def read_source(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


@contextlib.contextmanager
def simulation_of(folder, source):
    """A simulation in which the functions of `source` replace those of the part."""
    with tempfile.TemporaryDirectory() as work:
        with open(f"{work}/changed.c", "w", encoding="utf-8") as file:
            file.write(source)
        done = subprocess.run(
            [
                "sh",
                f"{ROOT}/lab/try/harness/compile",
                "simulation",
                folder,
                f"{work}/changed.c",
                f"{work}/try",
            ],
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        yield f"{work}/try"


def with_bug(folder, old, new):
    """The text of the changed file, and of the rule if that is another file."""
    pattern = r"\s+".join(map(re.escape, old.split()))
    sources = glob.glob(f"{ROOT}/{folder}/*.c") + glob.glob(f"{ROOT}/{folder}/recovery/*.c")
    paths = [path for path in sources if re.search(pattern, read_source(path))]
    assert len(paths) == 1, (old, paths)
    rule = "" if paths[0].endswith("/order.c") else read_source(f"{folder}/order.c")
    # The text is compiled in another folder, so the headers beside its file need their whole paths.
    source = re.sub(
        r'#include "(?!common/)', f'#include "{os.path.dirname(paths[0])}/', read_source(paths[0])
    )
    return re.sub(pattern, new, source) + rule


def search(simulation, seed, runs=2000, **settings):
    shutil.rmtree(simulation + ".found", ignore_errors=True)
    form = "--text" if seed == 0 else "--json"  # the text needs a further search for a short story
    return subprocess.run(
        [simulation, form, "order.c", str(seed * 1000003)],
        capture_output=True,
        text=True,
        check=False,
        env=os.environ | {"TRY_RUNS": str(runs)} | settings,
    )


def expect_correct(seeds, folders=BUGS):
    for folder in folders:
        with simulation_of(folder, read_source(f"{folder}/order.c")) as simulation:
            for seed in seeds:
                done = search(simulation, seed)
                assert done.returncode == 0, f"{folder}, seed {seed}: {done.stdout}"


def finds_violation(simulation, seed):
    """A short search is a sample of the usual one, so it goes first."""
    return any(search(simulation, seed, runs).returncode == 1 for runs in (20, 200, 2000))


def expect_found(seeds):
    """Checks that the search finds each known bug under each seed."""
    missed = []
    for folder, bugs in BUGS.items():
        for name, change in bugs.items():
            with simulation_of(folder, with_bug(folder, *change)) as simulation:
                missed += [(folder, name, seed) for seed in seeds if not finds_violation(simulation, seed)]
    assert not missed, missed


def long_the_real_programs_survive_all_faults():
    expect_correct([0], [PARTE2])
    expect_correct([4], [PARTE3])  # in one run, a client gets its answer only after a time-out
    expect_correct([70], [PARTE4])  # in one run, the follower is disconnected when the second leader leaves


# Tier: edit
def test_each_bug_changes_one_file_of_its_part():
    for folder, bugs in (*BUGS.items(), *BUGS_AT_LIMITS.items()):
        for old, new in bugs.values():
            with_bug(folder, old, new)  # it asserts that exactly one file has the old text


def long_every_seed_accepts_the_real_programs_and_finds_each_bug():
    seeds = range(1, int(os.environ.get("SEEDS", "1")) + 1)
    expect_correct(seeds)
    expect_found([0, *seeds])


def test_the_real_programs_make_progress_with_tiny_limits():
    for folder in BUGS_AT_LIMITS:
        with simulation_of(folder, read_source(f"{folder}/order.c")) as simulation:
            done = search(simulation, 0, 1000, TRY_LIMITS="yes")
            assert done.returncode == 0, f"{folder}: {done.stdout}"


def long_tiny_limits_reveal_their_bugs():
    for folder, bugs in BUGS_AT_LIMITS.items():
        for name, change in bugs.items():
            with simulation_of(folder, with_bug(folder, *change)) as simulation:
                searches = (search(simulation, 1, runs, TRY_LIMITS="yes") for runs in (20, 200, 2000))
                assert any(done.returncode == 1 for done in searches), name


def test_the_simulated_link_behaves_like_the_real_one():
    expected = [
        "first connects to a new queue",
        "first gets a",
        "first gets b",
        "first gets c",
        "first closes, and refuses more",
        "second sees b",
        "second sees c",
        "second connects",
        "second gets again a",
        "second gets again c",
        "second gets d with reply_to",
        "second is closed",
    ]

    with simulation_of(
        PARTE2, read_source("tests/tools/link_contract.c") + read_source(f"{PARTE2}/order.c")
    ) as simulation:
        os.makedirs(simulation + ".found/rest")
        with open(simulation + ".found/rest/steps", "w", encoding="utf-8") as file:
            file.write("seed=0 commands=0 kind=0\n")
        for command in (
            [simulation, "--again=rest"],
            [program("tests/tools/link_contract"), uuid.uuid4().hex],
        ):
            done = subprocess.run(
                command,
                capture_output=True,
                text=True,
                check=False,
                timeout=5 * LIMIT,
                env=os.environ | {"AMQP_URL": shared_broker().url},
            )
            assert done.returncode == 0 and done.stdout.splitlines() == expected, done


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
