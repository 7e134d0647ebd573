#!/usr/bin/python3
"""Tests `lab compare` on logs that invite a wrong verdict or cause (tests/logs), and on foreign logs."""

import glob
import json
import os
import re
import subprocess
import sys
import tempfile

from ordem import ROOT, lab, program
from tap import main

LOGS = os.path.join(ROOT, "tests", "logs")


def judge(*arguments, text=None):
    """Returns the document of --json, with the exit status and with each verdict at the top level."""
    if text:
        status, out, err = lab("compare", "--json", *arguments, "-", input=text.encode())
    else:
        status, out, err = lab("compare", "--json", *arguments)
    assert err == "", err
    document = json.loads(out)
    return document | document["verdicts"] | {"status": status}


def outcomes(document):
    return {verdict["outcome"] for verdict in document["verdicts"].values()} - {"not_applicable"}


def records(script, part="parte2"):
    """Yields the log records of "NODE EVENT [COMMAND] [NAME=JSON]; ...", one second apart.

    The command a1 is SET x "a1", sent by node a."""
    for second, step in enumerate(script.split(";")):
        node, event, *rest = step.split()
        record = {"ts": f"2026-01-01T10:00:{second:02}.000Z", "node": node, "event": event}
        for word in rest:
            name, _, value = word.partition("=")
            if value:
                record[name] = json.loads(value)
            else:
                record |= {
                    "message_uuid": word,
                    "sender_id": word[0],
                    "command_type": "SET",
                    "key": "x",
                    "value": word,
                }

        if event == "start":
            yield record | {"part": part}
            yield record | {"event": "ready"}
        else:
            yield record


def log(script, part="parte2"):
    return "".join(json.dumps(record) + "\n" for record in records(script, part))


# Tier: edit
def test_the_saved_cases_get_their_verdicts_and_causes():
    for case, status, guarantee, outcome, words in [
        ("slow-network", 0, "delivery", "holds", ""),
        ("demo-slow", 0, "delivery", "holds", ""),
        ("altered", 1, "convergence", "violated", '"v0" at node1 and as "z" at node2'),
        ("altered", 1, "no_creation", "violated", 'node1 logged SET x="v0", and node2 logged SET x="z"'),
        ("clients-only", 2, "delivery", "unknown", "no node's log"),
        ("nothing-delivered", 2, "total_order", "unknown", "deliver event"),
        ("killed-sender", 0, "delivery", "holds", "reliable delivery"),
        ("still-running", 1, "delivery", "unknown", "judge again later"),
        ("installed-state", 2, "delivery", "unknown", ""),
        ("read-without-value", 2, "linearizable_reads", "unknown", 'no "value"'),
        ("one-and-one-point-zero", 0, "no_creation", "holds", ""),
        ("lost-send-line", 1, "no_creation", "unknown", "no send line"),
        ("two-runs", 1, "fifo", "violated", ""),
        ("two-runs", 1, "no_duplicates", "violated", ""),
        ("early-restart", 1, "convergence", "violated", "opposite orders"),
        (
            "delay-behind-loss",
            1,
            "causal_order",
            "violated",
            "lost GET k2 on the way to node1 and repeated it after 220 ms",
        ),
        ("causal-direct", 1, "causal_order", "violated", 'node1 had itself sent SET x="v2"'),
        ("forms/pyrepr.txt", 1, "delivery", "holds", "all 6"),
        ("forms/t-sheet-comma.txt", 1, "delivery", "holds", "all 6"),
        ("forms/t-wrap80.txt", 1, "delivery", "holds", "all 6"),
        ("forms/x-Event.jsonl", 0, "delivery", "holds", "all 4"),
        ("forms/a-node1.log", 2, "delivery", "unknown", "node2"),
    ]:
        found = judge(f"{LOGS}/{case}")
        verdict = found[guarantee]
        assert (found["status"], verdict["outcome"]) == (status, outcome), (case, found)
        assert words in verdict.get("story", verdict["finding"]), (case, verdict)
        assert case == "installed-state" or not found["problems"], (case, found["problems"])
    assert outcomes(judge(f"{LOGS}/nothing-delivered")) == {"unknown"}
    assert judge(f"{LOGS}/altered")["differences"] == {"x": {"node1": "v0", "node2": "z"}}
    assert "kill node2: too late" in lab("compare", f"{LOGS}/killed-sender")[1]
    assert "too late" not in lab("compare", f"{LOGS}/installed-state")[1]


