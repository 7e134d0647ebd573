#!/usr/bin/python3
"""`lab grade` helps to tell whose work a submission is: copies, sources for other tools, an oral defence."""

import glob
import html
import os
import re
import sys
import tempfile

from browser import visit
from files import read, write
from grading import column, need_sandbox
from ordem import ROOT
from tap import main
from test_grade_nodes import (
    JAVA,
    JAVASCRIPT,
    PYTHON,
    SOLUTIONS,
    C,
    changed,
    grade,
    need_languages,
    quick_exercise,
    skeletons,
)


def renamed(code: str, **names: str) -> str:
    for old, new in names.items():
        code, count = re.subn(rf"\b{old}\b", new, code)
        assert count > 0, old
    return code


def questions_of(folder: str, name: str) -> list[tuple[str, str]]:
    """The visible part and the folded answer of each question."""
    page = read(folder, f"out/defence/{name}.html")
    return re.findall(r"<h2>Question \d: (.*?)<details>(.*?)</details>", page, re.S)


def long_a_copy_with_other_names_is_marked_and_a_similar_program_is_not() -> None:
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder, work=1)
        write(exercise, "solutions.txt", "right: known.py\n")
        write(exercise, "known.py", PYTHON)
        write(exercise, "solutions-coordinator.txt", "right: other.py\n")
        write(exercise, "other.py", read(SOLUTIONS, "coordinator.py"))
        own = changed(PYTHON, "self.missing -= 1", "self.missing = self.missing - 1")
        copy = renamed(own, clock="relogio", asked_at="t0", sender="de", reply="ok").replace('"', "'")
        programs = {
            "ana": own,
            "bruno": "# my own work\n" + copy.replace("    ", "\t"),
            "carla": changed(own, "(self.asked_at, self.id) <", "(self.clock, self.id) <"),
            "davi": changed(own, "max(", "min("),
            "eva": renamed(PYTHON, deferred="fila"),
            "fabio": skeletons()["mutex.py"],
            "gil": skeletons()["mutex.py"],
            "hugo": read(exercise, "other.py"),
        }
        for name, code in programs.items():
            write(folder, f"class/{name}.py", code)
        status, text, rows = grade(folder, exercise, f"{folder}/class", "--up-to", "keeps-out")
        assert status == 0 and "eva: known.py" in text, text
        unmarked = dict.fromkeys(programs, "")
        assert column(rows, "same_as") == unmarked | {"bruno": "ana"}, rows
        assert column(rows, "same_as_solution") == unmarked | {"eva": "known.py", "hugo": "other.py"}, rows
        assert "the same by chance" in read(folder, "out/index.html")

        assert {name: read(folder, f"out/sources/python/{name}/mutex.py") for name in programs} == programs
        assert read(folder, "out/sources/skeleton/python/mutex.py") == programs["fabio"]
        assert not os.path.exists(f"{folder}/out/defence/fabio.html"), "the skeleton does nothing"

        # A new submission replaces the mark, the sources and the questions.
        status, text, rows = grade(folder, exercise, write(folder, "mail/bruno.c", C[: C.index("{") + 1]))
        assert rows["bruno"]["same_as"] == "" and not os.path.exists(
            f"{folder}/out/sources/python/bruno"
        ), text
        assert not os.path.exists(f"{folder}/out/defence/bruno.html") and questions_of(folder, "ana")


def test_the_tutorials_solution_is_marked_and_a_syntax_error_does_not_compile() -> None:
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        for student, page in ("ana", "tutorial.md"), ("bia", "tutorial.pt-BR.md"):
            attempts = re.findall(r"(?ms)^```python\n(.*?)^```", read(ROOT, f"course/docs/{page}"))
            write(folder, f"class/{student}.py", attempts[-1])
        write(folder, "class/caio.py", changed(PYTHON, "def on_start(self):", "def on_start(self)"))
        write(folder, "class/davi.js", changed(JAVASCRIPT, "extends Node {", "extends Node { ("))
        write(folder, "class/eva.py", PYTHON + "1 / 0\n")
        write(folder, "class/fabio.js", JAVASCRIPT + 'JSON.parse("{");\n')
        options = "--up-to", "alone", "--solution", "none"
        _, text, rows = grade(folder, "mutual-exclusion", f"{folder}/class", *options)

        marked = {
            name for name, file in column(rows, "same_as_solution").items() if file.startswith("tutorial")
        }
        assert marked == {"ana", "bia"}, text
        states = [rows[name]["state"] for name in ("caio", "davi", "eva", "fabio")]
        assert states == ["no_program", "no_program", "stopped", "stopped"], text


