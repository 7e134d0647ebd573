#!/usr/bin/python3
"""`lab handout`: a student solves the task, and each grading service's layout returns the points."""

import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile

from files import read, write
from grading import need_sandbox, table, zipped
from ordem import BUILD, ROOT, lab, program
from repository_copy import copied_repository, type_in
from tap import main

SOLUTION = "parte3-sequencer/order.c"
OWN_BUILD = {"MAKEFLAGS": "", "CC": f"{ROOT}/course/tests/tools/quick_cc"}


def shell(folder, command, **environment):
    """Runs a command of a README or of a grading service, which must succeed. Returns its output."""
    done = subprocess.run(
        ["bash", "-o", "pipefail", "-ec", command],
        cwd=folder,
        capture_output=True,
        text=True,
        env=os.environ | environment,
    )
    assert done.returncode == 0, (command, done.stdout[-3000:], done.stderr[-3000:])
    return done.stdout


def unpack(archive, folder):
    with zipfile.ZipFile(archive) as files:
        files.extractall(folder)


def hand_out(folder, task):
    """Makes and unpacks a handout, checks its links, and returns the student's folder."""
    status, text, err = lab("handout", task, "--out", f"{folder}/out", "--seed", "987654321")
    assert status == 0, text + err

    unpack(f"{folder}/out/{task}.zip", folder)
    unpack(f"{folder}/out/gradescope.zip", f"{folder}/autograder/source")
    student = f"{folder}/{task}"
    for page in "README.md", "README.pt-BR.md", "TASK.md", "TASK.pt-BR.md":
        links = re.findall(r"\]\((.*?)\)", read(student, page))
        assert all(os.path.exists(f"{student}/{link}") for link in links), page
    return student


def borrow_build(folder):
    """Uses the programs of this tree; the long test builds them from the handout's sources."""
    build = os.path.dirname(write(folder, ".ordem/build/complete", ""))
    shutil.copy(program("lab"), build)
    os.link(f"{build}/lab", f"{build}/grader")
    for built in [*glob.glob(f"{ROOT}/build/*.a"), f"{ROOT}/build/include"]:
        os.symlink(built, f"{build}/{os.path.basename(built)}")


def gradescope(folder, name, code):
    """Submits one file to Gradescope's autograder, and returns the results."""
    write(folder, f"autograder/submission/{name}", code)
    os.makedirs(f"{folder}/autograder/results", exist_ok=True)
    shell(folder, "bash autograder/source/run_autograder", AUTOGRADER=f"{folder}/autograder")
    return json.loads(read(folder, "autograder/results/results.json"))


def check_lab_try(student):
    """The student tries a correct rule in each language."""
    assert set(shell(student, "ls .ordem/examples/languages").split()) == {"Ordem.java", "ordem.py"}
    assert "✓ total order" in shell(student, "bash ./lab try")
    write(student, "order.py", read(ROOT, "examples/languages/sequencer.py"))
    assert "✓ total order" in shell(student, "bash ./lab try order.py")
    if shutil.which("javac"):
        java = read(ROOT, "examples/languages/Sequencer.java").replace("Sequencer", "Order")
        write(student, "Order.java", java)
        assert "✓ total order" in shell(student, "bash ./lab try Order.java")


def check_moodle(folder, returned):
    archive = write(folder, "all.zip", zipped({"Ana_7_assignsubmission_file/tp.zip": returned}))
    options = ["--out", f"{folder}/grades", "--points", f"{folder}/out/points.txt", "--solution", "none"]
    lab("grade", "parte3", archive, *options)
    assert table(folder, "grades/moodle.csv", "Identifier")["Participant 7"]["Grade"] == "8"


def check_vpl(folder, server, solution):
    def execute(script, before=""):
        """VPL runs one of its scripts, and then the program that this script has written."""
        return shell(
            f"{folder}/jail", f"bash ../out/vpl/{script}; {before} ./vpl_execution", ORDEM_HOME=server
        )

    write(folder, "jail/order.c", solution)
    write(folder, "jail/vpl_environment.sh", "export VPL_GRADEMAX=10.00000\n")
    text = execute("vpl_evaluate.sh")
    assert text.endswith("\nGrade :=>> 10\n"), text

    write(folder, "jail/order.c", "wrong")
    text = execute("vpl_run.sh")
    assert "order.c:1" in text and ":=>>" not in text, text

    # The grader works under the limits of VPL's jail.
    write(folder, "jail/order.c", solution)
    text = execute("vpl_evaluate.sh", "ulimit -t 50 -v 1900000 -n 60 -f 20000;")
    assert text.endswith("\nGrade :=>> 10\n"), text

    # If its tools fail, it gives no grade.
    for tool in ("prlimit", "setpriv"):
        os.chmod(write(folder, f"jail/.bin/{tool}", "#!/bin/sh\nexit 1\n"), 0o755)
    text = execute("vpl_evaluate.sh", "PATH=$PWD/.bin:$PATH")
    assert "not graded" in text and "prlimit" in text and "Grade :=>>" not in text, text


