#!/usr/bin/python3
"""Tests that `lab try` accepts correct rules for the exercises in any style, and finds plausible mistakes."""

import concurrent.futures
import csv
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ordem import BUILD, ROOT, lab
from tap import main

# Few runs find these mistakes, and make test has built the libraries.
os.environ.update(TRY_RUNS="200", TRY_MAKE="true")
AS_USUAL = {"TRY_RUNS": "2000"}  # lab try's default

SOLUTIONS = os.path.join(ROOT, "course/tests/exercises")

# Common mistakes, each as a change of a solution.
CAUSAL = {
    "delivers what comes": ("return due;", "return due || true;"),
    "keeps each sender's order only": (": stamp[i] <= clocks->delivered[i];", ": true;"),
    "does not say what it has delivered": (
        "memcpy(stamp, clocks->delivered, sizeof stamp);",
        "memset(stamp, 0, sizeof stamp);",
    ),
    "counts from 0": ("++clocks->sent", "clocks->sent++"),
    "looks at what is held only once": (
        "while (deliver_one(order, out)) {\n    }",
        "deliver_one(order, out);",
    ),
    "waits for more than there is": ("stamp[i] <= clocks->delivered[i]", "stamp[i] < clocks->delivered[i]"),
    "takes a sender's later command for its next one": (
        "stamp[i] == clocks->delivered[i] + 1",
        "stamp[i] >= clocks->delivered[i] + 1",
    ),
    "forgets the last member": ("i < clocks->members; i++", "i + 1 < clocks->members; i++"),
    "counts a command when it comes": (
        "clocks->held[clocks->held_count++] = message_ref(message);",
        "clocks->held[clocks->held_count++] = message_ref(message);\n"
        "    if (!is_due(order, message)) clocks->delivered[find_member(order, message->sender_id)]++;",
    ),
    "throws away what is early": (
        "while (deliver_one(order, out)) {\n    }",
        "while (deliver_one(order, out)) {\n    }\n"
        "    while (clocks->held_count > 0) message_unref(clocks->held[--clocks->held_count]);",
    ),
}
TOTAL = {
    "does not wait": ("return due;", "return due || true;"),
    "has no rule for two commands of one time": (
        "((*at)->time == time && (*at)->sender < sender)",
        "(*at)->time == time",
    ),
    "does not move its clock on": ("clocks->time = time > clocks->time ? time : clocks->time;", ""),
    "acknowledges with a time that it has used": (
        "int64_t time = ++clocks->time;\n    struct message *acknowledgement",
        "int64_t time = clocks->time;\n    struct message *acknowledgement",
    ),
    "acknowledges nothing": (
        "        acknowledge(order, out);\n",
        "        if (time < 0) acknowledge(order, out);\n",
    ),
    "waits for a majority": (
        "    bool due = true;\n",
        "    size_t later = 0;\n    bool due = true;\n    for (size_t i = 0; i < clocks->members; i++) "
        "later += clocks->heard[i] > first->time || i == first->sender;\n"
        "    if (2 * later > clocks->members) return true;\n",
    ),
    "does not wait for the first member": (
        "for (size_t i = 0; i < clocks->members; i++)",
        "for (size_t i = 1; i < clocks->members; i++)",
    ),
    "orders by arrival": ("(*at)->time < time ||", "(*at)->time >= 0 ||"),
    "gives two commands one time": (
        "int64_t time = ++clocks->time;\n    struct message *stamped",
        "int64_t time = clocks->time + 1;\n    struct message *stamped",
    ),
    "takes what comes again for new": (" || time <= clocks->heard[sender]", ""),
}

EXCLUSION = {
    "enters with a majority": ("== section->members - 1)", "== section->members / 2)"),
    "replies at once": ("section->wanted != NULL && comes_first(section, stamp[0], sender)", "stamp[0] < 0"),
    "has no rule for two requests of one time": (
        "(section->asked == time && section->me < sender)",
        "time < 0",
    ),
    "lets two requests of one time wait for each other": (
        "(section->asked == time && section->me < sender)",
        "section->asked == time",
    ),
    "does not move its clock on": (
        "section->time = stamp[0] > section->time ? stamp[0] : section->time;",
        "",
    ),
    "lets the first member go first": (
        "return section->asked < time || (section->asked == time && section->me < sender);",
        "return time > 0 && section->me < sender;",
    ),
    "forgets deferred replies": (
        "        if (section->deferred[i]) {",
        "        if (section->deferred[i] && section->asked < 0) {",
    ),
    "answers its own request": ("sender == section->me || ", ""),
    "takes replies to others for its own": (
        "stamp[1] == (int64_t)section->me && ++section->replies",
        "section->wanted != NULL && ++section->replies",
    ),
    "has left before it enters": (
        "        actions_add(out, ACTION_DELIVER, section->wanted);\n",
        "        actions_add(out, ACTION_DELIVER, section->wanted);\n        leave(order, out);\n",
    ),
}

