#!/usr/bin/python3
"""Tests which program a command of the lab means: the folder decides."""

import json
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

from ordem import ROOT, lab, scratch_folder
from tap import main

PART = "parte1-multicast"
SHORT_FOLDER = f"{PART}/short"
SHORT, FULL = f"{SHORT_FOLDER}/short.c", f"{PART}/order.c"


def meaning(folder, line, **environment):
    """Returns the part and the file that `lab try` would compile. The wrong --expect stops it before that."""
    arguments = ["try", *line.split(), "--json", "--expect", "nothing"]
    status, out, err = lab(*arguments, cwd=os.path.join(ROOT, folder), **environment)
    assert status == 2 and "--expect" in err, (folder, line, out, err)
    return json.loads(out)["part"], json.loads(out)["file"]


def copy_of_part(folder):
    """Returns the folder short/ of a part outside the lab's own sources."""
    shutil.copytree(f"{ROOT}/{SHORT_FOLDER}", f"{folder}/{SHORT_FOLDER}")
    return f"{folder}/{SHORT_FOLDER}"


# Tier: edit
def test_the_folder_decides():
    for folder, line, file in (
        (SHORT_FOLDER, "--level causal", SHORT),
        (SHORT_FOLDER, "", SHORT),
        (SHORT_FOLDER, "parte1", SHORT),
        (SHORT_FOLDER, ".", SHORT),
        (SHORT_FOLDER, "short.c", SHORT),
        (SHORT_FOLDER, "--level bank.level", SHORT),
        (SHORT_FOLDER, "..", FULL),
        (SHORT_FOLDER, PART, FULL),
        (SHORT_FOLDER, "parte1 --rule ../order.c", "../order.c"),
        (PART, "", FULL),
        (PART, "parte1", FULL),
        (PART, "short", SHORT),
        (PART, "--level fifo", SHORT),
        (".", "parte1", FULL),
        (".", "parte1 --level causal", SHORT),
        (".", "--level causal parte1", SHORT),
        (".", "--again parte1 --short", SHORT),
        (".", SHORT_FOLDER, SHORT),
        (".", f"./{SHORT_FOLDER}/", SHORT),
        (".", SHORT, SHORT),
        ("parte3-sequencer/short", "parte1", FULL),
        ("parte3-sequencer/short", f"../../{SHORT_FOLDER}", SHORT),
        ("docs", SHORT_FOLDER, SHORT),
    ):
        assert meaning(folder, line) == ("parte1", file), (folder, line)
    assert meaning("paxos/short", "paxos") == ("paxos", "paxos/short/short.c")


def test_a_container_names_the_users_folder_in_a_variable():
    here = {"ORDEM_USER_FOLDER": f"{ROOT}/{SHORT_FOLDER}"}
    assert meaning(".", "", **here) == meaning(".", "parte1", **here) == ("parte1", SHORT)
    assert meaning(".", f"./{PART}", **here) == ("parte1", FULL)  # the user has typed ".."


def test_a_folder_outside_the_sources_means_its_own_file():
    with scratch_folder() as folder:
        short = copy_of_part(folder)
        shutil.copy(f"{short}/short.c", f"{folder}/mine.c")
        for line in "", "parte1", "parte1 --short", "--level fifo":
            assert meaning(short, line) == ("parte1", "short.c"), line
        assert meaning(folder, SHORT_FOLDER) == ("parte1", SHORT)
        assert meaning(short, "../../mine.c") == ("parte1", "../../mine.c")
        assert meaning(".", short) == ("parte1", os.path.realpath(f"{short}/short.c"))


def test_a_command_without_a_program_says_so():
    for arguments, words in (
        (["try"], "type this in a part's folder"),
        (["try", "--level", "causal"], "type this in a part's folder"),
        (["try", "parte1", "--again"], "the name of the broken guarantee"),
        (["run"], "needs one part"),
        (["play", "docs"], '"docs" is not a part'),
    ):
        status, out, err = lab(*arguments, cwd=ROOT)
        assert status == 2 and words in err, (arguments, out, err)
    status, _, err = lab("try", "--levl", "causal", cwd=f"{ROOT}/{SHORT_FOLDER}")
    assert status == 2 and "unknown option or missing value: --levl" in err, err


def test_run_and_play_start_the_folders_program():
    with scratch_folder() as folder:
        for place, title in (SHORT_FOLDER, "short.c"), (PART, "full program"):
            _, out, err = lab("run", "--ops", "6", "--out", folder, cwd=f"{ROOT}/{place}")
            assert f"parte1, {title}: 3 nodes" in out, out + err
        typed = b"node1 SET x 1\ncompare\n"
        _, out, err = lab("play", "--out", folder, input=typed, cwd=f"{ROOT}/{SHORT_FOLDER}")
        assert "parte1, short.c: " in out, out + err


# No sanitizer: the simulation is a plain build
def long_a_bare_again_and_each_advised_command_repeat_the_failure():
    with scratch_folder() as folder:
        short = copy_of_part(folder)
        status, out, err = lab("try", "--level", "fifo", cwd=short, TRY_RUNS="50")
        assert status == 1, out + err
        advised = re.search(r"All steps: \S+ (.*)", out)[1]
        assert "parte1" not in advised and "--short" not in advised, advised
        for line in advised, "try --again", "try parte1 --short --again":
            status, out, err = lab(*shlex.split(line), cwd=short)
            assert status == 1 and "SET" in out + err, (line, out, err)

        Path(short, "short.c").write_text('#include "common/short/short.h"\nedited')
        assert "does not compile" in lab("try", "--again", cwd=short)[2]


if __name__ == "__main__":
    main(sys.modules[__name__])
