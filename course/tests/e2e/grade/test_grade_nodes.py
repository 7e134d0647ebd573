#!/usr/bin/python3
"""`lab grade` for exercises: nodes in four languages, as students send them."""

import html
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from files import read, write
from grading import column, grades_in, need_sandbox, zipped
from ordem import ROOT, Skip, lab
from tap import main

SOLUTIONS = os.path.join(ROOT, "course/tests/exercises/mutual-exclusion")
PYTHON = read(SOLUTIONS, "ricart_agrawala.py")
JAVA = read(SOLUTIONS, "java/RicartAgrawala.java")
JAVASCRIPT = read(SOLUTIONS, "javascript/ricart_agrawala.js")
C = read(SOLUTIONS, "c/ricart_agrawala.c")
ALL_POINTS = "100"
SOME_POINTS = "some"


def changed(code, old, new):
    assert old in code, old
    return code.replace(old, new)


TIE = '(self.asked_at, self.id) < (body["time"], sender)'
BOTH_ENTER = changed(PYTHON, TIE, 'self.asked_at < body["time"]')
DEADLOCKS = changed(PYTHON, TIE, 'self.asked_at <= body["time"]')
SYNTAX_ERROR = changed(PYTHON, "def on_start(self):", "def on_start(self)")


def need_languages():
    need_sandbox()
    for program in "python3", "javac", "node":
        if not shutil.which(program, path="/usr/bin:/usr/local/bin"):
            raise Skip(f"no {program} below /usr")


def quick_exercise(folder, work=5):
    """A teacher's own copy of mutual exclusion, with a short search."""
    exercise = shutil.copytree(os.path.join(ROOT, "exercises/mutual-exclusion"), f"{folder}/printer")
    write(exercise, "exercise.txt", re.sub(r"(?m)^work .*", f"work {work}", read(exercise, "exercise.txt")))
    return exercise


def grade(folder, task, submissions, *options, **environment):
    status, text, err = lab(
        "grade", task, submissions, "--out", f"{folder}/out", "--seed", "7", *options, **environment
    )
    return status, text + err, grades_in(folder)


def rough(points):
    return SOME_POINTS if 10 < int(points) <= 90 else points


def skeletons():
    folder = os.path.join(ROOT, "exercises/mutual-exclusion/skeleton")
    return {
        ("src/" if name.endswith(".java") else "") + name: read(folder, name) for name in os.listdir(folder)
    }


def sample_class():
    """Returns for each student the files, the expected points, and the language."""
    packaged = "package br.tp;\nimport br.tp.util.*;\n" + changed(
        JAVA, "Math.max(clock, time) + 1", "Clocks.after(clock, time)"
    )
    maven = {
        "tp/pom.xml": "<project/>",
        "tp/src/main/java/br/tp/RicartAgrawala.java": packaged,
        "tp/src/main/java/br/tp/util/Clocks.java": "package br.tp.util;\n// relógio\npublic class Clocks {"
        " public static int after(int a, int b) { return Math.max(a, b) + 1; } }".encode("cp1252"),
        "tp/src/main/java/br/tp/Draft.java": "class Draft { does not compile",
        "tp/src/main/java/ordem/Node.java": "package ordem; public class Node { changed }",
        "tp/src/test/java/br/tp/MutexTest.java": "import org.junit.Test; class MutexTest extends Node {}",
        "tp/target/classes/br/tp/RicartAgrawala.class": b"\xca\xfe\xba\xbe\0\0",
    }
    modules = {
        "mutex.py": "from util.clocks import after\n"
        + changed(PYTHON, 'max(self.clock, body["time"]) + 1', 'after(self.clock, body["time"])'),
        "util/clocks.py": "def after(a, b):\n    return max(a, b) + 1\n",
        "mutex_old.py": BOTH_ENTER,
        "ordem.py": "raise SystemExit('a changed library')",
    }
    two_files = {
        "mutex.c": "long after(long a, long b);\n"
        + changed(C, "(time > now ? time : now) + 1", "after(now, time)"),
        "clocks.c": "long after(long a, long b)\n{\n    return (a > b ? a : b) + 1;\n}\n",
        "draft.c": "does not compile",
    }
    return {
        "Ana": ({"file/tp.zip": zipped(maven)}, ALL_POINTS, "java"),
        "Bia": ({"file/Mutex (1).java": JAVA.encode("utf-16")}, ALL_POINTS, "java"),
        "Caio": ({"file/tp.zip": zipped(modules)}, ALL_POINTS, "python"),
        "Davi": ({"file/all.zip": zipped(skeletons() | {"mutex.js": JAVASCRIPT})}, ALL_POINTS, "javascript"),
        "Eva": ({f"file/{name}": code for name, code in two_files.items()}, ALL_POINTS, "c"),
        "Fabio": (
            {"onlinetext/onlinetext.html": f"<pre>{html.escape(BOTH_ENTER)}</pre>"},
            SOME_POINTS,
            "python",
        ),
        "Gil": ({"file/mutex.py.txt": read(SOLUTIONS, "coordinator.py")}, ALL_POINTS, "python"),
        "Hugo": ({"file/mutex.py": skeletons()["mutex.py"]}, "0", "python"),
        "Iris": ({"file/mutex.py": SYNTAX_ERROR}, "0", "python"),
        "Joana": ({"file/mutex.py": DEADLOCKS}, SOME_POINTS, "python"),
        "Kaio": ({"file/mutex.py": read(SOLUTIONS, "cheats/at_once.py")}, "10", "python"),
    }


