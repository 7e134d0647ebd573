#!/usr/bin/python3
"""A student types each command that the pages and the screens of a handout name."""

import contextlib
import html
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from files import read, write
from node_solutions import EXERCISES, listed
from ordem import LIMIT, ROOT, wait_until
from tap import main
from test_handout_nodes import borrow_engine, hand_out

ENVIRONMENT = {"TRY_RUNS": "40"}


def commands_in(text):
    """A bare `./lab` or `lab try` only names the program in a sentence."""
    found = re.findall(r"(?<![\w./])(?:\./|build/)?lab ((?:try|run) [^`<\n]+)(?:`|<|$)", text, re.M)
    return [f"./lab {html.unescape(words)}" for words in found]


def type_in(student, command):
    done = subprocess.run(
        command,
        shell=True,
        cwd=student,
        env=os.environ | ENVIRONMENT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=10 * LIMIT,
    )
    return done.returncode, done.stdout


def check_names_only_its_own_commands(text):
    verbs = re.findall(r"\blab (live|play|demo|compare|broker|handout)\b", text)
    assert not verbs and "build/lab" not in text, text


def start_on_one_laptop(student, commands):
    """Types the lines of the three students, with this machine's address. Each node must meet the others."""
    with contextlib.ExitStack() as stack:
        free = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in commands]
        peers = ",".join(f"127.0.0.1:{each.getsockname()[1]}" for each in free)
    with contextlib.ExitStack() as stack:
        screens = [Path(student, f"screen{number}.txt") for number in range(len(commands))]
        for command, screen in zip(commands, screens):
            node = subprocess.Popen(
                re.sub(r'"192[^"]*"', peers, command),
                shell=True,
                cwd=student,
                env=os.environ | ENVIRONMENT,
                stdin=subprocess.PIPE,
                stdout=stack.enter_context(screen.open("w")),
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
            stack.enter_context(node)
            stack.callback(os.killpg, node.pid, signal.SIGKILL)
        for screen in screens:
            wait_until(lambda: "started" in screen.read_text(), f"the start of each node of {student}")


def check_screens(student, file):
    """The skeleton fails, and so does each command that then repeats or explains its run."""
    status, screen = type_in(student, f"./lab try {file}")
    check_names_only_its_own_commands(screen)
    assert status == 1 and commands_in(screen), screen
    for command in commands_in(screen):
        status, next_screen = type_in(student, command)
        check_names_only_its_own_commands(next_screen)
        assert status == 1, (command, next_screen)


def check_pages(student):
    pages = "".join(
        page.read_text() for page in [Path(student, "START.html"), *Path(student).glob("docs/*.md")]
    )
    check_names_only_its_own_commands(pages)
    assert "[`./`]" not in pages and "<!-- handouts" not in pages
    commands = sorted(set(commands_in(pages)))
    start_on_one_laptop(student, [command for command in commands if "--as" in command])

    for command in commands:
        if "--as" in command or "--program" in command:  # the second needs a program with its own sockets
            continue
        status, screen = type_in(student, command)
        check_names_only_its_own_commands(screen)
        may_fail = "--algorithm" in command  # the solution may be another algorithm
        assert status == 0 or (status == 1 and may_fail), (student, command, screen)


def long_each_command_of_each_exercises_handout_works():
    with tempfile.TemporaryDirectory() as folder:
        ENVIRONMENT["ORDEM_ENGINE"] = borrow_engine(folder)
        for exercise in EXERCISES:
            student = hand_out(f"{folder}/{exercise}", exercise, "--language", "python", "--solution", "none")
            Path(student, "lab").chmod(0o755)
            (skeleton,) = Path(student).glob("*.py")
            check_screens(student, skeleton.name)

            shutil.copy(listed(exercise, "right")[0][1][0], skeleton)
            check_pages(student)
            assert ("Raft" in read(f"{student}/docs", "LAPTOPS.html")) == (exercise == "raft"), exercise


def test_each_heading_has_the_anchor_that_github_gives_it():
    anchors = {"Índice": "índice", "A → B": "a--b", "`SET` & ação_2": "set--ação_2", "ÍNDICE": "índice-1"}
    with tempfile.TemporaryDirectory() as folder:
        exercise = shutil.copytree(f"{ROOT}/exercises/lamport-clock", f"{folder}/own")
        write(exercise, "README.md", "".join(f"## {title}\n\n" for title in anchors))
        student = hand_out(folder, exercise, "--language", "python", "--solution", "none", LC_ALL="C")
        assert re.findall(r'<h2 id="(.*?)"', read(f"{student}/docs", "TASK.html")) == list(anchors.values())


if __name__ == "__main__":
    main(sys.modules[__name__])
