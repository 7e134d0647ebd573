#!/usr/bin/python3
"""A part builds from its own folders and packages, and the lab of its image has the commands of a group."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from ordem import LIMIT, ROOT, program
from tap import main

PARTS = sorted(path.name for path in [*pathlib.Path(ROOT).glob("parte*-*"), pathlib.Path(ROOT, "paxos")])
# The folders of common/net that a part may compile.
PROTOCOLS = {
    "parte1": set(),
    "parte2": {"amqp", "grpc"},
    "parte3": {"amqp", "grpc"},
    "parte4": {"amqp", "grpc"},
    "parte5": {"zmq"},
    "paxos": {"http"},
}


def plan(folder, *goals):
    """Returns the commands with which make would build the goals."""
    done = subprocess.run(
        ["make", "--dry-run", "--always-make", "V=1", *goals],
        cwd=folder,
        env={"PATH": os.environ["PATH"]},
        capture_output=True,
        text=True,
        timeout=LIMIT,
    )
    assert done.returncode == 0 and not done.stderr, done.stderr
    return done.stdout


def group_lab(*arguments, folder=ROOT):
    environment = os.environ | {"ORDEM_IMAGE": "docker compose run --rm lab"}
    command = [program("group/lab"), *arguments]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=LIMIT)
    return done.returncode, done.stdout + done.stderr


def test_a_part_needs_only_its_own_folders_and_protocols():
    """tests/e2e/docker/docker_bare.py also compiles them, with only their packages."""
    with tempfile.TemporaryDirectory() as place:
        top = pathlib.Path(place)
        shutil.copy(f"{ROOT}/Makefile", top)
        for name in ("common", "po", "tools"):
            (top / name).symlink_to(f"{ROOT}/{name}")

        for folder in PARTS:
            name = folder.split("-")[0]
            (top / folder).symlink_to(f"{ROOT}/{folder}")
            commands = plan(top, name)
            (top / folder).unlink()
            protocols = set(re.findall(r" common/net/(\w+)/\w+\.c", commands)) - {"faults"}
            assert protocols == PROTOCOLS[name], (name, protocols)
            assert re.search(rf"tools/setup +{name} *$", commands, re.M), commands[:500]


def test_the_page_of_common_names_every_module_or_its_folder():
    common = pathlib.Path(ROOT, "common")
    for page in common.glob("README*.md"):
        named = set(re.findall(r"`([\w/]+)(?:\.h)?`", page.read_text()))
        for source in common.rglob("*.c"):
            module = source.relative_to(common).with_suffix("")
            assert {str(module), f"{module.parts[0]}/"} & named, f"{page.name} does not name {module}"


def test_several_goals_install_the_packages_of_all():
    for goals, groups in (("parte1 paxos", "parte1 paxos"), ("parte1 lab", "parte1 build")):
        assert re.search(r"tools/setup (.*)", plan(ROOT, *goals.split()))[1].split() == groups.split()


def test_the_lab_of_a_group_judges_and_refers_to_the_large_image():
    status, output = group_lab("compare", "tests/logs/causal-direct")
    assert status == 1 and "✗ causal" in output, output
    for command in ("demo", "play", "run", "try", "handout", "grade", "broker"):
        status, output = group_lab(command, "parte1", "my rule.c")
        assert (
            status == 2 and f"\n  docker compose run --rm lab {command} parte1 'my rule.c'\n" in output
        ), output
    assert "docker compose run --rm --service-ports lab live\n" in group_lab("live")[1]


def test_compare_in_a_container_explains_a_log_outside_the_clone():
    folder = f"{ROOT}/parte1-multicast"
    for path in ("/Users/ana/run.log", r"C:\Users\ana\run.log", "~/run.log", "../../no.log", r"..\..\no.log"):
        status, output = group_lab("compare", path, folder=folder)
        assert status == 2 and f"{path} is outside the clone" in output and " compare -\n" in output, output
        assert "through a pipe: cat FILE" in output, output
    for path in ("no.log", "../no.log"):
        assert group_lab("compare", path, folder=folder) == (2, f"lab: {path}: no such file\n")


if __name__ == "__main__":
    main(sys.modules[__name__])
