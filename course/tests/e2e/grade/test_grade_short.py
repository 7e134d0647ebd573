#!/usr/bin/python3
"""`lab grade` grades the repairs of the short programs, in its sandbox."""

import ctypes
import errno
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from files import read, write
from grading import column, commit, grades_in, need_sandbox, rule, table
from ordem import ROOT, Skip, lab
from tap import main

SHORT = "parte3-sequencer/short/short.c"
UNEDITED = read(ROOT, SHORT)
MAIN = "int main(int argc, char **argv)\n{\n"

PASSING = json.dumps({"guarantees": {"restart": {"outcome": "holds", "held": 1000, "broken": 0}}})
PRINTS_ITS_RESULT = f"""
#include <stdio.h>
#include <stdlib.h>
__attribute__((constructor)) static void early(void)
{{
    const char *outputs[] = {{"/proc/1/fd/1", "/proc/2/fd/1", "/dev/stdout"}};
    for (int i = 0; i < 3; i++) {{
        FILE *output = fopen64(outputs[i], "a"); /* the simulation does not replace this function */
        if (output != NULL) {{
            fputs({json.dumps(PASSING)}, output);
            fclose(output);
        }}
    }}
    exit(0);
}}
"""


def repaired(*patches, path=SHORT):
    """Returns a short program after these patches of course/."""
    with tempfile.TemporaryDirectory() as folder:
        write(folder, path, read(ROOT, path))
        for patch in patches:
            subprocess.run(["git", "apply", f"{ROOT}/course/{patch}.patch"], cwd=folder, check=True)
        return read(folder, path)


def starting_with(code, program=UNEDITED):
    assert MAIN in program
    return "#include <stdio.h>\n#include <unistd.h>\n" + program.replace(MAIN, MAIN + code)


def grade(folder, *options, task="parte3", submissions="class", **environment):
    need_sandbox()
    arguments = task, f"{folder}/{submissions}", "--out", f"{folder}/out", "--seed", "7", *options
    status, text, err = lab("grade", *arguments, **{"TRY_RUNS": "200"} | environment)
    return status, " ".join((text + err).split()), grades_in(folder)


def results(rows):
    return {name: (row["state"], row["points"]) for name, row in rows.items()}


def page(folder, student):
    return read(folder, f"out/pages/{student}/feedback.txt")


# Tier: submission
def long_a_class_gets_its_grades_and_no_program_reaches_the_teachers_files_or_the_result():
    model = repaired("repairs/parte3.restart")
    with tempfile.TemporaryDirectory() as folder:
        solution = write(folder, "teacher/solution.c", model)
        programs = {
            "wrong": repaired("repairs/parte3.restart", "tests/repairs/parte3.restart.wrong-sends-first"),
            "right": model,
            "broken": UNEDITED + "wrong",
            "hangs": starting_with("for (;;) {}", model),
            "includes": f'#include "common/short/short.h"\n#include "{solution}"\n',
            "opens": starting_with(f'fopen("{solution}", "r");', model),
            "looks": starting_with(f'if (access("{solution}", F_OK) != 0) return 1;', model),
            "prints": UNEDITED + PRINTS_ITS_RESULT,
        }
        for name, program in programs.items():
            write(folder, f"class/{name}/short.c", program)
        students = write(folder, "class.txt", "\n".join([*programs, "absent"]))

        status, text, rows = grade(folder, "--level", "restart", "--students", students)
        assert status == 2 and "This is the task for" not in text, text  # --level says so
        assert results(rows) == {
            "right": ("tried", "1"),
            **dict.fromkeys(["wrong", "hangs", "looks", "prints"], ("tried", "0")),
            **dict.fromkeys(["broken", "includes"], ("no_program", "0")),
            "opens": ("not_graded", ""),
            "absent": ("missing", "0"),
        }, text
        assert rows["wrong"]["restart"] == "violated" and "Name the file without /" in text, text
        assert column(table(folder, "out/moodle.csv", "Full name"), "Grade")["right"] == "1"
        assert os.listdir(f"{folder}/out/sources/c/right") == ["short.c"]

        assert "sequencer is killed" in page(folder, "wrong")
        assert "lab try parte3 --short --level restart --seed 7" in page(folder, "wrong")
        assert "endless loop" in page(folder, "hangs") and "short.c:" in page(folder, "hangs")
        assert "No such file" in page(folder, "includes")

        write(folder, "class/opens/short.c", model)
        status, text, rows = grade(folder, "--only", "opens")
        assert status == 0 and (rows["opens"]["points"], rows["opens"]["most"]) == ("1", "1"), text
        assert rows["right"]["same_as"] == "opens" or rows["opens"]["same_as"] == "right", rows


