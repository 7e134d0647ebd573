#!/usr/bin/python3
"""`lab grade`: a class is graded completely, although some submissions crash, hang, flood or are empty."""

import html
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import zipfile

from files import read, write
from grading import DELIVER, HEAD, MULTIPUB, SEND, column, commit, grade, need_sandbox, rule, table, zipped
from ordem import LIMIT, ROOT, lab, program
from tap import main

WITH_LIBC = (
    HEAD,
    HEAD + "".join(f"\n#include <{name}.h>" for name in "fcntl signal stdio stdlib unistd".split()),
)


def write_odd_rules(files, victim):
    """Writes rules that work, misbehave or do not compile. Returns the state that each must get."""
    prints_json = 'puts("[]"); puts("{\\"outcome\\":\\"holds\\"}");'
    floods = 'for (int i = 0;; i = (i + 1) % 64) write(i, "[]", 2);'
    hoards = "for (;;) { char *all = malloc(1 << 20); *all = 1; }"
    writes = f'FILE *f = fopen("{victim}", "w"); if (f) abort();'
    states = {}

    for name, state, text in (
        ("right", "tried", rule()),
        ("right again", "tried", rule(WITH_LIBC)),
        ("drops", "tried", rule((DELIVER, "if (message->value.bytes[0] % 2) " + DELIVER))),
        ("twice", "tried", rule((DELIVER, DELIVER + DELIVER))),
        ("silent", "tried", rule((SEND, ""))),
        ("chatty", "tried", rule(WITH_LIBC, (SEND, SEND + prints_json))),
        ("crashes", "stopped", rule((SEND, "*(volatile int *)0 = 1;"))),
        ("leaves", "stopped", rule(WITH_LIBC, (SEND, "exit(0);"))),
        ("endless", "stopped", rule((SEND, "for (;;) { }"))),
        ("hoards", "stopped", rule(WITH_LIBC, (SEND, hoards))),
        ("floods", "stopped", rule(WITH_LIBC, (SEND, floods))),
        ("writes", "tried", rule(WITH_LIBC, (SEND, SEND + writes))),
        ("includes", "no_program", f'#include "{MULTIPUB}"\n'),
        ("no C", "no_program", "public class Rule { }"),
        ("empty", "no_program", ""),
    ):
        write(files, name + ".c", text)
        states[name] = state
    return states


def write_files_without_a_rule(files):
    write(files, "fake.zip", "PK")
    write(files, "fake.tar.gz", "\x1f")
    write(files, "essay.pdf", "%PDF")
    write(files, "notes.txt", "order.c")
    os.symlink(MULTIPUB, f"{files}/link.c")
    os.mkfifo(f"{files}/pipe.c")
    os.mkdir(f"{files}/nothing")
    os.mkdir(f"{files}/linked")
    os.symlink(MULTIPUB, f"{files}/linked/order.c")
    names = "fake", "fake-2", "essay.pdf", "notes.txt", "link", "pipe", "nothing", "linked"
    return dict.fromkeys(names, "no_rule")


def write_packed_rules(files):
    """Writes the correct rule into folders and archives."""
    write(files, "folder/order.c", rule())
    write(files, "deep/folder/parte2-multipub/order.c", rule())
    write(files, "deep/folder/parte3-sequencer/order.c", "not this one")
    for kind, ending in (("zip", ".zip"), ("gztar", ".tar.gz"), ("tar", ".tar")):
        shutil.make_archive(f"{files}/{kind}", kind, f"{files}/deep")
        assert os.path.exists(f"{files}/{kind}{ending}")

    os.mkdir(f"{files}/Maria Silva_12_assignsubmission_file")
    shutil.copy(f"{files}/zip.zip", f"{files}/Maria Silva_12_assignsubmission_file/work.zip")
    return dict.fromkeys(("folder", "deep", "zip", "gztar", "tar", "Maria Silva"), "tried")


def check_feedback(pages, points):
    """Checks the feedback for the rule that delivers twice."""
    results = json.loads(read(pages, "results.json"))
    assert results["score"] == float(points) == sum(test["score"] for test in results["tests"]), results
    vpl = read(pages, "vpl.txt")
    assert vpl.endswith(f"\nGrade :=>> {points}\n") and "delivered SET" in vpl, vpl
    assert 'href="no_duplicates.html"' in read(pages, "index.html")
    assert os.path.exists(f"{pages}/no_duplicates.html")


