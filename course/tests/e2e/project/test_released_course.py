#!/usr/bin/python3
"""The runs, exercises, grades and disks that released versions stored for the course keep working."""

import contextlib
import csv
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

from ordem import ROOT, program, scratch_folder, wait_until
from ports import reserved_port
from released import for_each_release, lab_in, saved
from tap import main


def grades_in(folder, *columns):
    with open(f"{folder}/grades.csv", encoding="utf-8-sig", newline="") as file:
        return [tuple(row[column] for column in columns) for row in csv.DictReader(file)]


# No sanitizer: rules are linked with the libraries of the plain build.
def long_grading_continues_in_an_old_folder_of_grades():
    with saved("grading") as folder:
        done = lab_in(folder, "grade", "parte3", "submissions/carla", TZ="UTC", TRY_MAKE="true")
        assert done.returncode == 0, done
        rows = grades_in(f"{folder}/grades", "name", "points", "most", "state", "late")
        assert rows == [
            ("ana", "8", "8", "tried", "no"),
            ("bruno", "1", "8", "tried", "yes"),
            ("carla", "0", "8", "no_program", "no"),
            ("davi", "0", "8", "missing", "no"),
        ], rows


def check_the_saved_run(folder, exercise, solution, guarantee, sentence, *options):
    scene = f"runs/try-{os.path.basename(exercise)}-node/run.scene"
    assert f"expect violated {guarantee}" in Path(folder, scene).read_text()
    done = lab_in(folder, "live", "--play", "--unsafe", scene, "--out", "played")
    assert done.returncode == 0, done
    done = lab_in(folder, "try", exercise, solution, *options, "--again")
    assert done.returncode == 1 and re.search(sentence, done.stdout), done


def test_a_saved_run_of_an_exercise_is_repeated():
    with saved("try", "7847ec2f") as folder:
        check_the_saved_run(folder, "mutual-exclusion", "mutex.py", "exclusion", "node2 enters while node1")


def test_a_saved_run_of_an_old_exercise_of_a_teacher_is_repeated():
    with saved("own", "7847ec2f") as folder:
        check_the_saved_run(folder, "./gather", "solutions/counts.py", "right-sum", r"node1 .*\b3\b.*\b4\b")


def long_an_old_exercise_of_a_teacher_is_checked_and_handed_out():
    with saved("own", "7847ec2f") as folder:
        done = lab_in(folder, "try", "./gather", "--solutions", "solutions/solutions.txt")
        assert done.returncode == 0 and "4 of 4" in done.stdout, done
        done = lab_in(folder, "handout", "./gather", "--out", "handout")
        assert done.returncode == 0, done
        with zipfile.ZipFile(f"{folder}/handout/gather.zip") as handout:
            names = {os.path.basename(name) for name in handout.namelist()}
        assert "check.py" in names and not names & set(os.listdir(f"{folder}/solutions")), names


def long_an_old_class_of_an_exercise_keeps_its_points():
    """Only the date of a file made bruno late, so that mark goes when he is graded again."""
    stored = [("ana", "10", "10", "no"), ("bruno", "5", "10", "yes"), ("carla", "0", "10", "no")]
    undated = [stored[0], ("bruno", "6", "10", "no"), stored[2]]
    options = (
        "--students",
        "class.txt",
        "--points",
        "points.txt",
        "--due",
        "2026-12-01 23:59",
        "--seed",
        "7",
    )
    with saved("grading", "7847ec2f") as folder:
        for out, arguments, expected in (
            ("grades", ("submissions/carla",), stored),
            ("grades", ("submissions/bruno",), undated),
            ("again", ("submissions", *options, "--out", "again"), undated),
        ):
            done = lab_in(folder, "grade", "mutual-exclusion", *arguments, TZ="UTC")
            assert done.returncode == 0, done
            assert grades_in(f"{folder}/{out}", "name", "points", "most", "late") == expected, arguments


def long_saved_runs_with_clocks_and_partitions_are_repeated():
    with saved("try", "40c9d556") as folder:
        check_the_saved_run(folder, "clock-sync", "clock.py", "close", r"node2 .*\b100\sms")
        check_the_saved_run(folder, "eventual-store", "eventual.py", "converges", r"node1 still answers e")
        check_the_saved_run(folder, "quorum-store", "quorum.py", "linearizable", "node2 reads null")
        check_the_saved_run(folder, "remote-call", "account.py", "at-most-once", r"node3 .*\b50\b")


