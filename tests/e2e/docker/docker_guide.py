#!/usr/bin/python3
"""Types `make parteN && docker compose up` at 80 x 24, and pastes each command of its guide, in their order.

It does that in each folder, with the chat's second file, and in both languages.
Prints TAP. `make test-docker` runs it; FOLDERS=parte1,paxos selects folders.
It is skipped without Docker and Compose v2.
"""
import contextlib
import os
import re
import sys

from containers import Composition, check, comment, eventually, fresh_clone, main
from host_shell import Shell

# A folder, its Compose file, and one of its containers.
PROJECTS = [
    ("parte1-multicast", "docker-compose.yml", "kv_node1"),
    ("parte2-multipub", "docker-compose.yml", "kv2_node1"),
    ("parte3-sequencer", "docker-compose.yml", "kv3_node1"),
    ("parte4-leader", "docker-compose.yml", "kv4_leader"),
    ("paxos", "docker-compose.yml", "proposer-1"),
    ("parte5-chat", "docker-compose.yml", "chat_broker"),
    ("parte5-chat", "docker-compose.ha.yml", "chat_broker"),
]
# The Portuguese runs also move the ports.
SETTINGS = ["LANG=C.UTF-8", "LANG=pt_BR.UTF-8 PORTS=300 PORT_PREFIX=1"]
PROMPT = r">$"
PASSWORDS = {"register": 2, "login": 1}  # how often the chat on a shared volume asks for one


