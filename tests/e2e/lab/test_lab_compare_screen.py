#!/usr/bin/python3
"""The first thing that `lab run` and `lab compare` show: one screen, an outage, and what to do next."""

import json
import re
import shutil
import sys
from pathlib import Path

from browser import shared_browser
from logs import read_log
from ordem import ROOT, lab, program, scratch_folder, wait_until
from rabbitmq import shared_broker
from tap import main
from terminal import Terminal
from test_lab_compare import code_of
from test_lab_compare_cases import judge, log

LANGUAGES = ("C.UTF-8", "pt_BR.UTF-8")
KILL_PROPOSER = "paxos --proposers 1 --rate 5 --ops 3000 --timeout 1s --kill proposer-1@300ms".split()


# ---- one screen ----


def at_terminal(*arguments, language="C.UTF-8", **environment):
    """The rows of the output at 80x24, including those that have scrolled away."""
    command = ["sh", "-c", '"$@"; echo PROMPT; read line', "sh", program("lab"), *arguments]
    with Terminal(80, 24, *command, LANG=language, **environment) as terminal:
        wait_until(lambda: "PROMPT" in terminal.screen(), terminal.all)
        rows = terminal.tmux("capture-pane", "-p", "-S", "-").split("\n")
        return rows[: rows.index("PROMPT")]


def expect_one_screen(rows, logs, language):
    """The screen has every verdict that a pipe gets."""
    piped = lab("compare", logs, LANG=language, LC_ALL="")[1]
    verdicts = re.findall(r"^ +(\(?[✓✗?]\)? [^:\n]+?)  ", piped, re.M)
    text = "\n".join(rows)
    assert len(rows) < 24 and verdicts and all(verdict in text for verdict in verdicts), text
    assert len(re.findall(r"^  ✗ [\w -]+: ", text, re.M)) == ("✗" in piped), text


def test_long_values_that_begin_alike_look_different_in_the_table_and_the_explanation():
    for length in 30, 1000:
        monday, friday = (f'value="{"é" * length}-{day}-{"z" * 30}"' for day in ("monday", "friday"))
        first, second = f"a1 {monday}", f"b1 {friday}"
        script = f"a start; b start; a send {first}; b send {second}; a deliver {first}; a deliver {second}; "
        text = log(script + f"b deliver {second}; b deliver {first}; a stop; b stop")
        screen = lab("compare", "--all", "-", input=text.encode())[1]
        row = screen.split("Keys that end differently\n")[1].splitlines()[1]
        _, at_a, at_b = row.split()
        assert "fri" in at_a and "mon" in at_b, screen
        assert re.search("friday.* at a and as .*monday", judge(text=text)["convergence"]["story"])


def test_a_race_fits_on_one_screen_unless_all_is_asked_for():
    with scratch_folder() as folder:
        for language, heading in zip(LANGUAGES, ("  What each replica did", "  O que cada réplica fez")):
            rows = at_terminal("run", "parte1", "--race", "--ops", "1", "--out", folder, language=language)
            expect_one_screen(rows, folder, language)
            assert heading in rows, rows
        everything = "\n".join(at_terminal("compare", folder, "--all"))
        for title in "causal order", "total order", "convergence":
            assert f"✗ {title}: " in everything, everything
        assert lab("compare", folder, "--all") == lab("compare", folder)


def test_the_smallest_log_of_the_manual_gives_the_screen_of_its_page():
    for language, page in zip(LANGUAGES, ("compare.md", "compare.pt-BR.md")):
        with scratch_folder() as folder:
            Path(folder, "my.jsonl").write_text(code_of(page, "json"))
            assert code_of(page, "sh") == "build/lab compare my.jsonl\n"
            rows = at_terminal("compare", f"{folder}/my.jsonl", language=language)
        assert "\n".join(rows).startswith(code_of(page, "text")), rows


def test_many_violations_and_warnings_fit_on_one_screen():
    with scratch_folder() as folder:
        faults = "--nodes 5 --ops 60 --race --loss 0.1 --duplicate 0.1 --reorder 0.1 --pause node2@10ms-50ms"
        lab("run", "parte1", *faults.split(), "--out", folder)
        damaged = Path(folder, "node5.jsonl")
        damaged.write_text("".join(damaged.read_text().splitlines(True)[::3]))
        for logs in folder, f"{ROOT}/tests/logs/still-running", f"{ROOT}/tests/logs/clients-only":
            for language in LANGUAGES:
                expect_one_screen(at_terminal("compare", logs, language=language), logs, language)