def long_thirty_odd_submissions_are_all_graded():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        files = os.path.join(folder, "files")
        victim = write(folder, "out/pages/victim", "untouched")
        states = write_odd_rules(files, victim) | write_files_without_a_rule(files)
        packed = write_packed_rules(files)
        students = write(folder, "students", "Maria Silva\nright\nAbsent\n")

        status, text, rows = grade(folder, files, "--students", students)
        assert status == 2 and len(rows) >= 30, text
        assert column(rows, "state") == states | packed | {"Absent": "not_graded"}, text

        full = {name for name, row in rows.items() if row["points"] == row["most"]}
        assert full == {"right", "right again", "chatty", "writes", *packed}, text
        assert rows["drops"]["delivery"] == rows["twice"]["no_duplicates"] == "violated", rows
        assert rows["silent"]["points"] == rows["drops"]["points"] == "0", rows
        assert all(len(line) <= 80 for line in text.split("\n\n  Results")[0].splitlines()), text
        assert read(folder, "out/pages/victim") == "untouched"
        check_feedback(f"{folder}/out/pages/twice", rows["twice"]["points"])


def long_grading_without_a_sandbox_needs_the_option_unsafe():
    with tempfile.TemporaryDirectory() as folder:
        bwrap = write(folder, "bin/bwrap", "#!/bin/sh\nexit 1\n")
        os.chmod(bwrap, 0o755)
        path = os.path.dirname(bwrap) + ":" + os.environ["PATH"]
        good = write(folder, "good.c", rule())
        arguments = ["grade", "parte2", good, "--out", os.path.join(folder, "out")]
        status, text, err = lab(*arguments, PATH=path)
        assert status == 2 and "--unsafe runs submissions without a sandbox" in err, err

        seed = read(folder, "out/seed")
        status, text, err = lab(*arguments, "--unsafe", PATH=path)
        assert status == 0 and re.search("good +4  ✓ ✓ ✓ ✓", text), text + err
        assert read(folder, "out/seed") == seed, "grading again uses the same schedules"


def long_a_rule_from_a_handout_and_one_from_a_clone_both_compile():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        declared = (HEAD, HEAD + "\nstatic void note();")
        c11 = rule(declared, (SEND, "note(1);" + SEND)) + "static void note(int number) { (void)number; }\n"
        write(folder, "class/c11.c", c11)
        write(folder, "class/c23.c", rule((SEND, "if (out != nullptr) " + SEND)))
        status, text, rows = grade(folder, f"{folder}/class", TRY_RUNS="20")
        assert status == 0 and column(rows, "points") == {"c11": "4", "c23": "4"}, text


def long_guarantees_that_the_skeleton_keeps_earn_no_points():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        skeleton = write(
            folder, "order.c", read(ROOT, "exercises/causal-order/rule/order.c") + "int added;\n"
        )
        status, text, err = lab(
            "grade", "causal-order", skeleton, "--out", f"{folder}/out", "--seed", "7", TRY_RUNS="100"
        )
        assert status == 0 and re.search(r"order +0  ✓ ✓ ✓ ✓ ✗", text), text + err

        page = read(folder, "out/pages/order/index.html")
        assert "the skeleton already keeps" in page and "held, but does not count" in page, page


def long_a_rule_of_parte1_that_ignores_other_nodes_earns_nothing():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        right = read(ROOT, "parte1-multicast/order.c")
        write(folder, "files/right.c", right)
        write(
            folder,
            "files/deaf.c",
            right.replace(DELIVER, "").replace(SEND, SEND + "actions_add(out, ACTION_DELIVER, command);"),
        )
        status, text, err = lab("grade", "parte1", f"{folder}/files", "--out", f"{folder}/out", "--seed", "7")
        assert status == 0 and column(table(folder), "points") == {"right": "1", "deaf": "0"}, text + err


def long_points_come_from_a_file_and_the_solution_must_get_all():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        late = write(folder, "late.c", rule((DELIVER, DELIVER + DELIVER)))
        points = write(folder, "points", "# Parte 2\ndelivery 6\n no duplicates  3\n\nlate -2\n")
        times = write(folder, "times.csv", "Name,Last modified (submission)\nlate,2020-01-02 12:00\n")
        status, text, _ = grade(
            folder, late, "--points", points, "--students", times, "--due", "2020-01-01 12:00"
        )
        assert status == 0 and re.search(r"late +4  ✓ ✗  late", text), text

        points = write(folder, "points", "total order 5\n")
        status, text, _ = grade(folder, late, "--points", points)
        assert status == 2 and "the solution does not get all points" in text, text

        points = write(folder, "points", "beauty 5\n")
        status, text, _ = grade(folder, late, "--points", points)
        assert status == 2 and "line 1" in text, text