def check_classroom(classroom, solution):
    (step,) = re.findall(
        r"run: (bash .ordem/autograde.*)", read(classroom, ".github/workflows/classroom.yml")
    )
    write(classroom, "order.c", solution)
    assert "8 of 8 points" in shell(classroom, step)
    write(classroom, "order.c", "wrong")
    assert "order.c:1" in shell(classroom, f"! {step}")


def setting_of_the_grader(folder, expression):
    """Expands an expression of make in the grader's Makefile, and returns its words."""
    make = f"make -s -f course/grade/handout/templates/autograde.mk.in OUT={folder}/build"
    return shell(ROOT, f"{make} --eval 'show: ; @echo {expression}' show", MAKEFLAGS="").split()


def test_the_grader_links_with_the_sources_that_it_lists():
    """So do the two programs that it builds for a rule. To be quick, this test links the built objects."""
    with tempfile.TemporaryDirectory() as folder:
        sources = setting_of_the_grader(folder, "$(lab_sources) $(filter lab/%,$(page_sources))")
        objects = " ".join(f"obj/{os.path.splitext(source)[0]}.o" for source in sources)
        shell(BUILD, f"ar rc {folder}/liblab.a {objects}")

        start = write(folder, "main.c", "int main(void) { return 0; }")
        archives = f"libcourse.a {folder}/liblab.a libcore.a"
        libraries = " ".join(setting_of_the_grader(folder, "$(library_libs)"))
        grader = f"{start} -Wl,--require-defined=grade_command"
        for main_part in grader, "libmodel.a", f"-I{ROOT} {ROOT}/course/adapter/exercise_main.c":
            shell(BUILD, f"cc -o {folder}/program {main_part} {archives} {libraries} -lm")


def long_a_teachers_copy_of_the_rule_is_not_handed_out():
    with copied_repository() as clone:
        line = "(cd parte3-sequencer && cp order.c old.c) && build/lab handout parte3 --out out"
        status, output = type_in(clone, line, TRY_RUNS="20")
        assert status == 0, output
        assert type_in(clone, "grep -rl hold_back_put out/parte3/.ordem/parte3-sequencer") == (1, "")


def long_a_solved_handout_gets_its_points_from_each_service():
    need_sandbox()
    with tempfile.TemporaryDirectory() as folder:
        student = hand_out(folder, "parte3")
        unpack(f"{folder}/out/vpl/server.zip", folder)
        classroom, vpl_server = f"{folder}/out/classroom", f"{folder}/ordem-parte3"
        public = [student, classroom, vpl_server]

        # No public folder contains the solution or the seed.
        solution = read(ROOT, SOLUTION)
        secret = "hold_back_take(&order->held"
        assert secret in solution and "PART_HAS" not in read(student, "order.c")

        search = ["grep", "-rlF", "-e", secret, "-e", "987654321", *public]
        found = subprocess.run(search, capture_output=True, text=True)
        assert found.returncode == 1, found.stdout

        status, _, err = lab("handout", "parte3", "--out", f"{folder}/out")
        assert status == 2 and "already exists" in err, err

        write(student, "order.c", solution)
        archive = shutil.make_archive(f"{folder}/returned", "zip", folder, "parte3")
        returned = pathlib.Path(archive).read_bytes()
        for tree in *public, f"{folder}/autograder/source":
            borrow_build(tree)

        check_lab_try(student)
        check_moodle(folder, returned)
        assert gradescope(folder, "order.c", solution)["score"] == 8
        check_vpl(folder, vpl_server, solution)
        check_classroom(classroom, solution)


def long_a_handout_builds_from_its_own_sources():
    with tempfile.TemporaryDirectory() as folder:
        student = hand_out(folder, "parte3")
        write(student, "order.c", read(ROOT, SOLUTION))
        shell(student, "bash ./lab try", TRY_MAKE="make", **OWN_BUILD)
        shell(folder, "make -C autograder/source/.ordem -f autograde.mk build/grader", **OWN_BUILD)
        all_points = len(read(student, "points.txt").splitlines())
        assert gradescope(folder, "order.c", read(ROOT, SOLUTION))["score"] == all_points


# No sanitizer: rules are compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
