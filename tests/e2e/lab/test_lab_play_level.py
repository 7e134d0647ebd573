#!/usr/bin/python3
"""`lab play` with the lines of a level's file on its input."""

import subprocess
import sys
from pathlib import Path

from ordem import LIMIT, program, scratch_folder
from tap import main


def play(part, lines, *options):
    """Returns the exit status, the lab's own lines, and the whole screen."""
    with scratch_folder() as folder:
        done = subprocess.run(
            [program("lab"), "play", part, "--out", folder, *options],
            input=lines.encode(),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=2 * LIMIT,
        )
    screen = done.stdout.decode()
    said = [line[5:] for line in screen.splitlines() if line.startswith("lab: ") and "waiting" not in line]
    return done.returncode, said, screen


def test_a_file_as_a_teacher_saves_it_runs_on_real_processes():
    level = """\ufeff# A comment.
        NODE1\tSET name "Ana Maria"
        Expect name=Bia or name='Ana Maria' x=
        kill node3
        node2 SET x 1
        expect x=1
        restart node1
        restart node2
        restart node3
        expect x=
    """
    status, said, screen = play("parte1", level.replace("\n", "\r\n"), "--short")
    assert said == [
        '✓ all living nodes have name="Ana Maria" x=',
        "kill node3",
        "✓ all living nodes have x=1",
        *("kill node1", "restart node1", "kill node2", "restart node2", "restart node3"),
        "✓ all living nodes have x=",
    ], screen
    assert status == 0 and "x = null" not in screen, screen


def test_a_script_ends_at_a_line_that_the_lab_refuses():
    for options, line, words in (
        (["--short"], "expect x = 1", "write it as in"),
        ([], "expect x=1", "need --short"),
    ):
        status, said, screen = play("parte1", f"{line}\nkill node1\n", *options)
        assert status == 2 and len(said) == 1 and words in said[0], screen


def long_nodes_with_different_alternatives_fail_and_end_the_script():
    level = "node1 SET x 1\nrestart node2\nexpect x=1 or x=\nkill node1\n"
    status, said, screen = play("parte1", level, "--short")
    assert status == 1 and said[-1].endswith("have not agreed on x=1 or x="), screen
    assert "  node1     x=1\n  node2     x=\n  node3     x=1\n" in screen, screen


def long_an_unreliable_network_loses_and_duplicates():
    level = "network unreliable\n" + "node1 SET x 1\n" * 30
    with scratch_folder() as folder:
        play("parte1", level, "--short", "--out", folder)
        logs = "".join(path.read_text() for path in Path(folder).glob("node*.jsonl"))
    assert '"fault":"loss"' in logs and '"fault":"duplicate"' in logs, logs


if __name__ == "__main__":
    main(sys.modules[__name__])
