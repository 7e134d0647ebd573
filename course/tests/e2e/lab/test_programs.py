#!/usr/bin/python3
"""One table of small programs with their true verdicts, for every command that accepts them.

A single run may miss a fault, or end with ?. But no command may blame a program for a guarantee that it
keeps, or pass the delivery of a program that drops writes. `lab try` must find the exact row of each rule.

Some programs solve exercises, so they live in the course, which a copy for students omits.
"""

import json
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from grading import grades_in, need_sandbox
from ordem import ROOT, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

RULES = Path(ROOT, "course/tests/rules")
EXAMPLES = Path(ROOT, "examples/languages")
SEQUENCER = Path(ROOT, "parte3-sequencer/short/short.c")
LEADER = Path(ROOT, "parte4-leader/short/short.c")
GUARANTEES = "delivery", "fifo", "causal_order", "total_order", "convergence"
SIGNS = {"holds": "✓", "violated": "✗"}


@dataclass
class Program:
    part: str
    source: Path
    truth: str  # a sign for each of GUARANTEES
    edits: tuple = ()
    drops_writes: bool = False

    @property
    def is_short(self):
        return "short" in (self.source.stem, self.source.parent.name)

    def save(self, folder):
        text = self.source.read_text()
        for old, new in self.edits:
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        path = Path(folder, self.source.name)
        path.write_text(text)
        return str(path)


# ---- the table ----


def lazy_rule(condition):
    return Program("parte2", RULES / "lazy.py", "✗✓✓✓✓", [("self.writes > 0", condition)], True)


def lazy_short(condition, part="parte3", source=SEQUENCER, edits=()):
    send = "broker_send(INBOX, command);"
    lazy = f"static int writes; writes++; if ({condition}) {send}"
    header = "#define EXCHANGE", "#include <string.h>\n#define EXCHANGE"
    return Program(part, source, "✗✓✓✓✓", [*edits, header, (send, lazy)], True)


LEADER_LISTENS = [
    ("#define EXCHANGE", '#define INBOX "kv4_to_leader"\n#define EXCHANGE'),
    ("keyboard_open(sequence);", "broker_consume(INBOX, sequence); keyboard_open(sequence);"),
]
FORWARDING = [
    *LEADER_LISTENS,
    ('puts(_("Only the leader accepts SET. Type it at the leader."));', "broker_send(INBOX, command);"),
]

# In the order of the table in docs/languages.md.
TEXTBOOK = {
    "relay": Program("parte1", RULES / "relay.py", "✗✗✗✗✗"),
    "nack": Program("parte1", RULES / "nack.py", "✓✓✗✗✗"),
    "last writer wins": Program("parte2", RULES / "last_writer_wins.py", "✗✓✗✗✓"),
    "causal": Program("parte2", RULES / "causal.py", "✓✓✓✗✗"),
    "first node": Program("parte2", EXAMPLES / "first_node.c", "✓✓✓✓✓"),
    "chain": Program("parte2", EXAMPLES / "chain.py", "✓✓✓✓✓"),
    "token": Program("parte2", RULES / "token_on_demand.py", "✓✓✓✓✓"),
    "isis": Program("parte2", RULES / "isis.py", "✓✓✓✓✓"),
    "lamport": Program("parte2", RULES / "Lamport.java", "✓✓✓✓✓"),
}
OTHER_RULES = {
    "slow batches": Program("parte2", RULES / "batches.py", "✓✓✓✓✓"),
    "every second": lazy_rule("self.writes % 2 == 1"),
    "one node": lazy_rule("self.me == self.first"),
    "only the first": lazy_rule("self.writes == 1"),
}
SHORT = {
    "short lamport": Program("parte2", RULES / "short/lamport.c", "✓✓✓✓✓"),
    "short vector clocks": Program("parte2", RULES / "short/causal.c", "✓✓✓✗✗"),
    "refusing follower": Program("parte4", LEADER, "✓✓✓✓✓"),
    "forwarding follower": Program("parte4", LEADER, "✓✓✓✓✓", FORWARDING),
    "short every second": lazy_short("writes % 2 == 1"),
    "short one node": lazy_short("strcmp(node_name(), node_member(0)) == 0"),
    "short only the first": lazy_short("writes == 1"),
    "follower that forwards once": lazy_short("writes == 1", "parte4", LEADER, FORWARDING),
}


