#!/usr/bin/python3
"""`lab handout` for exercises: a student solves it with few tools, and each service returns the points."""

import glob
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile
import urllib.parse
import zipfile

from files import read, write
from node_solutions import EXERCISES
from ordem import BUILD, ROOT, lab
from tap import main
from test_grade_nodes import (
    ALL_POINTS,
    BOTH_ENTER,
    JAVA,
    JAVASCRIPT,
    PYTHON,
    grade,
    grades_in,
    need_languages,
    quick_exercise,
)
from test_handout import OWN_BUILD, borrow_build, gradescope, shell, unpack


def hand_out(folder, task, *options, **environment):
    options = "--out", f"{folder}/handout", "--seed", "987654321", *options
    status, text, err = lab("handout", task, *options, **environment)
    assert status == 0 and "the exercise has no page" not in text, text + err
    name = os.path.basename(task)
    unpack(f"{folder}/handout/{name}.zip", f"{folder}/student")
    student = f"{folder}/student/{name}"

    for page in glob.glob("*.md", root_dir=student) + glob.glob("docs/*.md", root_dir=student):
        text = read(student, page)
        links = re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", text)
        assert all(os.path.exists(f"{student}/{os.path.dirname(page)}/{link}") for link in links), (
            page,
            links,
        )
        assert not re.search("build/lab (try|run)|@[A-Za-z]+@", text), page
    for page in glob.glob("START.html", root_dir=student):
        assert "@" not in read(student, page)
        for page in [page, *glob.glob("docs/*.html", root_dir=student)]:
            check_html(pathlib.Path(student, page))
    return student


def check_html(page: pathlib.Path) -> None:
    """A browser shows no Markdown: neither in this page, nor after a click on one of its links."""
    text = page.read_text()
    for path, anchor in re.findall(r'href="([^"#:]*)(?:#([^"]*))?"', text):
        target = page.parent / path if path else page
        assert target.exists() and not re.fullmatch(r"(docs/)?[\w.-]+\.md", path), (page, path)
        if anchor and not path:
            assert f'id="{urllib.parse.unquote(anchor)}"' in text, (page, anchor)
    prose = re.sub(r"(?s)<(pre|code|style)>.*?</\1>", "", text)
    assert not re.search(r"(?m)`|\*\*|\]\(|^#|^\|", prose), (page, prose)


def borrow_engine(folder):
    """Links the lab of a handout from this tree's libraries, which is faster than its own first build."""
    libraries = f"{BUILD}/libcourse.a {BUILD}/liblab.a {BUILD}/libcore.a -lm"
    shell(ROOT, f"cc -I. -o {folder}/engine course/engine/handout_main.c {libraries}")
    return f"{folder}/engine"


def contents_of(folder):
    return {path.read_bytes() for path in pathlib.Path(folder).rglob("*") if path.is_file()}


