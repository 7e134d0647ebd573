#!/usr/bin/python3
"""A student with only Docker does the nine projects of docs/projects.md, and a teacher grades one of them.

The test takes the folders and the commands from that page.
The student's edits are the models of course/repairs/.

Prints TAP. `make test-docker` runs it; PROJECTS=1,6,grade selects sections.
It is skipped without Docker and Compose v2.
"""

import contextlib
import csv
import os
import re
import shutil
import subprocess
import sys

from containers import ROOT, Composition, check, comment, eventually, fresh_clone, main, other_user
from host_shell import Shell
from short_project import COMPOSE, ShortProject

PAGE = (ROOT / "docs/projects.md").read_text()
FOLLOWER_LEADS = r"^follower1-1 +\| \S+ follower1 elect"


class Section:
    """The text under one heading of the page."""

    def __init__(self, heading):
        self.text = re.search(rf"^## {heading}.*?(?=^## |\Z)", PAGE, re.M | re.S)[0]
        self.commands = re.findall(r"^docker compose .*", self.text, re.M)

    def quote(self, words):
        """Returns the words, which the section must have as code."""
        assert f"`{words}`" in self.text, words
        return words


@contextlib.contextmanager
def solved(clone, model):
    patch = clone / f"course/repairs/{model}.patch"
    subprocess.run(["git", "apply", patch], cwd=clone, check=True)
    yield
    subprocess.run(["git", "apply", "--reverse", patch], cwd=clone, check=True)


def sign_of(name, output):
    """Returns the sign of the verdict on a guarantee or a level, or None."""
    verdict = re.search(rf"([✓✗?]) {name}\b", output)
    return verdict and verdict[1]


class Project(ShortProject):
    """One project's section, and the group of its folder."""

    def __init__(self, clone, number, folder=None):
        self.clone, self.number = clone, number
        self.section = Section(rf"{number}\. ")
        self.quote = self.section.quote
        in_table = re.search(rf"^\| \[{number}\. .*? \| `(\S+)`", PAGE, re.M)[1]
        super().__init__((clone / (self.quote(folder) if folder else in_table)).parent)

    def solved(self, name):
        return solved(self.clone, f"{self.part.split('-')[0]}.{name}")

    def check(self, claim, passed, detail):
        return check(f"project {self.number}, {self.part}: {claim}", passed, detail)

    def type(self, line):
        """Returns the exit status and the output."""
        status, output = self.run(line.removeprefix(f"{COMPOSE} "))
        comment(f"$ {line}\n" + "\n".join(output.splitlines()[-24:]))
        return status, output

    def check_signs(self, line, sign, guarantees):
        _, output = self.type(line)
        signs = [sign_of(self.quote(name), output) for name in guarantees]
        self.check(f"{line}: {sign} {', '.join(guarantees)}", set(signs) == {sign}, signs)

    def check_level(self, line, sign):
        status, output = self.type(line)
        level = os.path.basename(line.split()[-1])
        is_right = status == (0 if sign == "✓" else 1) and sign_of(level, output) == sign
        self.check(f"{line}: {sign}", is_right, status)

    def check_screen(self, claim, pattern):
        self.check(claim, self.sees(pattern), self.up.text())

    @contextlib.contextmanager
    def attached(self, line):
        """Yields the terminal when the node reads its keyboard."""
        with self.open(line) as terminal:
            value_of_x(terminal)
            yield terminal
            terminal.keys("C-p", "C-q")
            terminal.ends()


def value_of_x(terminal):
    """Types GET x until the node answers, because input that is typed too early is lost."""

    def answers():
        return re.findall(r"^x = (.*)", terminal.output(), re.M)

    earlier = len(answers())
    later = eventually(lambda: answers()[earlier:] or terminal.type("GET x"), 1)
    return later and later[-1]


def shows(terminal, text):
    return eventually(lambda: text in terminal.output())


# ---- the projects ----


def a_new_command(clone):
    with Project(clone, 1) as project:
        (experiment,) = project.section.commands
        status, output = project.type(experiment)
        is_refused = status != 0 and "no node took the command INCR" in output
        project.check("the unedited program lacks INCR", is_refused, status)
        project.check("the lab says where its paths begin", "repository root (../..)" in output, status)

        with project.solved("command"):
            status, output = project.type(experiment)
            signs = set(re.findall("[✓✗?]", output))
            project.check("every line gets a ✓", status == 0 and signs == {"✓"}, status)

            project.race(project.quote("docker compose up"))
            with project.attached(project.quote("docker compose attach node1")) as node:
                for commands, cell in (["INCR n", "INCR n"], "n is 2"), (["DELETE n"], "n is not set"):
                    for command in commands:
                        node.type(project.quote(command))
                    row = rf"^guide-1 +\|( +{project.quote(cell)}){{3}}$"
                    project.check_screen(f"the guide's table says {cell}", row)


def passes_its_level(project, model):
    """The project's commands get ✗ before the edit, and ✓ after it."""
    for line in project.section.commands:
        project.check_level(line, "✗")
    with project.solved(model):
        for line in project.section.commands:
            project.check_level(line, "✓")


def reliable_multicast(clone):
    with Project(clone, 2) as project:
        passes_its_level(project, "reliable")


def fifo_order(clone):
    with Project(clone, 3) as project:
        passes_its_level(project, "fifo")


def causal_order(clone):
    with Project(clone, 4) as project:
        passes_its_level(project, "causal")
        with project.solved("fifo"):
            for line in project.section.commands:
                project.check_level(line, "✗")
        with project.solved("causal"):
            sign = project.race(project.quote("docker compose up"))
            project.check("the replicas still disagree", sign == "✗", project.up.text())
            has_clock = re.search(r" deliver .*\[\d,\d,\d\]", project.up.output())
            project.check("a delivery shows its vector clock", has_clock, project.up.text())

    with Project(clone, 4, "parte2-multipub/short") as project:
        passes_its_level(project, "causal")


