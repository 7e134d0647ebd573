#!/usr/bin/python3
"""Follows docs/edit.md at a terminal of 80x24, and compares each screen with the page.

After a change to the lab's output, this command writes the new screens into the page:

    REWRITE=yes make test-long ONLY=test_worked_edit

Then read the text below each screen that changed, because it explains the lines of that screen."""

import os
import re
import shutil
import sys
from pathlib import Path

from edits import apply_edits
from ordem import ROOT, Skip, scratch_folder, wait_until
from ports import reserved_port
from rabbitmq import shared_broker
from repository_copy import copied_repository, type_in
from tap import main
from terminal import Terminal

SOURCE = "parte4-leader/short/short.c"
CORE = "docker compose run --rm core"
STEP = re.compile(
    r"^```diff\n(?P<diff>[^`]*)```|^```sh\n(?P<command>.*)\n```\n\n```text\n(?P<screen>[^`]*)```", re.M
)

# The first attempt breaks total order in `run` only if two writes overlap, which depends on the machine.
VERDICT_OF_RUN = re.compile(r"[✓✗] (?!total order|ordem total)\w+")


def apply_diff(path, diff):
    old = "".join(re.findall(r"^[ -](.*\n)", diff, re.M))
    new = "".join(re.findall(r"^[ +](.*\n)", diff, re.M))
    source = apply_edits(path.read_text(encoding="utf-8"), [(old, new)])
    path.unlink()  # it is a hard link to the original
    path.write_text(source, encoding="utf-8")


def without_docker(command):
    """As in the container, the lab runs in the repository root. So no screen has the test's own path."""
    return re.sub(rf"{CORE} (\w+)", rf"build/lab \1 {os.path.dirname(SOURCE)}", command)


def screen_of(command, folder, locale):
    """Returns what the terminal shows, without the last paragraph of a ✗, whose advice differs in Docker."""
    line = f"cd '{folder}' && {without_docker(command)}; echo END; exec cat"
    settings = {"AMQP_URL": shared_broker().url, "LANG": locale, "LANGUAGE": "", "LC_MESSAGES": ""}
    with Terminal(80, 24, "sh", "-c", line, **settings) as terminal:
        wait_until(lambda: "END" in terminal.all(), terminal.all)
        lines = terminal.all()
    lines = lines[: lines.index("END")]
    assert len(lines) <= 23 and max(map(len, lines)) <= 80, lines
    screen = "\n".join(lines).strip("\n")
    return (screen.rpartition("\n\n")[0] if "✗" in screen else screen) + "\n"


def comparable(command, screen):
    """In `run`, counts and ids vary. Lines then wrap elsewhere, and the list may get its short form."""
    if not command.startswith(f"{CORE} run"):
        return screen
    head, verdicts, counterexample = re.sub(r"\b[0-9a-f]{8}\b|\d+", "0", screen).split("\n\n")
    return head.split(), sorted(VERDICT_OF_RUN.findall(verdicts)), counterexample.split()


def follow(page, folder, locale):
    """Makes the page's edits. Yields each step that has a command, with its real screen."""
    for step in STEP.finditer(page):
        if step["diff"]:
            apply_diff(Path(folder, SOURCE), step["diff"])
        else:
            yield step, screen_of(step["command"], folder, locale)


def check_page(name, locale):
    path = Path(ROOT, name)
    page = path.read_text(encoding="utf-8")
    with copied_repository() as folder:
        screens = list(follow(page, folder, locale))
        # The page shows only `try` after the repair.
        status, printed = type_in(folder, without_docker(f"{CORE} run"), AMQP_URL=shared_broker().url)
        assert status == 0 and "✗" not in printed, printed
    assert ["✗" in screen for _, screen in screens] == [True, True, False], screens

    for step, screen in reversed(screens):
        if os.environ.get("REWRITE"):
            page = page[: step.start("screen")] + screen + page[step.end("screen") :]
            path.write_text(page, encoding="utf-8")
        else:
            real, shown = (comparable(step["command"], each) for each in (screen, step["screen"]))
            assert real == shown, f"{screen}\n{__doc__}"


def test_the_edits_fit_the_program_in_both_languages():
    english, portuguese = (
        [step["diff"] or step["command"] for step in STEP.finditer(Path(ROOT, name).read_text("utf-8"))]
        for name in ("docs/edit.md", "docs/edit.pt-BR.md")
    )
    assert english == portuguese
    with scratch_folder() as folder:
        source = Path(shutil.copy(Path(ROOT, SOURCE), folder))
        for diff in (step for step in english if step.startswith("@@")):
            apply_diff(source, diff)


def long_the_page_shows_the_real_screens():
    check_page("docs/edit.md", "C.UTF-8")


def long_the_portuguese_page_shows_the_real_screens():
    check_page("docs/edit.pt-BR.md", "pt_BR.UTF-8")


def long_gdb_stops_a_node_and_prints_its_command():
    if shutil.which("gdb") is None:
        raise Skip("needs gdb")
    page = Path(ROOT, "docs/writing-short.md").read_text("utf-8")

    def type_from_page(terminal: Terminal, line: str, answer: str) -> None:
        assert f"`{line}`" in page, line
        terminal.tmux("send-keys", "-l", f"{line}\n")
        wait_until(lambda: answer in "\n".join(terminal.all()), terminal.all)

    with copied_repository() as folder, reserved_port() as port:
        assert type_in(folder, re.search(r"`(make short DEBUG.*?)`", page)[1])[0] == 0
        ana, bia = (
            Terminal(80, 24, "sh", "-c", f"cd '{folder}' && {line}", LANG="C", MULTICAST_PORT=str(port))
            for line in re.findall(r"^NODE_ID=.*", page, re.M)
        )
        with ana, bia:
            wait_until(lambda: "bia is ready." in bia.all(), bia.all)
            type_from_page(ana, "SET x 1", "deliver")
            wait_until(lambda: "(gdb)" in bia.all(), bia.all)
            type_from_page(bia, "call command_print(command)", 'SET x="1" ana')
            type_from_page(bia, "up", "short.c:")
            type_from_page(bia, "continue", "deliver SET x")
            bia.tmux("send-keys", "EXIT", "Enter")  # gdb would keep the node from ending with its terminal
            wait_until(lambda: "exited normally" in "".join(bia.all()), bia.all)


# No sanitizer: the page shows the ordinary build.
if __name__ == "__main__":
    main(sys.modules[__name__])
