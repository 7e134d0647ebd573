#!/usr/bin/python3
"""Tests tests/run itself with small test programs: which tests it selects, and which it tries again."""

import fnmatch
import os
import re
import runpy
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from ordem import HAS_COURSE, LIMIT, ROOT, SUPPORT, TEST_FOLDERS, alive, wait_until
from tap import main
from terminal import Terminal

HEAD = f"""#!{sys.executable}
import os, signal, socket, subprocess, sys, threading
sys.path.insert(0, {SUPPORT!r})
from ordem import TimeOut, early_exit
from tap import main

def first_time(name):
    try:
        os.close(os.open(os.environ["MADE"] + "/once-" + name, os.O_CREAT | os.O_EXCL))
        return True
    except FileExistsError:
        return False

def time_out():
    raise TimeOut("waited in vain")

def fail():
    assert False, "an acknowledged write is lost"
"""
TAIL = "\nmain(sys.modules[__name__])\n"


def start(folder, programs, *options, **settings):
    """Starts tests/run. `programs` maps file names to the text of test functions, or to a whole script."""
    paths = []
    for name, text in programs.items():
        paths.append(f"{folder}/{name}")
        with open(paths[-1], "w", encoding="utf-8") as file:
            file.write(text if text.startswith("#!") else HEAD + text + TAIL)
        os.chmod(paths[-1], 0o755)

    return subprocess.Popen(
        [f"{ROOT}/tests/run", *options, *paths],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env=os.environ | {"BUILD": folder, "MADE": folder, "ORDEM_TESTS": "", "ORDEM_LONG": ""} | settings,
    )


def run(programs, *options, **settings):
    """Returns the exit status of tests/run, its lines, and the logs that it kept."""
    with tempfile.TemporaryDirectory(prefix="ordem-run-test-") as folder:
        process = start(folder, programs, *options, **settings)
        out, _ = process.communicate(timeout=LIMIT)
        logs = [Path(ROOT, path) for path in re.findall(r"\(see (.*?)\)", out)]
        return process.returncode, out.splitlines(), {log.name: log.read_text() for log in logs}


def run_once_failing(*statements):
    """Runs a test that executes these statements at its first try only."""
    body = "".join(f"        {statement}\n" for statement in statements)
    return run({"once.py": f"def test_once():\n    if first_time('once'):\n{body}"})


def test_a_time_out_is_tried_again_alone():
    unlucky = """
def test_good(): assert first_time("good"), "a test that passed ran again"
def test_unlucky(): first_time("unlucky") and time_out()
"""
    status, lines, first_logs = run({"unlucky.py": unlucky, "good.py": "def test_it(): pass"})
    assert status == 0 and lines[-1] == "3 passed, 0 failed", lines
    assert re.match(r"1 passed at the second try: unlucky.py: unlucky \(see .*\.log\)$", lines[-2]), lines
    assert "waited in vain" in first_logs["unlucky.py.log"]


def test_other_time_outs_and_busy_ports_are_tried_again():
    for statement in (
        "subprocess.run(['sleep', '1000'], timeout=0.01)",
        "held = socket.create_server(('127.0.0.1', 0)); socket.socket().bind(held.getsockname())",
        "raise early_exit('node1', subprocess.run(['false']), 'port 5: Address already in use')",
    ):
        status, lines, _ = run_once_failing(statement)
        assert status == 0 and "second try" in lines[-2], (statement, lines)


def test_a_fault_that_occurs_once_is_final():
    report = "open(os.environ['ASAN_OPTIONS'].rpartition('log_path=')[2] + '.1', 'w').write('ERROR: leak')"
    for statements in (
        ["fail()"],
        ["{}['missing']"],
        ["assert False, 'waited in vain: time-out, address already in use'"],
        ["try: fail()", "finally: time_out()"],
        ["thread = threading.Thread(target=fail)", "thread.start()", "thread.join()"],
        ["raise early_exit('node1', subprocess.run(['false']), 'the disk is full')"],
        ["subprocess.run(['sh', '-c', 'kill -SEGV $$'])"],
        ["subprocess.run(['sh', '-c', 'kill -SEGV $$'])", "time_out()"],
        [report, "time_out()"],
    ):
        status, lines, _ = run_once_failing(*statements)
        assert status == 1 and not any("second try" in line for line in lines), (statements, lines)
        assert "failed: once.py: once" in lines, lines