def moodle_archive(students, first=100):
    return {
        f"{name}_{number}_assignsubmission_{path}": content
        for number, (name, (files, _, _)) in enumerate(students.items(), first)
        for path, content in files.items()
    }


# Tier: submission
def long_a_class_in_four_languages_gets_points_stories_and_an_overview():
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        exercise = quick_exercise(folder)
        students = sample_class()
        status, text, rows = grade(
            folder, exercise, write(folder, "all.zip", zipped(moodle_archive(students)))
        )
        assert status == 0 and all(len(line) <= 80 for line in text.split("Results")[0].splitlines()), text
        found = {name: (rough(row["points"]), row["language"]) for name, row in rows.items()}
        assert found == {name: student[1:] for name, student in students.items()}, text
        assert rows["Joana"]["fifo.entry"] == rows["Fabio"]["reorders.exclusion"] == "violated", rows
        assert not {"total_order", "delivery", "loss.entry"} & set(rows["Ana"]), rows["Ana"]
        assert "<td>0 / 25</td><td>needs alone</td>" in read(folder, "out/pages/Hugo/index.html")
        assert (rows["Joana"]["levels.queue"], rows["Joana"]["levels.tie"]) == ("holds", "violated"), rows
        assert "mutex.py:7" in read(folder, "out/pages/Iris/index.html")

        overview = read(folder, "out/index.html")
        assert "not which algorithm was used" in overview and 'href="pages/Gil/index.html"' in overview
        students_table = overview.split('class="section"', 1)[1]
        order = list(dict.fromkeys(re.findall(r'href="pages/(\w+)/', students_table)))
        assert order[:5] == ["Iris", "Hugo", "Kaio", "Fabio", "Joana"], order
        assert re.search(r"Hugo</a>[^✗]*?the unchanged skeleton</td><td><tr", overview), overview
        assert re.findall(r"<td>(\d+)<div", overview) == ["2", "1", "2", "6"], "the bars of the distribution"
        assert rows["Ana"]["messages.acquire"] == "6" != rows["Gil"]["messages.acquire"], rows

        page = read(folder, "out/pages/Fabio/index.html")
        assert page.count('class="sequence"') == 1 and "/tmp/" not in page, page
        feedback = read(folder, "out/pages/Fabio/feedback.txt")
        story_and_command = r"\n✗ [^\n]*\n\n(.*?)\nTo repeat.*?\./lab try ([^\n]*)"
        story, command = re.search(story_and_command, feedback, re.S).groups()
        file, *options = shlex.split(command)
        solution = write(folder, f"home/{file}", BOTH_ENTER)
        status, text, err = lab("try", exercise, solution, *options, cwd=folder)  # it writes below ./runs
        assert status == 1 and story.strip() in text, (feedback, text, err)

        # The student sees the grader's figure before handing in, although the seed is another one.
        status, text, err = lab(
            "try", exercise, write(folder, "home/deadlocks.py", DEADLOCKS), "--all", cwd=folder
        )
        assert f"\nPoints: {rows['Joana']['points']} of 100. The next level to pass is tie." in text, (
            text + err
        )


def long_a_challenge_counts_only_if_the_teacher_gives_it_points():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/textbook.py", PYTHON)
        write(folder, "class/deadlocks.py", DEADLOCKS)
        write(folder, "class/robust.py", read(SOLUTIONS, "repeated_requests.py"))
        write(folder, "class/never_enters.py", changed(PYTHON, "self.missing -= 1", "pass"))
        points = write(folder, "points", "fifo.* 1\nreorders.* 1\nduplicates.* 0.5\n")
        status, text, rows = grade(folder, quick_exercise(folder), f"{folder}/class", "--points", points)
        assert rows["never_enters"]["points"] == "0", text
        assert "hardly ever finishes its work" in read(folder, "out/pages/never_enters/index.html")

        earned = {name: float(row["points"]) for name, row in rows.items()}
        assert status == 0, text
        assert 0 < earned["deadlocks"] < 8 <= earned["textbook"] < earned["robust"] == 10, text


