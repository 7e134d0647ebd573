#!/usr/bin/python3
"""A student with only Docker follows the README, the course's front page, and the sections on Docker.

The test takes the commands from the pages and types them in their order, in a fresh clone. It changes the
folder only where a page says so. After each command it types every new command that the output suggests.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import os
import re
import subprocess
import sys
import urllib.request

from containers import (
    AMQP,
    BROKER_PORTS,
    PROJECT,
    ROOT,
    Composition,
    answers,
    becomes_free,
    break_parte3,
    check,
    comment,
    eventually,
    fresh_clone,
    main,
    other_user,
    run,
)
from host_shell import Shell
from ordem import HAS_COURSE
from short_project import COMPOSE, ShortProject

LAB = "docker compose run --rm lab"
CORE = "docker compose run --rm core"
DEMO = "docker compose run --rm demo"
REBUILD = f"{LAB} handout …"  # suggested if the container could not reach npm
RULE = "parte3-sequencer/order.c"
BLOCK_OR_SPAN = re.compile(r"^```(\w*)\n(.*?)^```$|`([^`\n]+)`", re.S | re.M)
COMMAND = re.compile(r"(\w+=\S+ )?docker [^…]*")  # a command with … is a pattern
SUGGESTION = re.compile(
    r"(?:^ +|: +|\|   )((?:make \w+ && )?(?:docker |(?:build/)?lab (?=\w+ \S*/)).*)$", re.M
)
PAGE_ADDRESS = r"^(http://\S+)/#\w+$"


def page_opens(address):
    try:
        with urllib.request.urlopen(address, timeout=10) as answer:
            return b"<html" in answer.read()
    except OSError:
        return False


class Student:
    """Has a terminal for the group, and opens another for each further command."""

    def __init__(self, clone):
        self.clone = self.folder = clone
        self.visited = set()
        self.up = None  # the terminal in which a group runs
        self.short = None  # the group of a folder short/
        self.shell = None  # the service `shell`, while it is open
        self.suggested = set()
        self.demos = 0

    def project(self, folder):
        return f"{PROJECT}-{folder.name.split()[-1]}"

    def terminal(self, line):
        self.visited.add(self.folder)
        return Shell(self.folder, line, self.project(self.folder))

    def check(self, line, passed, detail):
        return check(f"{self.folder.relative_to(self.clone)}$ {line}", passed, detail)

    def save(self, path, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def has_broken_rule(self):
        return (
            self.folder.name == "parte3-sequencer" and "is_next = true;\n" in (self.clone / RULE).read_text()
        )

    # ---- the group ----

    def containers(self, status):
        """The names of this folder's containers that have the status, without those of `compose run`."""
        filters = [
            f"label=com.docker.compose.project={self.project(self.folder)}",
            "label=com.docker.compose.oneoff=False",
            f"status={status}",
        ]
        options = [f"--filter={condition}" for condition in filters]
        return run("docker", "ps", "--all", "--format={{.Names}}", *options)[1].split()

    def stop_group(self):
        if self.up is not None:
            with self.up:
                has_ended = self.up.interrupt() is not None
                left = [name for name in self.containers("running") if name.startswith("kv")]
                self.check("Ctrl-C", has_ended and not left, f"{self.up.text()}\nstill running: {left}")
        self.up = None

    def has_started(self):
        """An earlier `run --rm shell` leaves the container of `page`. That is not a service of `up`."""
        idle = self.containers("created") + self.containers("exited")
        return all(name.endswith("-page-1") for name in idle)

    def start_group(self, line):
        self.stop_group()
        self.up = self.terminal(line)
        commands = self.up.guides_tools()
        has_started = eventually(self.has_started)
        self.check(line, len(commands) == 3 and has_started, self.up.output()[-3000:])
        return "\n".join(f"  {command}" for command in commands)

    def run_only_the_broker(self, line):
        self.stop_group()
        self.up = self.terminal(line)
        port = BROKER_PORTS[self.folder.name.split("-")[0]]
        self.check(line, answers(port, AMQP), self.up.output()[-3000:])
        self.stop_group()
        self.check("Ctrl-C frees the port", becomes_free(port), "")

    def change_folder(self, folder):
        self.stop_group()
        self.remove_short_group()
        self.folder = folder.resolve()

    # ---- the group of a folder short/ ----

    def remove_short_group(self):
        if self.short is not None:
            self.short.__exit__()
        self.short = None

    def short_program_agrees(self):
        return self.folder.parent.name.startswith(("parte3", "parte4"))

    def type_for_short_group(self, line):
        group = self.short = self.short or ShortProject(self.folder.parent)
        arguments = line.split(COMPOSE)[1].strip()
        if arguments == "up":
            sign = "✓" if self.short_program_agrees() else "✗"
            self.check(line, group.race(line) == sign, group.up.text())
        elif arguments.startswith("attach "):
            self.check(line, group.type_at(arguments.split()[1]), "")
        else:
            if arguments.startswith("down"):
                group.stop()
            status, output = group.run(arguments)
            self.check(line, "✓" in output if arguments.endswith(" compare") else status == 0, output)

    # ---- one command of each kind ----

    def demo_shows_the_lesson(self, terminal):
        screen = terminal.race_screen()
        self.demos += 1
        if not screen.verdicts or "?" in screen.verdicts.values():
            return False
        if self.has_broken_rule():
            return screen.status == 1 and "✗ total order: " in screen.words
        return screen.shows_disagreement() if "parte1" in self.folder.name else screen.shows_agreement()

    def prompt_answers(self, terminal):
        if not terminal.shows(r"^\S+>$"):
            return False
        terminal.type("SET typed 1")
        terminal.type("GET typed")
        # Under `lab play --short`, each line begins with the name of its process.
        has_answer = eventually(lambda: re.search("^(node1 +)?typed = ", terminal.text(), re.M))
        terminal.type("EXIT")
        return has_answer and terminal.ends() == 0

    def chat_answers(self, terminal):
        if not terminal.shows(r"^\S+>$"):
            return False
        for line in ("login ana", "create sala", "join sala", "pub sala bom dia", "history sala"):
            terminal.type(line)
        has_answer = eventually(lambda: "[sala] ana: bom dia" in terminal.output())
        terminal.type("EXIT")
        return has_answer and terminal.ends() == 0

    def live_opens(self, terminal):
        address = terminal.shows(PAGE_ADDRESS)
        opens = address and eventually(lambda: page_opens(address[1]))
        terminal.keys("C-c")
        return opens

    def works(self, line, terminal):
        if line.endswith("run --rm demo"):
            return self.demo_shows_the_lesson(terminal)
        if line.endswith(" play parte5"):
            return self.chat_answers(terminal)
        if re.search(r" (prompt|client|play)\b", line):
            return self.prompt_answers(terminal)
        if re.search(" (lab|core) live", line):
            return self.live_opens(terminal) and terminal.ends() in (0, 130)
        status = terminal.ends()
        could_not_tell = (
            status == 2 and re.search(r" compare( -| run.log)?$", line) and "✓" in terminal.output()
        )
        return status in (0, 1) or could_not_tell

    def kill_and_start(self, line):
        """The demo says: "Kill it, and run this demo again". That demo must say how to undo the kill."""
        start = line.replace(" kill ", " start ")
        with self.terminal(f"{line} && {DEMO}") as terminal:
            screen = terminal.race_screen()
        self.check(line, screen.status == 2 and start in screen.text, screen.text)
        self.type(start)
        self.type(DEMO)

    def type(self, line):
        """Types a line on the host, and then the commands that it suggests."""
        if line.startswith("cd "):
            self.change_folder(self.folder / line.removeprefix("cd "))
            return
        if self.folder.name == "short" and COMPOSE in line:
            self.type_for_short_group(line)
            return
        if line.startswith("git "):  # the clone belongs to another user
            line = line.replace("git ", "git -c 'safe.directory=*' ", 1)
        if line.endswith("run --rm shell"):
            self.open_shell(line)
            return
        if line.startswith("docker compose kill "):
            self.kill_and_start(line)
            return
        if re.search(r" up .*\brabbitmq\b", line):
            self.run_only_the_broker(line)
            return
        if line.endswith((" up", " up --no-build")):
            output = self.start_group(line)
        else:
            if re.search(" (down|stop)", line):
                self.stop_group()
            with self.terminal(line) as terminal:
                works = self.works(line, terminal)
                output = terminal.output()
            is_refused = re.search(r"^lab: |apt(-get)? install|not found|^Error", output, re.M)
            self.check(line, works and not is_refused, output[-3000:])

        if "add | cat" in output:  # the screen has omitted some lines
            self.type(f"{line} | cat")
        if " logs" not in line:  # the logs repeat what `up` has suggested
            for command in self.new_suggestions(output):
                self.type(command)

    def new_suggestions(self, output):
        for command in SUGGESTION.findall(output):
            if (self.folder, command) not in self.suggested:
                self.suggested.add((self.folder, command))
                comment(f"suggested: {command}")
                # REBUILD would fail in the same way, after many minutes. The page still needs the group.
                if command not in (REBUILD, "docker compose down -v"):
                    yield command

    # ---- the service `shell` ----

    def open_shell(self, line):
        self.shell = self.terminal(line)
        self.check(line, self.shell.shows(r"^/ordem\$$"), self.shell.output()[-3000:])

    def type_in_shell(self, line):
        shell = self.shell
        if line == "exit":
            with shell:
                shell.type(line)
                self.check(f"shell: {line}", shell.ends() == 0, shell.text())
            self.shell = None
            return

        shell.type("clear")
        shell.shows(r"\A/ordem\$\Z")
        shell.type(line)
        opens = " live" not in line or self.live_opens(shell)
        shell.shows(r"\n.*/ordem\$\Z")
        output = shell.text()
        shell.type("echo status $?")
        status = shell.shows(r"^status (\d+)$")
        self.check(f"shell: {line}", opens and status and status[1] in ("0", "130"), output)

    # ---- the pages ----

    def follow_readme(self, page, lab):
        readme = (ROOT / page).read_text()
        for kind, block, _ in BLOCK_OR_SPAN.findall(readme):
            if kind == "python":
                self.change_folder(self.clone)  # "as `mutex.py` in the repository root, and try it there"
                self.save(self.folder / "mutex.py", block)
            elif kind == "sh" and block != "make demo\nmake test\n":  # docker_lab.py runs the demo
                assert "build/lab" not in block or re.search(f"`{lab}` (for|in place of) `build/lab`", readme)
                for line in block.splitlines():
                    self.type(line.replace("build/lab", lab))
                if "cd parte1-multicast" in block:
                    self.repeat_in_parte3(block, readme)
                    self.change_folder(self.clone)  # "in the repository root"

    def repeat_in_parte3(self, block, readme):
        assert "In `parte3-sequencer`, they agree" in readme
        self.change_folder(self.clone)
        for line in block.replace("parte1-multicast", "parte3-sequencer").splitlines():
            self.type(line.replace("parte1", "parte3"))

    def follow_manual(self, page, heading=None):
        """Follows the section with that heading, or the whole page."""
        self.change_folder(self.clone)  # "Open a terminal in the clone"
        section = (ROOT / page).read_text()
        if heading is not None:
            section = section.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        for part in section.split("\n## "):
            if "cd examples/compose" in part:  # docker_example.py types it
                continue
            if part.startswith("Disk space\n"):  # its other commands would also hit the images of other tests
                self.type(re.search("`(docker system df -v)`", part)[1])
                continue
            if self.folder.name == "short":  # only its own section is typed there
                self.change_folder(self.folder.parent)
            self.follow_section(part)

    def follow_section(self, section):
        for kind, block, span in BLOCK_OR_SPAN.findall(section):
            if kind == "sh":
                for line in block.splitlines():
                    self.type(line)
                if " handout " in block:
                    self.hand_out_in_the_shell()
            elif kind == "console":
                for line in block.splitlines():
                    self.type_in_shell(line.removeprefix("/ordem$ "))
            elif span == "submissions":
                solution = ROOT / "course/tests/exercises/mutual-exclusion/ricart_agrawala.py"
                self.save(self.folder / "submissions/ana/mutex.py", solution.read_text())
            elif COMMAND.fullmatch(span):
                self.type(span)

    def hand_out_in_the_shell(self):
        """The shell cannot install a compiler, but finds what the first handout has built."""
        line = "docker compose run --rm shell -c 'build/lab handout election'"
        with self.terminal(line) as terminal:
            terminal.ends()
            self.check(line, list(self.clone.glob("handout-election/**/lab.exe")), terminal.output())

    def go_home(self):
        self.remove_short_group()
        for terminal in (self.up, self.shell):
            if terminal is not None:
                terminal.__exit__()
        for folder in self.visited:
            Composition(folder, [], project=self.project(folder)).remove()