def test_a_running_group_has_commands_in_transit():
    held = "a start; b start; a send a1; a deliver a1; b connect"
    found = judge(text=log(held))
    assert found["running"] and found["status"] == 2 and not found["problems"], found
    assert not found["differences"], found
    for name in ("delivery", "convergence"):
        assert found[name]["so_far"] and "judge again later" in found[name]["finding"], found

    status, out, _ = lab("compare", "-", input=log(held + "; b deliver a1").encode())
    assert status == 0 and re.search(r"\(✓\) total order +so far: ", out) and " ✓" not in out, out
    stopped = judge(text=log(held + "; a stop; b stop"))
    assert stopped["status"] == 1 and not stopped["running"] and not stopped["fifo"]["so_far"]

    # A broker may deliver a message again.
    for part, outcome in ("parte1", "violated"), ("parte2", "unknown"):
        found = judge(text=log(held + '; b fault a1 fault="loss"', part))
        assert found["delivery"]["outcome"] == found["convergence"]["outcome"] == outcome, found

    crossed = judge(text=log(held + "; b send b1; b deliver b1; b deliver a1; a deliver b1"))["convergence"]
    assert crossed["outcome"] == "violated" and not crossed["so_far"]
    assert judge(text=log("c start; c stop; " + held))["running"]


def test_held_and_dropped_messages_are_causes():
    held = 'a start; b start; a send a1; a deliver a1; b fault a1 fault="hold"'
    dropped = held + '; b fault a1 fault="drop"'
    for part in "parte1", "parte2":
        assert "judge again later" in judge(text=log(held, part))["delivery"]["finding"]
        assert "network lost" in judge(text=log(dropped, part))["delivery"]["story"]
    recoverable = judge(text=log(dropped, "parte3"))
    assert recoverable["status"] == 2 and "may still recover" in recoverable["delivery"]["finding"]
    assert "never released" in judge(text=log(held + "; a stop; b stop"))["delivery"]["story"]


def test_a_datagram_dies_with_its_receiver_and_the_broker_keeps_a_command():
    killed = (
        'a start; b start; a send a1; a deliver a1; b fault a1 fault="hold"; lab kill target="b"; b start'
    )
    assert "datagram was lost with it" in judge(text=log(killed, "parte1"))["convergence"]["story"]
    assert "judge again later" in judge(text=log(killed, "parte2"))["convergence"]["finding"]


def test_a_command_that_is_dropped_before_the_sequencer_is_lost():
    dropped = (
        's start role="sequencer"; a start; b start; a send a1; s fault a1 fault="drop"; a connect; b connect'
    )
    verdict = judge(text=log(dropped, "parte3"))["delivery"]
    assert (
        verdict["outcome"] == "violated" and "lost the command on its way to s" in verdict["story"]
    ), verdict

    only_a_copy = dropped + "; s send a1 seq=1"
    assert "judge again later" in judge(text=log(only_a_copy, "parte3"))["delivery"]["finding"]


BROKER = 'link="consumer" broker="host:5672"'
PUBLISHER = 'link="publisher" broker="host:5672"'
LEAVES = "disconnect leaving=true"
LEFT_IN_OLD_LOGS = 'disconnect message="SIGTERM:\\u0020leaving"'
A1_MISSES_B = "a send a1; a deliver a1; c deliver a1"


def judge_end(middle, part="parte2", end="", leaves=LEAVES):
    """Returns the verdicts on delivery and convergence for a run of a, b and c."""
    start = "a start; b start; c start"
    steps = [start, middle, f"a {leaves}; b {leaves}; c {leaves}", end, "a stop; b stop; c stop"]
    found = judge(text=log("; ".join(filter(None, steps)), part))
    return found["delivery"], found["convergence"]


def partition(sides):
    return "; ".join(f'{node} fault fault="settings" partition="{sides}"' for node in "abc")


def idle(seconds):
    return "; ".join(["c connect"] * seconds)