def test_a_shortened_screen_with_advice_says_how_to_see_the_rest():
    with scratch_folder() as folder:
        lab("run", "parte1", "--race", "--ops", "1", "--out", folder)
        logs = sorted(Path(folder).glob("node*.jsonl"))
        logs[-1].write_text("".join(logs[-1].read_text().splitlines(True)[:-1]))  # as after kill -9
        rows = at_terminal("compare", *map(str, logs))
    screen = "\n".join(rows)
    assert len(rows) < 24 and "--killed" in screen and screen.count("Add --all") == 1, screen


def test_advice_on_send_lines_does_not_displace_a_counterexample():
    def screen_without_sends(first, second):
        script = f"a deliver c1; a deliver d1; b deliver {first}; b deliver {second}"
        with scratch_folder() as folder:
            Path(folder, "all.jsonl").write_text(log(f"a start; b start; {script}; a stop; b stop"))
            return "\n".join(at_terminal("compare", f"{folder}/all.jsonl"))

    race = screen_without_sends("d1", "c1")
    assert re.search(r"all.jsonl:\d", race) and "Send lines" not in race, race
    assert "Send lines" in screen_without_sends("c1", "d1")


def test_a_container_gets_one_screen_before_its_terminal_has_a_size():
    command = [
        "sh",
        "-c",
        'stty cols 0 rows 0; "$@"; echo PROMPT; read line',
        "sh",
        program("lab"),
        "compare",
    ]
    with Terminal(80, 24, *command, f"{ROOT}/tests/logs/altered", LAB_SOURCES="/sources") as terminal:
        wait_until(lambda: "PROMPT" in terminal.screen(), terminal.all)
        assert any("Add --all" in row for row in terminal.screen()), terminal.screen()


# ---- the answer ----

TWO_WRITES = "a start; b start; c start; a send a1; b send b1; a deliver a1; a deliver b1; "
B_AGREES = "b deliver a1; b deliver b1; "
ALL_AGREE = TWO_WRITES + B_AGREES + "c deliver a1; c deliver b1"
STOPS = "; a stop; b stop; c stop"


def rows_for(script, part="parte3", *options, language="C.UTF-8"):
    with scratch_folder() as folder:
        Path(folder, "all.jsonl").write_text(log(script, part))
        return at_terminal("compare", folder, *options, language=language)


def test_the_first_sentence_says_whether_the_replicas_agree():
    differ = TWO_WRITES + B_AGREES + "c deliver b1; c deliver a1" + STOPS
    for arguments, answer in (
        ([ALL_AGREE + STOPS], "The 3 replicas agree."),
        ([ALL_AGREE, "parte1"], "The 3 replicas agree so far, but this part does not promise that."),
        (
            [TWO_WRITES + B_AGREES + "a stop; b stop", "parte3", "--killed", "c"],
            "The 2 remaining replicas agree.",
        ),
        ([differ], 'The replicas differ: x is "b1" at a, but x is "a1" at c.'),
        (
            [TWO_WRITES + B_AGREES + "c deliver a1; a stop; b stop"],
            "The logs cannot tell whether the replicas agree.",
        ),
    ):
        rows = rows_for(*arguments)
        assert ", full program, started at " in rows[0], rows
        assert rows[1] == f"  {answer}" and len(rows) < 24, rows
    assert rows_for(differ, language="pt_BR.UTF-8")[1].startswith("  As réplicas divergem: x vale")


def test_replicas_with_older_data_agree_only_on_the_logged_writes():
    script = "; ".join(f"{node} start; {node} recover installed_seq=2" for node in "ab")
    script += "; a send a1 seq=3; a deliver a1 seq=3; b deliver a1 seq=3"
    convergence = judge(text=log(script, "parte4"))["convergence"]
    assert convergence["outcome"] == "holds" and "older data is not compared" in convergence["finding"]
    assert rows_for(script, "parte4")[1] == "  The 2 replicas agree on the writes in these logs so far."


def steps_table(script):
    """The rows of the table of steps, with "|" between the cells of the replicas a, b and c."""
    out = lab("compare", "-", input=log(script + STOPS).encode())[1]
    names, *rows = out.split("What each replica did\n")[1].split("\n\n")[0].splitlines()
    a, b, c = (names.index(name) for name in "abc")
    assert all(row == row.rstrip() for row in rows), rows
    return ["|".join(re.sub(" +x = ", " ", cell.strip()) for cell in (r[a:b], r[b:c], r[c:])) for r in rows]


