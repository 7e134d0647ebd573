#!/usr/bin/python3
"""`lab compare` on other programs' logs: no node vanishes, and each log is judged by its own format."""

import json
import os
import random
import re
import sys
from pathlib import Path

from ordem import lab, scratch_folder
from tap import main
from test_lab_compare_cases import judge, log, outcomes

SEEDS = int(os.environ.get("SEEDS", "100"))
LAYOUTS = ("folder", "files", "merged", "compose")


def judge_logs(logs, *arguments, layout="folder"):
    """Judges {process: lines} as a folder, as named files, as one file, or as Compose prints them."""
    if layout in ("merged", "compose"):
        prefix = "kv_{}  | " if layout == "compose" else ""
        text = "".join(f"{prefix.format(name)}{line}\n" for name, lines in logs.items() for line in lines)
        return judge(*arguments, text=text)
    with scratch_folder() as folder:
        paths = [f"{folder}/{name}.log" for name in logs]
        for path, lines in zip(paths, logs.values()):
            Path(path).write_text("".join(line + "\n" for line in lines), encoding="utf-8")
        return judge(*arguments, *(paths if layout == "files" else [folder]))


def left_out(found):
    return {item["name"].removeprefix("kv_").removesuffix(".log"): item["kind"] for item in found["left_out"]}


def holding(found):
    return {name for name, verdict in found["verdicts"].items() if verdict["outcome"] == "holds"}


# ---- random logs ----


class RandomRun:
    """Replicas that apply the commands of one client, in a random format."""

    def __init__(self, seed):
        self.random = draw = random.Random(seed)
        self.layout = draw.choice(LAYOUTS)
        self.is_json, self.has_ends = draw.random() < 0.4, draw.random() < 0.5
        self.time_group, self.id_group = draw.choice(["?<time>", ""]), draw.choice(["?<uuid>", ""])
        names = draw.choice([["node1", "node2", "node3", "node10"], ["ana", "bia", "caio", "davi"], "1234"])
        self.replicas = list(names[: draw.randint(3, 4)])
        self.keys = draw.choices("xyz", k=12)
        self.commands = list(range(1, draw.randint(2, 9)))
        self.logs = {}
        for name in self.replicas:
            order = draw.sample(self.commands, len(self.commands)) if draw.random() < 0.1 else self.commands
            self.logs[name] = self.life(name, "deliver", order, self.has_ends)

    def line(self, second, name, event, command=None):
        time = f"2026-01-01T10:00:{second:02}Z"
        if not self.is_json:
            return f"{time} [{name}] {event}" + (
                f" m{command} {self.keys[command]}={command}" if command else ""
            )
        record = {"ts": time, "node": name, "event": event}
        if command:
            record |= {"message_uuid": f"m{command}", "command_type": "SET"}
            record |= {"key": self.keys[command], "value": command}
        return json.dumps(record)

    def life(self, name, event, commands, has_ends):
        lines = [self.line(second, name, event, command) for second, command in enumerate(commands, 1)]
        if has_ends:
            return [self.line(0, name, "start"), *lines, self.line(30, name, "stop")]
        return [self.line(0, name, "listening"), *lines]

    def judge(self):
        pattern = (
            rf"({self.time_group}\S+) \[(?<node>\w+)\] (?<event>start|stop|send|deliver)"
            rf"( ({self.id_group}m\d+) (?<key>\w)=(?<value>\d+))?"
        )
        logs = dict(self.random.sample(list(self.logs.items()), len(self.logs)))
        return judge_logs(logs, *([] if self.is_json else ["--lines", pattern]), layout=self.layout)


def test_the_complete_log_of_a_client_takes_no_tick_away():
    ticks = 0
    for seed in range(SEEDS):
        run = RandomRun(seed)
        before = holding(run.judge())
        client = run.random.choice(["client1", "cliente", "writer", "zeca"])
        unanswered = run.random.choice([[], [11], run.commands[-1:]])  # a new command, or a retry
        run.logs[client] = run.life(client, "send", run.commands + unanswered, run.random.random() < 0.5)
        found = run.judge()
        assert before <= holding(found) and client in left_out(found), (seed, before, found)
        ticks += len(before & {"total_order", "convergence"})
    assert ticks > SEEDS