def long_a_teachers_exercise_is_handed_out_solved_and_graded():
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder)
        write(exercise, "answer.py", PYTHON)
        write(exercise, "solutions.txt", "right: answer.py\n")
        student = hand_out(folder, exercise)
        unpack(f"{folder}/handout/vpl/server.zip", folder)
        unpack(f"{folder}/handout/gradescope.zip", f"{folder}/autograder/source")
        classroom, server = f"{folder}/handout/classroom", f"{folder}/ordem-printer"
        solution = b"(self.asked_at, self.id)"
        assert solution in PYTHON.encode()
        for public in student, classroom, server:
            for text in contents_of(public):
                assert solution not in text and b"987654321" not in text, public

        top = set(glob.glob("*", root_dir=student)) - {"printer.html", "lab.exe"}  # if they are built
        files = {"mutex.py", "mutex.c", "mutex.js", "node_modules", "src", "pom.xml"}
        assert top == {"START.html", "docs", "lab", "Dockerfile"} | files, top
        settings = json.loads(read(student, ".vscode/settings.json"))
        assert "class Node" in read(student, settings["python.analysis.extraPaths"][0] + "/ordem.py")
        json.loads(read(student, ".devcontainer/devcontainer.json"))
        shell(student, f"javac -Werror -Xlint:all -d {folder}/classes -sourcepath src src/Mutex.java")

        # The student tries the skeleton, a wrong solution in Python, and a right one in Java.
        assert "waits forever" in shell(student, "! sh lab try mutex.py")
        write(student, "mutex.py", BOTH_ENTER)
        text = shell(student, "chmod +x lab; ! ./lab try mutex.py", LC_ALL="pt_BR.UTF-8")
        (again,) = re.findall(r"\./lab try mutex.py.*--again.*", text)
        assert "seção crítica" in text and "✗" in shell(student, f"! {again}"), text

        shutil.copy(f"{exercise}/skeleton/mutex.py", student)
        write(student, "src/Mutex.java", JAVA.replace("RicartAgrawala", "Mutex"))
        shell(student, "./lab try Mutex.java")

        # The student returns the whole folder through Moodle.
        os.makedirs(f"{folder}/class/Ana_7_assignsubmission_file")
        shutil.make_archive(f"{folder}/class/Ana_7_assignsubmission_file/tp", "zip", f"{folder}/student")
        status, text, rows = grade(
            folder, exercise, f"{folder}/class", "--points", f"{folder}/handout/points.txt"
        )
        assert status == 0 and (rows["Ana"]["points"], rows["Ana"]["language"]) == (ALL_POINTS, "java"), text

        # Gradescope, VPL and GitHub Classroom grade single files.
        for tree in classroom, server, f"{folder}/autograder/source":
            borrow_build(tree)
        assert gradescope(folder, "mutex.py", PYTHON)["score"] == 100

        write(folder, "jail/mutex.py", BOTH_ENTER)
        write(folder, "jail/vpl_environment.sh", "export VPL_GRADEMAX=10\n")
        text = shell(
            f"{folder}/jail", "bash ../handout/vpl/vpl_evaluate.sh; ./vpl_execution", ORDEM_HOME=server
        )
        assert text.endswith("\nGrade :=>> 7\n"), text

        write(classroom, "mutex.py", BOTH_ENTER)
        assert "Violated: at most one client" in shell(classroom, "! bash .ordem/autograde . 1 feedback.txt")


# Tier: edit
def test_a_handout_has_the_skeleton_and_the_task():
    with tempfile.TemporaryDirectory() as folder:
        student = hand_out(folder, "lamport-clock", "--language", "python", "--solution", "none")
        (skeleton,) = glob.glob("*.py", root_dir=student)
        assert read(student, skeleton) == read(ROOT, f"exercises/lamport-clock/skeleton/{skeleton}")
        assert f"./lab try {skeleton}" in read(f"{student}/docs", "TASK.md")


def long_no_handout_has_a_solution_or_another_language():
    solutions = contents_of(f"{ROOT}/course/tests/exercises") | contents_of(f"{ROOT}/course/scenes/programs")
    for exercise in EXERCISES:
        with tempfile.TemporaryDirectory() as folder:
            student = hand_out(folder, exercise, "--language", "java", "--solution", "none")
            assert not solutions & contents_of(f"{folder}/handout"), exercise
            assert not glob.glob("*.py", root_dir=student) and "| Python" not in read(
                f"{student}/docs", "README.md"
            )
            assert re.search(r"\./lab try \w+\.java\n", read(f"{student}/docs", "TASK.md")), exercise
            assert (
                len(read(f"{student}/docs", "TASK.pt-BR.md")) > 1000
                and len(read(f"{student}/docs", "NODE.md")) > 1000
            )


