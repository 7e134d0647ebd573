#!/usr/bin/python3
"""Tests `lab try paxos`, `lab try parte5` and the exercises of Paxos."""

import concurrent.futures
import json
import os
import re
import subprocess
import sys
import tempfile

from grading import column, need_sandbox, read, table, write
from ordem import ROOT, program
from proposed_bugs import CHAT_RULES, PAXOS_RULES, broken_source
from tap import main

ACCEPTOR = "course/tests/exercises/paxos-acceptor/textbook.c"
PROPOSER = "course/tests/exercises/paxos-proposer/highest_ballot.c"

# Common mistakes in the exercises, and rules that avoid the work. Each is an edit of a solution.
MISTAKES = {
    ("paxos-acceptor", ACCEPTOR): {
        "promises every ballot": (r"ballot_compare\(prepare->ballot, acceptor->promised\) <= 0", "false"),
        "promises a ballot twice": (r"\) <= 0", ") < 0"),
        "accepts every ballot": (r"ballot_compare\(accept->ballot, acceptor->promised\) < 0", "false"),
        "refuses the promised ballot": (r"\) < 0", ") <= 0"),
        "compares only rounds": (
            r"ballot_compare\(accept->ballot, acceptor->promised\) < 0",
            "accept->ballot.round < acceptor->promised.round",
        ),
        "accepts without promising": (r"    hold_promise\(acceptor, accept->ballot, out\);\n", ""),
        "does not record promises": (r"paxos_record\(out, RECORD_PROMISE.*?;", "(void)out;"),
        "does not record values": (r"paxos_record\(out, RECORD_ACCEPTED.*?;", ""),
        "only records values": (r"proposal_map_put.*?;", ""),
        "keeps the first value": (
            r"proposal_map_put",
            "if (!proposal_map_find(&acceptor->accepted, proposal->instance)) proposal_map_put",
        ),
        "promises before it records": (r"(    hold_promise\(acceptor, prepare.*?\n)(.*?\n)", r"\2\1"),
        "acknowledges before it records": (
            r"(    hold_promise\(acceptor, accept.*)(    send_accepted.*?\n)",
            r"\2\1",
        ),
        "never answers": (r"    send_promise\(acceptor, prepare, out\);\n", ""),
        "serves only its first proposer": (
            r"\) <= 0",
            ") <= 0 || (acceptor->promised.round > 0 && "
            "prepare->ballot.proposer != acceptor->promised.proposer)",
        ),
    },
    ("paxos-proposer", PROPOSER): {
        "ignores reported values": (r"if \(best == NULL.*? >= 0", "if (best != NULL"),
        "counts only promises without a value": (
            r"proposer->promises \|=",
            r"if (promise->count == 0) \g<0>",
        ),
        "takes the first value": (r" \|\| ballot_compare.*? >= 0", ""),
        "takes the last value": (r"ballot_compare.*? >= 0", "true"),
        "takes the lowest ballot": (r"\) >= 0", ") <= 0"),
        "compares only rounds": (r"ballot_compare.*? >= 0", "reported->ballot.round > best->ballot.round"),
        "reads only the first instance": (r"i < promise->count", "i < promise->count && i == 0"),
        "stores the promised ballot": (
            r"reported->ballot, reported->value",
            "promise->ballot, reported->value",
        ),
    },
}
CORRECT = (
    ["paxos"],
    ["parte5"],
    ["paxos-acceptor", "--rule", f"{ROOT}/{ACCEPTOR}"],
    ["paxos-proposer", "--rule", f"{ROOT}/{PROPOSER}"],
)


def edited(folder, path, pattern, replacement):
    text, count = re.subn(pattern, replacement, read(ROOT, path), flags=re.S)
    assert count == 1, (path, pattern, count)
    return write(folder, os.path.basename(path), text)


def broken(folder, path):
    return write(folder, os.path.basename(path), broken_source(path))


def run(folder, *arguments, runs=200):
    """Runs lab in the folder. Returns its exit status, and its JSON or else its whole output."""
    done = subprocess.run(
        [os.path.abspath(program("lab")), *arguments],
        cwd=folder,
        capture_output=True,
        text=True,
        env=os.environ | {"TRY_RUNS": str(runs)},
    )
    if "--json" in arguments and done.stdout:
        return done.returncode, done.stdout
    return done.returncode, done.stdout + done.stderr