def test_a_node_that_stops_while_it_is_cut_off_proves_no_loss():
    lost = f"{A1_MISSES_B}; b disconnect {BROKER}"
    older = "a send a0; a deliver a0; c deliver a0"
    for words, *run in (
        ("broker", lost),
        ("broker", f'{lost}; b connect {BROKER} message="refused"'),
        ("broker", f"{lost}; b connect {PUBLISHER}"),
        ("broker", lost, "parte2", f"b connect {BROKER}"),  # too late
        ("broker", lost, "parte2", f"b connect {BROKER}", LEFT_IN_OLD_LOGS),
        ("broker", f"{A1_MISSES_B}; {idle(40)}; b disconnect {BROKER}"),  # the link fell silent, or b slept
        ("broker", f"{A1_MISSES_B}; {idle(40)}; b disconnect {BROKER} silent_ms=44000"),
        ("broker", f"{older}; {A1_MISSES_B}; {idle(28)}; b deliver a0; b disconnect {BROKER} silent_ms=1000"),
        ("peers", f'{partition("a,c|b")}; {A1_MISSES_B}', "parte3"),
        ("peers", f'{partition("a,c|b")}; b send b1; b deliver b1'),
        ("peers", f'{A1_MISSES_B}; b disconnect peer="a"', "paxos"),
    ):
        for verdict in judge_end(*run):
            assert verdict["outcome"] == "unknown", (run, verdict)
            other_end = {"broker": "the broker", "peers": "a peer"}[words]
            assert f"b stopped while its link to {other_end} was down" in verdict["finding"], (run, verdict)


def test_a_cut_explains_only_the_commands_that_needed_its_link():
    lost = f"b disconnect {BROKER}"
    numbered = "a send a1 seq=1; a deliver a1 seq=1; c deliver a1 seq=1"
    for run in (
        (A1_MISSES_B,),
        (f"{A1_MISSES_B}; {lost}; b connect {BROKER}",),
        (f"{A1_MISSES_B}; {idle(28)}; {lost} silent_ms=20000",),
        (f"{A1_MISSES_B}; {lost} silent_ms=0",),
        (f'{A1_MISSES_B}; b disconnect peer="a" silent_ms=0', "paxos"),
        (f'a deliver a1; c deliver a1; c deliver c1 key="y"; b deliver c1 key="y"; {lost}',),
        (f"{A1_MISSES_B}; {idle(28)}; {lost} silent_ms=20000; b connect {BROKER}; {lost}",),
        (f"{A1_MISSES_B}; b disconnect {PUBLISHER}",),
        (f"{A1_MISSES_B}; a disconnect {BROKER}; c disconnect {BROKER}",),  # the command had left them
        (A1_MISSES_B, "parte2", lost),  # it closes its own link
        (A1_MISSES_B, "parte2", lost, LEFT_IN_OLD_LOGS),
        (f'{A1_MISSES_B}; b fault a1 fault="drop"; {lost}',),
        (f'{A1_MISSES_B}; {partition("a,c|b")}', "parte3"),
        (f'{partition("a,c|b")}; {A1_MISSES_B}; {partition("")}', "parte3"),
        (f'{partition("a,c|b")}; {A1_MISSES_B}', "parte1"),
        (f'{partition("a,b|c")}; {numbered}', "parte4"),  # b is in the majority
        (f'{A1_MISSES_B}; b disconnect peer="a"; b connect peer="a"', "paxos"),
        (f'{A1_MISSES_B}; a disconnect peer="b"', "paxos"),  # b has lost no link
        (f'{A1_MISSES_B}; b disconnect peer="c"',),
        (f'{A1_MISSES_B}; d start; b disconnect peer="d"; lab kill target="d"', "paxos"),
    ):
        assert [verdict["outcome"] for verdict in judge_end(*run)] == ["violated"] * 2, run


def test_replicas_that_lack_nothing_are_compared_while_a_third_is_behind():
    crossed = "a send a1; c send c1; a deliver a1; a deliver c1; c deliver c1; c deliver a1"
    delivery, convergence = judge_end(f"b disconnect {BROKER}; {crossed}")
    assert delivery["outcome"] == "unknown", delivery
    assert '"c1" at a and as "a1" at c' in convergence["story"], convergence
    running = judge(text=log(f"b start; a start; c start; {crossed}"))["convergence"]
    assert running["story"] == convergence["story"], running


