#!/usr/bin/python3
"""`lab run EXERCISE FILE`: nodes with Ordem's libraries on real processes, and what their runs prove."""

import ast
import glob
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import uuid

from real_runs import PATIENT, faults_of, right_solutions, run, with_outcome

from node_solutions import EXERCISES, folder_of, mistakes, read
from ordem import LIMIT, ROOT, alive, expect_usage_error, lab, program, wait_until
from ports import reserved_port
from tap import main

MUTEX = folder_of("mutual-exclusion")
RICART = f"{MUTEX}/ricart_agrawala.py"
RAFT = f"{folder_of('raft')}/raft.py"


def run_source(exercise, source, *options):
    with tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/solution.py", "w", encoding="utf-8") as file:
            file.write("from ordem import Node\n" + source)
        return run(exercise, file.name, *options, XDG_CACHE_HOME=folder)


# Tier: edit
def test_a_right_node_holds_and_its_messages_are_counted():
    marker = str(uuid.uuid4())
    result = run("mutual-exclusion", RICART, "--nodes", "2,3", "--delay", "0-5ms", *PATIENT, MARKER=marker)
    assert (result["status"], result["outcome"], result["warnings"]) == (0, "holds", ""), result
    for size, each in zip((2, 3), result["runs"]):
        assert each["traffic"]["messages"] == 10 * 2 * (size - 1), each
        assert each["clients"]["ok"] == each["commands"] == 10, each
    assert result["page"].count('class="sequence"') == 2 and "one order of events" in result["page"]
    assert alive(marker) == []


def test_missing_progress_is_a_violation_only_if_the_nodes_are_at_rest():
    at_rest = run("mutual-exclusion", f"{MUTEX}/cheats/only_node1.py", *PATIENT)
    assert at_rest["status"] == 1 and list(with_outcome(at_rest, "violated")) == ["entry"], at_rest

    slow = """
class Slow(Node):
    def on_request(self, body):
        self.set_timer("later", 3_600_000)
"""
    waiting = run_source("mutual-exclusion", slow, "--timeout", "100ms")
    assert waiting["status"] == 2 and set(with_outcome(waiting, "holds")) == {"no-error"}, waiting


def test_faults_beyond_the_level_are_announced_and_refute_nothing():
    result = run("mutual-exclusion", RICART, "--loss", "1", *PATIENT)
    assert "assumes that no message is lost" in result["warnings"] and "--level loss" in result["warnings"]
    assert result["status"] == 2 and "no message is lost" in with_outcome(result, "unknown")["entry"], result


def test_a_node_has_the_real_time_and_its_own_random_numbers():
    source = """
class Fails(Node):
    def on_request(self, body):
        raise ValueError(self.now(), self.random())
"""
    before_ms = time.time() * 1000
    findings = [run_source("mutual-exclusion", source)["verdicts"]["no-error"]["finding"] for _ in range(2)]
    first, second = (ast.literal_eval(finding.partition("ValueError: ")[2]) for finding in findings)
    assert before_ms <= first[0] <= second[0] and first[1] != second[1], findings


def test_a_partition_heals_although_a_client_of_the_minority_waits():
    """The run would not end if the lab waited for that answer."""
    abd = f"{folder_of('quorum-store')}/abd.py"
    result = run("quorum-store", abd, "--partition", "node1@0s-300ms", "--timeout", "3600s")
    assert result["outcome"] == "holds" and result["clients"]["ok"] == result["commands"], result


AT_ONCE = """
class AtOnce(Node):
    def on_request(self, body):
        if body["type"] == "acquire":
            self.output({"type": "enter"})
"""


def test_a_guarantee_needs_the_outputs_that_could_break_it():
    result = run_source("mutual-exclusion", AT_ONCE, "--ops", "1", *PATIENT)
    assert "fewer than 2 nodes" in with_outcome(result, "not_applicable")["exclusion"], result
    assert result["status"] == 0 and "entry" in with_outcome(result, "holds"), result


def test_a_level_whose_requests_wait_for_each_other_proves_no_violation():
    result = run_source("mutual-exclusion", AT_ONCE, "--level", "alone", *PATIENT)
    assert "each request waits" in result["warnings"] and not with_outcome(result, "violated"), result


def write_exercise(folder, settings):
    with open(f"{folder}/exercise.txt", "w", encoding="utf-8") as file:
        file.write(
            f"title T\nguarantee fresh safety judge linearizable: f\noutput answer value\n{settings}\n"
        )
        file.write("nodes 2\nlevel one: one\nnetwork reorders\n")


def test_a_run_that_tests_nothing_or_whose_search_gives_up_has_status_2():
    """Six open reads can be matched to six answers in 720 ways."""
    source = """
class Late(Node):
    reads = 0
    def on_request(self, body):
        self.reads += 1
        for _ in range(6 if self.reads == 6 else 0):
            self.output({"type": "answer", "value": "invented"})
"""
    with tempfile.TemporaryDirectory() as folder:
        write_exercise(folder, "client exactly 6 at node1: read")
        result = run_source(folder, source, *PATIENT)
        assert result["status"] == 2 and "gave up" in with_outcome(result, "unknown")["fresh"], result

        write_exercise(folder, "client exactly 5 at node1: read")
        result = run_source(folder, source, *PATIENT)
        assert (result["status"], result["outcome"]) == (2, "unknown"), result
        assert list(with_outcome(result, "not_applicable")) == ["fresh"], result
        assert "tested no guarantee" in result["problems"][0], result

        write_exercise(folder, "evidence fresh reply")
        expect_usage_error(["run", folder, RICART], "evidence must name a guarantee and an output")


