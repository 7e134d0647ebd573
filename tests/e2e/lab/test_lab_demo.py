#!/usr/bin/python3
"""Tests `lab demo`: the cells of its matrix of guarantees, its page, and its table on a terminal."""

import atexit
import contextlib
import functools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from browser import shared_browser
from logs import read_log
from ordem import LIMIT, ROOT, alive, as_typed, expect_usage_error, lab, program, scratch_folder, wait_until
from rabbitmq import shared_broker
from tap import main
from terminal import Terminal

GUARANTEES = [
    "delivery",
    "no_duplicates",
    "fifo",
    "causal_order",
    "total_order",
    "convergence",
    "linearizable_reads",
]
SURVIVAL = ["survives_node", "survives_coordinator"]

# Promised (✓), not promised (✗) and not applicable (–), in the order of the columns.
PROMISED = {
    "parte1": "✗✗✗✗✗✗–✗–",
    "parte2": "✓✓✓✗✗✗✗✗✗",
    "parte3": "✓✓✓✓✓✓✗✓✗",
    "parte4": "✓✓✓✓✓✓✗✓✗",
    "paxos": "✓✓✓✓✓✓✓✓✓",
}
MARKS = {"holds": "✓", "violated": "✗", "unknown": "?", "not_applicable": "–"}


@functools.cache
def folder():
    path = tempfile.mkdtemp(prefix="ordem-test-")
    atexit.register(shutil.rmtree, path, True)
    return path


@functools.cache
def demonstrate():
    """Runs one demo for all tests, and returns its rows by part.

    This demo uses the shared broker. test_install.py tests a demo that starts its own RabbitMQ."""
    status, out, err = lab(
        "demo", "--quick", "--json", "--out", f"{folder()}/demo", AMQP_URL=shared_broker().url
    )
    demo = json.loads(out)
    assert err == "" and demo["directory"] == f"{folder()}/demo", err
    assert (demo["outcome"], status) in (("as_promised", 0), ("cannot_tell", 2)), demo
    return {row["part"]: row for row in demo["rows"]}


# Tier: submission
def long_each_part_keeps_its_promises_and_the_weak_parts_show_violations():
    for part, row in demonstrate().items():
        for column, wanted in zip(GUARANTEES + SURVIVAL, PROMISED[part]):
            cell = row["cells"][column]
            mark = MARKS[cell["outcome"]]
            context = (part, column, cell)
            may_be_unmeasured = wanted == "✓" or (wanted == "✗" and column in SURVIVAL)  # on a slow machine
            assert mark == wanted or (mark == "?" and may_be_unmeasured), context


def test_the_front_page_shows_the_promises():
    for page in "README.md", "README.pt-BR.md":
        rows = re.findall(r"^\| \[.*\) \| ([✓✗–| ]+) \|$", Path(ROOT, page).read_text(encoding="utf-8"), re.M)
        columns = ["".join(marks) for marks in zip(*(row.split(" | ") for row in rows))]
        assert columns == ["".join(marks) for marks in PROMISED.values()], (page, columns)


# Tier: submission
def long_every_run_and_every_counterexample_is_where_the_matrix_says():
    rows = demonstrate()
    for row in rows.values():
        for run in row["runs"]:
            with open(f"{run}/run.json", encoding="utf-8") as file:
                assert json.load(file)["part"] == row["part"] and run.startswith(folder())
        for name, cell in row["cells"].items():
            check_cell(name, cell)
        price = row["price"]
        assert 0 < price["p50_us"] <= price["p99_us"] and price["commands_per_second"] > 0, price

    # The coordinator of parte2 is RabbitMQ. The lab starts one for this run, kills it, and restarts it.
    (failover,) = (run for run in rows["parte2"]["runs"] if "coordinator" in run)
    found = [(event["event"], event["target"]) for event in read_log(f"{failover}/lab.jsonl")]
    assert found == [("kill", "broker"), ("restart", "broker")]

    # Messages per command with three nodes. Parte 1: three datagrams. Parte 2: one to the broker, three from
    # it. Parte 3: two more, to reach the sequencer. Parte 4: one to the broker, two to the followers.
    # Paxos: three accepts, and the vote of each acceptor to the leader and to three learners.
    messages = [rows[part]["price"]["messages_per_command"] for part in sorted(PROMISED)]
    assert messages == [3, 4, 6, 3, 15], messages
    assert [rows[part]["price"]["hops"] for part in sorted(PROMISED)] == [1, 1, 2, 1, 2], rows
    assert [rows[part]["price"]["delays"] for part in sorted(PROMISED)] == [1, 2, 4, 2, 2], rows


