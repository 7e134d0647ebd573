#!/usr/bin/python3
"""The rule for the default points: a program gets those of each level that it passes, with all that it needs.

test_ladders.py checks the points of the built-in exercises."""

import json
import re
import sys
from pathlib import Path

from files import read, write
from grading import column, commit, need_sandbox, table
from node_solutions import lab_in, mistakes
from ordem import scratch_folder
from released import unpack
from tap import main

MUTEX = "mutual-exclusion"

SETTINGS = """
title      Echo | Eco
guarantee  echoed progress: each request is echoed | cada pedido tem seu eco
output     echo
check      check.py
work       1
nodes      2
steps      5
"""

CHECKER = """
from checker import serve

def check(run):
    if run.ended and len(run.outputs()) < len(run.requests()):
        yield "echoed", "a request has no echo"

serve(check)
"""

# It counts to a thousand before it echoes a request other than "a".
COUNTER = """
from ordem import Node

class Counter(Node):
    def on_request(self, body):
        if body["type"] == "a":
            {for_a}
        else:
            self.on_message(self.id, dict(type="count", left=1000))

    def on_message(self, sender, body):
        if body["left"] == 0:
            self.output(dict(type="echo"))
        else:
            self.send(self.others[0], dict(type="count", left=body["left"] - 1))
"""

# It passes exactly the levels whose requests it knows.
ECHO = """
from ordem import Node

class Echo(Node):
    def on_request(self, body):
        if body["type"] in {known!r}:
            self.output({{"type": "echo"}})
"""

LADDER = {
    "a gentle": "points 10",
    "b gentle": "points 20\nneeds a",
    "c gentle": "points 30\nneeds b",
    "d gentle": "points 15",
    "e": "points 25",
}
NO_LADDER = dict.fromkeys("abc", "")


def write_exercise(folder: str, levels: dict[str, str]) -> str:
    """The client of each level sends only the request that has the level's name."""
    blocks = [
        f"level {head}: a level | um nível\nclient 1 at node1: {head[0]}\n{lines}\n"
        for head, lines in levels.items()
    ]
    write(folder, "echo/exercise.txt", SETTINGS + "".join(blocks))
    write(folder, "echo/check.py", CHECKER)
    return f"{folder}/echo"


def try_echo(folder: str, known: str, *options: str) -> tuple[int, str, str]:
    return lab_in(folder, "try", "./echo", write(folder, "echo.py", ECHO.format(known=known)), *options)


def points_of(folder: str, known: str, *options: str) -> int:
    status, out, err = try_echo(folder, known, "--json", *options)
    assert status in (0, 1), out + err
    return json.loads(out)["points"]["earned"]


def test_a_level_earns_its_points_only_with_those_that_it_needs():
    with scratch_folder() as folder:
        write_exercise(folder, LADDER)
        expected = {"abcde": 100, "abce": 60, "acde": 25, "bcde": 15}
        assert {known: points_of(folder, known) for known in expected} == expected
        assert points_of(folder, "acde", "--all") == 25
        assert points_of(folder, "abc", "--up-to", "c") == 100
        assert points_of(folder, "ab", "--up-to", "c") == 30

        _, out, _ = try_echo(folder, "acde")
        assert re.search(r"· c +0/30 .*\(needs b\)", out), out
        assert out.endswith("Points: 25 of 100. The next level to pass is b.\n"), out


def test_levels_without_points_get_equal_shares_and_need_those_before():
    with scratch_folder() as folder:
        exercise = write_exercise(folder, NO_LADDER | {"d challenge": ""})
        write(exercise, "baselines/draft.py", "does not compile")
        expected = {"abc": 100, "abd": 66, "ac": 33, "bc": 0}
        assert {known: points_of(folder, known, "--all") for known in expected} == expected