def long_a_node_sees_neither_the_seed_nor_another_submission():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        other = write(folder, "class/other.txt", "")
        looks_around = f"""
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
__attribute__((constructor)) static void look_around(void)
{{
    static char text[100000];
    glob_t found;
    if (glob("{{{other},{folder}/out/seed,/tmp/ordem-grade-*/*/rule}}", GLOB_BRACE, NULL, &found) == 0)
        abort();
    if (syscall(SYS_mkdirat, -100, "folder", 0777) == 0)
        abort();
    glob("/proc/[0-9]*/{{cmdline,environ}}", GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {{
        long length = syscall(SYS_read, syscall(SYS_openat, -100, found.gl_pathv[i], 0), text, sizeof text);
        for (long at = 0; at < length; at++)
            if (strncmp(text + at, "987654321", 9) == 0)
                abort();
    }}
}}
"""
        write(folder, "class/curious.c", C + looks_around)
        arguments = (
            folder,
            quick_exercise(folder, 1),
            f"{folder}/class",
            "--seed",
            "987654321",
            "--only",
            "curious",
        )
        status, text, rows = grade(*arguments, SECRET="987654321")
        assert rows["curious"]["points"] == ALL_POINTS, text + read(folder, "out/pages/curious/feedback.txt")

        _, _, rows = grade(*arguments, "--unsafe")
        assert rows["curious"]["state"] == "stopped", "without the sandbox, the node must find the secrets"


def long_the_sandbox_prefers_the_versions_in_usr_local():
    def output_of(*command):
        return subprocess.check_output(command, env={"PATH": "/usr/local/bin:/usr/bin"}, text=True).strip()

    need_languages()
    compiler = output_of("sh", "-c", "echo __VERSION__ | cc -E -P -")
    methods = "Reflect.ownKeys(Set.prototype).length"  # a solution cannot read the version of Node.js
    count = output_of("node", "--print", methods)
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.c", f'{C}_Static_assert(!__builtin_strcmp(__VERSION__, {compiler}), "");\n')
        write(folder, "class/bia.js", f"{JAVASCRIPT}if ({methods} !== {count}) throw new Error();\n")
        status, text, rows = grade(folder, quick_exercise(folder, 1), f"{folder}/class", "--up-to", "fifo")
        assert column(rows, "points") == {"ana": ALL_POINTS, "bia": ALL_POINTS}, text


def long_a_language_that_does_not_run_here_is_not_graded():
    with tempfile.TemporaryDirectory() as folder:
        for name in "javac", "setpriv":  # without setpriv, root's submissions keep its PATH
            os.chmod(write(folder, f"bin/{name}", "#!/bin/sh\necho no JDK >&2\nexit 1\n"), 0o755)
        write(folder, "class/ana.java", JAVA)
        write(folder, "class/bia.py", PYTHON)
        path = f"{folder}/bin:{os.environ['PATH']}"
        status, text, rows = grade(
            folder, quick_exercise(folder, 1), f"{folder}/class", "--unsafe", "--up-to", "fifo", PATH=path
        )
        assert status == 2 and column(rows, "points") == {"ana": "", "bia": ALL_POINTS}, text
        assert "Java is not installed" in rows["ana"]["reason"] and "no JDK" in rows["ana"]["reason"], rows


def long_a_name_with_two_meanings_is_decided_by_the_code_or_refused():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana/order.c", read(SOLUTIONS, "ricart_agrawala.c"))
        status, text, rows = grade(folder, "mutual-exclusion", f"{folder}/class")
        assert status == 0 and "This is the task for order.c.\n" in text, text
        assert rows["ana"]["points"] == rows["ana"]["most"], text

        # A rule also calls run(). These nodes have such a call, and the library of a Java handout has one.
        write(folder, "class/bia/mutex.py", PYTHON + "\n\ndef run():\n    pass\n\n\nrun()\n")
        write(folder, "class/caio/src/Mutex.java", JAVA)
        shutil.copytree(os.path.join(ROOT, "exercises/lib/java/ordem"), f"{folder}/class/caio/src/ordem")
        java = JAVA.replace("RicartAgrawala", "Ordem").rstrip().removesuffix("}")
        write(folder, "class/davi/Ordem.java", java + "void run() {\n    run();\n}\n}\n")
        star = re.sub(r"from ordem import .*", "from ordem import *", read(folder, "class/bia/mutex.py"))
        write(folder, "class/eva/mutex.py", star)
        for name in "bia", "caio", "davi", "eva":
            status, text, rows = grade(folder, "mutual-exclusion", f"{folder}/class", "--only", name)
            assert status == 2 and "--interface node" in rows[name]["reason"], text

        shutil.rmtree(f"{folder}/out")
        status, text, _ = grade(folder, "mutual-exclusion", f"{folder}/class")
        assert status == 2 and "add --interface node or --interface rule" in text, text