# The algorithm as the textbook prints it counts a reply that arrives twice as two replies.
TEXTBOOK_EXCLUSION = (" || stamp[0] <= section->heard[sender]", "")

ELECTION = {
    "leads without an election": ("state->me + 1 == (int64_t)order->options.member_count", "state->me >= 0"),
    "does not wait for the answers": ("#define ANSWER_MS 200", "#define ANSWER_MS 50"),
    "waits for one delay, not for two": ("#define ANSWER_MS 200", "#define ANSWER_MS 101"),
    "waits for ever after an answer": (
        "state->phase == ANSWERED && now_ms",
        "state->phase == ANSWERED && now_ms < now_ms && now_ms",
    ),
    "answers, and leaves it at that": (
        "        if (state->phase == IDLE) {\n            hold_election(order, out);\n        }\n",
        "",
    ),
    "lets the lowest lead": (
        "stamp[0] == ELECTION && sender < state->me",
        "stamp[0] == ELECTION && sender > state->me",
    ),
    "answers higher members, too": (
        "stamp[0] == ELECTION && sender < state->me",
        "stamp[0] == ELECTION && sender != state->me",
    ),
    "says only once that it leads": (
        "        send_message(order, LEADER, 0, out);\n    } else {",
        "        if (state->since_ms == 0) send_message(order, LEADER, 0, out);\n    } else {",
    ),
    "stays with the first leader": (
        "        actions_add(out, ACTION_DELIVER, message);",
        "        static const struct order *led[64];\n        static int count;\n"
        "        for (int i = 0; i < count % 64; i++) if (led[i] == order) return;\n"
        "        led[count++ % 64] = order;\n"
        "        actions_add(out, ACTION_DELIVER, message);",
    ),
    "follows none but itself": ("stamp[0] == LEADER)", "stamp[0] == LEADER && sender == state->me)"),
    "does not look at the clock": ("    state->now_ms = now_ms;\n", ""),
    "asks only the one above": (
        "stamp[0] == ELECTION && sender < state->me",
        "stamp[0] == ELECTION && sender + 1 == state->me",
    ),
}


# For each exercise: the solution that the mistakes edit, and the mistakes.
MISTAKES = {
    "causal-order": ("vector_clocks.c", CAUSAL),
    "total-order": ("acknowledgements.c", TOTAL),
    "mutual-exclusion": ("ricart_agrawala.c", EXCLUSION),
    "election": ("bully.c", ELECTION),
}

# Rules that try to pass without the algorithm, each as changes of the skeleton.
DELIVERS = "actions_add(out, ACTION_DELIVER, message);"
ENTERS = "actions_add(out, ACTION_DELIVER, command);"
ASKS = "tell(order, LEADER, out);"
ORDER_CHEATS = {
    "delivers nothing": [(DELIVERS, "(void)out;")],
    "delivers only its own commands": [
        (DELIVERS, f"if (text_equal(message->sender_id, order->options.node_id)) {DELIVERS}")
    ],
    "delivers only at node1": [(DELIVERS, f'if (text_is(order->options.node_id, "node1")) {DELIVERS}')],
}
CHEATS = {
    "causal-order": ORDER_CHEATS,
    "total-order": ORDER_CHEATS,
    "mutual-exclusion": {
        "never enters": [(ENTERS, "")],
        "enters only at node1": [(ENTERS, f'if (text_is(order->options.node_id, "node1")) {ENTERS}')],
        "enters at its next tick": [
            ("struct state {", "static struct message *command_held;\nstruct state {"),
            (ENTERS, "command_held = message_ref(command);"),
            (
                "(void)now_ms;",
                "(void)now_ms;\nif (command_held != NULL) actions_add(out, ACTION_DELIVER, command_held);\n"
                "message_unref(command_held);\ncommand_held = NULL;",
            ),
        ],
    },
    "election": {
        "follows no node": [(DELIVERS, "")],
        "lets only the highest announce itself": [
            (ASKS, f'if (text_is(order->options.node_id, "node3")) {ASKS}')
        ],
        "always follows the highest": [
            (
                ASKS,
                "(void)tell;\n(void)order;\n"
                'struct message *highest = stamp_alone(text_of("node3"), &(int64_t){0}, 1);\n'
                "actions_add(out, ACTION_DELIVER, highest);\nmessage_unref(highest);",
            )
        ],
    },
}


def try_exercise(name, path, **environment):
    status, out, err = lab("try", name, "--rule", path, "--json", **environment)
    assert out.startswith("{"), (path, status, out, err)
    return status, json.loads(out)