class Teacher:
    """Has a terminal for `up`, and opens another for each command."""

    def __init__(self, folder, settings, terminals):
        self.folder, self.settings, self.terminals = folder, settings, terminals
        self.part = folder.name.split("-")[0]
        self.diverges = self.part in ("parte1", "parte2")
        self.up = None
        self.prompts = []
        self.curl = None
        self.curls = 0

    def open(self, line):
        """Only the first terminal has the ports' variables. The guide's commands must repeat them."""
        exported = self.settings if self.up is None else self.settings.split()[0]
        return self.terminals.enter_context(Shell(self.folder, f"export {exported} && {line}"))

    def check(self, line, passed, terminal):
        return check(f"{self.folder.name}, {self.settings.split()[0]}: {line}", passed, terminal.text())

    def sees(self, terminal, pattern):
        return eventually(lambda: re.search(pattern, terminal.text(), re.M))

    def up_ends_with_table(self, line, sign, row):
        table = rf"^guide-1 +\|   {row}.*\n(guide-1 .*\n)*guide-1 +\|   {sign} .*\Z"
        self.check(f"after {line}, up ends with {sign}", self.sees(self.up, table), self.up)
        comment(self.up.text())

    # ---- the group ----

    def stop(self):
        self.check("Ctrl-C", self.up.interrupt() is not None, self.up)

    def start(self, line):
        """Returns the guide's commands."""
        if self.up is not None:
            self.stop()
        self.up = self.open(line)
        commands = self.up.guides_commands()
        is_whole = re.search(r"^guide-1 +\| -----", self.up.text(), re.M)
        self.check(f"{line}: the whole guide is on the screen", is_whole, self.up)
        return commands

    # ---- the experiments ----

    def race(self, line):
        for value, prompt in enumerate(self.prompts, 1):
            prompt.type(f"SET x {value}")
            self.sees(self.up, "delay_ms=3000")  # the write has left its node
        row = r"\w+ x = 2 +\w+ x = 1 +\w+ x = 2" if self.diverges else r"(\w+ #\d+ x = 2 *){3}"
        self.up_ends_with_table(line, "✗" if self.diverges else "✓", row)
        self.check("no ✗ for a replica that is behind", self.diverges or "✗" not in self.up.output(), self.up)

    def write_at_leader_and_follower(self, line):
        leader, follower = self.prompts
        leader.type("SET x 1")
        self.up_ends_with_table(line, "✓", r"(x \w+ 1 *){3}")
        follower.type("GET x")
        follower.type("SET x 2")
        self.check(line, self.sees(follower, r'(?s)x = "1".*kv4_leader:50071'), follower)

    def type_passwords(self, client, command):
        for question in range(1, PASSWORDS[command.split()[0]] + 1):
            self.sees(client, rf"{command}(\n.*:){{{question}}}\Z")
            client.type("a secret of ana")
        self.sees(client, r">\Z")

    def post(self, line, session):
        client = self.prompts[0]
        for typed in session:
            client.type(typed)
            if " -f " in line and typed.split()[0] in PASSWORDS:
                self.type_passwords(client, typed)
        row = rf'^guide-1 +\|   server\d .* ana: "{session[-1].split(" ", 2)[2]}"$'
        self.check(f"{line}: up shows the post", self.sees(self.up, row), self.up)
        comment(self.up.text())
        client.type("history sala")
        self.check(
            f"{line}: {session[-1]}", self.sees(client, f"ana: {session[-1].split(' ', 2)[2]}"), client
        )

    def use_prompt(self, line):
        self.prompts.append(self.open(line))
        self.check(line, self.prompts[-1].shows(PROMPT), self.prompts[-1])
        if self.part == "parte5":
            self.post(line, re.findall(r"^guide-1 +\|     (.*)", self.up.text(), re.M))
        elif len(self.prompts) == 2:
            (self.write_at_leader_and_follower if self.part == "parte4" else self.race)(line)

    def write_by_curl(self, line):
        self.curls += 1
        terminal = self.open(line)
        self.check(line, terminal.ends() == 0 and "error" not in terminal.output(), terminal)
        self.up_ends_with_table("curl", "✓", rf"(\w+ #{self.curls} x = 1 *){{2}}")
        self.curl = line

    def stop_leader(self, line):
        terminal = self.open(line)
        self.check(line, terminal.ends() == 0, terminal)
        start = line.replace(" stop ", " start ")
        self.check(f"after {line}, up names the new leader", self.sees(self.up, rf"{start}\Z"), self.up)
        if self.curl is not None:
            self.write_by_curl(self.curl)
        else:
            self.post(line, ["pub sala de novo"])

    # ---- one command ----

    def status_of(self, line):
        if line.endswith(" compare") and self.part == "paxos":
            return 2  # curl keeps no log
        return 1 if line.endswith(" compare") and self.diverges else 0

    def paste(self, line):
        if line.endswith(" up"):
            self.start(line)
        elif " prompt" in line:
            self.use_prompt(line)
        elif line.startswith("curl "):
            self.write_by_curl(line)
        elif line.startswith("docker stop "):
            self.stop_leader(line)
        else:
            terminal = self.open(line)
            if " play " in line and terminal.shows(PROMPT):
                terminal.type("EXIT")
            self.check(line, terminal.ends() == self.status_of(line), terminal)
            if " exec guide " in line:
                self.check(f"{line} shows the steps", "run --rm compare" in terminal.text(), terminal)
            if line.endswith("--rm demo") and self.part != "parte5":
                self.up_ends_with_table(line, "✗" if self.diverges else "✓", "k[12] ")


def follow_guide(composition, settings):
    compose = "docker compose" + f" -f {composition.file}" * (composition.file != "docker-compose.yml")
    with contextlib.ExitStack() as terminals:
        teacher = Teacher(composition.folder, settings, terminals)
        commands = teacher.start(f"make {teacher.part} && {compose} up")
        comment(teacher.up.text())
        check("the guide has commands", len(commands) >= 7, commands)
        for line in commands:
            teacher.paste(line)
        teacher.stop()


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    with fresh_clone() as clone:
        for folder, file, container in PROJECTS:
            composition = Composition(clone / folder, [container], file)
            for settings in SETTINGS:
                if folder.startswith(chosen) and composition.names_are_free():
                    try:
                        follow_guide(composition, settings)
                    finally:
                        composition.remove()


if __name__ == "__main__":
    sys.exit(main(story))
