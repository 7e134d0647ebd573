"""How long a student waits: for a part's first image, after an edit of its rule, for the image `core`,
and for the first demo.

Each measurement runs in a fresh copy of the checkout. The first builds and the demo run once, whatever the
number of rounds. If REFERENCE_ORDEM names a checkout of another version, they also run there."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator

from harness import ROOT, Failure, Row, environment_without, median, ratio_row, say

CHECKOUTS = [ROOT, *filter(None, [os.environ.get("REFERENCE_ORDEM")])]
OTHER_PARTS = ["parte2-multipub", "parte3-sequencer", "parte4-leader", "parte5-chat", "paxos"]
COMPOSE = ["docker", "compose", f"--project-name=ordem-bench-{os.getpid()}"]


@contextlib.contextmanager
def fresh_copy(checkout: str) -> Iterator[pathlib.Path]:
    names = subprocess.check_output(["git", "-C", checkout, "ls-files", "-z"], text=True).split("\0")
    with tempfile.TemporaryDirectory(prefix="ordem-bench-") as place:
        for name in names:
            source, copy = pathlib.Path(checkout, name), pathlib.Path(place, name)
            if source.is_file():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(source, copy)
        yield pathlib.Path(place)


def seconds_of(folder: pathlib.Path, *command: str) -> float:
    begun = time.monotonic()
    done = subprocess.run(
        command,
        cwd=folder,
        env=environment_without("MAKE", "BUILD", "COMPOSE_"),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)} ended with status {done.returncode}:\n{done.stdout[-2000:]}")
    seconds = time.monotonic() - begun
    say(f"  {folder.name}: {command[0]} … {command[-1]}: {seconds:.1f} s")
    return seconds


def has_docker() -> bool:
    if shutil.which("docker") and subprocess.run([*COMPOSE, "ls"], capture_output=True).returncode == 0:
        return True
    say("  skipped: it needs Docker and Compose")
    return False


def row(section: str, what: str, seconds: list[list[float]], at_least: float | None = None) -> Row:
    """`seconds` has our times, and perhaps those of the reference."""
    if len(seconds) == 1:
        return Row(section, what, f"{median(seconds[0]):.1f} s")
    return ratio_row(section, what, seconds[0], seconds[1], "{:.1f} s", inverse=True, at_least=at_least)


def first_build(folder: pathlib.Path) -> float:
    return seconds_of(folder, *COMPOSE, "build", "--no-cache")


def edits(folder: pathlib.Path, rounds: int) -> list[float]:
    """Returns the times from an edit of order.c until the group runs again."""
    seconds = []
    try:
        seconds_of(folder, *COMPOSE, "up", "--detach")
        for _ in range(rounds):
            with open(folder / "order.c", "a") as rule:
                rule.write(f'const char edit_{uuid.uuid4().hex}[] = "{uuid.uuid4()}";\n')
            seconds.append(seconds_of(folder, *COMPOSE, "up", "--detach"))
    finally:
        seconds_of(folder, *COMPOSE, "down", "--volumes")
    return seconds


def measure_image(rounds: int) -> list[Row]:
    if not has_docker():
        return []
    builds, restarts = [], []
    for checkout in CHECKOUTS:
        with fresh_copy(checkout) as top:
            builds.append([first_build(top / "parte1-multicast")])
            restarts.append(edits(top / "parte1-multicast", rounds))
    return [
        row("image", "parte1: docker compose build --no-cache", builds, at_least=1),
        row("image", "parte1: an edit of order.c runs again", restarts, at_least=1),
    ]


def measure_other_images(_: int) -> list[Row]:
    if not has_docker():
        return []
    rows = []
    for folder in OTHER_PARTS:
        builds = []
        for checkout in CHECKOUTS:
            with fresh_copy(checkout) as top:
                builds.append([first_build(top / folder)])
        what = f"{folder.split('-')[0]}: docker compose build --no-cache"
        rows.append(row("other-images", what, builds, at_least=1))
    return rows


def first_verdict_of_core(top: pathlib.Path) -> float:
    try:
        built = seconds_of(top, *COMPOSE, "build", "--no-cache", "core")
        return built + seconds_of(top, *COMPOSE, "run", "--rm", "-T", "core", "try", "parte3", "--short")
    finally:
        seconds_of(top, *COMPOSE, "down", "--volumes")


def measure_core(_: int) -> list[Row]:
    if not has_docker():
        return []
    seconds = []
    for checkout in CHECKOUTS:
        with fresh_copy(checkout) as top:
            seconds.append([first_verdict_of_core(top)])
    return [row("core", "from a clone to the verdict of core try parte3 --short", seconds)]


def first_demo(checkout: str) -> float:
    """The lab keeps one RabbitMQ running for each cache folder. So each demo gets a new folder, and has to
    start its own broker."""
    with fresh_copy(checkout) as top:
        own_cache = ["env", f"XDG_CACHE_HOME={top}/cache"]
        try:
            return seconds_of(top, *own_cache, "make", "demo")
        finally:
            subprocess.run([*own_cache, "build/lab", "broker", "--stop"], cwd=top, capture_output=True)


def measure_first_demo(_: int) -> list[Row]:
    seconds = [[first_demo(checkout)] for checkout in CHECKOUTS]
    return [row("first-demo", "from a clone to the table of make demo", seconds)]


SECTIONS = {
    "image": measure_image,
    "other-images": measure_other_images,
    "core": measure_core,
    "first-demo": measure_first_demo,
}