def long_an_exercise_of_a_teacher_with_baselines_is_checked_and_handed_out():
    with saved("own", "40c9d556") as folder:
        check_the_saved_run(folder, "./census", "solutions/waits_for_all.py", "answered", "node2 never")
        done = lab_in(folder, "try", "./census", "--solutions", "solutions/solutions.txt")
        assert done.returncode == 0 and "3 of 3" in done.stdout, done
        done = lab_in(folder, "handout", "./census", "--out", "handout")
        assert done.returncode == 0, done
        with zipfile.ZipFile(f"{folder}/handout/census.zip") as handout:
            names = {os.path.basename(name) for name in handout.namelist()}
        assert "check.py" in names and not names & {"majority.py", "waits_for_all.py"}, names


def long_a_class_with_the_default_points_of_1_3_is_graded_again_and_keeps_its_old_table():
    with saved("grading", "40c9d556") as folder:
        done = lab_in(folder, "grade", "mutual-exclusion", "submissions/carla", TZ="UTC")
        assert done.returncode == 0, done
        ana, bruno, carla, davi = (int(points) for (points,) in grades_in(f"{folder}/grades", "points"))
        assert 100 == ana > bruno > carla >= davi == 0, done
        kept = "name", "most", "state", "reorders.exclusion", "reorders.entry"
        assert grades_in(f"{folder}/grades", *kept) == grades_in(f"{folder}/grades/earlier/1", *kept)
        assert grades_in(f"{folder}/grades/earlier/1", "name", "points", "most", "late") == [
            ("ana", "100", "100", "no"),
            ("bruno", "55", "100", "yes"),
            ("carla", "0", "100", "no"),
            ("davi", "0", "100", "no"),
        ]


DISKS = {
    "python/notes.py": """['São', 'TEXT', "{'node1'}", True] restarted=True""",
    "java/Notes.java": "Note[value=São, kind=TEXT, by=[node1], version={1=1152921504606846976, 2=1}]"
    " long=true restarted=true",
    "javascript/notes.js": "São,true,node1,1970-01-02T00:00:00.000Z,true restarted=true",
    "c/store.c": "São",
}


def long_a_node_on_real_sockets_opens_its_old_disk():
    for path, expected in DISKS.items():
        language, file = path.split("/")
        with (
            saved(f"disks/{language}", "40c9d556") as folder,
            reserved_port() as own,
            reserved_port() as other,
        ):
            peers = f"127.0.0.1:{own},127.0.0.1:{other}"
            command = [program("lab"), "run", "eventual-store", file, "--as", "node1", "--peers", peers]
            screen = Path(folder, "screen.txt")
            with screen.open("w") as output:
                node = subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=output)
            with node, contextlib.ExitStack() as stack:
                stack.callback(node.kill)
                node.stdin.write(b"read id=b key=x\n")
                node.stdin.flush()
                wait_until(lambda: re.search(r'"answer".*\n', screen.read_text()), screen.read_text)
            (answer,) = re.findall(r'^\{.*"answer".*', screen.read_text(), re.M)
        assert json.loads(answer)["value"] == expected, (path, answer)


# Tier: submission
def long_saved_runs_with_lulls_and_algorithms_are_repeated():
    with saved("try", "09e4f49c") as folder:
        check_the_saved_run(folder, "remote-call", "account.py", "answered", "node3 never")
        again = "--algorithm", "ricart-agrawala"
        check_the_saved_run(
            folder, "mutual-exclusion", "coordinator.py", "permission", "node1 enters", *again
        )
    for part, scene in ("scenes", "held.scene"), ("browser", "mutual-exclusion.scene"):
        with saved(part, "09e4f49c") as folder:
            done = lab_in(folder, "live", "--play", scene, "--out", "played")
            assert done.returncode == 0, done


def long_an_exercise_of_a_teacher_with_a_ladder_is_checked_and_handed_out():
    algorithm = "--algorithm", "collector"
    with saved("own", "09e4f49c") as folder:
        check_the_saved_run(folder, "./barrier", "solutions/counts.py", "together", "node1 leaves")
        done = lab_in(folder, "try", "./barrier", "--solutions", "solutions/solutions.txt")
        assert done.returncode == 0 and "4 of 4" in done.stdout, done
        done = lab_in(
            folder, "try", "./barrier", *algorithm, "--solutions", "solutions/solutions-collector.txt"
        )
        assert done.returncode == 0 and "2 of 2" in done.stdout, done
        done = lab_in(folder, "handout", "./barrier", *algorithm, "--out", "handout")
        assert done.returncode == 0, done
        with zipfile.ZipFile(f"{folder}/handout/barrier.zip") as handout:
            names = {os.path.basename(name) for name in handout.namelist()}
        assert {"check.py", "collector.py"} <= names and not names & {"sets.py", "counts.py"}, names