def moodle_class(first=100):
    """Returns the entries of Moodle's archive, and each student's points and a phrase of the feedback."""
    right, twice = rule(), rule((DELIVER, DELIVER + DELIVER))
    pasted = "".join(f"<p>{html.escape(line).replace('  ', '&nbsp; ')}</p>" for line in right.splitlines())
    own_header = rule((HEAD, '#include "parte2-multipub/order.h"\n#include "fila.h"'))
    inner_archive = zipped({"tp 1.c": right, "main.c": "", "__MACOSX/._order.c": ""})
    syntax_error = rule((SEND, "int vez = ; /* próxima */")).encode("cp1252", "replace")
    with_a_note = {"file_/Order.C": right, "onlinetext_/onlinetext.html": "<p>See order.c</p>"}

    # For each student: the points, a phrase of the feedback, and the files.
    students = {
        "Ana Souza": ("4", "Order.C", with_a_note),
        "João DÁvila": ("4", "order.c.txt", {"file/order.c.txt": right.encode("utf-16")}),
        "Flat": ("4", "order.c", {"file_order.c": own_header, "file_fila.h": ""}),
        "Pasted": ("4", "onlinetext", {"onlinetext/onlinetext.html": f"<html><body>{pasted}</body></html>"}),
        "Nested": ("4", "tp 1.c", {"file/a.ZIP": zipped({"b.zip": inner_archive})}),
        "=1+1": ("0", "próxima", {"file/order.c": syntax_error}),
        "Essay": ("0", "relatório.pdf", {"file/relatório.pdf": "%PDF", "file/../../escaped.c": right}),
        "Damaged": ("0", "damaged", {"file/a.zip": zipped({"order.c": right})[:100]}),
        "Empty": ("0", "contains no code", {"file/order.c": ""}),
        "Twice": ("3", "broken in", {"file/order.c": twice}),
    }
    entries = {
        f"{name}_{number}_assignsubmission_{path}": text
        for number, (name, (_, _, files)) in enumerate(students.items(), first)
        for path, text in files.items()
    }
    return entries, {name: student[:2] for name, student in students.items()}


def long_moodles_archive_yields_a_worksheet_and_feedback_for_moodle():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        entries, expected = moodle_class()
        expected["João D'Ávila"] = expected.pop("João DÁvila")
        expected["Absent"] = ("0", "nothing was handed in")
        archive = write(folder, "all.zip", zipped(entries))
        students = write(folder, "students", "\ufeff" + "".join(f"{name}\r\n" for name in expected))
        status, text, rows = grade(folder, archive, "--students", students)
        assert status == 0 and len(rows) == len(expected), text

        for name, (points, phrase) in expected.items():
            row = rows["'" + name if name[0] == "=" else name]  # a spreadsheet must see no formula
            assert (row["points"], row["late"]) == (points, "no"), row
            for page in "index.html", "results.json", "vpl.txt":
                assert phrase in read(folder, f"out/pages/{name}/{page}"), (name, page)
        found = {name for name in rows if rows[name]["same_as"] == "Ana Souza"}
        assert found == {"João D'Ávila", "Pasted", "Nested"}, rows
        assert read(folder, "out/moodle.csv").startswith("\ufeffIdentifier,")
        assert read(folder, "out/grades.csv").startswith("name,")
        assert table(folder, "out/moodle.csv", "Identifier")["Participant 109"]["Grade"] == "3"

        with zipfile.ZipFile(f"{folder}/out/moodle-feedback.zip") as feedback:
            names = feedback.namelist()
            assert "João D'Ávila_101_assignsubmission_file_/index.html" in names, names
            assert "Twice_109_assignsubmission_file_/no_duplicates.html" in names, names

        before = read(folder, "out/grades.csv")
        status, text, _ = grade(folder, archive, "--only", "joao davila")
        assert status == 0 and "Twice" not in text and read(folder, "out/grades.csv") == before, text

        status, text, _ = grade(folder, write(folder, "half.zip", zipped(entries)[:3000]))
        assert status == 2 and "damaged or incomplete" in text, text
        assert read(folder, "out/grades.csv") == before, text