def long_a_handout_may_have_only_the_first_levels():
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder, 10)
        lamport = write(
            folder, "class/ana.py", read(ROOT, "course/tests/exercises/mutual-exclusion/lamport_queue.py")
        )
        student = hand_out(folder, exercise, "--up-to", "fifo", "--solution", "none")
        assert "levels up to `fifo`" in read(f"{student}/docs", "README.md")
        text = shell(student, f"sh lab try {lamport} --all", ORDEM_ENGINE=borrow_engine(folder))
        assert "Points: 100 of 100" in text and "reorders" not in text, text

        status, text, rows = grade(
            folder, exercise, f"{folder}/class", "--points", f"{folder}/handout/points.txt"
        )
        assert (
            status == 0 and rows["ana"]["points"] == ALL_POINTS and "reorders.entry" not in rows["ana"]
        ), text
        status, text, rows = grade(folder, exercise, lamport)
        assert rows["ana"]["points"] == ALL_POINTS and "reorders" not in text, "the class keeps its levels"

        status, text, _ = grade(folder, "parte2", lamport, "--up-to", "fifo", "--out", f"{folder}/rule")
        assert status == 2 and "a rule has no levels" in text, text


def long_a_handout_may_demand_an_algorithm():
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder, 10)
        write(folder, "class/ana.py", PYTHON)
        bia = write(
            folder, "class/bia.py", read(ROOT, "course/tests/exercises/mutual-exclusion/coordinator.py")
        )
        student = hand_out(folder, exercise, "--algorithm", "ricart-agrawala", "--solution", "none")
        assert "the algorithm `ricart-agrawala`" in read(f"{student}/docs", "README.md")
        assert 'TASK.html">the task<' in read(student, "START.html")
        assert "<td><code>tie</code></td>" in read(f"{student}/docs", "TASK.html")
        assert "C (Linux, WSL or Docker)" in read(student, "START.html")
        text = shell(student, f"! sh lab try {bia}", ORDEM_ENGINE=borrow_engine(folder))
        assert "✗ asks-all" in text, text

        status, text, rows = grade(
            folder, exercise, f"{folder}/class", "--points", f"{folder}/handout/points.txt"
        )
        assert status == 0 and rows["ana"]["points"] == ALL_POINTS and float(rows["bia"]["points"]) == 0, text
        status, text, rows = grade(folder, exercise, bia)
        assert float(rows["bia"]["points"]) == 0 and "another scale" not in text, "the class keeps it"
        status, text, _ = grade(folder, exercise, bia, "--algorithm", "coordinator")
        assert status == 2 and "not graded with the algorithm coordinator" in text, text


def long_a_class_is_graded_by_the_terms_of_its_handout():
    def run(*arguments: str) -> tuple[int, str]:
        status, out, err = lab(*arguments, "--solution", "none", cwd=folder)
        return status, " ".join((out + err).split())

    def points() -> float:
        return float(grades_in(folder)["bia"]["points"])

    with tempfile.TemporaryDirectory() as folder:
        quick_exercise(folder, 2)
        write(
            folder, "submissions/bia.py", read(ROOT, "course/tests/exercises/mutual-exclusion/coordinator.py")
        )
        grading = "grade", "./printer", "submissions", "--out", "out"
        status, text = run(*grading)
        assert status == 0 and "any algorithm is accepted" in text and points() == 100, text

        status, text = run("handout", "./printer", "--algorithm", "ricart-agrawala")
        assert "lab grade ./printer submissions --points handout-printer/points.txt" in text, text
        status, text = run(*grading)
        assert status == 0 and "handout-printer/points.txt: algorithm ricart-agrawala" in text, text
        assert points() == 0

        status, text = run(*grading, "--algorithm", "coordinator")
        assert status == 0 and "Your options replace the terms" in text and points() == 100, text

        assert run("handout", "./printer", "--up-to", "fifo", "--out", "short")[0] == 0
        status, text = run(*grading)
        assert (
            status == 2 and "--points handout-printer/points.txt or --points short/points.txt" in text
        ), text

        os.rename(f"{folder}/handout-printer", f"{folder}/submissions/caio")
        status, text = run(*grading)
        assert "short/points.txt: up-to fifo" in text and "ricart" not in text, text