def violations(folder, task, rule, **options):
    """Tries a wrong rule, checks each story and scene, and returns the broken guarantees."""
    status, text = run(folder, "try", task, "--rule", rule, "--json", **options)
    assert status == 1, (rule, text)
    found = {name: item for name, item in json.loads(text)["guarantees"].items() if item["broken"]}
    for item in found.values():
        assert 0 < len(item["run"].splitlines()) <= 15, item
        assert item["story"] in read(folder, item["picture"]), item
        if "scene" in item:
            assert run(folder, "live", "--check", item["scene"])[0] == 0, read(folder, item["scene"])
    return found


def task_of(path):
    return "parte5" if path in CHAT_RULES else "paxos"


def known_bug(folder, path, **options):
    return violations(folder, task_of(path), broken(folder, path), **options)


# Tier: submission
def long_correct_rules_pass():
    with tempfile.TemporaryDirectory() as folder:
        for arguments in CORRECT:
            status, text = run(folder, "try", *arguments)
            assert status == 0 and text.count("✓") == 9 and "warning" not in text, text


def test_a_forgotten_promise_is_shown_and_replayed():
    with tempfile.TemporaryDirectory() as folder:
        story = known_bug(folder, "paxos/rules/acceptor.c")["promises_kept"]["run"]
        assert "crashes and restarts" in story and len(story.splitlines()) <= 6, story
        for rule, expected in ("acceptor.c", 1), (f"{ROOT}/paxos/rules/acceptor.c", 0):
            status, text = run(folder, "try", "paxos", "--rule", rule, "--again", "promises_kept")
            assert status == expected and "crashes and restarts" in text, text


def test_the_story_shows_a_promise_that_never_arrived():
    promises_first = (r"(    hold_promise\(acceptor, prepare[^\n]*\n)(    send_promise[^\n]*\n)", r"\2\1")
    with tempfile.TemporaryDirectory() as folder:
        found = violations(folder, "paxos-acceptor", edited(folder, ACCEPTOR, *promises_first), runs=2000)
        story = found["promises_kept"]["run"]
        assert re.search(r"(acceptor-\d) sends its promise .*\n(.*\n)*.*\1 crashes", story), story


def test_the_command_for_all_steps_quotes_the_rule():
    with tempfile.TemporaryDirectory() as folder:
        path = "paxos/rules/acceptor.c"
        rule = broken(f"{folder}/Ana's rules", path)
        _, text = run(folder, "try", "paxos", "--rule", rule, runs=40)
        again = subprocess.run(
            re.search("All steps: (.*)", text).group(1),
            shell=True,
            cwd=folder,
            capture_output=True,
            text=True,
        )
        assert again.returncode == 1 and "✗" in again.stdout, again


def test_an_early_acknowledgement_loses_a_write():
    with tempfile.TemporaryDirectory() as folder:
        story = known_bug(folder, "parte5-chat/rules/replication_primary.c")["writes_kept"]["run"]
        assert re.search(r"server1 acknowledges request 2.*\n.*server1 crashes", story), story


def test_a_proposer_must_take_the_highest_ballot():
    with tempfile.TemporaryDirectory() as folder:
        rule = edited(folder, PROPOSER, *MISTAKES["paxos-proposer", PROPOSER]["takes the first value"])
        assert "agreement" in violations(folder, "paxos-proposer", rule, runs=500)


def long_a_failed_invariant_does_not_end_the_search():
    with tempfile.TemporaryDirectory() as folder:
        always_promises = MISTAKES["paxos-acceptor", ACCEPTOR]["promises every ballot"]
        rule = edited(folder, ACCEPTOR, *always_promises)
        assert "promises_kept" in violations(folder, "paxos-acceptor", rule)
        status, text = run(folder, "try", "paxos-acceptor", "--rule", rule, "--again", "promises_kept")
        assert status == 1, text
        assert "an invariant fails: ballot_compare(acceptor->promised, promised)" in text, text


def long_rules_with_the_names_of_version_1_1_still_work():
    with tempfile.TemporaryDirectory() as folder:
        rule = write(folder, "old.c", read(ROOT, PROPOSER).replace("proposal_map_", "kept_"))
        status, text = run(folder, "try", "paxos-proposer", "--rule", rule, runs=20)
        assert status == 0 and "warning" not in text, text


def long_one_core_gives_the_same_answer():
    with tempfile.TemporaryDirectory() as folder:
        found = known_bug(folder, "paxos/rules/acceptor.c")
        cores = os.sched_getaffinity(0)
        os.sched_setaffinity(0, {min(cores)})
        try:
            assert known_bug(folder, "paxos/rules/acceptor.c") == found
        finally:
            os.sched_setaffinity(0, cores)