def files_in(folder: str) -> set[Path]:
    return {path.relative_to(folder) for path in Path(folder).rglob("*") if path.is_file()}


def long_a_class_with_points_for_levels_keeps_its_algorithm_and_its_grades():
    kept = "name", "points", "most", "state", "same_as", "levels.asks-all", "levels.tie"
    terms = "--due", "2026-12-01 23:59", "--seed", "7"
    options = "--students", "class.txt", *terms
    with saved("grading", "09e4f49c") as folder:
        expected = grades_in(f"{folder}/grades", *kept)
        assert [row[1] for row in expected] == ["100", "70", "0", "100", "0"]
        files = files_in(f"{folder}/grades")
        for out, arguments in (
            ("grades", ("submissions/student3",)),
            ("again", ("submissions", "--algorithm", "ricart-agrawala", *options, "--out", "again")),
        ):
            done = lab_in(folder, "grade", "mutual-exclusion", *arguments, TZ="UTC")
            assert done.returncode == 0 and grades_in(f"{folder}/{out}", *kept) == expected, done
            assert files <= files_in(f"{folder}/{out}"), files - files_in(f"{folder}/{out}")

        # Only the date of a file made student2 late. "Upgrading" says to state that time in the list.
        Path(folder, "times.csv").write_text(
            "Name,Last modified (submission)\n"
            "student1,\nstudent2,2026-12-02 12:00\nstudent3,\nstudent4,\nstudent5,\n"
        )
        options = "--students", "times.csv", *terms
        arguments = "submissions", "--points", "points.txt", *options, "--out", "short"
        done = lab_in(folder, "grade", "mutual-exclusion", *arguments, TZ="UTC")
        assert [points for (points,) in grades_in(f"{folder}/short", "points")] == "10 5 0 10 0".split(), done


def long_saved_runs_of_gentle_levels_are_repeated():
    with saved("try", "be6cc1bf") as folder:
        for exercise, solution, guarantee, sentence, algorithm in (
            ("mutual-exclusion", "never_defers.py", "deferred", "node1 replies while", "ricart-agrawala"),
            ("quorum-store", "quorum.py", "answered", "node1 (does not|never)", None),
            ("raft", "without_votes.py", "reported", "node1 leads", "raft"),
            ("consensus", "leader_by_time_out.py", "reported", "no majority outputs", "paxos"),
        ):
            options = ["--algorithm", algorithm] if algorithm else []
            check_the_saved_run(folder, exercise, solution, guarantee, sentence, *options)
    with saved("browser", "be6cc1bf") as folder:
        assert "expect violated exclusion" in Path(folder, "mutual-exclusion.scene").read_text()
        done = lab_in(folder, "live", "--play", "mutual-exclusion.scene", "--out", "played")
        assert done.returncode == 0, done


def long_an_exercise_of_a_teacher_with_skip_below_keep_is_checked():
    with saved("own", "be6cc1bf") as folder:
        check_the_saved_run(folder, "./echo", "solutions/only_x.py", "echoed", "node1 never echoes")
        done = lab_in(folder, "try", "./echo", "--solutions", "solutions/solutions.txt")
        assert done.returncode == 0 and "3 of 3" in done.stdout, done
        local = "--algorithm", "local", "--solutions", "solutions/solutions-local.txt"
        done = lab_in(folder, "try", "./echo", *local)
        assert done.returncode == 0 and "2 of 2" in done.stdout, done


def columns_in(folder: str) -> set[str]:
    return set(Path(folder, "grades.csv").read_text(encoding="utf-8-sig").splitlines()[0].split(","))


def long_a_class_keeps_the_terms_of_its_handout_and_an_extension():
    """Only the date of a file made student4 late, so that mark goes when student4 is graded again."""
    options = "--students", "class.txt", "--due", "2026-12-01 23:59", "--seed", "7"
    with saved("grading", "be6cc1bf") as folder:
        files, columns = files_in(f"{folder}/grades"), columns_in(f"{folder}/grades")
        for out, arguments, late in (
            ("grades", ("submissions/student1",), "no no no yes no"),
            ("grades", ("submissions/student4",), "no no no no no"),
            ("again", ("submissions", *options, "--out", "again"), "no no no no no"),
        ):
            done = lab_in(folder, "grade", "mutual-exclusion", *arguments, TZ="UTC")
            assert done.returncode == 0, done
            expected = list(zip("100 70 0 10 0".split(), ["100"] * 5, late.split()))
            assert grades_in(f"{folder}/{out}", "points", "most", "late") == expected, done
            assert files <= files_in(f"{folder}/{out}") and columns <= columns_in(f"{folder}/{out}")


