#!/usr/bin/python3
"""`make parteN && docker compose up`, and then the demo: in a fresh clone, in each folder, at 80 x 24.

Prints TAP. `make test-docker` runs it; FOLDERS=parte1,paxos selects folders.
It is skipped without Docker and Compose v2.
"""
import os
import re
import shlex
import sys
import time

from containers import (
    PROJECT,
    Composition,
    break_parte3,
    check,
    comment,
    eventually,
    fresh_clone,
    main,
    other_user,
    run,
    state,
)
from race_screen import WRITTEN, RaceScreen
from terminal import Terminal

# For each folder: a container's name, the replicas, and how often the demo runs.
FOLDERS = {
    "parte1-multicast": ("kv_node1", 3, 20),
    "parte2-multipub": ("kv2_node1", 3, 20),
    "parte3-sequencer": ("kv3_node1", 3, 3),
    "parte4-leader": ("kv4_leader", 3, 3),
    "paxos": ("proposer-1", 2, 3),
    "parte5-chat": ("chat_broker", 3, 3),
}
BUILD_PATIENCE = 1800  # seconds for the first build on a busy machine


class Shell(Terminal):
    """An 80 x 24 terminal that runs one line in the composition's folder, then shows its exit status."""

    def __init__(self, composition, line):
        script = f'trap : INT; cd {shlex.quote(str(composition.folder))} && {line}; printf "[$?]"; sleep 3600'
        super().__init__(80, 24, "bash", "-c", script, COMPOSE_PROJECT_NAME=PROJECT, MAKEFLAGS="")

    def text(self):
        return "\n".join(self.screen()).rstrip()

    def status(self):
        found = re.search(r"\[(\d+)\]$", self.text())
        return found and int(found[1])

    def ends(self):
        eventually(lambda: self.status() is not None, 0.2)
        return self.status()

    def keys(self, *keys):
        self.tmux("send-keys", *keys)


def suggestions(up):
    """Waits until the screen of `up` ends with the guide's commands, and returns them."""
    end = time.monotonic() + BUILD_PATIENCE
    while not up.text().endswith("lab compare") and up.status() is None and time.monotonic() < end:
        time.sleep(0.5)
    return re.findall(r"^guide-1 +\|   (docker .*)$", up.text(), re.M)


def demo(composition, line="docker compose run --rm demo"):
    """Returns the screen after the demo, without the lines that have scrolled away."""
    with Shell(composition, line) as shell:
        status = shell.ends()
        return RaceScreen(status, shell.text().removesuffix(f"[{status}]").rstrip())


def shows_the_lesson(name, screen, replicas):
    if not screen.fits() or "A, B and C" not in screen.text:
        return False
    if name in ("parte1", "parte2"):
        return screen.shows_disagreement()
    if name == "parte5":
        return screen.shows_agreement() and [sorted(cells[0].split()) for cells in screen.cells] == WRITTEN
    return screen.shows_agreement(replicas)


def demos_show_the_lesson(composition, name, line):
    _, replicas, runs = FOLDERS[composition.folder.name]
    screens, seconds = [], []
    for _ in range(runs):
        begun = time.monotonic()
        screens.append(demo(composition, line))
        seconds.append(time.monotonic() - begun)

    wrong = [screen for screen in screens if not shows_the_lesson(name, screen, replicas)]
    check(f"{name}: {line} shows the lesson on one screen, in {runs} of {runs} runs", not wrong, wrong[:1])
    comment(f"the demo took {min(seconds):.1f} to {max(seconds):.1f} s")
    named = re.search(r"The report: (\S+)", screens[-1].text)
    report = named and composition.folder / named[1]
    check(
        f"{name}: the report is on the host, and belongs to the clone's owner",
        report and report.is_file() and report.stat().st_uid == composition.folder.stat().st_uid,
        screens[-1],
    )


