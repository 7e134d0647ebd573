#!/usr/bin/python3
"""`lab try` and `lab grade` run the same files of a solution, whatever its layout and its author's name.

Each solution is a coordinator, with its decision in a helper file: right, or wrong. The files that do not
belong to it would give the other verdict, or do not compile."""

import json
import os
import random
import shutil
import sys
import tempfile

from files import read, write
from grading import grades_in, need_sandbox
from ordem import ROOT, Skip, lab
from tap import main

STUDENTS = ["Davi Testa", "Test Student", "tests", "Érica D'Ávila", "build", "Base", "ordem", "mutex", "Node"]

EXERCISE = """title Printer
guarantee exclusion safety: at most one client is inside
guarantee asked safety: only a waiting client enters
guarantee entry progress: every waiting client enters
output enter
check check.py
work 1
nodes 2
client 2 at any: acquire, await enter, release
steps 20
level fifo: each channel keeps its order
network fifo
"""

PYTHON_HANDLERS = """
    def on_start(self):
        self.queue, self.owner = [], None
    def on_request(self, body):
        self.send("node1", body)
    def on_message(self, sender, body):
        if body["type"] == "grant":
            return self.output({"type": "enter"})
        if body["type"] == "acquire":
            self.queue.append(sender)
        else:
            self.owner = None
        if self.queue and is_free(self.owner):
            self.owner = self.queue.pop(0)
            self.send(self.owner, {"type": "grant"})
"""

JAVASCRIPT_HANDLERS = """{
    queue = []; owner = null;
    onRequest(body) { this.send("node1", body); }
    onMessage(sender, body) {
        if (body.type === "grant") return this.output({ type: "enter" });
        if (body.type === "acquire") this.queue.push(sender); else this.owner = null;
        if (this.queue.length && isFree(this.owner)) {
            this.send((this.owner = this.queue.shift()), { type: "grant" });
        }
    }
};"""

JAVA_HANDLERS = """{
    final java.util.Queue<String> queue = new java.util.LinkedList<>();
    String owner;
    public void onRequest(Body body) { send("node1", body); }
    public void onMessage(String sender, Body body) {
        if (body.type().equals("grant")) { output(body("enter")); return; }
        if (body.type().equals("acquire")) queue.add(sender); else owner = null;
        if (!queue.isEmpty() && Lock.isFree(owner)) send(owner = queue.poll(), body("grant"));
    }
}"""

C_ON_REQUEST = """#include "ordem.h"
void on_request(const char *body) { send_to(1, "%s", body); }
"""
C_ON_MESSAGE = """#include "ordem.h"
extern int owner;
static int queue[64], first, last;
void on_message(int sender, const char *body)
{
    if (is_type(body, "grant")) { output("{'type':'enter'}"); return; }
    if (is_type(body, "acquire")) queue[last++ % 64] = sender; else owner = 0;
    if (first < last && is_free(owner)) send_to(owner = queue[first++ % 64], "{'type':'grant'}");
}
"""


def python_files(choose, is_right):
    """Returns the main file's name, and all files."""
    name = choose(["mutex", "ricart", "ordem", "teste", "ordem_total"])
    base = choose(["base", "Base", "comum"] + ["mutex"] * (name != "mutex"))
    lock = choose(["lock", "util/lock"])
    head = f"from {lock.replace('/', '.')} import is_free\n"
    files = {f"{lock}.py": f"def is_free(owner):\n    return owner is None or {not is_right}\n"}
    if choose([True, True, False]):
        files[f"{base}.py"] = "import ordem\nclass Peer(ordem.Node):\n    pass\n"
        files["middle.py"] = f"import {base}\nclass Middle({base}.Peer):\n    pass\n"
        head += "from middle import Middle\nclass Coordinator(Middle):"
    else:
        head += "from ordem import Node\nclass Coordinator(Node):"
    files[f"{name}.py"] = head + PYTHON_HANDLERS
    files["old/lock.py"] = f"def is_free(owner):\n    return owner is None or {is_right}\n"
    files["draft.py"] = "'''class Draft(Node)''' does not compile"
    if name != "teste":
        files[choose(["test_it.py", "test/spy.py"])] = f"from {name} import *\nclass Spy(Coordinator): 1 / 0"
    return f"{name}.py", {"ordem.py": "raise SystemExit('a changed library')"} | files


def javascript_files(choose, is_right):
    lock, path = choose([("src/lock.js", "./lock"), ("lib/index.js", "../lib"), ("src/a/b.cjs", "./a/b.cjs")])
    name = choose(["src/mutex.js", "src/ordem.js", "src/index.js"])
    return name, {
        name: f'const Peer = require("./peer"), {{ isFree }} = require("{path}");\n'
        f"module.exports = class extends Peer {JAVASCRIPT_HANDLERS}",
        "src/peer.js": 'module.exports = class extends require("ordem").Node {};',
        lock: f"exports.isFree = (owner) => owner === null || {json.dumps(not is_right)};",
        "lock.js": f"exports.isFree = (owner) => owner === null || {json.dumps(is_right)};",
    }