def test_a_failed_assertion_shows_its_values_also_after_an_edit():
    """Only the modules in a folder of tests are rewritten. Both runs use the same paths."""
    program = """
import helper
def test_here():
    seq = {}
    assert seq == 4
def test_in_a_module(): helper.check("x" * 500 + "screen" + "x" * 500)
def test_with_a_message(): assert first_time("a") is None, ["100%", "y" * 500, "reason", "y" * 500]
"""
    with tempfile.TemporaryDirectory(prefix="ordem-run-test-") as top:
        folder = Path(top, "tests")
        folder.mkdir()
        (folder / "helper.py").write_text("def check(text): assert text == ''")
        for seq in (2, 3):
            output = start(str(folder), {"values.py": program.format(seq)}).communicate(timeout=LIMIT)[0]
            assert f"assert {seq} == 4" in output
            assert "xscreenx" in output
            assert f"['100%', '{'y' * 500}', 'reason'" in output
            assert output.endswith("0 passed, 3 failed\n")


def test_a_second_time_out_is_final():
    status, lines, _ = run({"bad.py": "def test_bad(): time_out()\ndef test_good(): pass"})
    assert status == 1 and lines[-1] == "1 passed, 1 failed", lines
    assert sum(line.startswith("not ok") for line in lines) == 2, lines


def test_more_than_two_time_outs_are_final():
    tests = [f"def test_{name}(): first_time('{name}') and time_out()\n" for name in "abc"]
    status, lines, _ = run({"three.py": "".join(tests)})
    assert status == 1 and lines[-1] == "0 passed, 3 failed", lines
    status, lines, _ = run({"two.py": "".join(tests[:2])})
    assert status == 0 and lines[-1] == "2 passed, 0 failed", lines


def test_a_finding_of_a_sanitizer_fails_and_a_remark_does_not():
    writes = "def test_it(): open(os.environ['LSAN_OPTIONS'].rpartition('=')[2], 'w').write({!r})"
    status, lines, _ = run({"quiet.py": writes.format("runtime error: overflow")})
    assert status == 1 and lines[-1] == "1 passed, 1 failed" and "overflow" in "\n".join(lines), lines
    assert run({"quiet.py": writes.format("Unable to get registers")})[0] == 0


def test_a_selection_matches_files_and_names():
    programs = {
        "apples.py": "def test_red(): pass\ndef test_green(): pass",
        "pears.py": "def test_green(): pass\ndef test_greenish(): pass\ndef test_brown(): fail()",
    }
    for settings, passed in (
        ({"ONLY": "apples"}, 2),
        ({"ONLY": "green"}, 3),
        ({"ONLY": "test_red"}, 1),
        ({"ORDEM_TESTS": "test_green"}, 2),
        ({"ORDEM_TESTS": "red greenish"}, 2),
    ):
        status, lines, _ = run(programs, **settings)
        assert (status, lines[-1]) == (0, f"{passed} passed, 0 failed"), (settings, lines)
    for variable in ("ONLY", "ORDEM_TESTS"):
        assert run(programs, **{variable: "no such test"})[:2] == (1, ['no test matches "no such test"'])


def test_make_runs_one_test_in_c():
    def make(text):
        command = ["make", "--silent", "test", f"ONLY={text}"]
        environment = os.environ | {"ORDEM_TESTS": ""}  # a second try of this test sets it
        return subprocess.run(
            command, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=5 * LIMIT
        )

    source = Path(ROOT, "tests/unit/common/base/test_uuid.c").read_text()
    names = re.findall(r"cmocka_unit_test\((\w+)", source)
    assert make("test_uuid").stdout.endswith(f"\n{len(names)} passed, 0 failed\n")
    assert make(names[0]).stdout.endswith("\n1 passed, 0 failed\n")
    assert make("no such test").returncode != 0


def test_only_takes_a_folder_of_the_sources():
    acceptor = "build/tests/unit/paxos/rules/test_paxos_acceptor"
    pages = "build/tests/unit/paxos/wire/test_paxos_pages"
    chat = "build/tests/sim/try/test_chat_rules"
    judge = "build/tests/sim/judge/test_judge_seq"
    parte1 = "build/tests/sim/judge/test_parte1"
    search = "build/course/tests/unit/engine/search/test_search"
    cases = {
        "paxos/rules": [acceptor],
        "./paxos/": [acceptor, pages],
        "lab/judge": [judge],
        "lab/judge/history": [judge],
        "parte5-chat": [chat],
        "lab/judg": [],
        "lab/run/options": [],
        "parte1-multicast/": [parte1],
        "unit/test_paxos_p": [pages],
        "tests/sim": [chat, judge, parte1],
    }
    if HAS_COURSE:
        cases["course/engine"] = [search]
    for text, wanted in cases.items():
        command = [f"{ROOT}/tests/run", "--list", "--suite", "quick"]
        environment = os.environ | {"ONLY": text, "ORDEM_TESTS": "", "BUILD": "build"}
        listed = subprocess.check_output(
            [*command, acceptor, pages, chat, judge, parte1, search], env=environment, text=True
        )
        assert listed.split() == wanted, (text, listed)