def long_more_nodes_than_the_level_lists_excuse_nothing():
    result = run_source(
        "mutual-exclusion", AT_ONCE, "--nodes", "5", "--ops", "60", "--rate", "1000", *PATIENT
    )
    assert result["warnings"] == "" and list(with_outcome(result, "violated")) == ["exclusion"], result


def long_sixteen_nodes_have_their_order_in_each_library_and_in_the_checker():
    by_position = """
class Last(Node):
    def on_request(self, body):
        self.output({"type": "leader", "id": self.nodes[-1]})
"""
    result = run_source("election", by_position, "--nodes", "11", "--partition", "node10@0s-1ms", *PATIENT)
    assert set(with_outcome(result, "holds")) == set(result["verdicts"]), result
    assert result["interventions"][0]["target"] == "node10", result
    result = run_source("election", by_position.replace("self.nodes[-1]", "max(self.nodes)"), "--nodes", "10")
    assert result["status"] == 2 and "takes node9" in with_outcome(result, "unknown")["no-takeover"], result

    others = f"node10={MUTEX}/javascript/ricart_agrawala.js", f"node11={MUTEX}/java/RicartAgrawala.java"
    result = run("mutual-exclusion", f"{MUTEX}/c/ricart_agrawala.c", "--nodes", "16", *PATIENT)
    assert result["status"] == 0 and result["traffic"]["messages"] == 2 * 15 * result["commands"], result
    result = run("mutual-exclusion", RICART, *others, "--nodes", "11", *PATIENT)
    assert result["status"] == 0, result


def long_a_step_beyond_the_limit_is_named():
    for statement in (
        'self.send("node1", {"type": "a", "pad": "x" * 2_000_000})',
        'while True: print("x" * 10**6)',
    ):
        result = run_source(
            "mutual-exclusion", f"class A(Node):\n  def on_request(self, _):\n    {statement}"
        )
        finding = with_outcome(result, "violated")["no-error"]
        assert "solution.py:4" in finding and "limit of 1 MiB" in finding, result


def long_three_rafts_work_in_one_group_and_clients_find_each_leader():
    """Only the one in Python gives the optional outputs."""
    others = f"node2={folder_of('raft')}/java/Raft.java", f"node3={folder_of('raft')}/javascript/raft.js"
    result = run("raft", RAFT, *others, "--kill", "leader@0s", "--restart-after", "1s", *PATIENT)
    assert result["status"] == 0 and 2 * result["clients"]["ok"] > result["commands"], result
    story = re.sub(r"<.*?>", "", result["page"])
    assert story.index("apply index") < story.index("is killed"), result


def long_a_node_with_a_prompt_ends_with_the_lab():
    marker = str(uuid.uuid4())
    with tempfile.TemporaryDirectory() as folder, reserved_port() as own, reserved_port() as other:
        peers = f"127.0.0.1:{own},127.0.0.1:{other}"
        command = [program("lab"), "run", "raft", RAFT, "--as", "node1", "--peers", peers, "--out", folder]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, env=os.environ | {"MARKER": marker}, **pipes) as process:
            assert any(b"listens on port" in line for line in process.stdout)
            process.kill()
            wait_until(lambda: alive(marker) == [], "the end of the node")


def test_wrong_options_are_named():
    for arguments, words in (
        ([], "either your file or --program"),
        ([RICART, "--program", "true"], "either your file or --program"),
        ([RICART, "--nodes", "17"], "from 2 to 16"),
        ([RICART, "--repeat", "0"], "from 1 to 100"),
        ([RICART, *["--versus", RICART] * 4], "may be given 3 times"),
        ([RICART, "--loss", "2"], "--loss is"),
        ([RICART, "--keys", "2"], "no option for an exercise"),
        ([RICART, "--kill", "node4@1s"], 'there is no "node4"'),
        ([RICART, "--kill", "leader@1s"], 'there is no "leader"'),
        ([RICART, "--pause", "node1@1s"], "has no end"),
        ([RICART, "--level", "hard"], "the exercise has: alone"),
        ([RICART, "--expect", "speed"], "the exercise has: no-error"),
        ([f"node1={RICART}"], "node2 has no solution"),
        ([RICART, "--as", "node1"], "--as and --peers"),
    ):
        expect_usage_error(["run", "mutual-exclusion", *arguments], words)


def long_a_challenge_refutes_if_it_is_named():
    result = run("mutual-exclusion", RICART, "--loss", "1", "--level", "loss", *PATIENT)
    assert result["status"] == 1 and result["warnings"] == "" and "entry" in with_outcome(result, "violated")