def test_the_deliveries_of_one_command_share_a_row_unless_the_orders_differ():
    same = ["deliver a1|deliver a1|deliver a1", "deliver b1|deliver b1|deliver b1"]
    assert steps_table(ALL_AGREE.replace("b deliver a1", "b hold b1; b deliver a1")) == ["|hold b1|", *same]
    assert steps_table(TWO_WRITES + B_AGREES + "c deliver b1") == ["deliver a1|deliver a1|", same[1]]
    assert steps_table(TWO_WRITES + B_AGREES + "c deliver b1; c deliver a1") == [
        "deliver a1|deliver a1|deliver b1",
        "deliver b1|deliver b1|deliver a1",
    ]


# ---- one story ----

LETTERS = "abcdefghijklmnopqrstuvwxyz"


def screen_of(orders, keys):
    """Judges Parte 1 nodes that delivered these letters, each a SET with a sender of its own. A partition has
    blocked the missing ones. `keys` maps the letters that share a key."""
    sets = {
        letter: {
            "message_uuid": letter,
            "command_type": "SET",
            "key": keys.get(letter, letter),
            "value": letter,
        }
        for letter in LETTERS
    }
    lines = [(node, "start", {"part": "parte1"}) for node in orders]
    lines += [(node, "ready", {}) for node in orders]
    for letter, fields in sets.items():
        lines += [(f"client-{letter}", "start", {"role": "client"}), (f"client-{letter}", "send", fields)]
    for node, order in orders.items():
        lines += [
            (node, "fault", sets[lost] | {"fault": "partition"}) for lost in LETTERS if lost not in order
        ]
        lines += [(node, "deliver", sets[letter]) for letter in order]
    lines += [(node, "stop", {}) for node in orders]
    with scratch_folder() as folder:
        with open(f"{folder}/all.jsonl", "w") as file:
            for second, (node, event, fields) in enumerate(lines):
                time = f"2026-11-21T10:{second // 60:02}:{second % 60:02}Z"
                print(json.dumps({"ts": time, "node": node, "event": event} | fields), file=file)
        return "\n".join(at_terminal("compare", folder))


def test_the_table_has_the_commands_and_the_nodes_of_the_story_in_the_order_of_their_names():
    orders = dict.fromkeys(["node10", "node3", "node1", "node2", "node4"], LETTERS)
    screen = screen_of(orders | {"node9": "bacdfe" + LETTERS[6:]}, dict.fromkeys("efj", "k"))
    assert 'node10 delivered SET k="e" before SET k="f", node9' in screen, screen
    assert re.search(r"place +node1 +node2 +node3 +node9 +node10", screen), screen
    assert re.findall(r'^ +\d+  SET .="(.)"', screen, re.M) == ["e", "f"], screen


def test_a_loss_is_explained_before_a_race_and_gets_no_advice_on_luck():
    screen = screen_of({"node1": LETTERS, "node2": "bad" + LETTERS[4:]}, {"b": "a", "c": "z"})
    assert "✗ delivery: node2 never delivered" in screen and "place" not in screen, screen
    assert 'parte1 does not promise "delivery"' in screen and "run parte1" not in screen, screen


def test_a_race_in_parte3_shows_its_order_and_expects_its_stale_read():
    with scratch_folder() as folder:
        rows = at_terminal(
            "run", "parte3", "--race", "--ops", "3", "--out", folder, AMQP_URL=shared_broker().url
        )
    screen = "\n".join(rows)
    assert "✗ linearizable reads (expected without --wait" in screen, screen
    assert len(rows) < 24 and "What each replica did" in screen, screen


# ---- an outage ----


def test_an_outage_is_the_headline():
    kill_all_nodes = "parte1 --nodes 1 --rate 5 --ops 3000 --kill node1@300ms".split()
    for arguments, victim in (KILL_PROPOSER, "proposer-1"), (kill_all_nodes, "node1"):
        with scratch_folder() as folder:
            status, out, _ = lab("run", *arguments, "--out", folder)
            given_up = sum(event["count"] for event in read_log(f"{folder}/clients.jsonl", "give_up"))
            headline = out.strip().split("\n")[0]
            assert f'The service stopped after "kill {victim}"' in headline and status != 1, out
            assert f"gave up {given_up} of" in headline and "too late" not in out, out
            found = judge(folder)
            assert found["given_up"] == given_up and found["outage"]["after"] == found["interventions"], found