def test_a_command_may_wait_at_a_sender_or_a_sequencer_that_is_cut_off():
    sent = 's start role="sequencer"; a start; b start; a send a0; a deliver a0; b deliver a0; a send a1'
    for cut, outcome in (
        (f"a disconnect {PUBLISHER}", "unknown"),
        (f"a disconnect {BROKER}", "violated"),  # it can still send
        (f"s disconnect {BROKER}", "unknown"),
        (f"z disconnect {BROKER}", "violated"),
    ):
        script = f"{sent}; z start; {cut}; z connect; a stop; b stop; s stop; z stop"
        verdict = judge(text=log(script, "parte3"))["delivery"]
        assert verdict["outcome"] == outcome, (cut, verdict)

    for sides, outcome in ("a,b,c|s", "unknown"), ("a,b,s|c", "violated"):
        script = f's start role="sequencer"; {A1_MISSES_B}; b deliver a1; {partition(sides)}; a send a2'
        assert judge_end(script, "parte3", "s stop")[0]["outcome"] == outcome, sides


def test_links_that_are_lost_at_the_same_time_all_count():
    script = f"a start; b start; a disconnect {BROKER}; a disconnect {PUBLISHER}; a send a1; a stop; b stop"
    assert judge(text=log(script).replace(":03.000Z", ":02.000Z"))["delivery"]["outcome"] == "unknown"


def test_a_failover_test_that_ended_before_a_node_had_its_broker_again_shows_no_loss():
    found = judge(f"{LOGS}/slow-broker")
    assert found["status"] != 0 and "violated" not in {
        found[name]["outcome"] for name in ("delivery", "convergence")
    }
    assert "node1 stopped while its link to the broker was down" in found["delivery"]["finding"], found


def test_a_node_that_is_still_joining_has_not_diverged():
    text = log("a start; b start; a send a1; a deliver a1").replace(
        '"b", "event": "ready"', '"b", "event": "connect"'
    )
    assert judge(text=text)["convergence"]["outcome"] == "unknown"


def test_clients_whose_logs_compose_merged_are_ordered_by_time():
    def outcome(script, machine='machine="m"'):
        run = records(f"a start {machine}; b start {machine}; {script}", "paxos")
        text = "".join(
            json.dumps(record) + "\n"
            for record in sorted(run, key=lambda record: "rawb".index(record["node"]))
        )
        return judge(text=text)["linearizable_reads"]["outcome"]

    write = 'w invoke w1; a deliver w1; b deliver w1; w complete w1 status="ok"'
    read = 'r invoke r1 command_type="GET"; r complete r1 status="ok" value='
    assert outcome(f'{write}; {read}"w1"') == "holds"
    assert outcome(f"{write}; {read}null") == "violated"
    assert outcome(f"{write}; {read}null", machine="") == "unknown", "the clients may have different clocks"
    assert outcome(f'a deliver w1; b deliver w1; {read}"w1"') == "holds", "the writer has no log"
    assert outcome(f'{read}"w1"') == "unknown", "the write's lines may still come"


def test_an_unknown_status_leads_to_no_tick():
    write = 'w invoke w1; w complete w1 status="OK"'
    read = 'r invoke r1 command_type="GET"; r complete r1 status="ok" value="w1"'

    def reads(ending, before=f"{write}; {read}"):
        script = f'{before}; r invoke r2 command_type="GET"; r complete r2 {ending}'
        return judge(text=log(script))["linearizable_reads"]

    for ending, named in (
        ('status="ErrNoKey" value=null', '"ErrNoKey"'),
        ("status=404 value=null", '"404"'),
        ("value=null", "without a status"),
        ('status="\\u001b[2J"', "[2J"),
    ):
        for verdict in reads(ending), reads(ending, before=write):
            assert verdict["outcome"] == "unknown" and named in verdict["finding"], verdict
            assert "\x1b" not in verdict["finding"]
    for ending in 'status="Unknown"', 'status="error"', 'status="ok" value="w1"':
        assert reads(ending)["outcome"] == "holds", ending
    assert reads('status="ok" value=null')["outcome"] == "violated"
    unclear_write = 'w invoke w2; w complete w2 status="done"'
    assert reads('status="ok" value=null', f"{write}; {unclear_write}")["outcome"] == "violated"