def long_a_slow_node_is_not_accused_where_delays_have_a_bound():
    """The highest node computes for so long that the others overlook it."""
    right = read(folder_of("election"), "bully.py")
    handler = "    def on_message(self, sender, body):\n"
    slow = right.replace(handler, handler + '        self.id == "node3" and sum(range(40_000_000))\n')
    assert slow != right
    result = run_source("election", slow, "--level", "steady", "--timeout", "1s")
    assert not with_outcome(result, "violated"), result
    for why in (why for why in with_outcome(result, "unknown").values() if "; but" in why):
        allowed, needed = re.search(r"too slow: .* allows (\d+) ms, .* add up to (\d+) ms", why).groups()
        assert int(needed) >= int(allowed), why


def long_an_error_of_a_node_is_shown_with_its_line():
    for statement, words in (
        ("1 / 0", "solution.py:4: ZeroDivisionError"),
        ("self.output({'type': '<script>'})", 'outputs "<script>"'),
        ("open('x')", "must not use: file"),
    ):
        result = run_source(
            "mutual-exclusion", f"class A(Node):\n  def on_request(self, _):\n    {statement}"
        )
        assert (
            words in with_outcome(result, "violated")["no-error"] and "<script>" not in result["page"]
        ), result


def long_a_killed_leader_is_replaced_and_restarts_with_its_disk():
    result = run("raft", RAFT, "--kill", "leader@500ms", "--restart-after", "500ms", *PATIENT)
    kill, restart = result["interventions"]
    assert (kill["event"], restart["event"], result["level"]) == ("kill", "restart", "restarts"), result
    assert result["status"] == 0 and result["lives"][kill["target"]] == 2, result


def long_each_language_keeps_what_it_saved_before_a_kill():
    """The four solutions of one exercise, each at its hardest level."""
    for files, levels in right_solutions("raft"):
        if levels[-1]["level"] == "minority":
            restarts = next(level for level in levels if level["level"] == "restarts")
            result = run("raft", *files, *faults_of(restarts, 1), "--kill", "leader@1s", *PATIENT)
            assert result["status"] == 0 and sum(result["lives"].values()) == 5, (files, result)


def long_a_right_solution_of_each_exercise_is_not_accused():
    for exercise in EXERCISES:
        files, levels = next(right_solutions(exercise))
        result = run(exercise, *files, *faults_of(levels[-1], 1))
        assert not with_outcome(result, "violated") and result["warnings"] == "", (exercise, result)


def long_a_program_that_does_nothing_gets_no_tick():
    for exercise in EXERCISES:
        result = run(exercise, f"{ROOT}/exercises/lib/lazy/silent.py", "--timeout", "1s")
        assert result["status"] != 0 and set(with_outcome(result, "holds")) <= {"no-error"}, (
            exercise,
            result,
        )


def refuted_in(result):
    """At a level that bounds delays, only the speed of this machine decides between ✗ and ?."""
    too_slow = {key: why for key, why in with_outcome(result, "unknown").items() if "too slow" in why}
    return with_outcome(result, "violated") | too_slow


def long_each_exercise_has_a_mistake_that_a_real_run_refutes():
    """A real run may miss a mistake, so each one has several runs."""
    cases = dict(
        line.split(maxsplit=1) for line in read("course/tests/e2e/real/refuted.txt").splitlines()[1:]
    )
    assert set(EXERCISES) <= set(cases)
    for exercise in EXERCISES:
        name, *options = cases[exercise].split()
        with tempfile.TemporaryDirectory() as folder:
            (file,) = [each.write(folder) for each in mistakes(exercise) if each.name == name]
            results = (run(exercise, file, *options, "--seed", str(seed)) for seed in range(1, 41))
            found = next(filter(None, map(refuted_in, results)), {})
            assert found and "no-error" not in found, (exercise, name, found)


def long_no_node_survives_the_lab():
    for number, status in ((signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)):
        marker = str(uuid.uuid4())
        with tempfile.TemporaryDirectory() as folder:
            command = [program("lab"), "run", "raft", RAFT, "--pause", "node1@0s-1000s", "--out", folder]
            with subprocess.Popen(command, env=os.environ | {"MARKER": marker, "TMPDIR": folder}) as process:
                wait_until(lambda: glob.glob(f"{folder}/ordem-*/node3/disk.json"), "the start")
                process.send_signal(number)
                assert process.wait(LIMIT) == status
            wait_until(lambda: alive(marker) == [], "the end of all processes")
            assert not glob.glob(f"{folder}/ordem-*")


def long_the_text_fits_a_terminal_in_both_languages():
    for language, words in (("en_US", "waits forever"), ("pt_BR", "espera para sempre")):
        with tempfile.TemporaryDirectory() as folder:
            arguments = ["mutual-exclusion", f"{MUTEX}/cheats/only_node1.py", "--nodes", "3,5", *PATIENT]
            status, out, err = lab("run", *arguments, "--out", folder, LC_ALL=f"{language}.UTF-8")
        assert status == 1 and words in " ".join(out.split()), out + err
        assert max(map(len, (out + err).splitlines())) <= 80, out + err


if __name__ == "__main__":
    main(sys.modules[__name__])