def test_a_replica_without_its_deliveries_is_named():
    for seed in range(SEEDS):
        run = RandomRun(seed)
        stuck = run.random.choice(run.replicas)
        run.logs[stuck] = run.life(stuck, "deliver", [], run.has_ends)
        found = run.judge()
        verdict = found["convergence"]
        assert stuck in left_out(found) or f"; {stuck} has delivered nothing" in verdict["finding"], (
            seed,
            found,
        )
        if verdict["outcome"] == "holds":
            is_known = run.has_ends or stuck.startswith("node")
            assert not is_known and "left out" in verdict["finding"] and found["problems"], (seed, found)


# ---- who is a replica ----

BOTH_DELIVER = "a start; b start; a send a1; a deliver a1; b deliver a1"


def test_the_role_or_the_events_of_a_process_show_what_it_is():
    for script, kind in (
        ('s start role="sequenciador"; s stop', "not_a_replica"),
        ("s start; s invoke a1; s stop", "not_a_replica"),
        ("s receive a1; s send a1", "unclear"),
    ):
        found = judge(text=log(f"{BOTH_DELIVER}; {script}; a stop; b stop"))
        assert (found["status"], left_out(found)) == (0, {"s": kind}), (script, found)

    for name, role in ("c", ""), ("client", 'role="node"'):
        found = judge(text=log(f"{name} start {role}; {BOTH_DELIVER}; a stop; b stop; {name} stop"))
        assert found["delivery"]["outcome"] == found["convergence"]["outcome"] == "violated", found


def test_a_replica_that_is_down_at_the_end_is_named():
    found = judge(text=log(f'c start; lab kill target="c"; {BOTH_DELIVER}; a stop; b stop'))
    assert found["status"] == 0 and "c was down at the end" in found["convergence"]["finding"], found


def test_the_screen_names_each_file_that_is_left_out():
    with scratch_folder() as folder:
        Path(folder, "all.jsonl").write_text(log(f"{BOTH_DELIVER}; a stop; b stop"), encoding="utf-8")
        for name in "notes.txt", "sequencer.log", "caio.log":
            Path(folder, name).write_text("listening\n", encoding="utf-8")
        status, out, _ = lab("compare", folder)
    assert (
        status == 0 and "replicas: notes.txt, sequencer.log" in out and "! caio.log is left out" in out
    ), out


# ---- the original programs ----


def original(node, count, role="", second=0):
    """The log of an original node that applies `count` commands: of Parte 4 with a role, else of Parte 3."""
    messages = [f"Iniciando nó com ID={node}" + (f" role={role}" if role else "")]
    for n in range(1, count + 1):
        command = "[leader] -> SET(x) feito" if role else f'[a] -> SET(x, "a{n}") | ordem_local={n}'
        messages.append(f"[seq={n}] [a{n}] de {command}")
    return [
        f"2026-01-01 10:00:{second + 3 * i:02},500 [INFO] [node={node}] {text}"
        for i, text in enumerate(messages)
    ]


# Tier: edit
def test_a_stuck_original_node_counts_and_its_sequencer_does_not():
    logs = {name: original(name, 2) for name in "abc"}
    logs["sequencer"] = ["2026-01-01 10:00:00,000 [INFO] [comp=sequencer] pronto"]
    for layout in LAYOUTS:
        found = judge_logs(logs, layout=layout)
        assert {"total_order", "convergence", "gap_free_seq"} <= holding(found), found
        assert left_out(found) == {"sequencer": "not_a_replica"} and not found["running"], found

        found = judge_logs(logs | {"c": original("c", 0)}, layout=layout)
        assert found["nodes"] == 3 and left_out(found)["c"] == "replica", found
        assert holding(found) & {"total_order", "convergence"} == {"total_order"}, found

    restarted = judge_logs(logs | {"c": logs["c"] + original("c", 0, second=20)})
    assert "c crashed and started again" in restarted["convergence"]["story"], restarted


