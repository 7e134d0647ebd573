#!/usr/bin/python3
"""When a short program fails under the lab, the screen shows why."""

import re
import sys

from ordem import lab, scratch_folder
from short_edits import edited_copy
from tap import main

COMMAND = "make short SANITIZE=address,undefined"
DELIVER = "    node_deliver(command);"
JOIN = "    multicast_join(receive);"


def run_parte1(*replacements):
    with scratch_folder() as folder:
        rule = edited_copy(folder, "parte1", *replacements)
        arguments = "--short", "--rule", rule, "--nodes", "1", "--ops", "1", "--out", f"{folder}/out"
        status, _, err = lab("run", "parte1", *arguments)
    return status, err


def test_a_crash_gets_its_line_or_the_command_that_finds_it():
    status, said = run_parte1((DELIVER, "command->child = (cJSON *)8;"))
    assert status == 2 and "crashed (signal 11)" in said and "mine.c:" not in said and COMMAND in said, said

    _, said = run_parte1((DELIVER, "*(volatile int *)command->prev = 1;"))
    assert re.search(r"crashed \(signal 11\): mine.c:\d+: receive\(\)$", said), said


def long_a_main_that_never_returns_gets_its_line():
    status, said = run_parte1((JOIN, "for (;;) { uv_sleep(100); }" + JOIN))
    assert status == 2 and re.search(r"node1 hangs in a loop or a call: mine.c:\d+: main", said), said


if __name__ == "__main__":
    main(sys.modules[__name__])
