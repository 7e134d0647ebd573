#!/usr/bin/python3
"""A Java and a Python handout, each solved with the Docker commands of its README, get all points."""

import os
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "grade"))

from files import read, write
from grading import column, table
from ordem import Skip, succeeds
from tap import main
from test_grade_nodes import ALL_POINTS, JAVA, PYTHON, grade, need_languages
from test_handout import shell
from test_handout_nodes import hand_out

IMAGE = f"ordem-test-{os.getpid()}"
SOLVED = {"python": ("mutex.py", PYTHON), "java": ("src/Mutex.java", JAVA.replace("RicartAgrawala", "Mutex"))}


def solve_in_container(student, path, code):
    commands = re.findall(r"^docker .*", read(f"{student}/docs", "README.md"), re.M)
    build, run = (command.replace("ordem-task", IMAGE) for command in commands)
    try:
        shell(student, build + " --force-rm")
        assert "waits forever" in shell(student, f"! {run}")
        write(student, path, code)
        shell(student, run)
    finally:
        subprocess.run(["docker", "image", "rm", IMAGE], capture_output=True)


def test_handouts_are_solved_in_containers_and_return_through_moodle():
    need_languages()
    if not succeeds("docker", "info"):
        raise Skip("no Docker")
    with tempfile.TemporaryDirectory() as folder:
        for number, (language, (path, code)) in enumerate(SOLVED.items(), 1):
            student = hand_out(
                f"{folder}/{language}", "mutual-exclusion", "--language", language, "--solution", "none"
            )
            solve_in_container(student, path, code)
            shutil.make_archive(
                f"{folder}/class/{language}_{number}_assignsubmission_file/tp", "zip", student
            )

        archive = shutil.make_archive(f"{folder}/all", "zip", f"{folder}/class")
        status, text, _ = grade(folder, "mutual-exclusion", archive, "--solution", "none")
        grades = column(table(folder, "out/moodle.csv", "Full name"), "Grade")
        assert status == 0 and grades == {"java": ALL_POINTS, "python": ALL_POINTS}, text


if __name__ == "__main__":
    main(sys.modules[__name__])
