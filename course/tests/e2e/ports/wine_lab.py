#!/usr/bin/python3
"""lab.exe under Wine, with Python, a JDK and Node.js for Windows. `make test-ports` installs these."""

import atexit
import contextlib
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import comparison
from comparison import JAVA_MISTAKE, PYTHON_MISTAKE, STUDENTS_FOLDER, TASK

from ordem import ROOT, Skip, wait_until
from tap import main

sys.path.append(os.path.join(ROOT, "course/tests/e2e/grade"))
from test_grade_nodes import ALL_POINTS, JAVA, PYTHON, grade  # noqa: E402

TOOLS = "Z:" + os.path.join(ROOT, "build/ports/windows")
JDK = f"{TOOLS}/Library/lib/jvm"
os.environ |= {
    "WINEPREFIX": os.path.join(ROOT, "build/ports/wine"),
    "WINEDEBUG": "-all",
    "WINEDLLOVERRIDES": "mscoree,mshtml=",
    "WINEPATH": f"{TOOLS};{JDK}/bin",
    "LC_ALL": "C.UTF-8",
}
os.environ.pop("JAVA_HOME", None)


@functools.cache
def start_wine():
    """One server serves all tests. Node.js starts only on Windows 10."""
    os.makedirs(os.environ["WINEPREFIX"], exist_ok=True)
    atexit.register(subprocess.run, ["wineserver", "--kill"])
    for command in ["wineserver", "--persistent"], ["wine", "winecfg", "-v", "win10"]:
        subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)


@contextlib.contextmanager
def new_handout():
    """Yields the teacher's exercise, and the folder into which a student has unpacked its handout."""
    start_wine()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        exercise, handout = comparison.hand_out(folder)
        shutil.unpack_archive(f"{handout}.zip", folder / STUDENTS_FOLDER)
        yield exercise, folder / STUDENTS_FOLDER / TASK


def type_in(folder, line, **variables):
    """Runs a line in cmd. Returns the output, and then the exit status."""
    (folder / "typed.bat").write_text(f"@echo off\n{line}\necho status %errorlevel%\n")
    with tempfile.TemporaryFile() as output:
        subprocess.run(
            ["wine", "cmd", "/c", "typed.bat"],
            cwd=folder,
            env=os.environ | variables,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            timeout=comparison.LIMIT_SECONDS,
        )
        (folder / "typed.bat").unlink()
        output.seek(0)
        return output.read().decode().replace("\r\n", "\n")


def fake_program(path, output, status):
    path.parent.mkdir(exist_ok=True)
    code = f'#include <stdio.h>\nint main(int count, char **words) {{ puts("{output}"); return {status}; }}'
    subprocess.run(["x86_64-w64-mingw32-gcc", "-x", "c", "-", "-o", path], input=code.encode(), check=True)
    return f"Z:{path.parent}"


def test_it_prints_what_the_lab_on_linux_prints():
    start_wine()
    with tempfile.TemporaryDirectory() as folder:
        comparison.prepare(f"{folder}/handout.zip")
        differences = comparison.check(f"{folder}/handout.zip", ["wine", "lab.exe"])
    assert not differences, differences


def test_a_student_solves_an_exercise_in_java_and_gets_all_points():
    with new_handout() as (exercise, student):
        (command,) = re.findall(
            r"`(\.\\lab.exe try \w+\.java)`", (student / "docs" / "README.md").read_text()
        )
        (student / "src/Mutex.java").write_text(JAVA_MISTAKE.replace("1.5);", "1.5)"))
        text = type_in(student, command)
        assert "Mutex.java:3: error" in text and "seção" in text and "?\n" not in text, text

        (student / "src/Mutex.java").write_text(JAVA_MISTAKE)
        text = type_in(student, r".\lab.exe try .\src\mutex.java")
        assert "Violated: at most one client" in text and text.endswith("status 1\n"), text
        assert (student / re.search("The diagram: (.*)", text)[1]).exists()

        (student / "src/Mutex.java").write_text(JAVA.replace("RicartAgrawala", "Mutex"))
        again = re.search(r"\.\\lab.exe try .* --again", text)[0]
        assert "This run does not fail any more" in type_in(student, again)
        text = type_in(student, command)
        assert "Mutex.java passes" in text and text.endswith("status 0\n"), text

        folder = exercise.parent
        shutil.make_archive(folder / "class/joao", "zip", student.parent)
        status, text, rows = grade(
            folder, exercise, folder / "class", "--points", student / "docs" / "points.txt"
        )
        assert status == 0 and (rows["joao"]["points"], rows["joao"]["language"]) == (
            ALL_POINTS,
            "java",
        ), text