# ---- habits that a release once mistook for faults, each beside the program that most resembles it ----


def on_libuv_timer(body):
    return [
        ("/* ---- the rule ---- */", f"static cJSON *box; static void on_timer(uv_timer_t *t) {{ {body} }}"),
        (
            "keyboard_open(submit);",
            """static uv_timer_t timer; uv_timer_init(uv_default_loop(), &timer);
            uv_timer_start(&timer, on_timer, 200, 200); box = cJSON_CreateArray(); keyboard_open(submit);""",
        ),
    ]


HEARTBEAT = on_libuv_timer('cJSON *m = control_new("alive"); broker_broadcast(m); cJSON_Delete(m);')
LATE_SEND = [
    ("broker_send(INBOX, command);", "cJSON_AddItemToArray(box, cJSON_Duplicate(command, true));"),
    *on_libuv_timer("while (box->child) broker_send(INBOX, cJSON_DetachItemFromArray(box, 0));"),
]
SUBMIT = "static void submit(cJSON *command)\n{"
NEW_COMMAND = 'command_new(node_name(), command_string(command, "key"), command_string(command, "value"))'
OWN_ID = [(SUBMIT, f"{SUBMIT} command = {NEW_COMMAND};")]
GET = """cJSON *get = command_new(node_name(), "x", "");
    cJSON_ReplaceItemInObject(get, "command_type", cJSON_CreateString("GET")); broker_send(INBOX, get);"""
SENDS_GET = [(SUBMIT, SUBMIT + GET), *LEADER_LISTENS]
READS_AND_FORWARDS = [(SUBMIT, SUBMIT + GET), *FORWARDING]
TICK_AS_HELPER = [
    ("self.sent += 1", "self.tick()"),
    ("    def is_due", "    def tick(self, steps=1):\n        self.sent += steps\n\n    def is_due"),
]
LOGS_TO_STDOUT = (
    "import logging\nlogging.basicConfig(filename='/dev/stdout')\nlogging.error('[]')\nimport ordem"
)


def tick_as_timer(time, sending):
    """The rule also calls its timer itself, without a time."""
    body = f"def tick(self, {time}=0):\n        batch, self.waiting = self.waiting, []\n        {sending}\n\n"
    edits = [
        ("def tick(self, now_ms):", body + "    def unused(self, now_ms):"),
        ("self.waiting.append(command)", "self.waiting.append(command)\n        FLUSH"),
        ("FLUSH", "return self.tick() if len(self.waiting) == 3 else None"),
    ]
    return Program("parte2", RULES / "batches.py", "✓✓✓✓✓", edits)


BATCH = "[ordem.send(each, to=self.first) for each in batch]"
LOOKALIKES = {
    "heartbeat": Program("parte3", SEQUENCER, "✓✓✓✓✓", HEARTBEAT),
    "heartbeat, every second": lazy_short("writes % 2 == 1", edits=HEARTBEAT),
    "sends from a libuv timer": Program("parte3", SEQUENCER, "✓✓✓✓✓", LATE_SEND),
    "own ids": Program("parte3", SEQUENCER, "✓✓✓✓✓", OWN_ID),
    "own ids, every second": lazy_short("writes % 2 == 1", edits=OWN_ID),
    "follower that reads": Program("parte4", LEADER, "✓✓✓✓✓", SENDS_GET),
    "follower that reads, and forwards once": lazy_short("writes == 1", "parte4", LEADER, READS_AND_FORWARDS),
    "tick as a helper": Program("parte2", RULES / "causal.py", "✓✓✓✗✗", TICK_AS_HELPER),
    "tick that yields": tick_as_timer("ms", f"yield from {BATCH}"),
    "tick that returns": tick_as_timer("now", f"return {BATCH}"),
    "logs to stdout": Program("parte2", EXAMPLES / "chain.py", "✓✓✓✓✓", [("import ordem", LOGS_TO_STDOUT)]),
}
PROGRAMS = TEXTBOOK | OTHER_RULES | SHORT | LOOKALIKES


