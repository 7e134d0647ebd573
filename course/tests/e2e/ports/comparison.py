#!/usr/bin/python3
"""Compares the lab of a handout on another system with the lab on Linux.

    comparison.py prepare ZIP             on Linux: a handout with some solutions, and what the lab prints
    comparison.py check ZIP COMMAND...    anywhere: unpacks it, runs the command in it, and compares.
                                          It also makes real runs with a kill

The hosted workflow runs `check` on Windows and macOS, so this file needs only Python's own modules.
"""

import difflib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[4]
SOLUTIONS = ROOT / "course/tests/exercises/mutual-exclusion"
TASK = "printer"
STUDENTS_FOLDER = "Área de João Łukasz"  # no code page of Windows has both ã and Ł
LIMIT_SECONDS = 900

PYTHON_MISTAKE = """\
from ordem import Node

class Mutex(Node):
    def on_request(self, body):
        print("seção crítica", 1.5)
        if body["type"] == "acquire":
            self.output({"type": "enter"})
"""
JAVA_MISTAKE = """\
public class Mutex extends ordem.Node {
    public void onRequest(Body body) {
        System.out.printf("seção crítica %.1f%n", 1.5);
        if (body.type().equals("acquire")) output(body("enter"));
    }
}
"""
JAVASCRIPT_MISTAKE = """\
const { Node } = require("ordem");
module.exports = class Mutex extends Node {
    onRequest(body) {
        console.log("seção crítica", 1.5);
        if (body.type === "acquire") this.output({ type: "enter" });
    }
};
"""

# The server repeats each "go" when the asker has closed its socket. On Windows that fails a later read of the
# socket from which the lab has passed it on.
UDP_LOCK = """\
import json, os, socket, sys, threading, time
server = ("127.0.0.1", int(os.environ["PEERS"].split(",")[0].split(":")[1]))
door = socket.socket(type=socket.SOCK_DGRAM)
door.bind(("127.0.0.1", int(os.environ["PORT"])))
def serve(line):
    while True:
        word, asker = door.recvfrom(9)
        if word == b"acquire":
            line.append(asker)
        else:
            door.sendto(b"go", line.pop(0))
            time.sleep(0.05)
        if line and (word == b"release" or len(line) == 1):
            door.sendto(b"go", line[0])
threading.Thread(target=serve, args=[[]], daemon=True).start()
for request in sys.stdin:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.sendto(json.loads(request)["type"].encode(), server)
        if "acquire" in request and udp.recv(9):
            print(json.dumps({"type": "enter"}), flush=True)
"""
RAFTS = ["raft.py", "java/Raft.java", "javascript/raft.js"]


def cases():
    """Returns for each file its bytes, the options, the locale, and a part of what the lab must print."""
    python = (SOLUTIONS / "ricart_agrawala.py").read_text("utf-8")
    java = (SOLUTIONS / "java/RicartAgrawala.java").read_text("utf-8")
    deadlock = python.replace(
        '(self.asked_at, self.id) < (body["time"], sender)', 'self.asked_at <= body["time"]'
    )
    python_loop = PYTHON_MISTAKE.replace('print("seção crítica", 1.5)', "while len(body): pass")
    java_loop = re.sub("System.out.*", "while (body != null) {}", JAVA_MISTAKE)
    return {
        "right/mutex.py": (python.encode(), ["--seed", "5000000000"], "C", "--seed 5000000001"),
        "right/RicartAgrawala.java": (java.encode(), [], "C", "passes"),
        "deadlock/mutex.py": (deadlock.encode(), ["--all"], "C", "Points"),
        "utf-16/exclusão.py": (PYTHON_MISTAKE.encode("utf-16"), [], "pt_BR", "seção crítica 1.5"),
        "cp1252/Mutex.java": (
            JAVA_MISTAKE.replace("\n", "\r\n").encode("cp1252"),
            [],
            "pt_BR",
            "crítica 1.5",
        ),
        "utf-8/mutex.js": (JAVASCRIPT_MISTAKE.encode(), ["--json"], "C", "seção crítica 1.5"),
        "loop/mutex.py": (python_loop.encode(), [], "C", "mutex.py:5: an endless loop?"),
        "loop/Mutex.java": (java_loop.encode(), [], "C", "Mutex.java:3: an endless loop?"),
    }