def long_saved_runs_of_the_levels_first_and_many_are_repeated():
    with saved("try", "67692197") as folder:
        for exercise, solution, guarantee, sentence in (
            ("consensus", "late.py", "progress", "no node decides"),
            ("quorum-store", "versions_as_text.py", "linearizable", "node1 reads aw, although bc"),
            ("reliable-broadcast", "one_digit.py", "delivery", "node1 never delivers"),
        ):
            check_the_saved_run(folder, exercise, solution, guarantee, sentence)


def long_an_exercise_of_a_teacher_with_a_report_keeps_its_points():
    with saved("own", "67692197") as folder:
        options = "--points", "terms.txt", "--language", "python", "--seed", "7"
        done = lab_in(folder, "handout", "./echo", *options, "--out", "new")
        assert done.returncode == 0, done
        assert (
            Path(folder, "new/points.txt").read_text() == Path(folder, "handout-echo/points.txt").read_text()
        )

        done = lab_in(folder, "grade", "./echo", "submissions/student2.py", TZ="UTC")
        assert done.returncode == 0, done
        rows = grades_in(f"{folder}/grades", "name", "points", "most")
        assert rows == [("student1", "104", "104"), ("student2", "70", "104"), ("student3", "0", "104")], rows
        assert grades_in(f"{folder}/grades", "busy.silent", "levels.busy")[1] == ("violated", "holds")


def long_a_class_that_was_graded_up_to_a_level_keeps_its_points_and_names():
    expected = [("fabio_reis", "15", "100"), ("student1", "100", "100"), ("student3", "0", "100")]
    with saved("grading", "67692197") as folder:
        files, columns = files_in(f"{folder}/grades"), columns_in(f"{folder}/grades")
        for out, arguments in (
            ("grades", ("submissions/fabio_reis.py",)),
            ("again", ("submissions", "--students", "class.txt", "--seed", "7", "--out", "again")),
        ):
            done = lab_in(folder, "grade", "consensus", *arguments, TZ="UTC")
            assert done.returncode == 0, done
            assert grades_in(f"{folder}/{out}", "name", "points", "most") == expected, done
            assert grades_in(f"{folder}/{out}", "levels.first")[0] == ("violated",)
            assert "Fábio Reis" in Path(folder, out, "moodle.csv").read_text(encoding="utf-8-sig")
            assert files <= files_in(f"{folder}/{out}") and columns <= columns_in(f"{folder}/{out}")


# Tier: submission
def long_a_points_file_of_1_4_pays_for_economy_at_each_full_level():
    """Extra messages also cost the 1.5 default points of the level `reorders`, and no others."""
    with scratch_folder() as folder:
        os.mkdir(f"{folder}/submissions")
        for name, file in ("ana", "ricart_agrawala.py"), ("bia", "repeated_requests.py"):
            shutil.copy(
                f"{ROOT}/course/tests/exercises/mutual-exclusion/{file}", f"{folder}/submissions/{name}.py"
            )
        Path(folder, "points.txt").write_text(
            "algorithm ricart-agrawala\ndefault 10\n*.economy 2\nfifo.economy 2\n"
        )
        options = "--points", "points.txt", "--solution", "none", "--seed", "7"
        done = lab_in(folder, "grade", "mutual-exclusion", "submissions", *options)
        assert done.returncode == 0, done
        rows = grades_in(f"{folder}/grades", "points", "most", "fifo.economy")
        assert rows == [("14", "14", "holds"), ("8.5", "14", "violated")], rows


# No sanitizer: short programs are linked with the libraries of the plain build.
@for_each_release(["2821ba57", "f46ca590"])
def long_a_class_of_short_programs_keeps_its_grades(commit):
    with saved(".", commit) as folder:
        done = lab_in(folder, *"grade parte3 class --short --level catch-up --out grades".split())
        assert done.returncode == 0, done
        assert grades_in(f"{folder}/grades", "name", "points") == [("ana", "1"), ("beto", "0")]


if __name__ == "__main__":
    main(sys.modules[__name__])
