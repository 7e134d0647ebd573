#!/usr/bin/python3
"""A terminal, a paste and a pipe give the same result. Parte 1 stands for all users of common/term."""

import re
import subprocess
import sys

from logs import read_log
from ordem import LIMIT, program, scratch_folder
from parte1_group import Group, command
from pseudo_terminal import PseudoTerminal
from tap import main

MARK = "\ufeff".encode()
LINES = [
    MARK + b"SET first 1",
    "SET latin São Paulo".encode("latin-1"),
    "SET ending café".encode("latin-1"),  # Enter follows the first byte of a character
    "SET twice ação".encode("latin-1"),
    b"SET quotes \x93hi\x94",  # CP1252: no character begins with these bytes
    b"SET\tgrades\t10\t7",
    "SET utf8 não é só isso\u00a0\u00ad“\ufffd” 😀".encode(),
    "\u2003SET\u202fà\u00a0 bom dia à\u00a0 \u3000".encode(),  # the last byte of à is that of U+00A0
    b"GET utf8",
    b"EXIT",
    b"SET late 1",
]
STORED = {"first": "1", "à": "bom dia à", "grades": "10\t7", "utf8": "não é só isso\u00a0\u00ad“\ufffd” 😀"}


def expect_result(log, screen):
    deliveries = [event for event in read_log(log, "deliver") if event["command_type"] == "SET"]
    assert {event["key"]: event["value"] for event in deliveries} == STORED, deliveries
    assert screen.count(b"error: the line is not valid UTF-8") == 4, screen
    assert 'utf8 = "não'.encode() in screen, screen


def piped(script, environment):
    done = subprocess.run(
        [program("parte1")], input=script, env=environment, capture_output=True, timeout=LIMIT, check=True
    )
    return done.stdout, done.stderr


def test_a_pipe_stores_text_as_it_is_or_refuses_it():
    for line_break in b"\n", b"\r\n", b"\r":
        with Group() as group:
            log = f"{group.folder}/node.jsonl"
            answers, _ = piped(line_break.join(LINES), group.environment(LOG_FILE=log))
            expect_result(log, answers)


def test_a_paste_stores_and_refuses_the_same_text():
    with Group() as group:
        log = f"{group.folder}/node.jsonl"
        environment = group.environment(NODE_ID="ana", LOG_FILE=log, TERM="xterm")
        with PseudoTerminal([program("parte1")], environment) as terminal:
            terminal.read(b"type HELP")
            terminal.type(b"\r".join(LINES) + b"\r")
            screen = terminal.read(b"keys=")
            assert terminal.wait() == 0
        expect_result(log, screen)


def test_a_script_in_utf16_is_refused_once():
    with Group() as group:
        answers, _ = piped("SET x 1\r\nGET x\r\n".encode("utf-16"), group.environment())
        assert answers == b"error: the input is in UTF-16: save it as UTF-8\n", answers


def test_a_pipe_gets_the_line_for_people():
    with Group() as group:
        _, lines = piped(b"SET nome Maria da Silva\n", group.environment(NODE_ID="ana", LOG_FORMAT="text"))
        wanted = rb'^[\d:.]{12} ana deliver SET nome="Maria da Silva" ana:[0-9a-f]{8} local=1$'
        assert re.search(wanted, lines, re.M), lines


def test_a_container_has_no_prompt_until_a_user_attaches():
    """Its terminal is also its log. Compose prints the container's name at the start of each row."""
    with Group() as group, scratch_folder() as shared:
        environment = group.environment(NODE_ID="ana", LAB_GROUP_DIR=shared, TERM="xterm")
        with PseudoTerminal([program("parte1")], environment) as terminal:
            log = terminal.read(b"ready")
            group.send(b"not a command")
            log += terminal.read(b"level=warning")
            assert b"ana>" not in log and b"\x1b" not in log, log

            terminal.type(b"\r")
            screen = terminal.read(b"ana> ")
            group.send(command())
            screen += terminal.read(b"deliver")
        assert b"\x1b[5D\x1b[J" in screen, screen


def test_a_container_shows_its_prompt_at_once_if_a_user_has_attached_before_it_starts():
    """As after `docker compose run`, the terminal has a size, and no SIGWINCH follows."""
    with Group() as group, scratch_folder() as shared:
        environment = group.environment(NODE_ID="ana", LAB_GROUP_DIR=shared, TERM="xterm")
        attached = ["/bin/sh", "-c", 'stty cols 80 rows 24 && exec "$0"', program("parte1")]
        with PseudoTerminal(attached, environment) as terminal:
            terminal.read(b"ana> ")


if __name__ == "__main__":
    main(sys.modules[__name__])