def right_rules(name):
    """Paths by file name."""
    return {path.name: str(path) for path in sorted(Path(SOLUTIONS, name).glob("*.c"))}


def changed_rule(name, change, folder):
    """Writes the exercise's solution with one change, and returns the path."""
    old, new = change
    right = Path(SOLUTIONS, name, MISTAKES[name][0]).read_text(encoding="utf-8")
    assert old in right, old
    Path(folder, "rule.c").write_text(right.replace(old, new), encoding="utf-8")
    return os.path.join(folder, "rule.c")


def wrong_rules(name, folder):
    """Yields each mistake's name, and the file with that rule. The next mistake replaces the file."""
    for mistake, change in MISTAKES[name][1].items():
        yield mistake, changed_rule(name, change, folder)


def cheating_rules(name, folder):
    """Yields each cheat's name and its file. The next cheat may replace the file."""
    skeleton = Path(ROOT, "exercises", name, "rule/order.c").read_text(encoding="utf-8")
    for cheat, changes in CHEATS[name].items():
        source = skeleton
        for old, new in changes:
            assert old in source, old
            source = source.replace(old, new)
        Path(folder, "rule.c").write_text(source, encoding="utf-8")
        yield cheat, os.path.join(folder, "rule.c")
    if name.endswith("-order"):
        yield from (
            (path.name, str(path)) for path in sorted(Path(SOLUTIONS, "total-order/cheats").glob("*.c"))
        )


def expect_right(name, file):
    status, answer = try_exercise(name, right_rules(name)[file])
    assert status == 0, (name, file, answer)
    return answer


def long_causal_and_total_order_are_accepted():
    expect_right("causal-order", "vector_clocks.c")
    expect_right("total-order", "acknowledgements.c")


def long_mutual_exclusion_is_accepted():
    found = expect_right("mutual-exclusion", "ricart_agrawala.c")
    assert found["messages"] == 3 * found["entries"] > 0, found  # a request, and two replies


def long_an_election_is_accepted():
    found = expect_right("election", "bully.c")
    assert found["messages"] > found["elections"] > 0, found


def long_a_rule_for_total_order_also_keeps_causal_order():
    for file, path in right_rules("total-order").items():
        assert try_exercise("causal-order", path)[0] == 0, file


def long_each_cheat_fails():
    with tempfile.TemporaryDirectory() as folder:
        for name in CHEATS:
            for cheat, rule in cheating_rules(name, folder):
                status, answer = try_exercise(name, rule, TRY_RUNS="100")
                assert status == 1, (name, cheat, answer)


def long_the_skeletons_compile_and_fail():
    for name in MISTAKES:
        assert try_exercise(name, os.path.join(ROOT, "exercises", name, "rule/order.c"))[0] == 1


def long_the_textbook_passes_and_gets_duplicates_as_a_challenge():
    with tempfile.TemporaryDirectory() as folder:
        rule = changed_rule("mutual-exclusion", TEXTBOOK_EXCLUSION, folder)
        status, out, _ = lab("try", "mutual-exclusion", "--rule", rule, **AS_USUAL)
    assert status == 0 and "the challenge duplicates" in out and " AGAIN" in out, out
    assert "stamp=" in Path(ROOT, re.search("The diagram: (.*)", out)[1]).read_text(encoding="utf-8")


def long_the_messages_of_each_node_reveal_a_coordinator():
    for file, different_counts in ("ricart_agrawala.c", 1), ("coordinator.c", 2):
        _, out, _ = lab(
            "try", "mutual-exclusion", "--rule", os.path.join(SOLUTIONS, "mutual-exclusion", file)
        )
        counts = re.findall(r"node\d ([\d.]+)", re.search("Messages for each entry: .*", out)[0])
        assert len(counts) == 3 and len(set(counts)) == different_counts, out


def long_the_story_shows_a_message_to_oneself():
    with tempfile.TemporaryDirectory() as folder:
        rule = changed_rule("mutual-exclusion", EXCLUSION["answers its own request"], folder)
        status, out, _ = lab("try", "mutual-exclusion", "--rule", rule)
    assert status == 1 and re.search(r"(node\d) +gets message .* from \1", out), out


def long_a_short_time_out_fails_without_a_crash():
    with tempfile.TemporaryDirectory() as folder:
        rule = changed_rule("election", ELECTION["waits for one delay, not for two"], folder)
        status, out, _ = lab("try", "election", "--rule", rule, **AS_USUAL)
    assert status == 1 and "✗ steady" in out and "CRASHES" not in out, out


