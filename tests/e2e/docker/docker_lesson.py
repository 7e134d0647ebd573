#!/usr/bin/python3
"""`make parteN && docker compose up`, the demo and the guide's steps, in each folder of a fresh clone.

The terminals have 80 x 24.

Prints TAP. `make test-docker` runs it; FOLDERS=parte1,paxos selects folders.
It is skipped without Docker and Compose v2.
"""

import contextlib
import math
import os
import re
import sys
import time

from containers import (
    PROJECT,
    ROOT,
    Composition,
    break_parte3,
    check,
    comment,
    eventually,
    fresh_clone,
    main,
    other_user,
    plain,
    run,
    state,
)
from host_shell import LAST_LINE, Shell
from teacher import ENGLISH, Teacher

# For each folder: a container's name, a node for the prompt, and how often the demo runs.
FOLDERS = {
    "parte1-multicast": ("kv_node1", "node2", 5),
    "parte2-multipub": ("kv2_node1", "node2", 5),
    "parte3-sequencer": ("kv3_node1", "node2", 2),
    "parte4-leader": ("kv4_leader", "follower1", 2),
    "paxos": ("proposer-1", "proposer-2", 2),
    "parte5-chat": ("chat_broker", "server2", 2),
}
ROWS_MAX = 130
# For each part: a service that the test stops, and its name in the logs.
STOPPED = {
    "parte1": ("node2", "node2"),
    "parte2": ("node2", "node2"),
    "parte3": ("node2", "node2"),
    "parte4": ("kv4_follower1", "follower1"),
    "paxos": ("acceptor-2", "acceptor-2"),
    "parte5": ("server3", "server3"),
}


def demo(composition, line="docker compose run --rm demo"):
    with Shell(composition.folder, line) as shell:
        return shell.race_screen()


def count_rows(composition):
    """The rows that the members' lines have taken in a terminal of 80 columns."""
    lines = plain(composition.compose("logs", "--no-color")[1]).splitlines()
    return sum(math.ceil(len(line) / 80) for line in lines)


def demos_show_the_lesson(composition, name, line):
    _, _, runs = FOLDERS[composition.folder.name]
    screens, seconds = [], []
    rows_before = count_rows(composition)
    for _ in range(runs):
        begun = time.monotonic()
        screens.append(demo(composition, line))
        seconds.append(time.monotonic() - begun)

    wrong = [screen for screen in screens if not screen.shows_lesson(name)]
    check(f"{name}: {line} shows the lesson on one screen, in {runs} of {runs} runs", not wrong, wrong[:1])
    comment(f"the demo took {min(seconds):.1f} to {max(seconds):.1f} s")
    rows = (count_rows(composition) - rows_before) // runs
    comment(f"each demo added {rows} rows to the terminal of up")
    if name not in ("paxos", "parte5"):  # the others also log as time passes
        check(f"{name}: the demo does not flood that terminal", rows <= ROWS_MAX, rows)
    named = re.search(r"The report: (\S+)", screens[-1].text)
    report = named and composition.folder / named[1]
    check(
        f"{name}: the report is on the host, and belongs to the clone's owner",
        report and report.is_file() and report.stat().st_uid == composition.folder.stat().st_uid,
        screens[-1],
    )


def prompt_opens(composition, name, line):
    with Shell(composition.folder, line) as shell:

        def answers():
            shell.keys("help", "Enter")
            time.sleep(1)
            return re.search(r"\bPRINT\b|\bhistory\b", shell.text())

        check(f"{name}: {line} opens a prompt", eventually(answers), shell.text())
        shell.keys("exit", "Enter")
        shell.ends()


def stops(up, name, container):
    ended = up.interrupt() is not None and not state(container).get("Running")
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
        if number not in cached and re.search("apt-get|tools/setup", step)
    ]
    return set(re.findall(r" CC +(\S+)", output)), slow


def only_rules_are_compiled(composition, name, pattern):
    sources, slow = compiled_by_build(composition)
    check(
        f"{name}: an edit of a rule compiles only rules, and installs nothing",
        sources and all(re.search(pattern, source) for source in sources) and not slow,
        (sources, slow),
    )


# What each page promises for a log that is saved after the demo, at the default LOG_LEVEL.
SAVED_LOG = {
    "parte1": (1, "✗ total order"),
    "parte2": (1, "✗ total order"),
    "parte3": (0, "(✓) total order"),
    "parte4": (0, "(✓) total order"),
    "paxos": (2, "(✓) total order"),
    "parte5": (2, "docker compose cp guide:/group/log.jsonl"),
}