def check_cell(name, cell):
    """Checks that the counts match the outcome, and that the quoted lines match the logs."""
    proof = cell["counterexample"]
    is_violated = cell["outcome"] == "violated"
    for sign in (cell["count"] > 0, cell["violated_runs"] > 0, proof is not None):
        assert sign == is_violated, (name, cell)

    held_in_all_runs = cell["runs"] > 0 and cell["violated_runs"] + cell["unknown_runs"] == 0
    assert (cell["outcome"] == "holds") == held_in_all_runs, (name, cell)
    if proof is not None:
        assert len(proof["evidence"]) >= 2 and proof["story"], (name, cell)
        for line in proof["evidence"]:
            with open(f"{proof['run']}/{line['file']}", encoding="utf-8") as file:
                assert file.read().split("\n")[line["line"] - 1] == line["text"]
            assert "event" in json.loads(line["text"])
        if name in SURVIVAL:
            assert json.loads(proof["evidence"][0]["text"])["event"] == "kill"


def long_the_matrix_leads_to_its_counterexamples():
    rows = demonstrate()
    browser = shared_browser()
    browser.open(f"{folder()}/demo/report.html", width=1024, height=768)
    for row in rows.values():
        marks = [MARKS[cell["outcome"]] for cell in list(row["cells"].values())[:9]]
        shown = browser.run(
            "return [...document.querySelectorAll('.matrix tr')]"
            ".find((r) => r.cells[0].innerText.startsWith(arguments[0]))"
            ".querySelectorAll('.mark').values().map((m) => m.innerText).toArray()",
            row["part"],
        )
        assert shown == marks, (row["part"], shown, marks)
    assert browser.run("return document.querySelector('.matrix').scrollWidth <= innerWidth")

    stories = browser.run("return document.querySelector('#matrix').textContent")
    assert rows["parte3"]["cells"]["survives_coordinator"]["why"] in stories

    browser.picture("matrix-narrow")
    count = browser.run("return document.querySelectorAll('.matrix button.cell').length")
    assert count >= 3

    for number in range(count):
        browser.run("document.querySelectorAll('.matrix button.cell')[arguments[0]].click()", number)
        browser.frame()
    wait_until(
        lambda: browser.run("return window.ordem.runs[0].name") != "parte1-seed42", "another run is shown"
    )

    browser.run("document.querySelector('.matrix button.cell').click()")
    wait_until(
        lambda: browser.run(
            "return window.ordem.runs[0].name.startsWith('parte1') "
            "&& window.ordem.runs[0].drawn.highlighted > 0"
        ),
        "the counterexample of the first cell",
    )
    assert browser.errors() == []

    browser.resize(1920, 1080)
    browser.scheme("dark")
    browser.frame()
    browser.picture("matrix-dark")