def long_the_report_begins_with_the_outage():
    with scratch_folder() as folder:
        out = lab("run", *KILL_PROPOSER, "--out", folder)[1]
        browser = shared_browser()
        browser.open(f"{folder}/report.html", width=1280, height=720)
        headline = browser.run("return document.querySelector('.outage').innerText")
        assert "The service stopped" in headline and headline in out and browser.errors() == [], headline


# ---- what to do next ----


def compare_rotated(folder, lines):
    """Judges the lines as the two files of a Compose project's log."""
    half = len(lines) // 2
    Path(folder, "log.jsonl.1").write_text("".join(lines[:half]))
    Path(folder, "log.jsonl").write_text("".join(lines[half:]))
    return lab("compare", LAB_GROUP_DIR=folder)[:2]


def test_a_rotated_log_says_that_its_beginning_is_gone():
    for part, title in ("parte5", "identical data"), ("paxos", "total order"):
        with scratch_folder() as run, scratch_folder() as group:
            lab("run", part, "--ops", "30", "--reads", "0.4", "--out", run, HEARTBEAT_TIMEOUT_MS="60000")
            lines = [line for path in Path(run).glob("*.jsonl") for line in path.read_text().splitlines(True)]
            lines.sort(key=lambda line: json.loads(line)["ts"])
            out = compare_rotated(group, lines)[1]
            assert f"✓ {title}" in out and "is gone" not in out, out

            answers = [number for number, line in enumerate(lines) if '"event":"complete"' in line]
            late_client = json.loads(lines[-1]) | {
                "node": "bot9",
                "event": "start",
                "part": part,
                "role": "bot",
            }
            for more in [], [json.dumps(late_client) + "\n"]:
                status, out = compare_rotated(group, lines[answers[15] :] + more)
                assert status == 2 and f"? {title}" in out and "LOG_LEVEL" not in out, out
                assert "the beginning of the log is gone" in out and "docker compose down -v" in out, out


def test_lines_that_a_pager_has_cut_prove_no_violation():
    with scratch_folder() as folder:
        lab("run", "parte1", "--writers", "1", "--ops", "12", "--reads", "0", "--out", folder)
        lines = [line for path in Path(folder).glob("*.screen.txt") for line in path.read_text().splitlines()]
    longest = max(len(line) for line in lines if " deliver " in line)
    for width in range(40, longest):
        for mark in ">", "":
            cut = [line if len(line) <= width else line[: width - len(mark)] + mark for line in lines]
            status, out, _ = lab("compare", "-", input="\n".join(cut + [""]).encode())
            assert status == 2, (width, mark, out)
            if mark and width == longest - 1:
                assert "pager" in out, out


def test_unusable_logs_get_advice():
    sequencer = "node0 start; node1 start; node0 send a1 seq=1; node1 deliver a1; node0 stop; node1 stop"
    put = "a send a1; a deliver a1; b deliver a1"
    for text, advice in (
        ('{"time": "2026-01-01T10:00:00Z", "node": "a", "op": "apply"}\n', "--lines"),
        (log(put).replace("SET", "put"), "log it as the field stored of each delivery, or log the type SET"),
        (log(put).replace("SET", "put").replace('"key"', '"name"'), "one of the types SET, GET, PRINT"),
        (log(sequencer, None), 'log that as "role"'),
    ):
        out = lab("compare", "-", input=text.encode())[1]
        assert advice in out, out


def test_a_folder_of_overlapping_runs_names_one_of_them():
    with scratch_folder() as folder:
        lab("run", "parte1", "--ops", "3", "--out", f"{folder}/one")
        shutil.copytree(f"{folder}/one", f"{folder}/two")
        out = lab("compare", folder)[1]
        assert "mix 2 runs" in out and out.split()[-1] == f"{folder}/two", out


def long_a_rule_that_passes_the_race_is_not_sent_to_it_again():
    with scratch_folder() as folder:
        rule = f"python3 -B {ROOT}/examples/languages/chain.py"
        out = lab("run", "parte1", "--race", "--ops", "1", "--program", rule, "--out", f"{folder}/run")[1]
        assert f"try parte1 --program '{rule}'" in out and "--race" not in out, out


if __name__ == "__main__":
    main(sys.modules[__name__])