def long_the_pages_of_a_class_fit_a_phone() -> None:
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.py", PYTHON)
        write(folder, "class/bia.py", changed(PYTHON, "self.deferred.clear()", "pass"))
        status, text, _ = grade(folder, quick_exercise(folder, work=1), f"{folder}/class")
        assert status == 0, text

        for page in "index", "pages/bia/index", "defence/bia":
            browser = visit(f"file://{folder}/out/{page}.html", 360, 740)
            assert browser.run("return document.documentElement.scrollWidth") == 360, page
            browser.picture(f"grades-{page.split('/')[0]}")


def long_the_order_of_functions_and_idle_functions_hide_no_copy() -> None:
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        head, start, request, message = re.split(r"(?m)^(?=    def )", PYTHON)
        unused = (
            "    def show(self):\n        return self.text()\n\n    def text(self):\n        return self.id\n"
        )
        empty = '    def on_timer(self, name):\n        """Nothing yet."""\n\n'
        dispatches = PYTHON + "\n    def on_timer(self, name):\n        getattr(self, name)()\n\n"
        programs = {
            "ana_luz.py": PYTHON,
            "bia.py": head + message + "\n" + empty + request + unused + start,
            "caio.py": dispatches + "    def tick(self):\n        self.clock += 1\n",
            "davi.py": dispatches + "    def tick(self):\n        self.clock -= 1\n",
            "eva.c": C,
            "fabio.c": C
            + "\nint twice(int n)\n{\n    return 2 * n;\n}\nvoid on_timer(const char *n) { (void)n; }",
            "gil.java": JAVA,
            "hugo.java": JAVA.rstrip()[:-1] + "@Override\npublic void onTimer(String name) {}\n}\n",
        }
        for file, code in programs.items():
            write(folder, f"class/{file}", code)
        times = "Name,Last modified (submission)\nAna Luz,2000-12-01 10:00\nBia,2001-01-02 10:00\n"
        listed = write(folder, "class.csv", times + "Caio,\nDavi,\nEva,\nFabio,\nGil,\nHugo,\n")
        options = "--up-to", "alone", "--students", listed, "--due", "2001-01-01 00:00"
        status, text, rows = grade(folder, quick_exercise(folder, work=1), f"{folder}/class", *options)
        marks = {name: first for name, first in column(rows, "same_as").items() if first}
        assert status == 0 and marks == {"bia": "ana_luz", "fabio": "eva", "hugo": "gil"}, (text, marks)
        page = read(folder, "out/index.html")
        assert ">Ana Luz</a>" in page and "(the same code as Ana Luz)" in page, page
        assert "does not find a copy with one changed" in page and "<td>late</td>" in page, page


def long_the_questions_reach_the_mistake_or_a_comparison_and_show_its_values() -> None:
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        comparison = '(self.asked_at, self.id) < (body["time"], sender)'
        wrong = {
            "tie": (comparison, 'self.asked_at < body["time"]'),
            "deadlock": (comparison, 'self.asked_at <= body["time"]'),
            "stale": ("self.deferred.clear()", "pass  # not cleared"),
        }
        for name, (old, new) in wrong.items():
            write(folder, f"class/{name}.py", changed(PYTHON, old, new))
        write(folder, "class/right.py", PYTHON)
        status, text, _ = grade(folder, quick_exercise(folder, work=1), f"{folder}/class")
        assert status == 0, text

        for name, (_, new) in wrong.items():
            run, answer = questions_of(folder, name)[0]
            marked = html.unescape(" ".join(re.findall(r"<mark>(.*?)</mark>", answer)))
            assert "ends in a failure" in run and "The failure: " in run and new in marked, (name, answer)
        for run, answer in questions_of(folder, "right"):
            assert "failure" not in run and "gets request" in run.split('class="asked"')[1], run
            assert "If the message were request time=" in answer, answer
            assert re.search(r"self.asked_at = \d.*body\[.time.\] = \d", html.unescape(answer)), answer