def long_a_teacher_who_reads_portuguese_hands_out_portuguese_comments():
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder)
        own = "# Print.\r\n# Your code. Or mine.\r\n# No translation"
        write(exercise, "skeleton/mutex.py", read(exercise, "skeleton/mutex.py") + own)
        write(exercise, "comments.txt", "Print. | Imprima.\r\nMutual exclusion. | Impressora.\r\n")
        student = hand_out(folder, exercise, "--solution", "none", LC_ALL="pt_BR.UTF-8")
        for file in "mutex.py", "mutex.js", "mutex.c", "src/Mutex.java":
            code = read(student, file)
            assert "Impressora." in code and "Seu código." in code and "Runs after" not in code, code
        assert read(student, "mutex.py").endswith(
            'ms)."""\n# Imprima.\n# Your code. Or mine.\n# No translation'
        )

        # The translated skeletons still count as unchanged, so they do not hide the student's file.
        write(student, "mutex.js", JAVASCRIPT)
        shutil.make_archive(f"{folder}/class/ana", "zip", student)
        status, text, rows = grade(folder, exercise, f"{folder}/class", "--solution", "none")
        assert status == 0 and rows["ana"]["points"] == ALL_POINTS, text


def test_an_exercise_without_a_page_gets_a_warning():
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder)
        for page in glob.glob(f"{exercise}/README*"):
            os.remove(page)
        status, text, err = lab("handout", exercise, "--out", f"{folder}/handout", "--language", "python")
        assert status == 0 and "the exercise has no page" in text, text + err


def long_the_older_task_of_the_same_name_is_still_handed_out():
    with tempfile.TemporaryDirectory() as folder:
        student = hand_out(folder, "causal-order", "--interface", "rule")
        assert '#include "order.h"' in read(student, "order.c") and "ordem.run" in read(student, "order.py")
        status, _, err = lab("handout", "parte2", "--language", "javascript", "--out", f"{folder}/other")
        assert status == 2 and "cannot be solved in JavaScript" in err, err


def long_the_grader_of_an_exercise_builds_from_its_own_sources():
    with tempfile.TemporaryDirectory() as folder:
        hand_out(folder, quick_exercise(folder), "--language", "python")
        unpack(f"{folder}/handout/gradescope.zip", f"{folder}/autograder/source")
        shell(folder, "make -C autograder/source/.ordem -f autograde.mk build/grader", **OWN_BUILD)
        assert gradescope(folder, "mutex.py", PYTHON)["score"] == 100


def test_a_teachers_page_becomes_html_with_nested_lists_anchors_and_links():
    page = (
        "# Crashes, and `time` & more\n\n- one\n  - inner\n\n"
        "<!-- a note -->A List<String>, `<!-- code -->`, and [the guide](../../course/docs/node.md#events).\n"
    )
    with tempfile.TemporaryDirectory() as folder:
        exercise = shutil.copytree(f"{ROOT}/exercises/lamport-clock", f"{folder}/stamps")
        write(exercise, "README.md", page)
        options = "--solution", "none", "--language", "python", "--out", f"{folder}/out"
        status, out, errors = lab("handout", exercise, *options)
        assert status == 0, out + errors
        html = (
            zipfile.Path(f"{folder}/out/stamps.zip")
            .joinpath("stamps", "docs", "TASK.html")
            .read_text("utf-8")
        )

    assert '<h1 id="crashes-and-time--more">' in html and re.search(r"<li>one\s*<ul>\s*<li>inner", html), html
    assert "<p>A List&lt;String&gt;, <code>&lt;!-- code --&gt;</code>" in html, html
    assert 'href="NODE.html#events"' in html, html


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