# ---- the commands ----


def signs_of(verdicts):
    return "".join(SIGNS.get(verdicts[name]["outcome"], "?") for name in GUARANTEES)


def check_one_run(program, signs):
    assert ("✓", "✗") not in zip(program.truth, signs), signs
    assert signs[0] != "✓" or not program.drops_writes, signs


def real_lab(folder, *arguments, **settings):
    return lab(*arguments, "--out", f"{folder}/out", AMQP_URL=shared_broker().url, **settings)


def document_of(result):
    _, out, err = result
    assert out.startswith("{"), out + err
    return json.loads(out)


def choice(program, folder):
    return [program.part, "--rule", program.save(folder), *(["--short"] if program.is_short else [])]


def in_try(program, folder):
    if program.is_short:
        status, out, err = lab("try", *choice(program, folder), "--level", "order", TRY_RUNS="100")
        assert status == (1 if "✗" in program.truth else 0), out + err
        return
    runs = "200" if program in TEXTBOOK.values() else "30"
    found = document_of(lab("try", *choice(program, folder), "--json", TRY_RUNS=runs))
    assert signs_of(found["guarantees"]) == program.truth, found


def in_run_and_compare(program, folder):
    options = ["--ops", "9", "--delay", "0-10ms", *([] if program.is_short else ["--reads", "0"])]
    verdicts = document_of(real_lab(folder, "run", *choice(program, folder), *options, "--json"))["verdicts"]
    signs = signs_of(verdicts)
    check_one_run(program, signs)
    assert "?" not in signs, verdicts
    if program.drops_writes:
        assert re.search("took SET .* and never sent it.* 10 s", verdicts["delivery"]["story"])
    assert signs_of(document_of(lab("compare", f"{folder}/out", "--json"))["verdicts"]) == signs


def in_play(program, folder):
    if program.is_short:
        arguments = choice(program, folder)
    elif program.source.suffix == ".py":
        arguments = [
            program.part,
            "--program",
            f"env PYTHONPATH={EXAMPLES} python3 -B {program.save(folder)}",
        ]
    else:
        return  # play compiles no rule
    typed = b"node1 SET x 1\nnode2 SET x 2\nnode2 SET y 3\ncompare\n"
    status, out, err = real_lab(folder, "play", *arguments, input=typed)
    assert status == 0, out + err
    titles = "delivery", "FIFO", "causal order", "total order", "convergence"
    check_one_run(program, "".join(re.search(rf"([✓✗?])\)? {title}", out)[1] for title in titles))
    check_one_run(program, signs_of(document_of(lab("compare", f"{folder}/out", "--json"))["verdicts"]))


def in_race(program, folder):
    found = document_of(real_lab(folder, "run", *choice(program, folder), "--race", "--ops", "1", "--json"))
    assert signs_of(found["verdicts"]) == program.truth, found


def demo_row(program, folder, *options):
    column = f"{program.part}={program.save(folder)}"
    return document_of(real_lab(folder, "demo", column, "parte1", "--quick", "--json", *options))["rows"][0]


def has_vanished_write(folder):
    lines = [
        json.loads(line) for log in Path(folder).rglob("node*.jsonl") for line in log.read_text().splitlines()
    ]
    assert lines
    taken = {line.get("message_uuid") for line in lines if line["event"] == "trigger"}
    sent = {line.get("message_uuid") for line in lines if line["event"] == "send"}
    return bool(taken - sent - {None})


