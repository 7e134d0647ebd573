#!/usr/bin/python3
"""tools/container-arguments: the paths that a user types on the host. These tests need no Docker."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

from ordem import ROOT
from tap import main

FILES = [
    "top.py",
    "both.py",
    "scenes/a.scene",
    "part/both.py",
    "part/my rule.py",
    "part/proposer/x.c",
    "part/a.log",
]


@contextlib.contextmanager
def clone():
    with tempfile.TemporaryDirectory() as place:
        top = pathlib.Path(place).resolve() / "clone"
        for name in FILES:
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / name).touch()
        yield top


def translate(top, folder, *arguments):
    command = ["bash", f"{ROOT}/tools/container-arguments", top, *arguments]
    done = subprocess.run(
        command, cwd=top / folder, capture_output=True, text=True, env=os.environ | {"LANG": "C"}
    )
    return done.stdout.split("\0")[:-1] if done.returncode == 0 else (done.returncode, done.stderr)


def test_a_path_names_a_file_of_the_users_folder_or_else_of_the_top_folder():
    cases = [
        ("part", ["try", "both.py", "--all"], ["try", "part/both.py", "--all"]),
        ("part", ["top.py", "scenes/a.scene", "missing.py"], ["top.py", "scenes/a.scene", "missing.py"]),
        (
            "part",
            ["../both.py", r".\my rule.py", r"..\scenes\a.scene"],
            ["./both.py", "part/my rule.py", "scenes/a.scene"],
        ),
        ("part", ["compare", "*.log", "-", ""], ["compare", "part/*.log", "-", ""]),
        ("part", ["--kill", "proposer", "--loss", "0.1"], ["--kill", "proposer", "--loss", "0.1"]),
        ("part", ["--out", "mine", "--out=build/runs/x"], ["--out", "part/mine", "--out=build/runs/x"]),
        ("part", ["--program", r"python3 .\both.py"], ["--program", "python3 part/both.py"]),
        (
            "part",
            ["--lines", r"(?<node>\w+)", "--lines", "@a.log"],
            ["--lines", r"(?<node>\w+)", "--lines", "@part/a.log"],
        ),
        ("part", ["--public-url", "http://host:8800/"], ["--public-url", "http://host:8800/"]),
        (
            "",
            [r".\top.py", r"--rule=part\both.py", "/dev/null"],
            ["./top.py", "--rule=part/both.py", "/dev/null"],
        ),
    ]
    with clone() as top:
        for folder, typed, expected in cases:
            assert translate(top, folder, *typed) == expected, (typed, translate(top, folder, *typed))


def test_a_path_outside_the_clone_is_refused_with_the_reason():
    paths = [
        r"C:\Users\ana\mutex.py",
        "/Users/ana/mutex.py",
        "~/mutex.py",
        "../../mutex.py",
        r"..\..\mutex.py",
    ]
    with clone() as top:
        for path in paths:
            for arguments in (["try", path], ["--out", path]):
                status, message = translate(top, "part", *arguments)
                assert status == 2 and "sees only the clone" in message and path in message, message
                assert "compare -" not in message, message
        assert "lab compare -\n" in translate(top, "part", "compare", "~/run.log")[1]


if __name__ == "__main__":
    main(sys.modules[__name__])