def saved_log_is_judged(composition, name):
    """The two lines of docs/logs.md. The file must cause no build."""
    lines = ["docker compose logs > run.log", "docker compose run --rm compare run.log"]
    check("the page shows how to judge a saved log", "\n".join(lines) in (ROOT / "docs/logs.md").read_text())
    with Shell(composition.folder, " && ".join(lines)) as shell:
        wanted, words = SAVED_LOG[name]
        is_right = shell.ends() == wanted and words in " ".join(shell.output().split())
        check(f"{name}: {lines[1]} exits with {wanted}, and prints {words}", is_right, shell.text())
    with Shell(composition.folder, "docker compose run --rm compare ../../run.log") as shell:
        is_explained = shell.ends() == 2 and "outside the clone" in shell.output()
        check(f"{name}: a log outside the clone is explained", is_explained, shell.text())

    before = image_of(name)
    built = compiled_by_build(composition)
    check(f"{name}: a saved log builds nothing", built == (set(), []) and image_of(name) == before, built)


def image_of(name):
    return run("docker", "image", "inspect", "--format={{.RootFS.Layers}}", f"ordem-{name}")[1]


def restarts_change_nothing(composition, name):
    """The group has just started on the data of the earlier demos."""
    service, member = STOPPED[name]

    screen = demo(composition)
    check(f"{name}: after Ctrl-C and up, the demo is the same", screen.shows_lesson(name), screen)

    composition.compose("stop", service)
    screen = demo(composition)
    check(f"{name}: the demo names a member that is down", f"not judged: {member}." in screen.words, screen)

    composition.compose("restart")
    screen = demo(composition)
    check(f"{name}: right after restart, the demo is the same", screen.shows_lesson(name), screen)


def edits_show(composition):
    """Breaks the rule and restores it, with all earlier data still in place."""
    rule = composition.folder / "order.c"
    right = rule.read_text()

    break_parte3(composition.folder.parent)
    screen = demo(composition)
    check(
        "parte3: the demo warns of an edit", "order.c has changed" in screen.words and screen.fits(), screen
    )

    composition.compose("up", "--detach", "--wait")
    screen = demo(composition)
    check(
        "parte3: after up, the demo shows that the new rule breaks total order",
        screen.status == 1 and "✗ total order: " in screen.words and screen.fits(),
        screen,
    )
    check("it has no ? and no warning", "?" not in screen.text and "has changed" not in screen.words, screen)

    rule.write_text(right)
    composition.compose("up", "--detach", "--wait")
    screen = demo(composition)
    check(
        "parte3: with the right rule again, the demo is the same",
        screen.shows_lesson("parte3"),
        screen,
    )


def edit(rule):
    rule.write_text(rule.read_text() + f"/* edited by {PROJECT} */\n")


def guide_stays_last(composition, up):
    """Late lines come from members that are still starting. So each container must first be healthy."""
    is_healthy = eventually(lambda: "starting" not in composition.compose("ps", "--format", "{{.Health}}")[1])
    time.sleep(3)  # part of the scenario: a person reads the steps
    return is_healthy and re.search(LAST_LINE, up.text(), re.M)


def use_folder(composition):
    name = composition.folder.name.split("-")[0]
    container = composition.containers[0]
    line = f"make {name} && docker compose up"
    with contextlib.ExitStack() as terminals:
        teacher = Teacher(composition.folder, ENGLISH, terminals)
        teacher.start(line)
        up = teacher.up
        commands = up.guides_tools()
        if name == "paxos":  # its guide writes with curl, and only its README names the prompt
            commands.insert(1, "docker compose run --rm prompt")
        if not check(f"{name}: {line} leads to the guide's tools", len(commands) == 3, up.text()):
            return
        check(f"{name}: the guide stays at the end", guide_stays_last(composition, up), up.text())

        noise = re.findall(
            r".*(?:rabbitmq +\| .*(?:##|info)|type HELP|type help|DEBUG).*", "\n".join(up.all())
        )
        check(f"{name}: no banner, dead prompt or debug line came before", not noise, noise[:5])

        demos_show_the_lesson(composition, name, commands[0])
        restored = run("docker", "exec", container, "test", "!", "-e", "/group/faults.json")[0] == 0
        check(f"{name}: the network is restored", restored)

        prompt_opens(composition, name, commands[1])
        prompt_opens(
            composition, name, f"docker compose run --rm prompt {FOLDERS[composition.folder.name][1]}"
        )
        with Shell(composition.folder, commands[2]) as shell:
            wanted = 1 if name in ("parte1", "parte2") else 0
            check(f"{name}: {commands[2]} exits with {wanted}", shell.ends() == wanted, shell.text())
        saved_log_is_judged(composition, name)
        teacher.follow(up.guides_commands())  # the demos have changed the leader
        stops(up, name, container)

    if name == "parte3":
        with Shell(composition.folder, "docker compose up") as up:
            up.guides_commands()
            is_last = guide_stays_last(composition, up)
            check(f"{name}: on the old data, the guide also comes last", is_last, up.text())
            stops(up, name, container)

    composition.compose("up", "--detach", "--wait")
    restarts_change_nothing(composition, name)
    if name == "parte3":
        edits_show(composition)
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
