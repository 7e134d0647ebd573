"""Shared by the tests of `lab grade` and `lab handout`: writes submissions, and reads the grades."""

import csv
import io
import os
import shutil
import subprocess
import zipfile

from files import read
from ordem import ROOT, Skip, lab, succeeds

# A few schedules show the mistakes in these tests, and make test has already built the libraries.
os.environ.update(TRY_RUNS="40", TRY_MAKE="true")

MULTIPUB = os.path.join(ROOT, "parte2-multipub/order.c")
SEND = "actions_add(out, ACTION_SEND, command);"
DELIVER = "actions_add(out, ACTION_DELIVER, message);"
HEAD = '#include "order.h"'


def zipped(files):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return data.getvalue()


def commit(repository, date):
    """Makes the folder a clone whose only commit has this date."""
    if not shutil.which("git"):
        raise Skip("no git")
    environment = os.environ | {"GIT_COMMITTER_DATE": date + "T12:00:00"}
    for command in (
        "init -q",
        "add .",
        "-c user.name=student -c user.email=student@example.org commit -qm work",
    ):
        subprocess.run(
            ["git", "-C", repository, *command.split()], env=environment, check=True, capture_output=True
        )


def table(folder, name="out/grades.csv", key="name"):
    """Returns the rows of a CSV file, indexed by the column `key`."""
    return {row[key]: row for row in csv.DictReader(io.StringIO(read(folder, name).removeprefix("\ufeff")))}


def grades_in(folder):
    """Returns the rows of grades.csv by name, or none if the lab has not written it."""
    return table(folder) if os.path.exists(f"{folder}/out/grades.csv") else {}


def column(rows, name):
    return {student: row[name] for student, row in rows.items()}


def rule(*changes):
    """Returns the rule of Parte 2, with each (old, new) replacement."""
    with open(MULTIPUB, encoding="utf-8") as file:
        text = file.read()
    for old, new in changes:
        assert old in text, old
        text = text.replace(old, new)
    return text


def grade(folder, submissions, *options, **environment):
    """Grades Parte 2. Returns the exit status, the output, and the rows of grades.csv by name."""
    status, text, err = lab(
        "grade", "parte2", submissions, "--out", f"{folder}/out", "--seed", "7", *options, **environment
    )
    return status, text + err, grades_in(folder)


def need_sandbox():
    if not succeeds(*"bwrap --unshare-all --ro-bind / / true".split()):
        raise Skip("no bubblewrap, or no user namespaces")