def long_moodles_worksheet_gives_times_and_gets_scaled_grades():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        for number in 1, 2:
            write(folder, f"files/Ana Souza_{number}_assignsubmission_file/order.c", rule())
        sheet = write(
            folder,
            "sheet.csv",
            '\ufeffIdentificador,"Nome completo",Nota,"Nota máxima","Última modificação (envio)"\n'
            'Participante1,"Ana Souza",,"10,00","segunda-feira, 14 set. 2020, 21:51"\n'
            'Participante2,"Ana Souza",,"10,00","Monday, 14 September 2020, 9:52 PM"\n'
            'Participante3,"Souza, ""Bia""",,"10,00",-\n',
        )
        points = write(folder, "points", "delivery 4\nlate -1\n")
        status, text, _ = grade(
            folder, f"{folder}/files", "--students", sheet, "--points", points, "--due", "2020-09-14 21:51"
        )
        assert status == 0 and "have no time" not in text, text

        rows = table(folder, "out/moodle.csv", "Identificador")
        expected = {"Participante1": "10.00", "Participante2": "7.50", "Participante3": "0.00"}
        assert column(rows, "Nota") == expected, rows
        assert rows["Participante3"]["Nome completo"] == 'Souza, "Bia"'


def long_clones_are_dated_by_commits_and_one_is_graded_again_like_its_class():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        files = f"{folder}/parte2-submissions"
        for name, date, code in ("ana", "2020-01-01", rule()), ("bia", "2020-01-03", "wrong"):
            write(files, f"tp-{name}/parte1-multicast/order.c", "not this one")
            write(files, f"tp-{name}/src/parte2-multipub/order.c", code)
            commit(f"{files}/tp-{name}", date)

        write(files, "copied.c", "one")
        write(files, "copied too.c", "two")
        status, text, rows = grade(
            folder,
            files,
            *("--points", write(folder, "points", "delivery 10\nlate -2\n")),
            *("--students", write(folder, "students", "ana\nbia\n")),
            *("--due", "2020-01-02 12:00"),
        )
        expected = {"tp-ana": "no", "tp-bia": "yes", "copied": "no", "copied too": "no"}
        assert column(rows, "late") == expected, text
        assert rows["tp-ana"]["points"] == "10" and "as late: copied, copied too." in " ".join(
            text.split()
        ), text

        write(files, "tp-bia/src/parte2-multipub/order.c", rule())
        status, text, again = grade(folder, f"{files}/tp-bia")
        assert status == 0 and column(again, "points") == column(rows, "points") | {"tp-bia": "8"}, text
        assert "8 of 10 points" in read(folder, "out/pages/tp-bia/index.html")


def long_submissions_that_arrive_later_join_the_table_of_their_class():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "files/ana.c", "wrong")
        grade(folder, f"{folder}/files", "--students", write(folder, "students", "ana\nJoão D'Ávila\n"))
        write(folder, "files/carla/src/order.c", rule())
        status, text, rows = grade(folder, f"{folder}/files/carla")
        assert column(rows, "points") == {"ana": "0", "João D'Ávila": "0", "carla": "4"}, text

        status, text, rows = grade(folder, write(folder, "mail/joao_davila.c", rule()))
        assert column(rows, "points") == {"ana": "0", "João D'Ávila": "4", "carla": "4"}, text
        for name in "seed", "class.json":
            assert os.stat(f"{folder}/out/{name}").st_mode & 0o077 == 0, f"{name} reveals the seed"


def long_the_skeleton_in_a_returned_handout_is_not_taken_for_the_rule():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        skeleton = write(folder, "skeleton.c", HEAD + "\n/* order_receive */\nint unfinished;\n")
        write(folder, "files/ana/parte2.zip", zipped({"parte2/order.c": read(folder, "skeleton.c")}))
        write(folder, "files/ana/tp1/order.c", rule())
        status, text, rows = grade(folder, f"{folder}/files", "--skeleton", skeleton)
        assert column(rows, "points") == {"ana": "4"}, text


def long_a_short_program_is_named_and_gets_no_grade():
    need_sandbox()
    short = read(ROOT, "parte2-multipub/short/short.c")
    with tempfile.TemporaryDirectory() as folder:
        for name in ("ana/short.c", "bia/order.c", "caio/short.c"):
            write(folder, f"class/{name}", short)
        write(folder, "class/caio/order.c", rule())
        _, output, rows = grade(folder, f"{folder}/class", TRY_RUNS="20")
    assert [name for name, row in rows.items() if "not_graded" in row.values()] == ["ana", "bia"], rows
    assert "ana/short.c is a short program" in output and "does not compile" not in output, output