def c_files(choose, is_right):
    header, path = choose([("src/lock.h", "lock.h"), ("include/lock.h", "../include/lock.h")])
    name = choose(["src/mutex.c", "src/ordem.c"])
    return name, {
        name: f'#include "{path}"\n{C_ON_MESSAGE}',
        header: "int is_free(int node);",
        "src/client.c": C_ON_REQUEST,
        "src/state.c": "int owner = 0;",
        "src/rule.c": f"int is_free(int node) {{ return node == 0 || {int(not is_right)}; }}",
        "old/rule.c": f"int is_free(int node) {{ return node == 0 || {int(is_right)}; }}",
        "src/draft.c": "int queue; does not compile",
    }


def java_files(choose, is_right):
    package, lock_package = choose([("", ""), ("ordem", "ordem"), ("br.tp", "br.tp.util"), ("", "util")])
    base = choose(["Peer", "Peer" if package == "ordem" else "Node"])

    def file(name, package, code):
        path = os.path.join("src", *package.split("."), name)
        return {path: (f"package {package};\n" if package else "") + code}

    def lock(is_right):
        decision = f"owner == null || {json.dumps(not is_right)}"
        return f"public class Lock {{ public static boolean isFree(String owner) {{ return {decision}; }} }}"

    imports = f"import {lock_package}.*;\n" if lock_package != package else ""
    code = f"{imports}public class Mutex extends {base} {JAVA_HANDLERS}"
    files = file(choose(["Mutex.java", "Mutex (1).java"]), package, code)
    files |= file(f"{base}.java", package, f"class {base} extends ordem.Node {{ void help() {{}} }}")
    files |= file("Lock.java", lock_package, lock(is_right)) | file("Lock.java", "old", lock(not is_right))
    files |= file("MutexTest.java", package, "import org.junit.Test; class MutexTest extends Mutex {}")
    files |= file("Node.java", "ordem", "public class Node { a changed library }")
    return next(iter(files)), files


def need_languages():
    need_sandbox()
    for program in "python3", "javac", "node":
        if not shutil.which(program, path="/usr/bin:/usr/local/bin"):
            raise Skip(f"no {program} below /usr")


def write_exercise(folder):
    write(folder, "printer/exercise.txt", EXERCISE)
    write(folder, "printer/check.py", read(ROOT, "exercises/mutual-exclusion/check.py"))
    return f"{folder}/printer"


def check_agreement(seed, layouts):
    need_languages()
    choose = random.Random(seed).choice
    with tempfile.TemporaryDirectory() as folder:
        exercise = write_exercise(folder)
        passes = {}
        for number, layout in enumerate(layouts):
            student = STUDENTS[number % len(STUDENTS)] + " Silva" * (number // len(STUDENTS))
            passes[student] = number % 4 == 1  # a pass takes longest
            name, files = layout(choose, passes[student])
            for path, code in files.items():
                write(f"{folder}/class/{student}", path, code)
            for argument in f"class/{student}", f"class/{student}/{name}":
                status, *said = lab("try", exercise, argument, cwd=folder, XDG_CACHE_HOME=f"{folder}/cache")
                assert status == (0 if passes[student] else 1), (seed, argument, list(files), said)
                assert ("enters while" in said[0]) != passes[student], (seed, argument, list(files), said)

        _, *said = lab("grade", exercise, f"{folder}/class", "--out", f"{folder}/out", "--solution", "none")
        rows = grades_in(folder)
        assert {name: row["points"] == row["most"] for name, row in rows.items()} == passes, (seed, said)
        assert {name: row["fifo.exclusion"] != "violated" for name, row in rows.items()} == passes, (
            seed,
            rows,
        )


def test_try_and_grade_agree_on_solutions_in_several_files():
    check_agreement(1, [python_files] * 3 + [javascript_files])


def long_a_submission_cannot_import_a_file_from_outside():
    need_languages()
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        write(folder, "lock.js", "exports.isFree = (owner) => owner === null;")
        outside = f"../../../{os.path.basename(folder)}/lock.js"  # from /tmp/ordem-grade-*/*/rule
        code = f'const {{ isFree }} = require("{outside}");\nmodule.exports = class extends Node '
        write(folder, "class/ana/mutex.js", code + JAVASCRIPT_HANDLERS)
        arguments = write_exercise(folder), f"{folder}/class", "--out", f"{folder}/out", "--solution", "none"
        lab("grade", *arguments, TMPDIR="/tmp")
        assert "Cannot find module" in read(folder, "out/pages/ana/feedback.txt")


def long_try_and_grade_agree_in_all_languages():
    check_agreement(2, [java_files] * 4 + [c_files, javascript_files] * 2 + [python_files] * 4)


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