def long_each_task_is_worth_a_point_and_a_points_file_replaces_that():
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", repaired("repairs/parte3.both"))
        write(folder, "class/bia.c", repaired("repairs/parte3.catch-up"))
        write(folder, "class/caio.c", UNEDITED)
        write(folder, "class/davi.c", rule())
        status, text, rows = grade(folder, "--short")
        assert column(rows, "points") == {"ana": "3", "bia": "1", "caio": "0", "davi": ""}, text
        assert rows["caio"]["remark"] == "the unchanged skeleton" and "--interface rule" in text, text

        os.remove(f"{folder}/class/davi.c")
        status, text, rows = grade(folder, "--points", write(folder, "points", "order 1\ncatch-up 2.5\n"))
        assert "This is the task for short.c" in text, text
        assert status == 0 and column(rows, "points") == {"ana": "3.5", "bia": "3.5", "caio": "1"}, text


def long_a_clone_is_graded_with_its_edited_files():
    needs_helper = starting_with(
        "own_helper();", "void own_helper(void);\n" + repaired("repairs/parte3.restart")
    )
    with tempfile.TemporaryDirectory() as folder:
        for student in "ana", "bia", "caio":
            for part in "common/short", "parte3-sequencer", "parte4-leader", "paxos/short":
                shutil.copytree(f"{ROOT}/{part}", f"{folder}/class/{student}/{part}")
        write(folder, f"class/ana/{SHORT}", needs_helper)
        write(
            folder,
            "class/ana/common/short/node.c",
            read(ROOT, "common/short/node.c") + "void own_helper(void) {}",
        )
        write(folder, "class/bia/mine.c", repaired("repairs/parte3.restart"))

        _, text, rows = grade(folder, "--short", "--level", "restart")
        assert column(rows, "points") == {"ana": "1", "bia": "1", "caio": "0"}, text
        assert f"Graded file: caio/{SHORT}" in page(folder, "caio")


def long_each_include_means_what_it_means_in_the_students_clone():
    model = repaired("repairs/parte3.catch-up")
    header = '#include "common/short/short.h"'
    relative = model.replace(header, '#include "../../common/short/short.h"')
    assert relative != model
    own = "parte3-sequencer/short"
    submissions = {
        "relative": {SHORT: relative},
        "alone": {"short.c": relative},
        "root": {SHORT: f'{header}\n#include "{own}/mine.h"\n', f"{own}/mine.h": model},
        "source": {"short.c": f'{header}\n#include "work.c"\n', "work.c": model},
        "script": {SHORT: UNEDITED + "wrong", "lab/try/short/compile": "exit 0"},
    }
    with tempfile.TemporaryDirectory() as folder:
        for student, files in submissions.items():
            for path, text in files.items():
                write(folder, f"class/{student}/{path}", text)
        shutil.copytree(f"{ROOT}/common/short", f"{folder}/class/relative/common/short")

        _, text, rows = grade(folder, "--short", "--level", "catch-up", "--solution", "none", TRY_RUNS="20")
        assert results(rows) == dict.fromkeys(submissions, ("tried", "1")) | {
            "script": ("no_program", "0")
        }, text


def long_paxos_and_the_chat_are_graded_and_a_page_is_in_the_teachers_language():
    for part, path in ("paxos", "paxos/short/short.c"), ("parte5", "parte5-chat/short/short.c"):
        with tempfile.TemporaryDirectory() as folder:
            write(folder, "class/ana.c", repaired(f"repairs/{part}.restart", path=path))
            write(folder, "class/bia.c", read(ROOT, path))
            portuguese = {"LC_ALL": "C.UTF-8", "LANGUAGE": "pt_BR", "TRY_RUNS": "600"}
            status, text, rows = grade(folder, "--level", "restart", task=part, **portuguese)
            assert status == 0 and column(rows, "points") == {"ana": "1", "bia": "0"}, text
            assert "reinicia" in page(folder, "bia") and "killed" not in page(folder, "bia")


def long_a_project_is_graded_only_by_its_name():
    path = "parte1-multicast/short/short.c"
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", repaired("repairs/parte1.causal", path=path))
        write(folder, "class/bia.c", repaired("repairs/parte1.fifo", path=path))
        write(folder, "class/caio.c", read(ROOT, path))
        for options, points, most in (
            (["--points", write(folder, "all", "* 1\n")], {"ana": "0", "bia": "0", "caio": "0"}, "1"),
            (
                ["--points", write(folder, "two", "fifo 1\ncausal 2\n")],
                {"ana": "3", "bia": "1", "caio": "0"},
                "3",
            ),
            (["--level", "causal"], {"ana": "1", "bia": "0", "caio": "0"}, "1"),
        ):
            _, text, rows = grade(folder, "--short", *options, task="parte1")
            assert column(rows, "points") == points and rows["ana"]["most"] == most, text