# Tier: submission
def long_a_cross_for_survival_leads_to_the_kill_and_its_cost():
    cells = [row["cells"][name] for row in demonstrate().values() for name in SURVIVAL]
    browser = shared_browser()
    browser.open(f"{folder()}/demo/report.html", width=1280, height=800)
    click = """const buttons = [...document.querySelectorAll(".matrix button.cell")];
        buttons.filter((button) => button.title === arguments[0])[arguments[1]].click()"""
    read_story = "return document.querySelector('.story').textContent"

    crosses = [cell for cell in cells if cell["outcome"] == "violated"]
    assert crosses
    for number, cell in enumerate(crosses):
        story, run = cell["counterexample"]["story"], os.path.basename(cell["counterexample"]["run"])
        assert re.search("was killed.*(\\d ms|The result: |lacks an acknowledged)", story), story
        same_before = [each for each in crosses[:number] if each["counterexample"]["story"] == story]
        browser.run(click, story, len(same_before))  # two parts may lose the same command
        wait_until(lambda: browser.run("return window.ordem.runs[0]?.name") == run, run)
        wait_until(lambda: story in browser.run(read_story), lambda: browser.run(read_story))
        wait_until(lambda: browser.run("return window.ordem.runs[0].drawn.highlighted") > 0, "a ring")
        browser.picture(f"survival-{number}", whole=False)
    assert browser.errors() == []


def install_small_lab(path):
    """Installs a lab with only parte1 and a mock parte3, which exits once the file "go" exists."""
    for name in ("lab", "parte1"):
        shutil.copy(program(name), f"{path}/{name}")
    shutil.copytree(program("locale"), f"{path}/locale")
    with open(f"{path}/parte3", "w", encoding="utf-8") as file:
        file.write(f"#!/bin/sh\nuntil [ -e '{path}/go' ]; do sleep 0.1; done\nexit 7\n")
    os.chmod(f"{path}/parte3", 0o755)


def long_the_table_on_a_terminal_is_redrawn_in_place():
    with scratch_folder() as path:
        install_small_lab(path)
        command = [f"{path}/lab", "demo", "--quick", "--out"]
        settings = {"AMQP_URL": shared_broker().url, "LANG": "pt_BR.UTF-8"}
        with (
            Terminal(80, 24, *command, f"{path}/shown", **settings) as terminal,
            subprocess.Popen(
                [*command, f"{path}/piped"],
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
                cwd=ROOT,
                env=os.environ | {"AMQP_URL": shared_broker().url},
            ) as piped,
        ):
            wait_until(
                lambda: any(re.match("entrega +[✓✗]", line) for line in terminal.screen()),
                "the first cells",
            )

            for size in ((100, 30), (80, 12), (200, 60), (80, 24)):
                terminal.resize(*size)
                wait_until(lambda: any("parte1" in line for line in terminal.screen()), terminal.screen)
                assert sum(line.startswith("entrega ") for line in terminal.all()) <= 1, terminal.all()

            Path(path, "go").touch()
            terminal.wait()
            check_shown(terminal, path)

            out, err = piped.communicate(timeout=LIMIT)
            assert piped.returncode == 2, "a promise that was not measured must give status 2"
            check_piped(out, err, path)


def check_shown(terminal, path):
    screen, everything = terminal.screen(), terminal.all()
    assert max(map(len, everything)) <= 80 + len(path), "a line was too long for the terminal"
    rows = [line for line in everything if re.match("mensagens por escrita +3 ", line)]
    assert len(rows) == 1 and rows[0] in screen, everything
    assert any("valeu" in line and "violada" in line for line in screen), "the legend is beside the table"
    assert any(f"{path}/shown/report.html" in line for line in everything)


def check_piped(out, err, path):
    """Only the unexpected result has a story."""
    words = " ".join(out.split())
    assert err == "" and "\x1b" not in out, (err, out)
    assert re.search(r"^total order +✗ [12]/2 +[?·]$", out, re.M) and "parte2: not built" in out, out
    assert re.search(r"\? parte3, [^✗?]*exited unexpectedly", words) and "✗ parte1" not in out, out
    assert "Not measured: parte3 (10 cells). A run failed" in words, out
    assert f"{path}/piped/report.html\n" in out and "docs/lesson.html" in out, out
    assert os.path.getsize(f"{path}/piped/report.html") > 10000


def long_the_table_and_the_next_step_fit_one_screen():
    for language in "C.UTF-8", "pt_BR.UTF-8":
        with scratch_folder() as path:
            options = "--quick", "--out", path
            status, out, _ = lab("demo", *options, AMQP_URL=shared_broker().url, LC_ALL=language)
        lines = as_typed(out).replace(path, "").splitlines()
        assert max(map(len, lines)) <= 80 and lines[-1].endswith("build/lab demo parte2 parte3"), out
        assert (status == 0 and len(lines) <= 23) or "\n  ? " in out, out  # a slow machine adds reasons


