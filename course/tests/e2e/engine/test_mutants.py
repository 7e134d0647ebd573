#!/usr/bin/python3
"""`lab try EXERCISE --solutions --mutants`, with an exercise whose one client asks for an echo."""

import os
import subprocess
import sys
import tempfile

from node_solutions import EXERCISES, folder_of, lab_in, listed, read
from ordem import ROOT
from tap import main

SETTINGS = """title Echo
guarantee echoed progress: each value returns
output echo value
check check.py
work 1
level only: one level
nodes 2
steps 4
client 2 at node1: say value=5
"""
CHECKER = """from checker import serve
def check(run):
    if run.ended and [b["value"] for _, b in run.requests()] != [b["value"] for _, b in run.outputs()]:
        yield "echoed", "a value does not return"
serve(check)
"""
SOLUTION = """from ordem import Node
class Echo(Node):
    def on_request(self, body):
        self.último = "é"; self.output({"type": "echo", "value": body["value"]})
"""
CONSTANT = 'on_request: body["value"] => 5'
UNUSED = 'on_request: self.último = "é" => pass'


def try_mutants(settings=SETTINGS, solution=SOLUTION, harmless=None, claim="right: echo.py"):
    files = {"exercise.txt": settings, "check.py": CHECKER, "echo.py": solution, "solutions.txt": claim}
    with tempfile.TemporaryDirectory() as folder:
        for name, text in {**files, **({"harmless.txt": harmless} if harmless else {})}.items():
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        status, out, err = lab_in(folder, "try", folder, "--solutions", "--mutants")
    return status, out + err


def test_a_value_that_never_varies_leaves_a_survivor():
    status, said = try_mutants()
    assert status == 1 and f"! echo.py:4\n    {CONSTANT}\n" in said and UNUSED in said, said
    assert "echo.py: 3. Refuted: 1. Harmless: 0. Survivors: 2." in said, said


def test_a_harmless_mutant_keeps_its_name_after_another_edit():
    edited = SOLUTION.replace("    def", "    def on_start(self):\n        print('up')\n    def")
    status, said = try_mutants(SETTINGS.replace("=5", "=$number"), edited, f"# It is never read.\n{UNUSED}\n")
    assert status == 0 and "echo.py: 3. Refuted: 2. Harmless: 1. Survivors: 0." in said, said


def test_a_wrong_list_or_solution_is_refused_with_its_cause():
    for arguments, cause in [
        ({"harmless": f"# A reason.\n\n{UNUSED}\n"}, "harmless.txt:3: say why"),
        ({"harmless": "# A reason.\non_request: gone => pass\n"}, "harmless.txt:2: echo.py has no mutant"),
        ({"solution": SOLUTION.replace('body["value"]', "6")}, "echo.py does not pass as it is"),
        ({"solution": "def broken(:\n" + SOLUTION}, "echo.py does not pass as it is"),
        ({"claim": "right: Echo.java\nwrong: echo.py"}, "needs a right solution in Python"),
    ]:
        status, said = try_mutants(**arguments)
        assert status == 2 and cause in " ".join(said.split()), said


def test_the_option_alone_means_the_exercise_and_not_the_rule_of_its_name():
    status, out, err = lab_in(ROOT, "try", "election", "--mutants", "--json")
    assert status == 2 and "--json does not work with" in err, out + err


def long_our_harmless_mutants_exist():
    """The constants of fields depend on the exercise, so only the code before the arrow is compared."""
    for exercise in EXERCISES:
        if os.path.exists(os.path.join(folder_of(exercise), "harmless.txt")):
            file = next(files[0] for _, files in listed(exercise, "right") if files[0].endswith(".py"))
            mutate = os.path.join(ROOT, "exercises/lib/mutants/mutate.py")
            printed = subprocess.check_output([sys.executable, mutate, file], encoding="utf-8")
            changed = {name.partition(" => ")[0] for name in printed.split("\f")[1::3]}
            for line in read(folder_of(exercise), "harmless.txt").splitlines():
                assert line[:1] in ("", "#") or line.partition(" => ")[0] in changed, (exercise, line)


if __name__ == "__main__":
    main(sys.modules[__name__])