def test_a_write_with_an_unknown_status_may_be_owed():
    def delivery(end):
        first = 'a start; b start; w invoke w1; a deliver w1; b deliver w1; w complete w1 status="ok"'
        return judge(text=log(f"{first}; w invoke w2; {end}; a stop; b stop"))["delivery"]

    assert '"done"' in delivery('w complete w2 status="done"')["finding"]
    assert delivery('w complete w2 status="ok"')["outcome"] == "violated"
    assert delivery('w complete w2 status="unknown"')["outcome"] == "holds"
    assert delivery('a deliver w2; b deliver w2; w complete w2 status="done"')["outcome"] == "holds"


def test_a_refused_set_is_named_if_its_value_is_read():
    def finding(value):
        read = f'r invoke r1 command_type="GET"; r complete r1 status="ok" value="{value}"'
        found = judge(text=log(f'w invoke w1; w complete w1 status="error"; {read}'))
        return found["linearizable_reads"]["finding"]

    assert """w's SET x="w1" was refused""" in finding("w1")
    assert "no log has a SET of that value" in finding("other")


def log_of_many_clients(count):
    """Each client writes a value, and reads it. Two nodes deliver all writes, and b swaps the last two."""
    lines = [(node, "start", {}) for node in "ab"]
    writes = []
    for number in range(count + 1):
        client = f"client{min(number, count - 1)}"
        write = {"message_uuid": f"set{number}", "sender_id": client, "key": "x", "value": number}
        write["command_type"] = "SET"
        read = write | {"message_uuid": f"get{number}", "command_type": "GET"}
        for command in write, read:
            lines += [(client, "invoke", command), (client, "complete", command | {"status": "ok"})]
        writes.append(write)
    lines += [("a", "deliver", write) for write in writes]
    lines += [("b", "deliver", write) for write in writes[:-2] + writes[:-3:-1]]
    lines += [(node, "stop", {}) for node in "ab"]
    return "".join(
        json.dumps({"ts": 1700000000 + number / 1000, "node": node, "event": event} | fields) + "\n"
        for number, (node, event, fields) in enumerate(lines)
    )


# No sanitizer: it reserves more addresses than the limit allows
def test_memory_does_not_grow_with_clients_times_commands():
    """A number for each client and each command would take 800 MB."""
    limited = ["sh", "-c", 'ulimit -v 400000 && exec "$@"', "-", program("lab")]
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "all.jsonl")
        with open(path, "w", encoding="utf-8") as file:
            file.write(log_of_many_clients(10000))
        found = subprocess.run([*limited, "compare", "--json", path], capture_output=True, check=False)
        verdicts = json.loads(found.stdout)["verdicts"]
        assert verdicts["linearizable_reads"]["outcome"] == "holds", verdicts
        assert verdicts["causal_order"]["story"].startswith("client9999 had "), verdicts
        subprocess.run([*limited, "report", path, "--out", f"{path}.html"], capture_output=True, check=True)


def test_clients_may_repeat_commands_in_another_order_after_a_crash():
    swapped = "b deliver a2; b deliver a1"
    # The first attempts arrived.
    for middle, outcome in [
        (f"a start; a send a2; a send a1; {swapped}", "holds"),
        ("a start; a send a2; a send a1; b deliver a1; b deliver a2", "holds"),
        (f"a send a2; a send a1; {swapped}", "violated"),  # no crash
        (f"a start; a send a2; {swapped}", "violated"),  # a1 was sent once
        (f"{swapped}; a start; a send a2; a send a1", "violated"),
    ]:
        found = judge(text=log(f"a start; b start; a send a1; a send a2; {middle}; a stop; b stop"))
        assert found["fifo"]["outcome"] == found["causal_order"]["outcome"] == outcome, (middle, found)

    no_life_has_both = (
        "a start; b start; a send a1; a send a2; a start; a send a2; b deliver a2 seq=1; b send b1; "
        "a recover installed_seq=1; a deliver b1 seq=2; a send a1; a deliver a1 seq=3"
    )
    assert judge(text=log(no_life_has_both))["causal_order"]["outcome"] == "holds"


