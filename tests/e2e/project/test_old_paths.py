#!/usr/bin/python3
"""The paths below docs/ that the commands of version 1.3.0 name still lead to their files."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ordem import ROOT
from tap import main

# A path below docs/, and the same file today.
MOVED = {
    "scenes/1-two-writers.scene": "scenes/1-two-writers.scene",
    "course/scenes/programs/bully.py": "course/scenes/programs/bully.py",
    "languages/sequencer.py": "examples/languages/sequencer.py",
    "real/barrier/exercise.txt": "course/examples/barrier/exercise.txt",
    "exercises/causal-order/order.c": "exercises/causal-order/rule/order.c",
    "exercises/total-order/order.c": "exercises/total-order/rule/order.c",
    "exercises/election/order.c": "exercises/election/rule/order.c",
    "exercises/mutual-exclusion/order.c": "exercises/mutual-exclusion/rule/order.c",
    "exercises/paxos-acceptor/acceptor.c": "exercises/paxos-acceptor/rule/acceptor.c",
    "exercises/paxos-proposer/proposer.c": "exercises/paxos-proposer/rule/proposer.c",
}


def fill(folder):
    """Gives the folder the moved files and the script, and returns the script."""
    for name in (*MOVED.values(), "tools/old-paths"):
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(Path(ROOT, name), Path(folder, name))
    return Path(folder, "tools/old-paths")


def assert_linked(folder):
    for old, new in MOVED.items():
        assert Path(folder, "docs", old).samefile(Path(folder, new)), old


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
            subprocess.run([script], check=True)
        assert sorted(os.listdir(scenes)) == ["1-two-writers.scene", "mine.scene", "programs"]
        assert_linked(clone.rename(Path(folder, "moved")))


def test_an_installation_gets_copies():
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([fill(folder), "--copy", folder], check=True)
        assert not any(path.is_symlink() for path in Path(folder).rglob("*"))
        for old, new in MOVED.items():
            assert Path(folder, "docs", old).read_bytes() == Path(ROOT, new).read_bytes(), old


if __name__ == "__main__":
    main(sys.modules[__name__])