def run(command, folder, locale, **variables):
    """Returns the exit status and the output, as one text."""
    variables |= {"LC_ALL": "", "LC_MESSAGES": "", "LANGUAGE": "", "LANG": f"{locale}.UTF-8"}
    variables |= {"LC_CTYPE": "C.UTF-8", "ORDEM_TRY_COMMAND": "./lab try"}  # Wine needs an installed locale
    with tempfile.TemporaryFile() as output:  # Wine's services would keep a pipe open
        done = subprocess.run(
            command,
            cwd=folder,
            env=os.environ | variables,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            timeout=LIMIT_SECONDS,
        )
        output.seek(0)
        return f"status {done.returncode}\n" + output.read().decode().replace("\r\n", "\n")


def hand_out(folder):
    """Writes the handout of mutual exclusion with a short search. Returns the exercise and the handout."""
    exercise = shutil.copytree(ROOT / "exercises/mutual-exclusion", folder / TASK)
    settings = exercise / "exercise.txt"
    settings.write_text(re.sub(r"(?m)^work .*", "work 5", settings.read_text("utf-8")), "utf-8")
    command = [ROOT / "build/lab", "handout", exercise, "--out", folder / "out", "--solution", "none"]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return exercise, folder / "out" / TASK


def prepare(archive):
    with tempfile.TemporaryDirectory() as folder:
        _, handout = hand_out(pathlib.Path(folder))
        variables = {"ORDEM_EXERCISES": str(handout / ".ordem/exercises"), "XDG_CACHE_HOME": folder}
        expected = []
        for name, (code, options, locale, words) in cases().items():
            (handout / name).parent.mkdir(exist_ok=True)
            (handout / name).write_bytes(code)
            output = run([ROOT / "build/lab", "try", TASK, name, *options], handout, locale, **variables)
            assert words in output and ("execução" in output) == (locale == "pt_BR"), output
            expected.append({"arguments": [name, *options], "locale": locale, "output": output})
        (handout / "udp_lock.py").write_text(UDP_LOCK)
        shutil.copytree(ROOT / "exercises/raft", handout / "raft")
        for file in RAFTS:
            shutil.copy(ROOT / "course/tests/exercises/raft" / file, handout / "raft")
        (handout / "expected.json").write_text(json.dumps(expected))
        shutil.make_archive(str(archive).removesuffix(".zip"), "zip", handout)


def check_real_runs(handout, command):
    """Returns the output of each real run that does not hold. The second one changes the handout's task."""
    python = "python" if command[-1].endswith(".exe") else "python3"
    raft = [f"node{number}=raft/{os.path.basename(file)}" for number, file in enumerate(RAFTS, 1)]
    failures = []
    for task, arguments in (
        (TASK, ["--program", f"{python} udp_lock.py"]),
        ("./raft", [*raft, "--kill", "leader@500ms", "--restart-after", "500ms"]),
    ):
        (handout / ".ordem/handout.txt").write_text(f"task {task}\n")
        output = run([*command, "run", *arguments, "--timeout", "180s"], handout, "C")
        if not output.startswith("status 0"):
            failures.append(output)
    return failures


def check(archive, command):
    """Returns the differences from Linux. A word of the command that names a file of the handout means it."""
    with tempfile.TemporaryDirectory() as folder:
        handout = pathlib.Path(folder, STUDENTS_FOLDER)
        shutil.unpack_archive(archive, handout)
        command = [str(handout / word) if (handout / word).is_file() else word for word in command]
        run([*command, "--help"], handout, "C")  # the script compiles the lab
        differences = []
        for case in json.loads((handout / "expected.json").read_text()):
            output = run([*command, "try", *case["arguments"]], handout, case["locale"])
            lines = case["output"].splitlines(), output.splitlines()
            differences += difflib.unified_diff(*lines, "Linux", case["arguments"][0], lineterm="")
        return "\n".join(differences + check_real_runs(handout, command))


if __name__ == "__main__":
    if len(sys.argv) == 3 and sys.argv[1] == "prepare":
        prepare(sys.argv[2])
    elif len(sys.argv) > 3 and sys.argv[1] == "check":
        sys.exit(check(sys.argv[2], sys.argv[3:]) or 0)
    else:
        sys.exit(__doc__)
