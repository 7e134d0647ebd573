#!/usr/bin/python3
"""What the lab suggests must work where it runs, also in a container. These tests need no Docker."""

import re
import sys
import tempfile
from pathlib import Path

from ordem import lab, program, wait_until
from proposed_bugs import broken_source
from tap import main
from terminal import Terminal

LAB = "docker compose run --rm lab"


def test_in_an_image_the_lab_does_not_advise_installing_a_package():
    with tempfile.TemporaryDirectory() as empty:
        settings = {"ORDEM_IMAGE": LAB, "PATH": empty, "LAB_RABBITMQ": f"{empty}/none", "AMQP_URL": ""}
        status, _, err = lab("run", "parte3", "--out", empty, **settings)
    assert status == 2 and LAB in err and "install" not in err, err


# No sanitizer: a rule is linked with the ordinary build.
def test_try_suggests_the_containers_command_for_lab_live():
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "acceptor.c").write_text(broken_source("paxos/rules/acceptor.c"))
        settings = {"ORDEM_LAB_FOR_LIVE": "published lab", "TRY_RUNS": "200"}
        _, out, _ = lab("try", "paxos", "--rule", "acceptor.c", cwd=folder, **settings)
    assert re.search(r"published lab live runs/\S+scene", out), out


def test_play_suggests_a_whole_command():
    with tempfile.TemporaryDirectory(suffix=" with space") as folder:
        _, out, _ = lab("play", "parte1", "--out", folder, input=b"")
    assert f"{program('lab')} compare '{folder}'" in out, out


def test_the_address_of_lab_live_stays_on_a_screen_of_24_lines():
    with tempfile.TemporaryDirectory() as folder:
        command = [program("lab"), "live", "--port", "0", "--out", folder]
        with Terminal(80, 24, *command, LAB_LIVE_HOST="127.0.0.2") as terminal:
            wait_until(lambda: "Ctrl-C stops" in "".join(terminal.screen()), terminal.screen)
            screen = "\n".join(terminal.screen())
            terminal.tmux("send-keys", "C-c")
            terminal.wait()
    assert re.search(r"^http://127.0.0.2:\d+/#\w+$", screen, re.M), screen


if __name__ == "__main__":
    main(sys.modules[__name__])