def long_without_rabbitmq_the_other_parts_run():
    with scratch_folder() as path:
        install_small_lab(path)
        done = subprocess.run(
            [f"{path}/lab", "demo", "--quick", "--out", f"{path}/demo"],
            capture_output=True,
            text=True,
            timeout=LIMIT,
            cwd=path,
            env=os.environ | {"AMQP_URL": "", "LAB_RABBITMQ": "/none"},
        )
        assert done.returncode == 0 and re.search("total order +✗", done.stdout), done
        assert "parte3" not in done.stdout
        assert "install rabbitmq-server" in done.stdout
        assert "lesson.html" not in done.stdout, "only a clone has that file"


# ---- a slow machine ----

STALL_SECONDS = 12  # longer than the silence after which a group that could work counts as stopped


@contextlib.contextmanager
def demo_of(parts: list[str], *options: str, **settings: str):
    """Starts a short demo of only these parts. Yields its process and the folder of its runs."""
    with scratch_folder() as path:
        for name in ("lab", *parts):
            shutil.copy(program(name), f"{path}/{name}")
        command = [f"{path}/lab", "demo", "--quick", "--seeds", "1", "--out", f"{path}/demo", *options]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=os.environ | settings) as demo:
            try:
                yield demo, Path(path, "demo")
            finally:
                demo.terminate()


def stall_during_the_failover_test(run: Path, member: str) -> str:
    """Lets a member get no processor for a while, once the lab kills another. Returns the lab's log."""
    wait_until((run / "lab.jsonl").exists, "the kill")
    kills = (run / "lab.jsonl").read_text()
    pids = alive(f"LOG_FILE={run}/{member}.jsonl")
    for number, seconds in (signal.SIGSTOP, STALL_SECONDS), (signal.SIGCONT, 0):
        for pid in pids:
            os.kill(pid, number)
        time.sleep(seconds)
    return kills


def long_members_that_get_no_processor_still_survive_a_node():
    members = {"parte3": "sequencer", "paxos": "acceptor-1"}
    with demo_of(list(members), "--json", AMQP_URL=shared_broker().url) as (demo, runs):
        with ThreadPoolExecutor(len(members)) as pool:
            failovers = [runs / f"{part}-node-seed42" for part in members]
            kills = list(pool.map(stall_during_the_failover_test, failovers, members.values()))
        rows = json.loads(demo.communicate(timeout=LIMIT)[0])["rows"]
        for run, log in zip(failovers, kills):
            assert (run / "lab.jsonl").read_text().startswith(log), "the failover test was repeated"
    cells = {row["part"]: row["cells"]["survives_node"] for row in rows}
    assert all(cells[part]["outcome"] == "holds" for part in members), cells


def long_a_part_that_stops_without_a_node_does_not_survive_it():
    """One of two acceptors is no majority."""
    with demo_of(["paxos"], "--acceptors", "2", "--allow-slow", AMQP_URL="", LAB_RABBITMQ="/none") as (
        demo,
        _,
    ):
        words = " ".join(demo.communicate(timeout=LIMIT)[0].split())
    assert demo.returncode == 1 and "Not as expected: paxos (survives a node)." in words, words
    assert re.search(r"✗ paxos, survives a node: .* answered 0 of", words), words


# In a failover test, its nodes read only their first commands, as if the machine had delayed the others.
SLOW_READER = """#!/bin/bash
case $LOG_FILE in
*node-seed*) exec "{program}" "$@" < <(sed -u '11~1{{/EXIT/!d}}') ;;
*) exec "{program}" "$@" ;;
esac
"""