def test_each_folder_of_the_sources_selects_tests_and_each_pattern_has_one():
    folders = runpy.run_path(f"{ROOT}/tests/folders.py")
    programs = [str(path) for tests in TEST_FOLDERS for path in Path(ROOT, tests).rglob("test_*.*")]
    for top in ("common", "lab", "paxos", "parte*-*", "course"):
        for folder in {source.parent.relative_to(ROOT) for source in Path(ROOT).glob(f"{top}/**/*.c")}:
            if not {"tests", "node_modules"} & set(folder.parts):
                assert any(folders["tests_folder"](program, str(folder)) for program in programs), folder

    names = [folders["name_of"](program) for program in programs]
    for folder, patterns in folders["TESTS"].items():
        if HAS_COURSE or not folder.startswith("course"):
            assert Path(ROOT, folder).is_dir(), folder
            assert [each for each in patterns.split() if not fnmatch.filter(names, each)] == []


def test_each_folder_of_unit_tests_is_a_folder_of_the_sources():
    for tests in TEST_FOLDERS:
        units = Path(ROOT, tests, "unit")
        for source in units.rglob("test_*.c"):
            folder = source.parent.relative_to(units)
            assert folder.parts and (units.parent.parent / folder).is_dir(), source


def test_help_describes_the_selection():
    done = subprocess.run([f"{ROOT}/tests/run", "--help"], capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 0 and "ONLY=text" in done.stdout, done


def test_long_tests_run_when_they_are_asked_for():
    both = "def test_short(): pass\ndef long_one(): pass\ndef long_two(): pass"
    assert run({"both.py": both})[1][-1] == "1 passed, 0 failed"
    assert run({"both.py": both}, ORDEM_LONG="yes")[1][-1] == "2 passed, 0 failed"


def test_the_marks_decide_in_which_suites_a_test_runs():
    tests = {
        "test_usual": [],
        "test_first": ["Tier: edit"],
        "test_unsanitized": ["No sanitizer: it cannot."],
        "test_first_unsanitized": ["Tier: edit", "No sanitizer: it cannot."],
        "test_threaded": ["ThreadSanitizer: it has threads."],
        "long_usual": [],
        "long_sampled": ["Tier: submission"],
        "long_excerpt": ["Tier: submission only"],
    }
    text = "".join(
        "".join(f"# {mark}\n" for mark in tests[name]) + f"def {name}(): fail()\n" for name in tests
    )

    def names(suite, build="build", end=""):
        lines = run({"marked.py": text + end}, "--suite", suite, BUILD=f"{ROOT}/{build}")[1]
        return [line.split()[-1] for line in lines if line.startswith("failed: ")]

    assert names("edit") == ["first", "first_unsanitized"]
    assert names("quick") == ["usual", "first", "unsanitized", "first_unsanitized", "threaded"]
    assert names("plain") == ["usual", "unsanitized", "threaded"]
    assert names("quick", "build/sanitize-address-undefined") == ["usual", "first", "threaded"]
    assert names("quick", "build/sanitize-thread") == ["threaded"]
    assert names("sample") == ["sampled", "excerpt"]
    assert names("long") == ["usual", "sampled"]
    assert names("quick", "build/sanitize-address-undefined", "# No sanitizer: a whole file.\n") == []


def test_a_mark_without_an_effect_is_refused():
    for mark, rest in (
        ("edit", "\ndef test_it(): pass"),
        ("edit", "def long_it(): pass"),
        ("eddit", "def test_it(): pass"),
    ):
        status, lines, _ = run({"marked.py": f"# Tier: {mark}\n{rest}"})
        assert status == 2 and "marked.py" in lines[-1] and "`Tier:" in lines[-1], lines


def test_the_last_lines_name_the_five_most_expensive_tests():
    """The work of a test's child process counts."""
    cheap = "".join(f"def test_cheap_{number}(): pass\n" for number in range(6))
    work = "import time\\nwhile time.process_time() < 0.3: pass"
    dear = f"def test_dear(): subprocess.run([sys.executable, '-c', '{work}'])\n"
    lines = run({"costs.py": cheap + dear})[1]
    assert "most expensive" in lines[-7] and lines[-6].endswith(" costs.py: dear"), lines


def test_a_terminal_gets_only_the_failures_and_the_sum():
    def screen(**settings):
        settings |= {"BUILD": folder, "ORDEM_TESTS": "", "ORDEM_LONG": ""}
        with Terminal(80, 24, f"{ROOT}/tests/run", f"{folder}/good", f"{folder}/bad", **settings) as terminal:
            terminal.wait()
            return [line for line in terminal.all() if line and not line.startswith("Pane is dead")]

    with tempfile.TemporaryDirectory(prefix="ordem-run-test-") as folder:
        programs = {"good": "#!/bin/sh\necho ok 1 - a\n", "bad": "#!/bin/sh\necho not ok 1 - b; echo why\n"}
        start(folder, programs).communicate(timeout=LIMIT)
        lines = screen(V="")
        assert lines[:3] == ["# bad", "not ok 1 - b", "why"]
        assert lines[4:] == ["failed: bad: b", "1 passed, 1 failed"]
        assert "# good" in screen(V="1")


def test_a_test_with_the_mark_alone_starts_after_the_others_have_ended():
    programs = {
        "first.py": "# Alone: it is busy\ndef test_busy(): assert not first_time('end')\ndef test_it(): pass",
        "second.py": "def test_slow(): import time; time.sleep(1); assert first_time('end')",
    }
    lines = run(programs)[1]
    assert lines[-1] == "3 passed, 0 failed", lines


def test_a_file_may_be_divided_among_processes():
    tests = "".join(
        f"def test_{name}(): assert 'PID' not in os.environ; os.environ['PID'] = '1'\n" for name in "abc"
    )
    for shares, passed in ((1, 1), (3, 3)):
        text = f"{HEAD}{tests}main(sys.modules[__name__], shares={shares})\n"
        assert run({"divided.py": text})[1][-1] == f"{passed} passed, {3 - passed} failed", shares


def test_nothing_outlives_a_run_that_is_ended():
    """That includes a stopped process and an orphan. The programs that still wait are not started."""
    started = """
def test_it():
    still = subprocess.Popen(["sleep", "1000"])
    still.send_signal(signal.SIGSTOP)
    subprocess.run(["sh", "-c", "setsid sleep 1000 & touch $MADE/ready-$$; wait"])
"""

    for number in signal.SIGTERM, signal.SIGHUP:
        with tempfile.TemporaryDirectory(prefix="ordem-run-test-") as folder:
            process = start(folder, {f"program{i}": started for i in range(20)})
            wait_until(lambda: any(Path(folder).glob("ready-*")), "the first program")
            process.send_signal(number)
            process.communicate(timeout=LIMIT)  # ends when no process holds its output any more
            assert process.returncode == 130 and alive(f"MADE={folder}") == []


def test_the_results_of_any_program_that_prints_tap_are_counted():
    """Unit tests and simulations are such programs."""
    status, lines, _ = run(
        {"unit": "#!/bin/sh\necho '1..3\nok 1 - a\nnot ok 2 - b\nok 3 - c # SKIP no c'\nexit 1\n"}
    )
    assert status == 1 and lines[-1] == "1 passed, 1 failed, 1 skipped", lines
    status, lines, _ = run({"silent": "#!/bin/sh\nexit 3\n", "good": "#!/bin/sh\necho ok 1 - a\n"})
    assert status == 1 and lines[-1] == "1 passed, 1 failed", lines
    assert run({"empty": "#!/bin/sh\n"})[0] == 1


# No sanitizer: this file tests no C.
def test_the_runner_stores_costs_and_starts_the_slowest_program_first():
    programs = {f"{name}.py": f"def test_{name}(): pass" for name in ("fast", "slow", "new")}
    with tempfile.TemporaryDirectory(prefix="ordem-run-test-") as folder:
        costs = Path(folder, "costs.tsv")
        rows = ["heading", "1\t1\tfast.py\ttest_fast", "1\t900\tslow.py\ttest_slow", "7\t7\tother.py\t"]
        costs.write_text("\n".join(rows))
        out, _ = start(folder, programs, JOBS="1").communicate(timeout=LIMIT)
        assert re.findall(r"^# (\w+)\.py$", out, re.M) == ["new", "slow", "fast"]

        stored = [row.split("\t") for row in costs.read_text().splitlines()[1:]]
        assert sorted(row[2] for row in stored) == ["fast.py", "new.py", "other.py", "slow.py"]
        assert "900.0" not in [row[1] for row in stored]


if __name__ == "__main__":
    main(sys.modules[__name__])
