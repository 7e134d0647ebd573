#!/usr/bin/python3
"""A follower's refusal is English on the wire, and the client shows it in the user's language."""

import re
import subprocess
import sys
from pathlib import Path

from ordem import program, scratch_folder, wait_until
from rabbitmq import shared_broker
from tap import main


def long_a_follower_without_its_leader_refuses_in_portuguese():
    with scratch_folder() as folder, Path(folder, "screen").open("w") as screen:
        command = ["env", "LC_ALL=pt_BR.UTF-8", f"AMQP_URL={shared_broker().url}", program("lab")]
        command += ["play", "parte4", "--nodes", "2", "--out", f"{folder}/out"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=screen, text=True) as play:
            shown = Path(screen.name).read_text
            for line, answer in (
                ("node1 SET x 1", "node2 +(deliver|recover installed_seq=1)"),
                ("kill node1", "nenhum líder responde"),
                ("node2 SET x 2", "só o líder aceita SET, e node1 não responde"),
            ):
                print(line, file=play.stdin, flush=True)
                wait_until(lambda: re.search(answer, shown()), shown)


if __name__ == "__main__":
    main(sys.modules[__name__])
