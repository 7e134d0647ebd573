#!/usr/bin/python3
"""Follows the README of each of parts 1 to 4: starts its processes by hand, and judges their logs."""

import contextlib
import os
import re
import signal
import subprocess
import sys
import uuid
from pathlib import Path

from logs import read_log
from ordem import LIMIT, ROOT, program, scratch_folder, wait_until
from ports import reserved_port
from rabbitmq import Broker, shared_broker
from tap import main

# The process that the test kills in each part. It sends the write.
VICTIMS = {"parte1": "node1", "parte2": "node1", "parte3": "sequencer", "parte4": "leader"}


def start_members(lines, shell, stack):
    """Returns the processes by the paths of their logs."""
    members = {}
    for line in lines:
        if found := re.search(r"LOG_FILE=(\S+)", line):
            log = shell["cwd"] / found[1]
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
    return members


def follow_recipe(page, folder, stack, start_broker, victim):
    """Other tests run at the same time, so the recipe gets free ports."""
    recipe, compare = re.findall(r"```sh\n(.*?)\n```", page, re.S)[:2]
    ports = {
        port: str(stack.enter_context(reserved_port())) for port in re.findall(r"RPC_PORT=(\d+)", recipe)
    }
    lines = re.sub(r"\d{5}", lambda port: ports[port[0]], recipe).splitlines()
    if "build/lab broker" in lines:
        settings = start_broker(stack)
    else:
        settings = {"MULTICAST_PORT": str(stack.enter_context(reserved_port()))}
    shell = {"shell": True, "cwd": folder, "env": os.environ | settings, "text": True}
    subprocess.run(lines[0], check=True, **shell)
    members = start_members(lines, shell, stack)

    if " client " in lines[-1]:
        subprocess.run(lines[-1], input="SET x 1\n", capture_output=True, check=True, **shell)
    else:
        print("SET x 1", file=next(iter(members.values())).stdin, flush=True)
    replicas = [log for log in members if log.stem != "sequencer"]
    applied = re.compile(r'"deliver"|"installed_seq":1')
    wait_until(lambda: all(applied.search(log.read_text()) for log in replicas), "the write")
    assert all(line.get("seq", 1) == 1 for log in replicas for line in read_log(log, "deliver")), "old data"

    if victim is not None:
        compare += f" --killed {victim}"
        (log,) = [log for log in members if log.stem == victim]
        wait_until(lambda: read_log(log, "send"), "the write in the log of that process")
        members[log].kill()
        members.pop(log).wait(LIMIT)
    for process in members.values():
        process.send_signal(signal.SIGINT)
        process.wait(LIMIT)
    return subprocess.run(compare, capture_output=True, check=False, **shell)


def check_recipe(part, start_broker):
    """Follows the recipe twice in one folder, and then with kill -9."""
    (path,) = Path(ROOT).glob(f"{part}-*/README.md")
    page = path.read_text(encoding="utf-8").split("\n### Start each process by hand\n")[1]
    with scratch_folder() as folder:
        Path(folder, "build").mkdir()
        for name in (part, "lab"):
            Path(folder, "build", name).symlink_to(program(name))
        for victim in (None, None, VICTIMS[part]):
            with contextlib.ExitStack() as stack:
                done = follow_recipe(page, Path(folder), stack, start_broker, victim)
            assert done.returncode == 0 and "✓ convergence" in done.stdout, (part, done)
            assert "? " not in done.stdout, (part, done)


def test_each_recipe_gets_a_verdict_twice_and_after_a_kill():
    """New queues at the shared broker stand for the recipe's new broker."""
    for part in VICTIMS:
        check_recipe(part, lambda _: {"AMQP_URL": shared_broker().url, "QUEUE_SUFFIX": uuid.uuid4().hex})


def long_a_new_broker_is_enough_to_start_parte3_clean():
    check_recipe("parte3", lambda stack: {"AMQP_URL": stack.enter_context(Broker()).url})


if __name__ == "__main__":
    main(sys.modules[__name__])
