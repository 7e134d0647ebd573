"""The sources of a release, from the Git history, and today's lab as an installed copy in them."""

import fcntl
import io
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from ordem import BUILD, ROOT, Skip, environment_without, program, scratch_folder
from released import ARCHIVES, lab_in

# The last release, and the last one before the lab's folders were renamed.
CLONES = ["b4047cf2", list(ARCHIVES)[-1]]


def unpack_sources(commit: str, folder: Path) -> None:
    tree = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True)
    if tree.returncode != 0:
        raise Skip(f"the history does not have {commit}")
    with tarfile.open(fileobj=io.BytesIO(tree.stdout)) as archive:
        archive.extractall(folder)


def build_old_clone(commit: str, *targets: str) -> Path:
    """Makes these targets in the release's sources, and returns their folder below build/released."""
    folder = Path(BUILD, "released", commit)
    folder.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # test files run side by side
        if not (folder / "Makefile").exists():
            unpack_sources(commit, folder)
        clean = environment_without("BUILD", "SANITIZE", "MAKEFLAGS")
        command = ["make", f"-j{os.cpu_count()}", "CFLAGS=-O0", *targets]  # compiles faster
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, env=clean)
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
    return folder


def installed_lab_in(clone: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs a copy of today's lab. It has no sources above it, so it uses those of `clone`."""
    with scratch_folder() as folder:
        copy = shutil.copy(program("lab"), folder)
        return lab_in(clone, *arguments, path=copy, TRY_MAKE="true", TRY_RUNS="20")
