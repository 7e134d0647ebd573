#!/usr/bin/python3
"""Follows the README of each of parts 1 to 4: starts its processes by hand, and judges their logs."""

import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from logs import read_log
from ordem import LIMIT, ROOT, program, wait_until
from ports import reserved_port
from rabbitmq import shared_broker
from tap import main


def follow_recipe(page, folder, stack):
    """Other tests run at the same time, so the recipe gets free ports and the shared broker."""
    recipe, compare = re.findall(r"```sh\n(.*?)\n```", page.read_text(encoding="utf-8"), re.S)[:2]
    ports = {
        port: str(stack.enter_context(reserved_port())) for port in re.findall(r"RPC_PORT=(\d+)", recipe)
    }
    lines = re.sub(r"\d{5}", lambda port: ports[port[0]], recipe).splitlines()
    settings = {
        "AMQP_URL": shared_broker().url,
        "QUEUE_SUFFIX": folder.name,
        "MULTICAST_PORT": str(stack.enter_context(reserved_port())),
    }
    shell = {"shell": True, "cwd": folder, "env": os.environ | settings, "text": True}
    subprocess.run(lines[1], check=True, **shell)

    members = {}
    for line in lines:
        if found := re.search(r"LOG_FILE=(\S+)", line):
            log = folder / found[1]
            process = subprocess.Popen(
                f"exec env {line}",
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                **shell,
            )
            members[log] = stack.enter_context(process)
            stack.callback(process.kill)
            wait_until(lambda: read_log(log, "ready"), line)
            if "follower" in line:
                wait_until(lambda: "installed_seq" in log.read_text(), "the leader's state")

    if " client " in lines[-1]:
        subprocess.run(lines[-1], input="SET x 1\n", capture_output=True, check=True, **shell)
    else:
        print("SET x 1", file=process.stdin, flush=True)
    replicas = [log for log in members if log.stem != "sequencer"]
    applied = re.compile(r'"deliver"|"installed_seq":1')
    wait_until(lambda: all(applied.search(log.read_text()) for log in replicas), "the write")
    for process in members.values():
        process.send_signal(signal.SIGINT)
        process.wait(LIMIT)
    return subprocess.run(compare, capture_output=True, check=False, **shell)


def test_each_recipe_ends_with_a_verdict():
    for part in ("parte1", "parte2", "parte3", "parte4"):
        (page,) = Path(ROOT).glob(f"{part}-*/README.md")
        with contextlib.ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            (folder / "build").mkdir()
            for name in (part, "lab"):
                (folder / "build" / name).symlink_to(program(name))
            done = follow_recipe(page, folder, stack)
        assert done.returncode == 0 and "✓ convergence" in done.stdout, (part, done.stdout, done.stderr)


if __name__ == "__main__":
    main(sys.modules[__name__])