NO_CLOCK = """from ordem import Node


class Mutex(Node):
    def on_start(self):
        self.inside = False
        self.later = []

    def on_request(self, body):
        if body["type"] == "acquire":
            self.missing = len(self.others)
            for other in self.others:
                self.send(other, {"type": "ask"})
        else:
            self.inside = False
            while self.later:
                self.send(self.later.pop(), {"type": "ok"})

    def on_message(self, sender, body):
        if body["type"] == "ok":
            self.missing -= 1
            if self.missing == 0:
                self.inside = True
                self.output({"type": "enter"})
        elif self.inside:
            self.later.append(sender)
        else:
            self.send(sender, {"type": "ok"})
"""


def test_a_failing_run_is_shown_whole_and_the_question_is_about_a_choice() -> None:
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/no_clock.py", NO_CLOCK)
        write(folder, "class/no_choice.py", changed(NO_CLOCK, "elif self.inside:", "elif False:"))
        status, text, _ = grade(folder, quick_exercise(folder, work=1), f"{folder}/class", "--up-to", "tie")
        assert status == 0, text

        run, _ = questions_of(folder, "no_clock")[0]
        node = re.match(r"why does (node\d) act like this", run)[1]
        before, after = run.split('class="asked"')
        assert "gets ask" in after.split("<tr")[0] and "sends ok" in after.split("<tr")[0], run
        assert f"{node}</td><td><span>is asked: acquire" in before, run
        assert run.count("⇒ enter") >= 2 and "⇒ enter" in after, run

        run, answer = questions_of(folder, "no_choice")[0]
        assert run.startswith("in which step") and 'class="asked"' not in run, run
        assert run.count("⇒ enter") == 2 and "cannot tell" in answer, (run, answer)


def test_the_results_name_the_student_the_empty_file_and_the_algorithm() -> None:
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/fabio_reis.py", PYTHON)
        write(folder, "class/gil.py", "")
        listed = write(folder, "class.txt", "Fábio Reis\nGil\n")
        options = "--up-to", "alone", "--algorithm", "ricart-agrawala", "--students", listed
        status, text, rows = grade(folder, quick_exercise(folder, work=1), f"{folder}/class", *options)
        assert status == 0 and column(rows, "state") == {"fabio_reis": "tried", "gil": "stopped"}, text

        for file in "pages/fabio_reis/index.html", "defence/fabio_reis.html", "moodle.csv":
            content = read(folder, f"out/{file}")
            assert "Fábio Reis" in content and not re.search(r"fabio_reis(?!\.py)", content), content
        table = read(folder, "out/index.html")
        for content in text, table, read(folder, "out/pages/gil/feedback.txt"):
            assert "contains no code" in content and "fails while running" not in content, content
        assert all("Demanded algorithm: ricart-agrawala" in each for each in (text, table)), text


def long_each_student_gets_two_questions_whose_answers_show_the_lines() -> None:
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        prints = changed(PYTHON, "self.missing -= 1", 'self.missing -= 1; print("SPOI" + "LER")  # <b>')
        programs = {"ana.py": prints, "bia.py": prints, "caio.java": JAVA, "davi.js": JAVASCRIPT, "eva.c": C}
        for file, code in programs.items():
            write(folder, f"class/{file}", code)
        status, text, rows = grade(
            folder, quick_exercise(folder, work=1), f"{folder}/class", "--up-to", "fifo"
        )
        assert status == 0, text

        runs = set()
        for name in rows:
            questions = questions_of(folder, name)
            assert len(questions) == 2 and f'href="defence/{name}.html"' in read(
                folder, "out/index.html"
            ), name
            assert "nothing" not in questions[0][1].split("</ul>")[0], "the node acts in the first question"
            runs.add(questions[0][0] + questions[1][0])
            for run, answer in questions:
                assert "<small>" not in run.split('class="asked"')[1] and "SPOILER" not in run + answer, run
                assert "<pre>" in answer and "<b>" not in answer, answer
                marked = html.unescape(" ".join(re.findall(r"<mark>(.*?)</mark>", answer)))
                actions = answer.split("</ul>")[0]
                assert ("<li>⇒ enter" in actions) == ("output(" in marked), (name, answer)
                assert ("<li>sends" in actions) == bool(re.search(r"send(_to)?\(", marked)), (name, answer)
        assert len(runs) == len(programs), "a copy gets other runs, too"
        for path in glob.glob(f"{folder}/out/pages/*/*"):
            assert not re.search("Question|defence", read(folder, path)), path


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
