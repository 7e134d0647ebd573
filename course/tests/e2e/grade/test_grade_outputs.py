#!/usr/bin/python3
"""`raft` and `consensus` demand the outputs of their steps by default. Earlier terms stay as they are."""

import json
import os
import shutil
import subprocess
import sys

from edits import apply_edits, read_edits
from files import read, write
from grading import column, need_sandbox, table
from node_solutions import folder_of, lab_in
from ordem import program, scratch_folder
from tap import main

PAXOS = read(folder_of("consensus"), "paxos.py")
MUTE_PAXOS = PAXOS.replace("self.output(promise)", "").replace(
    'self.output({"type": "accept"', 'dict({"type": "accept"'
)
SHORT = "--up-to", "majority"


def write_class(folder):
    write(folder, "class/reports.py", PAXOS)
    write(folder, "class/mute.py", MUTE_PAXOS)
    write(folder, "class/idle.py", "from ordem import Node\nclass Idle(Node): pass\n")


def grade(folder, submissions, *options):
    """Returns the output, and the points by student."""
    need_sandbox()
    _, text, err = lab_in(folder, "grade", "consensus", submissions, "--solution", "none", *options)
    return " ".join((text + err).split()), column(table(folder, "grades/grades.csv"), "points")


def test_lab_try_gives_no_points_without_the_outputs_unless_any_algorithm_is_allowed():
    with scratch_folder() as folder:
        write_class(folder)
        for file, options, points in (
            ("reports", [], 100),
            ("idle", [], 0),
            ("mute", [], None),
            ("mute", ["--algorithm", "any"], 100),
        ):
            _, out, _ = lab_in(folder, "try", "consensus", f"class/{file}.py", *SHORT, *options, "--json")
            assert json.loads(out).get("points", {}).get("earned") == points, (file, out)

        status, out, _ = lab_in(folder, "try", "consensus", "class/mute.py", *SHORT)
        assert status == 1 and "No points yet" in out and "Points:" not in out, out


# Tier: submission
def long_a_program_without_the_outputs_is_not_graded_and_an_idle_one_gets_zero():
    with scratch_folder() as folder:
        write_class(folder)
        text, points = grade(folder, "class", *SHORT)
        assert points == {"reports": "100", "mute": "", "idle": "0"}, text
        assert "mute: the program lacks outputs that the task demands" in text, text
        assert "no majority outputs accept" in read(folder, "grades/pages/mute/feedback.txt")

        text, points = grade(folder, "class", "--only", "mute", "--algorithm", "any")
        assert "choose another --out" in text and points["mute"] == "", text


def long_grades_and_points_files_that_demand_no_algorithm_keep_their_terms():
    lenient = {"reports": "100", "mute": "100", "idle": "0"}
    with scratch_folder() as folder:
        write_class(folder)
        terms = write(folder, "terms.txt", "up-to majority\ndefault 100\n")
        for options in ["--points", terms], ["--only", "mute"], SHORT:
            text, points = grade(folder, "class", *options)
            assert points == lenient and "add --algorithm paxos" in text, (options, text)
        assert grade(folder, "class", *SHORT, "--algorithm", "paxos")[1]["mute"] == ""

        shutil.rmtree(f"{folder}/grades")
        grade(folder, "class/reports.py", *SHORT, "--algorithm", "any")
        assert grade(folder, "class/mute.py", *SHORT)[1] == {"reports": "100", "mute": "100"}


def long_a_handout_and_its_grading_have_the_same_terms():
    for options, status, points in ([], 1, ""), (["--algorithm", "any"], 0, "100"):
        with scratch_folder() as folder:
            write_class(folder)
            assert lab_in(folder, "handout", "consensus", *SHORT, "--solution", "none", *options)[0] == 0
            exercises = f"{folder}/handout-consensus/consensus/.ordem/exercises"
            tried = subprocess.run(
                [program("lab"), "try", "consensus", "class/mute.py", *SHORT],
                cwd=folder,
                env=os.environ | {"ORDEM_EXERCISES": exercises},
                capture_output=True,
            )
            assert tried.returncode == status, tried
            for repeated in [], SHORT:
                shutil.rmtree(f"{folder}/grades", ignore_errors=True)
                text, found = grade(folder, "class", *repeated)
                assert found["mute"] == points and found["reports"] == "100", text


# Tier: submission
def long_a_follower_that_commits_beyond_its_new_entries_is_found_with_the_first_seed():
    (edits,) = (
        edits
        for head, edits in read_edits(folder_of("reported/tuning.txt")).items()
        if "commits-beyond" in head
    )
    right = read(folder_of("raft"), "raft.py")
    sends_one_entry = right.replace('"entries": self.log[index:]', '"entries": self.log[index : index + 1]')
    assert sends_one_entry != right
    with scratch_folder() as folder:
        for source, status in (apply_edits(right, edits), 1), (sends_one_entry, 0):
            file = write(folder, "raft.py", source)
            found, out, _ = lab_in(folder, "try", "raft", file, "--level", "replication")
            assert found == status and ("one value at each index" in out) == bool(status), out


# No sanitizer: most of the time goes into students' programs.
if __name__ == "__main__":
    main(sys.modules[__name__])