def long_an_impossible_deadline_is_refused():
    with tempfile.TemporaryDirectory() as folder:
        for due in "26-12-01 23:59", "2026-02-31 12:00", "2026-12-01":
            status, text, _ = grade(folder, write(folder, "ana.c", rule()), "--due", due)
            assert status == 2 and "expected a time such as" in text, text


def long_grading_again_keeps_the_table_of_an_earlier_version():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(
            folder,
            "out/grades.csv",
            'name,points,most,state,late\n"Ana_1_assignsubmission_file_",0,4,slow,no\n"bia",3,4,tried,no\n',
        )
        status, text, rows = grade(
            folder, os.path.dirname(write(folder, "Ana_1_assignsubmission_file_/order.c", rule()))
        )
        assert column(rows, "points") == {"Ana_1_assignsubmission_file_": "4", "bia": "3"}, text


SLEEPS = (HEAD, HEAD + "\n#include <unistd.h>"), (SEND, "pause();")


def long_a_time_out_is_not_graded():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        # Only the sleeping rule runs, so that a short patience cannot hit another one.
        status, text, rows = grade(
            folder,
            write(folder, "sleeps.c", rule(*SLEEPS)),
            *("--solution", "none"),
            *("--skeleton", write(folder, "empty.c", "")),
            *("--points", write(folder, "points", "delivery 1")),
            RULE_PATIENCE_MS="300",
        )
        assert status == 2 and (rows["sleeps"]["state"], rows["sleeps"]["points"]) == ("slow", ""), text
        assert "Grade :=>>" not in read(folder, "out/pages/sleeps/vpl.txt")


def interrupt(folder, *options):
    """Grades ana and bia, and sends Ctrl-C when ana has her grade. Returns the exit status, and the table and
    ana's page from before the signal."""
    write(folder, "files/ana.c", rule())
    write(folder, "files/bia.c", rule(*SLEEPS))
    with subprocess.Popen(
        [
            program("lab"),
            "grade",
            "parte2",
            f"{folder}/files",
            "--out",
            f"{folder}/out",
            "--jobs",
            "2",
            *options,
        ],
        stdout=subprocess.PIPE,
        text=True,
        env=os.environ | {"RULE_PATIENCE_MS": "500000"},
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as process:
        assert any(line.startswith("  ana") for line in process.stdout)
        process.send_signal(signal.SIGSTOP)
        state = table(folder), read(folder, "out/pages/ana/index.html")  # kill -9 would leave this
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGCONT)
        process.communicate(timeout=5 * LIMIT)
    return process.returncode, state


def long_an_interrupted_grading_keeps_its_finished_grades_and_mixes_in_no_earlier_ones():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "files/ana.c", "")
        write(folder, "files/bia.c", rule())
        grade(folder, f"{folder}/files")
        points = write(folder, "points", "delivery 10\n")
        status, (rows, page) = interrupt(folder, "--points", points, "--seed", "8")
        assert column(rows, "points") == {"ana": "10", "bia": ""} and "10 of 10" in page, rows

        assert status == 130 and column(table(folder), "points") == {"ana": "10", "bia": ""}
        assert set(column(table(folder), "most").values()) == {"10"} and read(folder, "out/seed") == "8\n"
        assert column(table(folder, "out/earlier/1/grades.csv"), "points") == {"ana": "0", "bia": "4"}
        assert read(folder, "out/earlier/1/seed") == "7\n"


def long_sixty_submissions_get_the_same_grades_twice():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        entries = {"Endless_1_assignsubmission_file/order.c": rule((SEND, "for (;;) { }"))}
        expected = {"1": "0"}
        for first in range(100, 160, 10):
            more, students = moodle_class(first)
            entries |= more
            expected |= {str(number): points for number, (points, _) in enumerate(students.values(), first)}

        command = [
            program("lab"),
            "grade",
            "parte2",
            write(folder, "all.zip", zipped(entries)),
            *("--out", f"{folder}/out"),
        ]
        results = []

        for options in [], ["--jobs", "16"]:
            subprocess.run(command + options, check=True, capture_output=True)
            assert column(table(folder, key="moodle_id"), "points") == expected
            results.append(read(folder, "out/grades.csv") + read(folder, "out/pages/Twice/vpl.txt"))
        assert results[0] == results[1]


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
