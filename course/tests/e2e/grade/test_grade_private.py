#!/usr/bin/python3
"""The results of `lab grade` are the teacher's alone, and safe to show in a terminal."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from files import read, write
from grading import HEAD, grade, need_sandbox, rule
from tap import main


def test_the_results_are_private_and_have_no_control_character_from_a_submission():
    need_sandbox()
    controls = "\x1b[2J\x9b2J\x07"
    with tempfile.TemporaryDirectory() as folder:
        write(folder, f"class/ana{controls}/order.c", rule((HEAD, f'{HEAD}\n#include "h{controls}.h"')))
        write(folder, f"class/ana{controls}/h{controls}.h", f"/* {controls} */\n")
        write(folder, "class/bia/order.c", rule() + f"#error {controls}\n")
        for _ in range(2):  # the second run must find its rows again
            _, text, rows = grade(folder, f"{folder}/class")
            assert sorted(rows) == ["ana?[2J?2J?", "bia"], text

        assert os.stat(f"{folder}/out").st_mode & 0o077 == 0
        assert "#error ?[2J?2J?" in read(folder, "out/pages/bia/feedback.txt")
        assert sorted(os.listdir(f"{folder}/out/sources/c/ana?[2J?2J?")) == ["h?[2J?2J?.h", "order.c"]
        for path in filter(Path.is_file, Path(folder, "out").rglob("*")):
            assert not re.search("[\x07\x1b\x9b]", f"{text}{path}{path.read_text(encoding='utf-8')}"), path


def test_git_ignores_the_results_and_no_other_file_in_their_folder():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana/notes.txt", "")
        write(folder, "out/mine.txt", "")
        for _ in range(2):  # the second run moves the earlier results
            _, text, rows = grade(folder, f"{folder}/class")
        assert rows and os.path.exists(f"{folder}/out/earlier"), text
        added = subprocess.check_output(
            "git init -q && git add --all && git ls-files", shell=True, cwd=folder, text=True
        )
        assert added.split() == ["class/ana/notes.txt", "out/mine.txt"]


if __name__ == "__main__":
    main(sys.modules[__name__])