def test_a_story_shows_every_link_and_no_unproven_cause():
    def story(script, guarantee):
        return judge(text=log(f"a start; b start; {script}; a stop; b stop"))[guarantee]["story"]

    chain = story(
        "c start; a send a1; b deliver a1; b send b1; c deliver b1; c send c1; a deliver c1; a deliver a1",
        "causal_order",
    )
    links = 'b had delivered SET x="a1" when it sent SET x="b1"; c had delivered SET x="b1" when'
    assert chain.startswith(links), chain

    both = "a send a1; a send a2; a deliver a1; a deliver a2"
    for delay, blamed in (11, False), (1500, True):
        delayed = f'{both}; b fault a1 fault="delay" delay_ms={delay}; b deliver a2; b deliver a1'
        assert ("held" in story(delayed, "fifo")) == blamed

    repeated = f"{both}; b deliver a1; b deliver a2; b deliver a1"
    assert 'b delivered SET x="a1" a second time' in story(repeated, "convergence")
    lost_and_repeated = f'{both}; b deliver a1; b fault a2 fault="loss" delay_ms=200'
    assert "the logs do not show the cause" in story(lost_and_repeated, "delivery")


def test_a_partition_explains_a_late_command():
    script = 'a send a1; b deliver a1; c fault a1 fault="partition"; b send b1; '
    script += "c receive b1; c deliver b1; c receive a1; c deliver a1"
    assert "a simulated partition delayed" in judge(text=log(script))["causal_order"]["story"]


def test_a_delay_that_outlasts_its_node_is_cited():
    delay = 'fault a1 fault="delay" delay_ms=60000'
    for verdict in judge_end(f"{A1_MISSES_B}; b {delay}; a send a2; a deliver a2; c deliver a2"):
        assert (
            "60000 ms on its way to b" in verdict["story"] and "b stopped before" in verdict["story"]
        ), verdict
        assert any("delay_ms" in line["text"] for line in verdict["evidence"]), verdict

    at_sequencer = f's start role="sequencer"; a send a1; s {delay}'
    assert "s stopped before" in judge_end(at_sequencer, "parte3", "s stop")[0]["story"]


SMALL_RUN = "a start; b start; a send a1; a deliver a1; b deliver a1; a stop; b stop"


def test_numbers_are_compared_by_value():
    for one, other, same in [
        ("100", "1e2", True),
        ("0.0000001", "1E-07", True),
        ("[-2.50,0]", "[-2.5,0.0]", True),
        ("1e+30", "1" + "0" * 30, True),
        ("10", "1.0", False),
        ('["1.0"]', '["1"]', False),
        ("9007199254740993", "9007199254740992.0", False),
        ("0.01", "0.1", False),
        ("0", "-0.0", True),
    ]:
        text = (
            log(SMALL_RUN)
            .replace('"value": "a1"', f'"value": {one}', 2)
            .replace('"value": "a1"', f'"value": {other}')
        )
        assert judge(text=text)["status"] == (0 if same else 1), (one, other)


def without(record, name):
    return {key: value for key, value in record.items() if key != name}


# Each of the next functions writes a record as a common logging library does.


def as_python_dict(record):
    return str(record | {"leader": True, "seq": None})


def as_python_dict_with_uuid(record):
    return str(record).replace("uuid': 'a1'", "uuid': UUID('a1')")


def as_python_logging(record):
    return f"[{record['ts'][:19].replace('T', ' ')},000] INFO {json.dumps(without(record, 'ts'))}"


def as_console_log(record):
    members = [f"{name}: {value if name == 'ts' else repr(value)}" for name, value in record.items()]
    if len(members) < 5:
        return "{ " + ", ".join(members) + " }"
    return "{\n  " + ",\n  ".join(members) + "\n}"


def with_slog_names(record):
    names = {"ts": "time", "event": "msg"}
    return {names.get(name, name): value for name, value in record.items()}


def as_slog_json(record):
    return json.dumps(with_slog_names(record))


def as_slog_text(record):
    fields = with_slog_names(record).items()
    return " ".join(f"{name}={json.dumps(value) if ' ' in value else value}" for name, value in fields)


def as_slog_default(record):
    fields = without(without(record, "ts"), "event").items()
    head = f"2026/01/01 {record['ts'][11:19]} INFO {record['event']} "
    return head + " ".join(f"{name}={json.dumps(value)}" for name, value in fields)


def with_a_foreign_line(record):
    return json.dumps(record) + f'\n{{"ts":"{record["ts"]}","node":"a","msg":"listening"}}'


def in_the_past_tense(record):
    past = {"deliver": "Delivered", "send": "SENT", "start": "started", "stop": "stopped", "ready": "Ready"}
    return json.dumps(record | {"event": past[record["event"]]}).replace("SET", "set")


