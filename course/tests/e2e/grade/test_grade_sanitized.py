#!/usr/bin/python3
"""Grades one small class through all readers of `lab grade`: archives, HTML and CSV.

The other tests of grading do not run under sanitizers, but this one does."""

import gzip
import html
import sys
import tempfile

from files import read, write
from grading import column, grade, need_sandbox, rule, table, zipped
from tap import main

WORKSHEET = """\
Identifier,Full name,Group,Grade,Maximum grade,Last modified (submission)
Participant 1,Ana Lima,A,,10.00,"Monday, 14 September 2020, 9:51 PM"
Participant 2,Bia Reis,A,,10.00,"Monday, 14 September 2020, 9:51 PM"
Participant 3,João Luz,B,,10.00,"terça-feira, 15 set. 2020, 21:51"
Participant 4,Davi Paz,C,,10.00,2020-09-14 10:00
Participant 5,Eva Sá,D,,10.00,-
"""


# Tier: edit
def test_a_class_in_archives_html_and_csv_is_graded():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        pasted = "".join(f"<p>{html.escape(line)}</p>" for line in rule().splitlines())
        entries = {
            "A_3_assignsubmission_file/tp.zip": zipped(
                {"order.c.gz": gzip.compress(rule().encode("utf-16"))}
            ),
            "B_1_assignsubmission_onlinetext/onlinetext.html": pasted,
            "C_2_assignsubmission_file/cut.zip": zipped({"order.c": rule()})[:100],
        }
        status, text, rows = grade(
            folder,
            write(folder, "all.zip", zipped(entries)),
            *("--students", write(folder, "worksheet.csv", WORKSHEET.encode("cp1252"))),
            *("--points", write(folder, "points", "delivery 4\nlate -1\n")),
            *("--due", "2020-09-14 23:59"),
            TRY_MAKE="make",  # the simulation needs libraries without sanitizers, which may not be built yet
            SANITIZE="",
        )
        assert status == 0 and rows["Davi Paz"]["state"] == "no_rule", text

        grades = column(table(folder, "out/moodle.csv", "Full name"), "Grade")
        assert list(grades.values()) == ["10.00", "10.00", "7.50", "0.00", "0.00"], grades
        assert "Handed in late" in read(folder, "out/pages/João Luz/index.html")


if __name__ == "__main__":
    main(sys.modules[__name__])