def test_a_wrong_ladder_is_refused_with_its_cause():
    with scratch_folder() as folder:
        for levels, cause in (
            ({"a": "points 10", "b": "points 20"}, "add up to 30"),
            ({"a": "points 100", "b": ""}, "the last required level, b, needs points"),
            ({"a": "points 50\nneeds b", "b": "points 50"}, "b is no earlier level"),
            ({"a": "", "b": "needs a"}, "no level has a points line"),
            ({"a": "points 50", "b challenge": "points 50"}, "no challenge"),
            ({"a": "", "b": "like a"}, "like must be the first line"),
        ):
            write_exercise(folder, levels)
            status, out, err = try_echo(folder, "ab")
            assert status == 2 and cause in " ".join(err.split()), out + err


def long_a_cheat_with_many_points_gets_a_warning():
    with scratch_folder() as folder:
        write_exercise(folder, LADDER)
        write(folder, "little.py", ECHO.format(known="a"))
        write(folder, "much.py", ECHO.format(known="ab"))
        claims = write(folder, "list.txt", "cheat: little.py\ncheat: much.py\n")
        status, out, err = lab_in(folder, "try", "./echo", "--solutions", claims)
        assert status == 0 and out.count("too much for a cheat") == 1, out + err
        assert "much.py (points: 30)\n    That is too much" in out, out


def long_gentle_levels_do_not_depend_on_the_seed():
    (mistake,) = (each for each in mistakes(MUTEX) if each.name == "no-tie-break")
    with scratch_folder() as folder:
        file = mistake.write(folder)
        results = []
        for seed in "1", "9":
            levels = json.loads(lab_in(folder, "try", MUTEX, file, "--json", "--seed", seed)[1])["levels"]
            results.append({key: level for key, level in levels.items() if level["gentle"]})
        assert results[0] == results[1] and results[0]["again"]["runs"] > 0, results


# ---- one table, one scale ----


def grade(folder: str, *arguments: str) -> tuple[int, str]:
    status, out, err = lab_in(folder, "grade", *arguments, TZ="UTC")
    return status, " ".join((out + err).split())


def points_in(folder: str, grades: str = "grades") -> dict[str, str]:
    return column(table(folder, f"{grades}/grades.csv"), "points")


def check_refusal(folder: str, cause: str, *arguments: str) -> None:
    def results() -> dict[Path, bytes]:
        """A refusal, too, hides an old folder's results from Git."""
        paths = set(Path(folder, "grades").rglob("*")) - {Path(folder, "grades/.gitignore")}
        return {path: path.read_bytes() for path in paths if path.is_file()}

    before = results()
    status, text = grade(folder, *arguments)
    assert status == 2 and f"no grade was changed. {cause}" in text, text
    assert results() == before


def long_grading_one_student_of_version_1_3_grades_the_class_again():
    need_sandbox()
    with scratch_folder() as folder:
        unpack("grading", folder, "40c9d556")
        old_table = read(folder, "grades/grades.csv")
        Path(folder, "submissions").rename(f"{folder}/elsewhere")
        status, text = grade(folder, MUTEX, "elsewhere/carla")
        assert status == 2 and "no grade was changed" in text, text
        assert read(folder, "grades/grades.csv") == old_table

        Path(folder, "elsewhere").rename(f"{folder}/submissions")
        status, text = grade(folder, MUTEX, "submissions/carla")
        assert status == 0 and "all students are graded again" in text, text
        assert read(folder, "grades/earlier/1/grades.csv") == old_table
        assert points_in(folder, "grades/earlier/1") == {
            "ana": "100",
            "bruno": "55",
            "carla": "0",
            "davi": "0",
        }
        assert points_in(folder) == {"ana": "100", "bruno": "70", "carla": "10", "davi": "0"}, text
        assert table(folder, "grades/grades.csv")["bruno"]["late"] == "no", "only his file's date was late"
        assert "do not count as late: ana, bruno, carla." in text, text

        status, text = grade(folder, MUTEX, "submissions/carla")
        assert (
            status == 0 and "graded again" not in text and not Path(folder, "grades/earlier/2").exists()
        ), text