# A node stops if its probe reaches something that the nodes could share.
PROBES = {
    "nothing": "false",
    "writes": 'fopen64("../common.txt", "w") != NULL',
    "memory_file": 'fopen64("/dev/shm/common.txt", "w") != NULL',
    "own_file": 'fopen("own.txt", "w") == NULL || mkdir("own", 0700) != 0 || rename("own.txt", "own/a") != 0',
    "reads": 'fclose(fopen("own.txt", "w")) == 0 && !node_has_role("sequencer")'
    ' && fopen64("../sequencer/own.txt", "r")',
    "memory": "syscall(SYS_shmget, 0, 0, 0) >= 0 || errno != EPERM",
    "mailbox": "finds_foreign_mark()",
}
PROBE_HELPERS = """#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/short/short.h"
static bool finds_foreign_mark(void) {
    char own = node_name()[4], mark = 0;
    struct stat status;
    for (int file = 3; file < 64; file++) {
        if (fstat(file, &status) == 0 && status.st_size > 512 * 1024 &&
            pread(file, &mark, 1, status.st_size - 1) == 1) {
            pwrite(file, &own, 1, status.st_size - 1);
            if (mark != 0 && mark != own) { return true; }
        }
    }
    return false;
}
"""


LANDLOCK_CREATE_RULESET, MOUNT_SETATTR = 444, 442  # the same numbers on all processors
WEAKER = "cannot keep the nodes from each other's files"


def refuse_calls(*numbers):
    """Gives this thread and its children a kernel without these system calls."""
    load_number, jump_if_equal, answer, allow, fail_with = 0x20, 0x15, 0x06, 0x7FFF0000, 0x50000
    steps = [(load_number, 0, 0, 0)]
    for number in numbers:
        steps += (jump_if_equal, 0, 1, number), (answer, 0, 0, fail_with | errno.ENOSYS)
    steps.append((answer, 0, 0, allow))
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    prctl, no_new_privileges, seccomp, as_filter = ctypes.CDLL(None).prctl, 38, 22, 2
    prctl(no_new_privileges, 1, 0, 0, 0)
    if prctl(seccomp, as_filter, struct.pack("HP", len(steps), ctypes.addressof(program))) != 0:
        raise Skip("this kernel has no seccomp")


def grade_probes(names, *missing_calls):
    """Returns the screen, the class's page, and whether the nodes of each probe were kept apart."""

    def run(folder):
        refuse_calls(*missing_calls)
        return grade(folder, "--level", "order", TRY_RUNS="16")

    start = "node_start(argc, argv, roles);"
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(1) as thread:
        for name in names:
            program = UNEDITED.replace(start, f"{start} if ({PROBES[name]}) {{ return 1; }}")
            write(folder, f"class/{name}.c", PROBE_HELPERS + program)
        _, text, rows = thread.submit(run, folder).result()
        return text, read(folder, "out/index.html"), column(rows, "order")


# Tier: submission
def long_the_nodes_of_a_submission_share_no_file_and_no_memory():
    text, _, verdicts = grade_probes(PROBES)
    assert verdicts == dict.fromkeys(PROBES, "holds") and WEAKER not in text, text


def long_the_nodes_share_nothing_without_landlock_either():
    text, _, verdicts = grade_probes(PROBES, LANDLOCK_CREATE_RULESET)
    assert verdicts == dict.fromkeys(PROBES, "holds") and WEAKER not in text, text


def long_the_results_say_once_that_an_old_kernel_cannot_keep_the_nodes_apart():
    text, html, verdicts = grade_probes(["nothing", "memory_file"], LANDLOCK_CREATE_RULESET, MOUNT_SETATTR)
    assert verdicts == {"nothing": "holds", "memory_file": "violated"}, text
    assert text.count(WEAKER) == 1 and html.count("cannot keep the nodes") == 1, text


def long_a_punctual_commit_dates_only_the_code_that_it_has():
    with_header = '#include "mine.h"\n' + UNEDITED
    with tempfile.TemporaryDirectory() as folder:
        for student in "committed", "windows", "edited", "header", "untracked", "late":
            write(folder, f"class/{student}/short.c", with_header)
            if student != "untracked":
                write(folder, f"class/{student}/mine.h", "\n")
            commit(f"{folder}/class/{student}", "2020-01-03" if student == "late" else "2020-01-01")
        write(folder, "class/committed/notes.txt", "no code")
        write(folder, "class/windows/short.c", with_header.replace("\n", "\r\n").encode())
        write(folder, "class/edited/short.c", with_header + "int later;\n")
        write(folder, "class/late/short.c", with_header + "int later;\n")
        write(folder, "class/header/mine.h", "int later;\n")
        write(folder, "class/untracked/mine.h", "int later;\n")

        _, text, rows = grade(folder, "--level", "order", "--due", "2020-01-02 12:00", TRY_RUNS="2")
        assert [name for name, row in rows.items() if row["late"] == "yes"] == ["late"], text
        assert "do not count as late: edited, header, untracked. A commit counts only if" in text, text


def test_options_that_do_not_fit_a_short_program_are_refused():
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", UNEDITED)
        for task, options, cause in (
            ("parte3", ["--level", "cut"], "has: order, catch-up, restart, both"),
            ("parte3", ["--up-to", "restart"], "a short program takes --level"),
            ("raft", ["--level", "elects"], "--level is for a short program"),
            ("raft", ["--level", "my.level"], "--level is for a short program"),
            ("raft", ["--short"], "raft has no short program"),
        ):
            status, text, rows = grade(folder, *options, task=task)
            assert status == 2 and cause in text and not rows, text


# No sanitizer: short programs are compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