FORMS = (
    as_python_dict,
    as_python_dict_with_uuid,
    as_python_logging,
    as_console_log,
    as_slog_json,
    as_slog_text,
    as_slog_default,
    with_a_foreign_line,
    in_the_past_tense,
)


def test_the_log_formats_of_other_languages_are_read():
    run = [record | {"value": "d'água {1}"} if "value" in record else record for record in records(SMALL_RUN)]
    run[-3] |= {"value": 'a "b" \' c'}
    expected = judge(text="\n".join(map(json.dumps, run)))
    assert expected["differences"] == {"x": {"a": "d'água {1}", "b": 'a "b" \' c'}}

    for form in FORMS:
        text = "".join(form(record) + "\n" for record in run)
        found = judge(text=text)
        for key in ("differences", "delivery", "problems", "running"):
            assert found[key] == expected[key], (text, found)


def test_a_missing_field_is_named():
    for name in "ts", "node", "event":
        found = judge(text="".join(json.dumps(without(record, name)) + "\n" for record in records(SMALL_RUN)))
        assert found["status"] == 2 and f'has no "{name}"' in found["problems"][-1], found

    for sender in "sender_id=node1", "from=node1":  # in a pipe, and at a terminal
        short_line = f'01:57:04.543 node1   deliver SET x = "1" {sender} ordem_local=1\n'
        assert "LOG_FILE" in judge(text=short_line)["problems"][0]


def test_other_conventions_get_no_violation():
    found = judge(text=log(SMALL_RUN).replace("deliver", "apply"))
    assert found["status"] == 2 and "deliver event" in found["delivery"]["finding"], found

    other_names = log(SMALL_RUN).replace("message_uuid", "id").replace("command_type", "op")
    assert "message_uuid" in judge(text=other_names)["problems"][0]

    counts_from_zero = log("a start; a deliver a1 seq=0; a deliver a2 seq=1")
    assert judge(text=counts_from_zero)["gap_free_seq"]["outcome"] == "unknown"

    own_counters = "\ufeffa sends x1 1\nb sends x2 1\na got x1 1\na got x2 1\nb got x1 1\nb got x2 1\n"
    for name in "?<uuid>", "":
        with tempfile.NamedTemporaryFile("w", encoding="utf-8-sig") as pattern:
            print(
                rf"^(?<node>\w) ((?<send>sends)|got) ({name}(?<key>x)(?<value>\d)) (?<seq>\d)",
                file=pattern,
                flush=True,
            )
            found = judge("--lines", f"@{pattern.name}", text=own_counters)
        assert found["status"] == 0 and found["commands"] == 2, found


def test_patterns_identify_commands_by_the_groups_that_all_lines_have():
    found = judge("--lines", f"@{LOGS}/sender/patterns", f"{LOGS}/sender")
    actual = (found["status"], found["commands"], found["deliveries"], found["delivery"]["outcome"])
    assert actual == (2, 3, 9, "holds"), found

    found = judge("--lines", f"@{LOGS}/numbers-of-senders/patterns", f"{LOGS}/numbers-of-senders")
    actual = (found["gap_free_seq"]["outcome"], found["total_order"]["outcome"])
    assert actual == ("not_applicable", "holds"), found

    found = judge("--lines", r"(?<node>\w) (?<seq>\d) (?<sender>\w)", text="a 1 a\na 2 b\na 2 a\n")
    assert found["gap_free_seq"]["outcome"] == "violated", "a global number that was used twice"
    accent, space = sorted(glob.glob(f"{glob.escape(LOGS)}/node-names/*"))
    for path in accent, space:
        found = judge("--lines", r"\[(?<node>[\w ]+)\] Aplicado: (?<key>\w+)=(?<value>.*)", path)
        assert found["nodes"] == 2, found
        assert found["total_order"]["outcome"] == found["convergence"]["outcome"] == "holds", found