def test_the_original_parte4_is_read():
    logs = {name: original(name, 3, "follower") for name in "ab"} | {
        "leader": original("leader", 0, "leader")
    }
    found = judge_logs(logs, layout="files")
    assert holding(found) == {"no_duplicates", "total_order", "gap_free_seq"}, found
    assert left_out(found) == {"leader": "unclear"} and "value" in found["convergence"]["finding"], found

    del logs["b"][2]
    assert judge_logs(logs)["gap_free_seq"]["outcome"] == "violated"


def test_only_a_log_of_the_same_format_shows_that_another_is_truncated():
    ours = log(f"{BOTH_DELIVER}; a stop; b stop").splitlines()
    for python in original("c", 1), original("c", 1)[1:]:
        found = judge_logs({"ours": ours, "c": [line.replace("[seq=1] ", "") for line in python]})
        assert (found["status"], found["nodes"], found["problems"]) == (0, 3, []), found
    assert "b's log has no stop event" in judge_logs({"ours": ours[:-1]})["problems"][0]


def test_doubled_lines_suggest_two_handlers():
    for role in "", "follower":
        doubled = [line for line in original("b", 3, role) for _ in range(2)]
        found = judge_logs({"a": original("a", 3, role), "b": doubled})
        assert len(found["problems"]) == 1 and "two handlers" in found["problems"][0], found
        assert "violated" not in outcomes(found) and "no_duplicates" not in holding(found), found

    lines = original("b", 3)
    assert judge_logs({"b": lines + lines[-1:]})["problems"] == ["b's log has a line twice: line 5 is a copy"]


# ---- numbers ----


def judge_numbered(group, a, b):
    pattern = rf"(?<{group}>\d) (?<key>\w)=(?<value>\w)( from (?<sender>\w))?( id (?<uuid>\w))?"
    return judge_logs({"a": a.split(", "), "b": b.split(", ")}, "--lines", pattern)


def test_a_counter_may_begin_at_zero():
    whole = "0 x=A, 1 x=B, 2 x=C"
    found = judge_numbered("order", whole, whole)
    assert {"total_order", "convergence"} <= holding(found) and not found["problems"], found
    assert "from 0 to 2" in judge_numbered("order", whole, "0 x=A, 2 x=C")["problems"][0]


def test_two_commands_under_one_number_break_total_order_and_gap_free_seq():
    for a, b in (
        ("1 x=A, 2 x=B", "1 x=B, 2 x=A"),
        ("1 x=A", "1 y=A"),
        ("1 x=A from p, 2 x=B from q", "1 x=B from q, 2 x=A from p"),
        ("1 x=A id a, 2 x=B id b, 3 x=C id c", "1 x=A id a, 2 x=B id b, 3 x=D id d"),
    ):
        found = judge_numbered("seq", a, b)
        for name in "total_order", "gap_free_seq":
            assert "the number was used twice" in found[name].get("story", ""), (a, b, found)
        assert {"total_order", "gap_free_seq"} <= holding(judge_numbered("seq", a, a))


def test_a_client_that_repeats_a_value_does_not_hide_the_numbers_of_the_replicas():
    logs = {"a": ["1 x=A", "2 x=A"], "b": ["1 x=A", "2 x=A"], "client": ["put x=A", "put x=A"]}
    found = judge_logs(logs, "--lines", r"((?<send>put)|(?<seq>\d)) (?<key>\w)=(?<value>\w)")
    assert holding(found) == {"no_duplicates", "total_order", "convergence", "gap_free_seq"}, found
    assert found["commands"] == 2 and "client" in left_out(found), found


def test_total_order_says_when_it_had_nothing_to_compare():
    for other, is_empty in ("1 x=A, 2 x=C", True), ("1 x=A, 2 x=B", False):
        verdict = judge_numbered("order", "1 x=A, 2 x=B", other)["total_order"]
        assert verdict["outcome"] == "holds" and ("not tested" in verdict["finding"]) == is_empty