def prompt_opens(composition, name, line):
    with Shell(composition, line) as shell:

        def answers():
            shell.keys("help", "Enter")
            time.sleep(1)
            return re.search(r"\bPRINT\b|\bhistory\b", shell.text())

        check(f"{name}: {line} opens a prompt", eventually(answers), shell.text())
        if "attach" in line:
            shell.keys("C-p", "C-q")
        else:
            shell.keys("exit", "Enter")
        shell.ends()


def stops(up, name, container):
    up.keys("C-c")
    ended = up.ends() is not None and not state(container).get("Running")
    check(f"{name}: Ctrl-C stops the group", ended, up.text())


def compiled_by_build(composition):
    """The sources that the next build compiles, and whether it installs packages, which needs the network."""
    begun = time.monotonic()
    _, output = composition.compose("--progress", "plain", "build")
    comment(f"the build took {time.monotonic() - begun:.1f} s")
    steps = dict(re.findall(r"^(#\d+) \[.*\] (RUN .*)", output, re.M))
    cached = set(re.findall(r"^(#\d+) CACHED", output, re.M))
    slow = [
        step
        for number, step in steps.items()
        if number not in cached and re.search("apt-get|keep-going", step)
    ]
    return set(re.findall(r" CC +(\S+)", output)), slow


def only_rules_are_compiled(composition, name, pattern):
    sources, slow = compiled_by_build(composition)
    check(
        f"{name}: an edit of a rule compiles only rules, and installs nothing",
        sources and all(re.search(pattern, source) for source in sources) and not slow,
        (sources, slow),
    )


def an_edit_shows(composition, line):
    """Breaks the rule and runs the demo again, with the data of the correct rule still in place."""
    break_parte3(composition.folder.parent)
    with Shell(composition, line) as up:
        suggestions(up)
        screen = demo(composition)
        check(
            "parte3: after an edit, the same line runs the new rule, and the demo shows that it is broken",
            screen.status == 1 and "it broke that promise" in screen.words and screen.fits(),
            screen,
        )
        stops(up, "parte3", "kv3_node1")


def edit(rule):
    rule.write_text(rule.read_text() + f"/* edited by {PROJECT} */\n")


def use_folder(composition):
    name = composition.folder.name.split("-")[0]
    container = composition.containers[0]
    line = f"make {name} && docker compose up"
    with Shell(composition, line) as up:
        commands = suggestions(up)
        if not check(f"{name}: {line} ends with three commands", len(commands) == 3, up.text()):
            return
        time.sleep(3)
        check(f"{name}: they stay at the end", up.text().endswith("lab compare"), up.text())

        noise = re.findall(
            r".*(?:rabbitmq +\| .*(?:##|info)|type HELP|type help|DEBUG).*", "\n".join(up.all())
        )
        check(f"{name}: no banner, dead prompt or debug line came before", not noise, noise[:5])

        demos_show_the_lesson(composition, name, commands[0])
        restored = run("docker", "exec", container, "test", "!", "-e", "/group/faults.json")[0] == 0
        check(f"{name}: the network is restored", restored)

        prompt_opens(composition, name, commands[1])
        with Shell(composition, commands[2]) as shell:
            wanted = 1 if name in ("parte1", "parte2") else 0
            check(f"{name}: {commands[2]} exits with {wanted}", shell.ends() == wanted, shell.text())
        stops(up, name, container)

    if name == "parte3":
        an_edit_shows(composition, line)
        edit(composition.folder / "order.c")
        only_rules_are_compiled(composition, name, r"/(order|sequencer)\.c")
    elif name == "parte5":
        edit(composition.folder / "rules/replication.c")
        only_rules_are_compiled(composition, name, "/rules/")


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    with fresh_clone(other_user()) as clone:
        (clone / "build").mkdir()  # for the clone's owner: the test's own user runs make
        os.chown(clone / "build", clone.stat().st_uid, clone.stat().st_gid)
        for folder, (container, _, _) in FOLDERS.items():
            composition = Composition(clone / folder, [container])
            if folder.startswith(chosen) and composition.names_are_free():
                try:
                    use_folder(composition)
                finally:
                    composition.remove()


if __name__ == "__main__":
    sys.exit(main(story))