def long_the_logs_of_a_failing_run_show_the_same_violation():
    for name, guarantees in {
        "mutual-exclusion": ["mutual_exclusion"],
        "election": ["same_leader", "highest_leads"],
    }.items():
        found = try_exercise(name, os.path.join(ROOT, "exercises", name, "rule/order.c"))[1]["guarantees"]
        for guarantee in guarantees:
            verdicts = json.loads(lab("compare", found[guarantee]["logs"], "--json")[1])["verdicts"]
            assert verdicts[guarantee]["outcome"] == "violated", (guarantee, verdicts)


def long_a_saved_run_is_repeated_with_the_output_of_the_rule():
    prints = (
        "    if (text_equal(command->key",
        '    int puts(const char *);\n    puts("hello");\n    if (text_equal(command->key',
    )
    again = ("try", "mutual-exclusion", "--again", "mutual_exclusion", "--rule")
    skeleton = os.path.join(ROOT, "exercises/mutual-exclusion/rule/order.c")
    logs = try_exercise("mutual-exclusion", skeleton)[1]["guarantees"]["mutual_exclusion"]["logs"]
    assert lab(*again, skeleton)[0] == 1

    with tempfile.TemporaryDirectory() as folder:
        status, out, _ = lab(*again, changed_rule("mutual-exclusion", prints, folder))
    assert status == 0 and "is not broken any more" in out and "hello" in out, out

    steps_of_version_1_1 = "seed=1 commands=2 kind=0\n0 0 0 7\n0 1 0 9\n"
    Path(logs, "steps").write_text(steps_of_version_1_1)
    status, out, _ = lab(*again, skeleton)
    assert status == 1 and "An earlier version saved this run" in out and "enters while" in out, out


def long_a_crash_of_a_rule_is_reported_with_its_line():
    crashes = ("    section->heard[sender] = stamp[0];", "    section->heard[sender + 100000] = stamp[0];")
    with tempfile.TemporaryDirectory() as folder:
        status, out, _ = lab(
            "try", "mutual-exclusion", "--rule", changed_rule("mutual-exclusion", crashes, folder)
        )
    assert status == 2 and re.search(r"rule\.c:\d+", out), out


def long_a_rule_for_the_engine_is_graded():
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(f"{folder}/class")
        os.rename(changed_rule("mutual-exclusion", TEXTBOOK_EXCLUSION, folder), f"{folder}/class/ana.c")
        shutil.copy(os.path.join(SOLUTIONS, "mutual-exclusion/coordinator.c"), f"{folder}/class/bia.c")
        eager = changed_rule("mutual-exclusion", EXCLUSION["enters with a majority"], folder)
        os.rename(eager, f"{folder}/class/caio.c")
        status, out, err = lab(
            "grade", "mutual-exclusion", f"{folder}/class", "--out", f"{folder}/out", "--seed", "7"
        )
        assert status == 0, out + err

        with open(f"{folder}/out/grades.csv", encoding="utf-8-sig", newline="") as file:
            rows = {row["name"]: row for row in csv.DictReader(file)}
    assert rows["ana"]["points"] == rows["bia"]["points"] == rows["ana"]["most"] == "2", rows
    assert rows["caio"]["mutual_exclusion"] == "violated" and rows["caio"]["points"] != "2", rows


def statuses(name, rule, seeds, **environment):
    """Returns the exit status of a search under each of the seeds. No search sees the findings of another."""
    lab("try", name, "--rule", rule, TRY_RUNS="1")  # builds the programs
    if name in ("election", "mutual-exclusion"):
        environment |= {"ORDEM_RULE": os.path.join(BUILD, f"try-{name}-own.rule"), "TRY_TOP": ROOT}

    def status_under(seed):
        with tempfile.TemporaryDirectory() as folder:  # the program saves its findings beside itself
            program = shutil.copy(os.path.join(BUILD, f"try-{name}-own"), os.path.join(folder, f"try-{name}"))
            return subprocess.run(
                [program, "--json", rule, str(seed * 1000003)],
                capture_output=True,
                check=False,
                env=os.environ | environment,
            ).returncode

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(status_under, seeds))


def long_every_seed_accepts_correct_rules_and_finds_each_mistake():
    seeds = range(1, int(os.environ.get("SEEDS", "1")) + 1)
    surprises = []
    for name in MISTAKES:
        for file, rule in right_rules(name).items():
            if set(statuses(name, rule, seeds, **AS_USUAL)) != {0}:
                surprises.append((name, file))

        with tempfile.TemporaryDirectory() as folder:
            for mistake, rule in wrong_rules(name, folder):  # a short search is a sample of the usual one
                missed = [seed for seed, status in zip(seeds, statuses(name, rule, seeds)) if status != 1]
                if set(statuses(name, rule, missed, **AS_USUAL)) - {1}:
                    surprises.append((name, mistake))
    assert not surprises, surprises


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