# ---- what --lines captures, and the lab cannot use ----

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


def with_pattern(old, new, text=LOG):
    assert old in PATTERN, old
    return compare({"run.log": text}, "--lines", PATTERN.replace(old, new, 1))


def test_no_violation_rests_on_an_unknown_group():
    for old, new, name in ("<node>", "<host>", "host"), (EVENT, r"(?<action>\w+)", "action"):
        status, out, err = with_pattern(old, new)
        assert status == 2 and "✗" not in out and "an ignored group" in out, (name, out, err)
        assert re.search(f'"{name}". It can use: .*node.* send ', err), err


def test_a_duplicate_that_an_ignored_group_may_explain_leaves_no_verdict():
    """If the group is the event, n2 has only received x=2, and the replicas differ."""
    lines = "{0} n1 a1 x=1", "{0} n2 a1 x=1", "{1} n2 a1 x=1", "{0} n1 a2 x=2", "{1} n2 a2 x=2"
    text = "".join(f"10:00:0{second} {line}\n" for second, line in enumerate(lines))
    pattern = r"(?<time>\S+) (?<what>\S+) (?<node>\w+) (?<uuid>\w+) (?<key>\w+)=(?<value>.*)"

    def judge_with(*words):
        files = {"run.log": text.format(*words)}
        status, out, _ = compare(files, "--lines", pattern, "--expect", "convergence", "--json")
        return status, {name: verdict["outcome"] for name, verdict in json.loads(out)["verdicts"].items()}

    for words in ("deliver", "receive"), ("deliver:n2", "receive:n2"), ("pool-1", "pool-2"):
        status, found = judge_with(*words)
        assert status == 2 and not {"holds", "violated"} & set(found.values()), (words, found)

    status, found = judge_with("pool-1", "pool-1")
    assert status == 0 and found["no_duplicates"] == "violated", found


def test_a_pattern_without_the_group_send_gets_that_as_a_fact():
    status, out, _ = with_pattern(EVENT, "delivers")
    said = " ".join(out.split())
    assert status == 2 and "no send line at all" in said and said.count("no group send") == 1, out
    assert "send line" not in with_pattern("", "")[1].lower()


def test_an_unknown_group_is_named_and_changes_no_verdict():
    for text in LOG, LOG + DUPLICATE:
        status, out, err = with_pattern("<time>", "<ts>", text)
        assert '"ts"' in err and (status, out) == with_pattern("?<time>", "?:", text)[:2], (out, err)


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


# ---- ids that do not identify a command ----

COUNTED = r"(?<time>\S+) (?:(?<send>sends)|applies) (?<seq>\d+)(?: from (?<sender>\w+))?"
NEED_SENDS = "delivery", "no_creation", "fifo", "causal_order"


def counted_logs(senders):
    """proc1 and proc2 each send their message 1, and apply those of `senders`."""
    lines = ["10:00:01.1 sends 1", *(f"10:00:05.1 applies 1 from {sender}" for sender in senders)]
    return {"proc1": lines, "proc2": lines}


def test_sends_that_match_no_delivery_get_one_id_of_each_kind():
    logs = counted_logs(["1", "2"])
    found = judge_logs(logs, "--lines", COUNTED)
    assert found["status"] == 2 and "total_order" in holding(found), found
    for name in *NEED_SENDS, "no_duplicates":
        assert found[name]["outcome"] == "unknown", found
        assert 'a send has the id "proc1 1", and a delivery "1 1"' in found[name]["finding"], found

    _, out, _ = compare({f"{name}.log": "\n".join(lines) for name, lines in logs.items()}, "--lines", COUNTED)
    assert "no delivery matches a send" in out and "curl" not in out, out