def test_a_pattern_drops_no_line_silently():
    quoted = r'(?<node>\w) set (?<key>\w+)="(?<value>([^"\\]|\\.)*)"'
    long_lines = "".join(f'{node} set x="{"v" * 20000}"\n' for node in "ab")
    assert judge("--lines", quoted, text=long_lines)["deliveries"] == 2

    status, out, _ = lab(
        "compare", "--lines", quoted, "-", input='a set x="1"\nb set x="ó"\na set y="1"\n'.encode("latin-1")
    )
    assert status == 2 and "line 2 is not UTF-8" in out, out

    status, _, err = lab(
        "compare", "--lines", r"^(?<value>(\w+\s?)+)$", "-", input=b"fine\n" + b"a" * 60 + b"!\n"
    )
    assert status == 2 and "line 2" in err and "match limit" in err, err

    problem = judge("--lines", quoted, text='starting\na set x: "1"\n')["problems"][0]
    assert 'line 2 stops matching at ": "1"", where the pattern expects "="' in problem, problem


def long_the_judge_agrees_with_brute_force_on_many_histories():
    subprocess.run(
        [program("tests/sim/judge/test_judge_differential")],
        env=os.environ | {"HISTORIES": "200000"},
        check=True,
        stdout=subprocess.DEVNULL,
    )


def test_commands_with_only_an_id_are_named_by_it():
    found = judge("--lines", r"got (?<sender>\d+) (?<seq>\d+)", f"{LOGS}/story-without-names")
    assert found["total_order"]["story"].startswith("a delivered 1 7 before 2 7"), found


def test_a_loss_is_found_in_logs_without_times():
    folder = f"{LOGS}/loss-without-times"
    found = judge("--lines", f"@{folder}/patterns", f"{folder}/a.log", f"{folder}/b.log")
    assert found["delivery"].get("story", "").startswith("b never delivered m2, which a sent"), found
    last_is_missing = "b | up\nb | got m1\nb | got m2\nb | down\n"  # b may have stopped before m3 was sent
    found = judge("--lines", f"@{folder}/patterns", f"{folder}/a.log", text=last_is_missing)
    assert found["delivery"]["outcome"] == "unknown", found
    assert "add the group time" in found["delivery"]["finding"], found


def test_brazilian_dates_and_lamport_times_damage_no_line():
    for name in ("brazil.log", "lamport.log"):
        found = judge(
            "--lines", r"\[(?<time>[^]]+)\] (?<node>\w) got (?<uuid>\w+)", f"{LOGS}/time-forms/{name}"
        )
        assert (found["nodes"], found["deliveries"], found["problems"]) == (2, 2, []), found


def test_deliveries_that_a_copied_store_replaced_are_counted():
    sent = "a start; b start; a send a1; a deliver a1 seq=1; a send a2; a deliver a2 seq=2; "
    found = judge(text=log(sent + "b recover installed_seq=2; a stop; b stop", "parte3"))
    expected = "all 2 deliveries happened; copies of other nodes' stores replaced 2 more"
    assert found["delivery"]["finding"] == expected, found


def test_an_altered_command_counts_once_however_many_lines_show_it():
    sent = "a start; b start; c start; a send a1; a deliver a1; "
    altered = 'b receive a1 value="z"; b deliver a1 value="z"; c deliver a1 value="z"; '
    found = judge(text=log(sent + altered + "a stop; b stop; c stop"))["no_creation"]
    assert found["finding"] == "1 command was altered, or delivered without being sent", found


def test_a_discarded_command_with_the_id_of_another_is_named_so():
    delivered = "a start; b start; a deliver c1 seq=1; b deliver c1 seq=1; "
    discarded = 'a discard c1 key="y"; b discard c1 key="y"; '
    found = judge(text=log(delivered + discarded + "a stop; b stop", "paxos"))["no_creation"]
    assert found["outcome"] == "violated" and found["story"].startswith("two commands have the id c1"), found
    assert 'a discarded SET y="c1" as a repeat' in found["story"], found


def test_a_running_chat_server_that_is_behind_does_not_end_differently():
    started = 'a start role="server"; b start role="server"; a deliver c1 seq=1; b deliver c1 seq=1; '
    found = judge(text=log(started + "a deliver c2 seq=2", "parte5"))
    assert not found["differences"] and "agree up to change 1" in found["identical_data"]["finding"], found
    found = judge(text=log(started + "a deliver c2 seq=2; b deliver c3 seq=2", "parte5"))
    assert found["differences"] == {"x": {"a": "c2", "b": "c3"}}, found


if __name__ == "__main__":
    main(sys.modules[__name__])
