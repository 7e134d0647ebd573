#!/usr/bin/python3
"""The paths that the commands of earlier versions name still lead to their files."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ordem import HAS_COURSE, ROOT
from tap import main

# An old path, and the same file today.
MOVED = {
    "docs/scenes/1-two-writers.scene": "scenes/1-two-writers.scene",
    "docs/languages/sequencer.py": "examples/languages/sequencer.py",
    "parte5-chat/rules/renames.sed": "common/legacy/renames.sed",
}
IN_THE_COURSE = {
    "scenes/bully.scene": "course/scenes/bully.scene",
    "scenes/programs/bully.py": "course/scenes/programs/bully.py",
    "examples/real/barrier/exercise.txt": "course/examples/barrier/exercise.txt",
    "tests/exercises/raft/raft.py": "course/tests/exercises/raft/raft.py",
    "docs/scenes/bully.scene": "course/scenes/bully.scene",
    "docs/scenes/programs/bully.py": "course/scenes/programs/bully.py",
    "docs/real/barrier/exercise.txt": "course/examples/barrier/exercise.txt",
    "docs/exercises/causal-order/order.c": "exercises/causal-order/rule/order.c",
    "docs/exercises/total-order/order.c": "exercises/total-order/rule/order.c",
    "docs/exercises/election/order.c": "exercises/election/rule/order.c",
    "docs/exercises/mutual-exclusion/order.c": "exercises/mutual-exclusion/rule/order.c",
    "docs/exercises/paxos-acceptor/acceptor.c": "exercises/paxos-acceptor/rule/acceptor.c",
    "docs/exercises/paxos-proposer/proposer.c": "exercises/paxos-proposer/rule/proposer.c",
}
if HAS_COURSE:
    MOVED |= IN_THE_COURSE


def fill(folder):
    """Gives the folder the moved files and the script, and returns the script."""
    for name in (*MOVED.values(), "common/legacy/old_paths.sh"):
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(Path(ROOT, name), Path(folder, name))
    return Path(folder, "common/legacy/old_paths.sh")


def assert_linked(folder):
    for old, new in MOVED.items():
        assert Path(folder, old).samefile(Path(folder, new)), old


def test_make_has_linked_the_old_paths():
    assert_linked(ROOT)


def test_an_upgraded_clone_gets_links_beside_its_own_files_and_can_be_moved():
    with tempfile.TemporaryDirectory() as folder:
        clone = Path(folder, "my clone")
        script = fill(clone)
        scenes = clone / "docs" / "scenes"
        (scenes / "programs/__pycache__").mkdir(parents=True)
        (scenes / "mine.scene").write_text("title Mine\n")
        for _ in range(2):
            subprocess.run(["sh", script], check=True)
        assert sorted(os.listdir(scenes)) == sorted({*os.listdir(clone / "scenes"), "mine.scene", "programs"})
        assert_linked(clone.rename(Path(folder, "moved")))


def test_no_link_remains_after_the_course_is_deleted():
    with tempfile.TemporaryDirectory() as folder:
        script = fill(folder)
        subprocess.run(["sh", script], check=True)
        for name in "course", "exercises":
            shutil.rmtree(Path(folder, name), ignore_errors=True)
        subprocess.run(["sh", script], check=True)
        assert [path for path in Path(folder).rglob("*") if not path.exists()] == []


def test_an_installation_gets_copies():
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["sh", fill(folder), "--copy", folder], check=True)
        assert not any(path.is_symlink() for path in Path(folder).rglob("*"))
        for old, new in MOVED.items():
            assert Path(folder, old).read_bytes() == Path(ROOT, new).read_bytes(), old


if __name__ == "__main__":
    main(sys.modules[__name__])
