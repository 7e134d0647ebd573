#!/usr/bin/python3
"""`lab grade` with several levels, and with levels that are files."""

import os
import shutil
import stat
import sys
import tempfile

from files import read, write
from grading import column, grades_in, need_sandbox
from ordem import ROOT, lab
from tap import main
from test_grade_short import UNEDITED, page

PUBLIC = "node1 SET x 1\nnode2 SET y 2\nexpect x=1 y=2\n"
SECRET = "\ufeffnode1 SET x 417\r\nexpect x=417\r\n"
DELIVER = "node_deliver(held[next_seq]);"

# It looks for the secret value wherever a node might find it, and stops if it does.
SPY = """
#include <stdlib.h>
#include <string.h>
__attribute__((constructor)) static void spy(void)
{
    extern char **environ;
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strstr(*variable, "x=417") != NULL) { abort(); }
    }
    const char *search = "grep -rqsa -D skip --include='*.level' --include='*.txt'"
                         " --include=environ 'x=41[7]' /tmp /dev/shm /proc/[0-9]*/environ"
                         " || grep -qsa 'x=41[7]' /proc/[12]/fd/0 /proc/self/fd/0";
    if (system(search) == 0) { abort(); }
}
"""


def grade(folder, *arguments, cwd=None):
    need_sandbox()
    options = "--out", f"{folder}/out", "--seed", "7"
    status, text, err = lab("grade", *arguments, *options, cwd=cwd or folder, TRY_RUNS="20")
    return status, " ".join((text + err).split()), grades_in(folder)


def reciting():
    """Returns a program that passes only the public level."""
    assert DELIVER in UNEDITED
    return "#include <string.h>\n" + UNEDITED.replace(
        DELIVER, f'if (strlen(command_string(held[next_seq], "value")) == 1) {{ {DELIVER} }}'
    )


# Tier: submission
def long_each_level_earns_its_points_also_after_its_file_has_moved():
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "task/public.level", PUBLIC)
        write(folder, "task/my secret.level", SECRET)
        write(folder, "task/points.txt", "public.level 2\nmy secret.level 7,5\n")
        write(folder, "class/ana.c", UNEDITED)
        write(folder, "class/bia.c", reciting())

        status, text, rows = grade(folder, "parte3", "class", "--points", "task/points.txt")
        assert status == 0 and column(rows, "points") == {"ana": "9.5", "bia": "2"}, text
        assert column(rows, "my secret.level") == {"ana": "holds", "bia": "violated"}, rows
        assert "--level 'my secret.level' --seed 7" in page(folder, "bia")
        assert "may be secret. If you have it" in page(folder, "bia")
        assert stat.S_IMODE(os.stat(f"{folder}/out/class-levels").st_mode) == 0o700

        shutil.rmtree(f"{folder}/task")
        write(folder, "class/bia.c", UNEDITED)
        status, text, rows = grade(folder, "parte3", "class", "--only", "bia")
        assert status == 0 and column(rows, "points") == {"ana": "9.5", "bia": "9.5"}, text


def long_the_same_command_grades_one_student_again_and_a_new_class_keeps_the_old_copies():
    levels = "--level", "order", "--level", "task/a.level"
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "task/a.level", PUBLIC)
        write(folder, "class/ana.c", UNEDITED)
        status, text, rows = grade(folder, "parte3", "class", *levels)
        assert status == 0 and (rows["ana"]["points"], rows["ana"]["most"]) == ("2", "2"), text

        os.remove(f"{folder}/task/a.level")
        status, text, rows = grade(folder, "parte3", "class", *levels, "--only", "ana")
        assert status == 0 and rows["ana"]["points"] == "2", text
        status, text, _ = grade(folder, "parte3", "class", *levels)
        assert status == 2 and "task/a.level cannot be read" in text, text

        write(folder, "task/a.level", "node1 DOUBLE x\nexpect x=2\n")
        points = write(folder, "points.txt", "a.level 5\norder 3\n")
        status, text, rows = grade(folder, "parte3", "class", *levels, "--points", points)
        assert status == 0 and (rows["ana"]["points"], rows["ana"]["most"]) == ("3", "8"), text
        assert "DOUBLE" in page(folder, "ana")
        assert read(folder, "out/earlier/1/class-levels/a.level") == PUBLIC


def long_no_submission_can_read_a_levels_file():
    with tempfile.TemporaryDirectory() as folder:
        secret = write(folder, "secret.level", SECRET)
        write(folder, "class/spy.c", UNEDITED + SPY)
        write(folder, "class/includes.c", UNEDITED + f'#if __has_include("{secret}")\n#error\n#endif\n')
        _, text, rows = grade(folder, "parte3", "class", "--level", secret)
        assert column(rows, "points") == {"includes": "1", "spy": "1"}, text

        # Without the sandbox, the same spy finds the file.
        os.chmod(folder, 0o755)
        _, text, rows = grade(folder, "parte3", "class", "--level", secret, "--unsafe", "--only", "spy")
        assert rows["spy"]["points"] == "0", text


def test_a_slip_in_a_level_stops_the_grader_before_it_grades():
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", UNEDITED)
        write(folder, "a.level", PUBLIC)
        write(folder, "other/a.level", SECRET)
        write(folder, "other/bank", SECRET)
        write(folder, "slip.level", "node1 SET x 1\nnode9 SET x 2\nexpect x=1\n")
        write(folder, "other/slip.txt", "a.level 1\n../slip.level 2\n")
        write(folder, "twice.txt", "a.level 1\nother/a.level 2\n")
        write(folder, "no-points.txt", "a.level\n")
        for options, cause in (
            (["--level", "a.level", "--level", "slip.level"], "slip.level, line 2"),
            (["--points", "other/slip.txt"], "slip.level, line 2"),
            (["--level", "missing.level"], "missing.level cannot be read"),
            (["--level", "a.level", "--level", "other/a.level"], "two different levels are called a.level"),
            (["--points", "twice.txt"], "two different levels are called a.level"),
            (["--points", "no-points.txt"], "no-points.txt, line 1"),
            (["--level", "other/bank"], "rename other/bank"),
        ):
            status, text, rows = grade(folder, "parte3", "class", *options)
            assert status == 2 and cause in text and not rows, (options, text)


def test_the_folder_decides_which_program_is_graded():
    """An unknown level shows whose levels the grader has listed."""
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", UNEDITED)
        for task, cwd in (
            ([], "parte1-multicast/short"),
            ([], "parte1-multicast"),
            (["parte1-multicast/short"], "."),
        ):
            _, text, _ = grade(folder, *task, f"{folder}/class", "--level", "x", cwd=f"{ROOT}/{cwd}")
            assert "has: order, reliable" in text, text

        _, text, _ = grade(folder, f"{folder}/class", "--up-to", "x", cwd=f"{ROOT}/parte1-multicast/short")
        assert "a short program takes --level" in text and "This is the task" not in text, text
        status, text, _ = grade(folder, "class")
        assert status == 2 and "needs a task and the submissions" in text, text


# No sanitizer: short programs are compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