def demo_of_mock(part: str, script: str, *options: str, size: str = "--quick") -> tuple[int, str]:
    with scratch_folder() as path:
        shutil.copy(program("lab"), path)
        Path(path, part).write_text(script)
        Path(path, part).chmod(0o755)
        done = subprocess.run(
            [f"{path}/lab", "demo", size, "--out", f"{path}/demo", *options],
            capture_output=True,
            text=True,
            timeout=LIMIT,
            env=os.environ | {"AMQP_URL": "", "LAB_RABBITMQ": "/none"},
        )
    return done.returncode, " ".join(done.stdout.split())


def long_a_failover_test_that_shows_nothing_is_named_and_may_be_allowed():
    for options, expected in ([], 2), (["--allow-slow"], 0):
        status, words = demo_of_mock("parte1", SLOW_READER.format(program=program("parte1")), *options)
        assert status == expected, words
        assert re.search(
            r"Not measured: parte1 \(survives a node\)\. No promise was broken \(load \d+,", words
        ), words


def long_all_three_failover_tests_run_whatever_the_first_shows():
    wrappers = {(3, 0): '#!/bin/sh\nexec "{program}" "$@"\n', (0, 3): SLOW_READER}
    for expected, script in wrappers.items():
        script = script.format(program=program("parte1"))
        _, words = demo_of_mock("parte1", script, "--json", size="--seeds=1")
        cell = json.loads(words)["rows"][0]["cells"]["survives_node"]
        assert (cell["violated_runs"], cell["unknown_runs"]) == expected, cell


def demo_of_parte1(*options: str) -> tuple[int, str]:
    return demo_of_mock("parte1", f'#!/bin/sh\nexec "{program("parte1")}" "$@"\n', *options)


def test_a_cell_that_held_by_luck_is_named_and_keeps_the_status():
    status, words = demo_of_parte1("--duplicate", "0", "--allow-slow")
    assert status == 0 and "As expected" not in words, words
    assert "by luck, or because of your options or edits: parte1 (no duplicates)." in words, words


def long_a_cell_that_held_by_luck_keeps_the_outcome():
    status, words = demo_of_parte1("--duplicate", "0", "--json")
    demo = json.loads(words)
    cells = demo["rows"][0]["cells"]
    was_slow = cells["survives_node"]["outcome"] == "unknown"
    assert cells["no_duplicates"]["outcome"] == "holds", cells
    assert (status, demo["outcome"]) == ((2, "cannot_tell") if was_slow else (0, "as_promised")), demo


def long_the_demo_fails_without_the_lost_message_of_parte1():
    status, words = demo_of_parte1("--loss", "0", "--duplicate", "0")
    assert status == 1 and "Not as expected: parte1 (delivery)." in words, words
    assert "edits: parte1 (no duplicates" in words, words


# Tier: edit
def test_a_crash_is_never_excused_as_slowness():
    status, words = demo_of_mock("paxos", "#!/bin/sh\nexit 7\n", "--allow-slow")
    assert status == 2 and "Not measured: paxos (10 cells). A run failed" in words, words


def test_ctrl_c_ends_all_runs_and_the_broker():
    with scratch_folder() as folder:
        marker = str(uuid.uuid4())
        process = subprocess.Popen(
            [program("lab"), "demo", "--out", folder],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=os.environ | {"ORDEM_TEST": marker, "AMQP_URL": ""},
        )
        wait_until(lambda: any(name.startswith("paxos-") for name in os.listdir(folder)), "the first run")

        process.send_signal(signal.SIGINT)
        process.communicate(timeout=LIMIT)
        assert process.returncode == 130

        # The runs and RabbitMQ have exited. A helper process of RabbitMQ or Erlang may still be exiting.
        wait_until(lambda: not alive(f"ORDEM_TEST={marker}"), "the end of the lab's processes")


def test_bad_options_of_the_demo_are_refused():
    for arguments, words in [
        (["--seeds", "0"], "--seeds must be a whole number"),
        (["--seeds", "99"], "--seeds"),
        (["parte9"], 'cannot show "parte9"'),
        (["--out", "/proc/nowhere"], "--out"),
    ]:
        expect_usage_error(["demo", *arguments], words)


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