def another_node(clone):
    def columns():
        return project.last_table().splitlines()[0].split()

    with Project(clone, 5) as project:
        project.race(project.quote("docker compose up"))
        project.check("the table has three columns", columns() == ["node1", "node2", "node3"], columns())

        with project.solved("node"):
            assert project.section.commands == [f"{COMPOSE} up -d"]
            project.race_again()
            agrees = project.last_table().endswith(project.quote("✓ the replicas agree on x"))
            project.check(
                "node4 has a column, and agrees", "node4" in columns() and agrees, project.up.text()
            )
            comment(project.up.text())


def answer_after_the_kill(project, wait):
    """Returns the screen of follower1, which got SET x 1 when the leader was dead and wait() had returned."""
    project.start(project.quote("RACE=no LAG_MS=50 docker compose up"))
    project.type(project.quote("docker compose kill leader"))
    with project.attached(project.quote("docker compose attach follower1")) as follower:
        wait()
        follower.type(project.quote("SET x 1"))
        eventually(lambda: re.search("Only the leader|deliver", follower.output()))
        return follower.output()


def a_pause_breaks_it(project):
    project.start(project.quote("RACE=no LAG_MS=50 docker compose up"))
    with project.attached(project.quote("docker compose attach leader")) as leader:
        project.type(project.quote("docker compose pause leader"))
        project.check_screen("a follower replaces the paused leader", FOLLOWER_LEADS)
        with project.attached(f"{COMPOSE} attach follower1") as follower:
            follower.type(project.quote("SET x 1"))
            shows(follower, 'deliver #1 SET x="1"')
            at_follower = value_of_x(follower)
        leader.type(project.quote("SET x 2"))
        project.type(project.quote("docker compose unpause leader"))
        project.check("the old leader reuses #1", shows(leader, 'deliver #1 SET x="2"'), leader.output())
        answers = at_follower, value_of_x(leader)
        project.check("GET x has two answers", answers == ('"1"', '"2"'), answers)

    project.check_signs(
        project.quote("docker compose run --rm compare"), "✗", ["gap-free seq", "same leader"]
    )


def a_follower_takes_over(clone):
    with Project(clone, 6) as project:
        passes_its_level(project, "takeover")
        screen = answer_after_the_kill(project, lambda: None)
        project.check("the unedited follower refuses a write", "Only the leader" in screen, screen)

        with project.solved("takeover"):
            screen = answer_after_the_kill(project, lambda: project.sees(FOLLOWER_LEADS))
            project.check("the new leader accepts a write", 'deliver #1 SET x="1"' in screen, screen)
            project.check_screen("the other survivor delivers it", r'follower2 deliver #1 SET x="1"')
            a_pause_breaks_it(project)


def total_order_without_a_sequencer(clone):
    with Project(clone, 7) as project:
        passes_its_level(project, "order")


def last_writer_wins(clone):
    with Project(clone, 8) as project:
        passes_its_level(project, "last-writer")
        with project.solved("last-writer"):
            project.race(project.quote("docker compose up"))
            agrees = project.last_table().endswith(project.quote("✓ the replicas agree on x"))
            project.check("the replicas agree", agrees, project.up.text())


def a_bank(clone):
    with Project(clone, 9) as project:
        passes_its_level(project, "bank")
        with project.solved("bank"):
            project.race(project.quote("docker compose up"))
            with project.attached(project.quote("docker compose attach node1")) as node:
                for command in "SET ana 100", "TRANSFER ana bia 80", "TRANSFER ana bia 80":
                    node.type(project.quote(command))
                for cell in "ana is 20", "bia is 80":
                    row = rf"^guide-1 +\|( +{project.quote(cell)}){{3}}$"
                    project.check_screen(f"the guide's table says {cell}", row)
            comment(project.up.text())


# ---- the teacher ----


def grade_a_class(clone):
    """Only ana has solved the level `causal`: bia has solved `fifo`, and caio has edited nothing."""
    section = Section("Grade a class")
    line = section.commands[0]
    edits = {
        "ana": solved(clone, "parte1.causal"),
        "bia": solved(clone, "parte1.fifo"),
        "caio": contextlib.nullcontext(),
    }
    for student, edit in edits.items():
        entry = clone / section.quote("submissions") / student
        entry.mkdir(parents=True)
        with edit:
            shutil.copy(clone / "parte1-multicast/short/short.c", entry)

    try:
        with Shell(clone, line) as terminal:
            terminal.ends()
            comment(f"$ {line}\n{terminal.text()}")
    finally:
        Composition(clone, []).remove()

    table = clone / "grades/grades.csv"
    rows = csv.DictReader(table.read_text("utf-8-sig").splitlines() if table.exists() else [])
    points = {row["name"]: row["points"] for row in rows}
    check(f"{line}: only ana earns the point", points == {"ana": "1", "bia": "0", "caio": "0"}, points)


def story():
    chapters = {
        "1": a_new_command,
        "2": reliable_multicast,
        "3": fifo_order,
        "4": causal_order,
        "5": another_node,
        "6": a_follower_takes_over,
        "7": total_order_without_a_sequencer,
        "8": last_writer_wins,
        "9": a_bank,
        "grade": grade_a_class,
    }
    chosen = os.environ["PROJECTS"].split(",") if os.environ.get("PROJECTS") else chapters
    with fresh_clone(other_user()) as clone:
        for name in chosen:
            chapters[name](clone)


if __name__ == "__main__":
    sys.exit(main(story))