def test_a_missing_tool_gets_the_command_that_installs_it():
    with new_handout() as (exercise, student):
        store = fake_program(exercise.parent / "WindowsApps/python.exe", "Python was not found", 9009)
        old_jdk = fake_program(
            exercise.parent / "jdk8/javac.exe", "javac 1.8.0_402", "words[count - 1][0] != '-'"
        )
        old_runtime = fake_program(exercise.parent / "jre8/java.exe", "an old Java", 1)
        shutil.copy(exercise.parent / "jre8/java.exe", exercise.parent / "jdk8")
        shutil.copy(exercise.parent / "WindowsApps/python.exe", exercise.parent / "WindowsApps/python3.exe")

        for file, path, words in (
            ("mutex.py", "", "winget install Python"),
            ("mutex.py", store, "winget install Python"),
            ("mutex.js", store, "winget install OpenJS"),
            ("mutex.c", TOOLS, "use Docker or WSL"),
            ("Mutex.java", f"{TOOLS};{old_runtime}", "winget install EclipseAdoptium"),
            ("Mutex.java", f"{TOOLS};{old_jdk}", "version 17 or newer; run this"),
            ("Mutex.java", f"{store};{JDK}/bin", "winget install Python"),
        ):
            text = type_in(student, rf".\lab.exe try {file}", WINEPATH=path)
            assert words in text and text.endswith("status 2\n"), (file, path, text)

        path = f"{store};{old_runtime};{TOOLS}"
        text = type_in(student, r".\lab.exe try Mutex.java --level fifo", WINEPATH=path, JAVA_HOME=JDK)
        assert "waits forever" in text, text

        shutil.copy(student / "lab.exe", exercise.parent)
        assert "Unpack the whole zip file" in type_in(exercise.parent, r".\lab.exe try Mutex.java")


def test_the_search_uses_several_processors():
    if len(os.sched_getaffinity(0)) < 2:
        raise Skip("one processor")
    with new_handout() as (exercise, student):
        checker = student / f".ordem/exercises/{TASK}/check.py"
        checker.write_text(
            checker.read_text().replace("serve(check)", 'open("starts", "a").write("+")\nserve(check)')
        )
        (student / "my mutex.py").write_text(PYTHON)
        text = type_in(student, r'.\lab.exe try "my mutex.py" --up-to fifo')
        assert text.endswith("status 0\n") and len((checker.parent / "starts").read_text()) > 1, text


def test_the_console_shows_accents_whatever_its_code_page():
    with new_handout() as (_, student):
        (student / "mutex.py").write_text(PYTHON_MISTAKE)
        line = "env -u TERM_PROGRAM -u WT_SESSION "
        line += "wine cmd /c 'chcp 850 & lab.exe try mutex.py --level fifo & chcp'"
        screen = subprocess.run(
            ["script", "--quiet", "--command", f"stty rows 60 cols 100; {line}", "/dev/null"],
            cwd=student,
            capture_output=True,
            timeout=comparison.LIMIT_SECONDS,
        ).stdout.decode()
    assert "seção" in screen and "850" in screen.rpartition("run.scene")[2], screen
    assert "»" in screen and "✗" not in screen, screen  # the old console has no such character


def test_a_node_runs_on_real_sockets():
    with new_handout() as (_, student):
        (student / "src/Mutex.java").write_text(JAVA.replace("RicartAgrawala", "Mutex"))
        (student / "mutex.py").write_text(PYTHON)
        for options in r".\src\Mutex.java --delay 0-10ms", "--pause node2@200ms-400ms":
            text = type_in(student, rf".\lab.exe run {options}")
            assert "✓ at most one client" in text and "✗" not in text, text

        (student / "mutex.py").write_text(PYTHON_MISTAKE)
        text = type_in(student, r".\lab.exe run mutex.py")
        assert "Violated: at most one client" in text and text.endswith("status 1\n"), text


def programs_in(folder):
    """The processes of Python that work below a folder."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (
                folder in (process / "cwd").resolve().parents
                and b"ordem.py" in (process / "cmdline").read_bytes()
            ):
                found.append(int(process.name))
    return found


def test_an_endless_loop_ends_with_the_lab():
    with new_handout() as (_, student):
        (student / "mutex.py").write_text("import io\nio.FileIO('looping', 'w')\nwhile True: pass\n")
        variables = os.environ | {"RULE_PATIENCE_MS": "600000"}
        with subprocess.Popen(
            ["wine", student / "lab.exe", "try", "mutex.py"], cwd=student, env=variables
        ) as lab:
            try:
                wait_until(lambda: list(student.rglob("looping")), "the loop")
                assert programs_in(student)
            finally:
                lab.kill()
        wait_until(lambda: not programs_in(student), "the end of the loop")


if __name__ == "__main__":
    main(sys.modules[__name__])