def long_a_long_run_says_why_it_has_no_scene():
    with tempfile.TemporaryDirectory() as folder:
        path = "paxos/rules/coordinator.c"
        status, text = run(folder, "try", "paxos", "--rule", broken(folder, path))
        assert status == 1 and "No scene:  lab live cannot repeat" in text, text


def test_unusable_rules_get_a_reason():
    with tempfile.TemporaryDirectory() as folder:
        for code, reason in (
            ("*(volatile int *)0 = 1;", r"highest_ballot.c:\d+: note_promise"),
            ("static volatile int n; n++;", "static or global"),
        ):
            rule = edited(folder, PROPOSER, "proposal_map_forget", code + "proposal_map_forget")
            status, text = run(folder, "try", "paxos-proposer", "--rule", rule)
            assert status == 2 and re.search(reason, text), text

        for name, reason in ("acceptor.c", "does not compile"), ("mine.c", "must have the name"):
            status, text = run(folder, "try", "paxos", "--rule", write(folder, name, ""))
            assert status == 2 and reason in text, text


def long_the_acceptor_is_graded():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/right.c", read(ROOT, ACCEPTOR))
        edited(f"{folder}/class/forgets", ACCEPTOR, r"paxos_record\(out, RECORD_ACCEPTED.*?;", "")
        edited(f"{folder}/class/refuses", ACCEPTOR, r"<= 0", "<= 0 || true")
        status, text = run(
            folder, "grade", "paxos-acceptor", "class", "--out", "out", "--seed", "7", runs=100
        )
        assert status == 0, text
        assert column(table(folder), "points") == {"right": "4", "forgets": "2", "refuses": "0"}, text
        assert "crashes and restarts" in read(folder, "out/pages/forgets/index.html")


def long_each_documented_bug_is_found():
    with tempfile.TemporaryDirectory() as folder:
        for path in PAXOS_RULES + CHAT_RULES:
            assert known_bug(folder, path, runs=2000), path


def variants(simulation):
    """The number and the name of each known bug of a simulation."""
    body = re.search(
        r"enum \w+_variant \{(.*?)\};", read(ROOT, f"lab/rules/{simulation}/{simulation}_world.h"), re.S
    ).group(1)
    return [
        (number, name)
        for number, name in enumerate(re.findall(r"^    (\w+),", body, re.M))
        if not name.endswith(("_RIGHT", "_VARIANTS"))
    ]


def compiled(folder, task, *options):
    """The command line of the search that lab try has built, up to its seed."""
    status, text = run(folder, "try", task, *options, runs=0)
    assert status == 0, text
    return [os.path.join(folder, "runs", f"try-{task}{'-own' if options else ''}"), task, "--status", ""]


def surprising_seeds(search, expected, variant=0):
    """Returns the seeds under which the default search does not end with the expected status.

    For a bug, shorter searches go first: their runs are a subset of the default search."""

    def surprises(seed):
        for runs in (16, 80, 400, 2000) if expected == 1 else (2000,):
            command = [*search, str(seed * 1000003), str(variant)]
            status = subprocess.call(command, env=os.environ | {"TRY_RUNS": str(runs)})
            if status != 0:
                break
        return status != expected

    seeds = range(1, int(os.environ.get("SEEDS", "2")) + 1)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [seed for seed, surprise in zip(seeds, pool.map(surprises, seeds)) if surprise]


def long_every_seed_finds_each_bug():
    missed = {}
    with tempfile.TemporaryDirectory() as folder:
        for path in PAXOS_RULES + CHAT_RULES:
            search = compiled(folder, task_of(path), "--rule", broken(folder, path))
            missed[path] = surprising_seeds(search, 1)
        for (task, solution), mistakes in MISTAKES.items():
            for name, edit in mistakes.items():
                search = compiled(folder, task, "--rule", edited(folder, solution, *edit))
                missed[task, name] = surprising_seeds(search, 1)

        for task, simulation in ("paxos", "paxos"), ("parte5", "chat"):
            search = compiled(folder, task)
            assert variants(simulation), simulation
            for number, name in variants(simulation):
                missed[name] = surprising_seeds(search, 1, number)
    print(f"# {len(missed)} bugs")
    assert not any(missed.values()), {bug: seeds for bug, seeds in missed.items() if seeds}


def long_every_seed_accepts_correct_rules():
    with tempfile.TemporaryDirectory() as folder:
        rejected = {arguments[0]: surprising_seeds(compiled(folder, *arguments), 0) for arguments in CORRECT}
    assert not any(rejected.values()), rejected


# No sanitizer: rules are compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