# The rule of Parte 4 in Python.
LEADER = """
import ordem

class Leader(ordem.Rule):
    state = "leading", "epoch", "known_epoch", "next_seq", "known_seq", "installed"

    def init(self, node_id, members):
        self.leading = self.installed = False
        self.epoch = self.known_epoch = self.known_seq = 0
        self.next_seq, self.held, self.asked_ms = 1, {}, 0

    def lead(self, epoch):
        self.leading, self.epoch, self.known_epoch = True, epoch, epoch

    def submit(self, command):
        if not self.leading:
            return [ordem.refuse(command)]
        update = dict(command, seq=self.next_seq, epoch=self.epoch)
        self.next_seq += 1
        return [ordem.record(update), ordem.send(update), ordem.deliver(update)]

    def hear(self, epoch, seq):
        if epoch > self.known_epoch:
            if self.leading:
                yield ordem.step_down()
            self.leading, self.known_epoch, self.known_seq, self.held = False, epoch, 0, {}
            yield ordem.recover()
        if epoch == self.known_epoch:
            self.known_seq = max(self.known_seq, seq)

    def deliver_what_is_due(self):
        while self.epoch == self.known_epoch and self.next_seq in self.held:
            yield ordem.deliver(self.held.pop(self.next_seq))
            self.next_seq += 1

    def receive(self, message):
        yield from self.hear(message["epoch"], message["seq"])
        if not self.leading and message["epoch"] == self.known_epoch and message["seq"] >= self.next_seq:
            self.held[message["seq"]] = message
        yield from self.deliver_what_is_due()

    def install(self, epoch, seq):
        is_old = epoch < self.known_epoch or (epoch == self.epoch and seq < self.next_seq)
        self.installed = not self.leading and not is_old
        if self.installed:
            if epoch > self.known_epoch:
                self.known_seq, self.held = seq, {}
            self.held = {place: message for place, message in self.held.items() if place > seq}
            self.epoch = self.known_epoch = epoch
            self.next_seq = seq + 1
            yield from self.deliver_what_is_due()

    def give_up(self):
        self.next_seq = min(self.held, default=self.next_seq)
        self.known_seq = self.next_seq - 1
        yield from self.deliver_what_is_due()

    def tick(self, now_ms):
        if self.leading or (self.epoch == self.known_epoch and self.known_seq < self.next_seq):
            self.asked_ms = now_ms
        elif now_ms - self.asked_ms >= 500:
            self.asked_ms = now_ms
            yield ordem.recover()

ordem.run(Leader)
"""


def long_parts_accept_rules_in_python_and_java():
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "class/ana.py", read(ROOT, "examples/languages/sequencer.py"))
        write(
            folder,
            "class/bia/src/tp/Sequencer.java",
            "package tp;\n" + read(ROOT, "examples/languages/Sequencer.java"),
        )
        write(folder, "class/bia/src/tp/Ordem.java", "a changed library")
        write(folder, "class/caio/order.py", "import ordem\nordem.run(\n")
        status, text, rows = grade(folder, "parte3", f"{folder}/class")
        assert status == 0 and column(rows, "points") == {"ana": "8", "bia": "8", "caio": "0"}, text
        assert "SyntaxError" in read(folder, "out/pages/caio/feedback.txt")

        shutil.rmtree(f"{folder}/out")
        status, text, rows = grade(folder, "parte4", write(folder, "davi.py", LEADER))
        assert status == 0 and rows["davi"]["points"] == rows["davi"]["most"], text


def long_a_class_gets_the_same_grades_twice_and_an_endless_loop_gets_none():
    need_languages()
    with tempfile.TemporaryDirectory() as folder:
        students = sample_class()
        endless = changed(PYTHON, "self.missing -= 1", "while True: pass")
        students["Lia"] = ({"file/mutex.py": endless}, "0", "python")
        archive = write(folder, "all.zip", zipped(moodle_archive(students)))
        exercise = quick_exercise(folder)
        results = []

        for jobs in "1", "8":
            status, text, rows = grade(folder, exercise, archive, "--jobs", jobs)
            expected = {name: points for name, (_, points, _) in students.items()}
            assert (
                status == 0 and {name: rough(row["points"]) for name, row in rows.items()} == expected
            ), text
            results.append([read(folder, "out/grades.csv"), read(folder, "out/pages/Joana/index.html")])
        assert results[0] == results[1]
        line = 1 + endless[: endless.index("while True")].count("\n")
        assert f"mutex.py:{line}: an endless loop" in read(folder, "out/pages/Lia/index.html")


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