def long_other_points_of_an_exercise_renew_the_table():
    need_sandbox()
    with scratch_folder() as folder:
        write_exercise(folder, NO_LADDER)
        for name, known in ("ana", "a"), ("bia", "ab"), ("caio", ""):
            write(folder, f"class/{name}.py", ECHO.format(known=known))
        assert grade(folder, "./echo", "class")[0] == 0
        assert grade(folder, "./echo", write(folder, "resent/caio.py", ECHO.format(known="abc")))[0] == 0
        assert points_in(folder) == {"ana": "33", "bia": "66", "caio": "100"}

        write_exercise(folder, {"a": "points 10", "b": "points 20", "c": "points 70"})
        check_refusal(folder, "bia: the points would fall from 66 to 30", "./echo", "class/ana.py")
        write_exercise(folder, {"a": "points 10", "b": "points 70", "c": "points 20"})
        check_refusal(folder, "caio: the class's folder has other code", "./echo", "class/ana.py")

        Path(folder, "resent/caio.py").replace(f"{folder}/class/caio.py")
        status, text = grade(folder, "./echo", "class/ana.py")
        assert status == 0 and points_in(folder) == {"ana": "10", "bia": "80", "caio": "100"}, text
        assert points_in(folder, "grades/earlier/1")["ana"] == "33"


def long_a_table_of_single_students_is_not_given_up_for_one():
    need_sandbox()
    with scratch_folder() as folder:
        write_exercise(folder, NO_LADDER)
        for name in "ana", "bia":
            write(folder, f"{name}.py", ECHO.format(known="a"))
        assert grade(folder, "./echo", "ana.py")[0] == 0
        write_exercise(folder, {"a": "points 10", "b": "points 20", "c": "points 70"})
        check_refusal(folder, "ana has points of another scale", "./echo", "bia.py")
        assert grade(folder, "./echo", "ana.py")[0] == 0 and points_in(folder) == {"ana": "10"}


def long_a_renewal_keeps_the_grade_of_a_moved_submission_and_an_extension():
    need_sandbox()
    with scratch_folder() as folder:
        unpack("grading", folder, "40c9d556")
        Path(folder, "submissions/ana").rename(f"{folder}/ana")
        check_refusal(folder, "ana: the submission is no longer in submissions", MUTEX, "submissions/carla")

        Path(folder, "ana").rename(f"{folder}/submissions/ana")
        commit(f"{folder}/submissions/bruno", "2026-12-02")  # after the class's deadline
        extended = read(folder, "grades/grades.csv").replace("tried,yes", "tried,no")  # as by a later --due
        write(folder, "grades/grades.csv", extended)
        status, text = grade(folder, MUTEX, "submissions/carla")
        assert status == 0 and table(folder, "grades/grades.csv")["bruno"]["late"] == "no", text
        assert "do not count as late: ana, carla." in text, text


def long_a_level_that_waits_too_long_costs_only_its_own_points():
    need_sandbox()
    with scratch_folder() as folder:
        write_exercise(folder, {"a gentle": "points 10", "b": "points 20", "c": "points 70"})
        write(folder, "class/ana.py", COUNTER.format(for_a="pass"))
        write(folder, "class/bia.py", ECHO.format(known="b"))
        write(folder, "class/caio.py", COUNTER.format(for_a='self.output({"type": "echo"})'))
        status, text = grade(folder, "./echo", "class")
        assert status == 0 and points_in(folder) == {"ana": "0", "bia": "20", "caio": "10"}, text
        ana = table(folder, "grades/grades.csv")["ana"]
        assert (ana["levels.a"], ana["levels.b"]) == ("violated", "unknown"), ana
        assert "the nodes wait for too many steps" in read(folder, "grades/pages/ana/index.html")

        write(folder, "points.txt", "b.echoed 2\n")
        status, text = grade(folder, "./echo", "class", "--points", "points.txt")
        assert status == 0 and points_in(folder) == {"ana": "0", "bia": "2", "caio": "0"}, text


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