def make_repository(clone):
    """The page restores a file with git."""
    for command in (["init"], ["add", "--all"]):
        subprocess.run(
            ["git", "-c", "safe.directory=*", "-C", clone, *command], check=True, capture_output=True
        )
    (clone / "build").mkdir()
    for path in [clone / "build", clone / ".git", *clone.glob(".git/**/*")]:
        os.chown(path, clone.stat().st_uid, clone.stat().st_gid)


def check_the_handout(clone, suggested):
    handed_out = {path.name for path in clone.glob("handout-mutual-exclusion/**/*") if path.is_file()}
    check("the handout has lab.exe", "lab.exe" in handed_out, handed_out)
    has_page = "mutual-exclusion.html" in handed_out
    check("it has the page, or the lab says how to get it", has_page != (REBUILD in suggested), handed_out)


def story():
    if not Composition("parte3-sequencer", ["kv_node1", "kv3_node1"]).names_are_free():
        return
    with fresh_clone(other_user()) as clone:
        make_repository(clone)
        student = Student(clone)
        try:
            student.follow_readme("README.md", CORE)
            check("the README has a demo in Parte 1 and one in Parte 3", student.demos >= 2, student.demos)
            break_parte3(clone)  # "it runs your edits"
            student.follow_manual("docs/docker.md")
            if HAS_COURSE:
                student.follow_readme("course/README.md", LAB)
                student.follow_manual("course/docs/grading.md", "With Docker")
        finally:
            student.go_home()

        suggested = " ".join(command for _, command in student.suggested)
        kinds = [
            "prompt",
            "rm compare",
            "core compare",
            "--again",
            "core report",
            "--service-ports core live",
        ]
        check("each kind of suggestion came up", all(kind in suggested for kind in kinds), suggested)
        if HAS_COURSE:
            check_the_handout(clone, suggested)
        check("the shell has restored the rule", (clone / RULE).read_text() == (ROOT / RULE).read_text())


if __name__ == "__main__":
    sys.exit(main(story))
