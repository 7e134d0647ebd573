#!/usr/bin/python3
"""At a terminal of 80x24, `lab try` fits on one screen. A taller one gets all that a pipe gets."""

import os
import sys

from ordem import lab, program
from tap import main
from terminal import Terminal

os.environ["TRY_RUNS"] = "200"  # fewer runs give the same lines
PARTS = "parte1", "parte2", "parte3", "parte4", "paxos", "parte5"


def rows_of(arguments, height=24, language="C.UTF-8"):
    """Returns the rows of the answer, including those that have scrolled off."""
    with Terminal(80, height, program("lab"), "try", *arguments, LANG=language) as terminal:
        terminal.wait()
        rows = terminal.tmux("capture-pane", "-p", "-S", "-").split("\n")
    return "\n".join(row for row in rows if not row.startswith("Pane is dead")).rstrip().split("\n")


def check_fits(*arguments):
    lab("try", *arguments)  # it compiles the program, and may say so
    for language in "C.UTF-8", "pt_BR.UTF-8":
        rows = rows_of(arguments, language=language)
        assert len(rows) <= 23 and any("✓" in row or "✗" in row for row in rows), "\n".join(rows)


# No sanitizer: the simulation is a plain build
def long_the_chat_keeps_its_verdict_and_the_end_of_its_run():
    screen = "\n".join(rows_of(["parte5", "--short"]))
    assert (
        "✓ crash" in screen and "lines are left out" in screen and "all servers are killed" in screen
    ), screen
    for arguments, height in (["--short"], 50), (["--short", "--level", "restart"], 24):
        screen = "\n".join(rows_of(["parte5", *arguments], height))
        assert "ana types the post A" in screen and "lines are left out" not in screen, screen


# No sanitizer: the simulation is a plain build
def long_a_screen_without_the_further_commands_says_how_to_see_them():
    lab("try", "parte1")
    for height, is_whole in (24, False), (50, True):
        screen = "\n".join(rows_of(["parte1"], height))
        assert ("As a diagram" in screen) == is_whole and ("add | cat" in screen) != is_whole, screen


# No sanitizer: the simulation is a plain build
def long_each_full_program_fits():
    for part in PARTS:
        check_fits(part)


# No sanitizer: the simulation is a plain build
def long_each_short_program_fits():
    for part in PARTS:
        check_fits(part, "--short")


if __name__ == "__main__":
    main(sys.modules[__name__])