def in_demo(program, folder):
    if not program.is_short:
        check_one_run(program, signs_of(demo_row(program, folder, "--seeds", "1", "--ops", "12")["cells"]))
        return
    status, out, err = real_lab(folder, "demo", *choice(program, folder))
    if program.truth.endswith("✗"):
        assert "✗ the replicas differ" in out, out + err
    elif not program.drops_writes:
        assert "✓ the replicas agree" in out and "✗" not in out, out + err
    elif has_vanished_write(f"{folder}/out"):
        assert status == 1 and "never sent it" in " ".join(out.split()), out + err


def check(names, *commands):
    for name in names:
        for command in commands:
            print(f"# {name}: {command.__name__}", flush=True)
            with scratch_folder() as folder:
                command(PROGRAMS[name], folder)


# ---- the tests ----


def test_the_search_tells_a_slow_rule_from_a_lazy_one():
    check(["slow batches", "one node", "only the first"], in_try)


def test_a_short_program_that_drops_writes_passes_no_command():
    check(["short every second"], in_try, in_run_and_compare, in_play)


def test_the_race_tells_causal_from_total_order_in_a_short_program():
    check(["short vector clocks", "short lamport"], in_race)


def long_the_search_tells_a_majority_of_acknowledgements_from_all():
    acks = 'number(acks, command_string(oldest, "message_uuid"))'
    all_members = f"node_member({acks}) != nullptr"
    for lacks_ack, truth in (
        (f"{acks} == 0 || node_member(2 * {acks} - 1) != nullptr", "✓✓✓✗✗"),  # a majority of any group
        (f"{acks} < 3", "✓✓✓✓✓"),
    ):
        with scratch_folder() as folder:
            program = Program("parte2", RULES / "short/lamport.c", truth, [(all_members, lacks_ack)])
            status, out, err = lab("try", *choice(program, folder), TRY_RUNS="2000")
        assert status == ("✗" in truth) and ("✗ Delivery" in out) == ("✗" in truth), out + err


def long_the_textbook_rules():
    check(TEXTBOOK, in_try, in_run_and_compare, in_play)


def long_the_slow_and_the_lazy_rules():
    check(OTHER_RULES, in_try, in_run_and_compare, in_play, in_demo)


def long_the_short_programs():
    check(SHORT, in_try, in_run_and_compare, in_play, in_demo)


def long_the_habits_and_their_lookalikes():
    check(LOOKALIKES, in_try, in_run_and_compare)


def long_the_demo_gives_each_textbook_rule_its_row_of_the_page():
    rows = re.findall(r"\| [12] \| ([✓✗].*) \|", Path(ROOT, "docs/languages.md").read_text(encoding="utf-8"))
    for program, on_page in zip(TEXTBOOK.values(), rows, strict=True):
        with scratch_folder() as folder:
            row = demo_row(program, folder, "--nodes", "3,5,7")
        assert signs_of(row["cells"]) == program.truth, row
        messages = [f"{round(price['messages_per_command'], 1):g}" for price in row["prices"]]
        delays = dict.fromkeys(str(price["delays"]) for price in row["prices"])
        assert [*program.truth, ", ".join(messages), ", ".join(delays)] == on_page.split(" | "), row


def long_the_grader_gives_all_points_only_to_the_correct_rules():
    need_sandbox()
    rules = {name: each for name, each in (TEXTBOOK | OTHER_RULES).items() if each.part == "parte2"}
    with scratch_folder() as folder:
        for name, program in rules.items():
            Path(folder, "class", name).mkdir(parents=True)
            program.save(f"{folder}/class/{name}")
        options = "--interface", "rule", "--seed", "7", "--out", f"{folder}/out"
        status, out, err = lab("grade", "total-order", f"{folder}/class", *options, TRY_RUNS="200")
        assert status == 0, out + err
        rows = grades_in(folder)
        for name, program in rules.items():
            row = rows[name]
            check_one_run(program, "".join(SIGNS[row[guarantee]] for guarantee in GUARANTEES))
            assert (row["points"] == row["most"]) == ("✗" not in program.truth), row
        pages = [page.read_text() for page in Path(folder, "out/pages").rglob("*.html")]
        assert sum("and never sent it" in page for page in pages) == sum(
            each.drops_writes for each in rules.values()
        )


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