def test_sends_that_match_a_delivery_are_judged():
    found = judge_logs(counted_logs(["proc1", "proc2"]), "--lines", COUNTED)
    assert set(NEED_SENDS) <= holding(found), found

    found = judge_logs(counted_logs(["proc1"]), "--lines", COUNTED)
    assert "never delivered proc2 1" in found["delivery"]["story"], found


def test_a_loss_that_the_deliveries_prove_stays_a_violation_if_no_delivery_matches_a_send():
    def delivery(*applied_at_proc2):
        first = ["10:00:01.1 sends 1", "10:00:02.1 sends 2"]
        applied = [f"10:00:03.{number} applies {number} from 1" for number in (1, 2)]
        logs = {"proc1": first + applied, "proc2": [applied[number - 1] for number in applied_at_proc2]}
        logs = {name: ["10:00:00.0 start", *lines, "10:00:30.0 stop"] for name, lines in logs.items()}
        pattern = rf"{COUNTED}|(?<time>\S+) (?:(?<start>start)|(?<stop>stop))"
        return judge_logs(logs, "--lines", pattern)["delivery"]

    assert delivery(1)["finding"] == "1 of 4 deliveries is missing"
    assert "no delivery matches a send" in delivery(1, 2)["finding"]


def test_an_altered_command_stays_a_violation_if_no_delivery_matches_a_send():
    logs = {"a": ["applies 1: x=1", "sends 2: x=2"], "b": ["applies 1: x=7"]}
    pattern = r"(?:(?<send>sends)|applies) (?<uuid>\w+): (?<key>\w+)=(?<value>.*)"
    found = judge_logs(logs, "--lines", pattern)
    assert "command 1 was altered" in found["no_creation"]["story"], found


def test_json_whose_sends_match_no_delivery_keeps_its_violation():
    found = judge(text=log("a start; b start; a send a1; a deliver a2; b deliver a2; a stop; b stop"))
    assert found["delivery"]["outcome"] == "violated", found


def judge_ids(*messages):
    """Both nodes deliver these pairs of an id and a sender."""
    lines = [f"message {uuid} of {sender}" for uuid, sender in messages]
    return judge_logs({"p1": lines, "p2": lines}, "--lines", r"message (?<uuid>\w+) of (?<sender>\w+)")


def test_an_id_with_two_senders_is_named_so():
    found = judge_ids((1, "ana"), (1, "bia"), (2, "ana"), (2, "bia"))
    assert found["status"] == 1 and not found["problems"], found
    for name in "no_duplicates", "no_creation":
        assert found[name]["story"].endswith("the id 1 comes with two senders, ana and bia"), found

    assert "violated" not in outcomes(judge_ids(("a1", "ana"), ("b1", "bia")))

    found = judge_ids((1, "ana"), (1, "ana"))
    assert (
        "senders" not in found["no_duplicates"]["story"] and "each line twice" in found["problems"][0]
    ), found


# ---- screens, and times ----


def test_the_screen_of_a_short_program_gets_the_advice_that_works():
    _, out, _ = compare({"ana.log": 'ana is ready.\ndeliver  SET x "1" (ana)\n'})
    assert "LOG_FILE" in out and "2>&1" not in out, out


def test_the_heading_of_a_run_has_only_the_date_that_the_log_has():
    events = "0 ana start", "0 bia start", "1 ana send ID", "2 ana deliver ID", "2 bia deliver ID"
    events += "5 ana stop", "5 bia stop"
    pattern = r"(?<time>.+:\d\d) (?<node>[a-z]+) (?<event>\w+)(?: (?<uuid>\w+))?"
    for date, shown in ("", ""), ("Dec 26 ", "12-26 "), ("2026-12-26 ", "2026-12-26 "):
        text = "".join(
            f"{date}{hour}:00:0{event}\n".replace("ID", f"m{hour}") for hour in (10, 11) for event in events
        )
        _, out, _ = compare({"run.log": text}, "--lines", pattern)
        assert f"Run 2 of 2 in these files, started at {shown}11:00:00\n" in out, out


if __name__ == "__main__":
    main(sys.modules[__name__])
