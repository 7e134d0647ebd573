"""A teacher who pastes each command of the guide of `docker compose up`, in their order, at 80 x 24."""

import re

from containers import check, comment, eventually
from host_shell import Shell
from short_project import FROM_THE_PART as SHORT_UP
from short_project import ShortProject

ENGLISH = "LANG=C.UTF-8"
PROMPT = r">$"
HOLD = r"\| .* (hold|retém) +#\d+ x = 2.*\n(.*\n)+.*\|   sequencer .*\n.*#\d+, .* node2 .*#\d+"
# The first verdict may continue on a second, indented row.
DEMO_DIVERGES = r"✗ .* demo1: .*\n(guide-1 +\|     \w.*\n)?guide-1 +\|   […✓] .* demo2.*"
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
        self.session = []  # the guide's commands for the chat's client

    def open(self, line):
        """Only the terminal of `up` has the ports' variables. The guide's commands must work without them."""
        exported = self.settings if line.endswith(" up") else self.settings.split()[0]
        return self.terminals.enter_context(Shell(self.folder, f"export {exported} && {line}"))

    def check(self, line, passed, terminal):
        return check(f"{self.folder.name}, {self.settings.split()[0]}: {line}", passed, terminal.text())

    def sees(self, terminal, pattern):
        return eventually(lambda: re.search(pattern, terminal.text(), re.M))

    def up_ends_with_table(self, line, sign, row):
        table = rf"^guide-1 +\|   {row}.*\n(guide-1 .*\n)*guide-1 +\|   {sign} .*\Z"
        self.check(f"after {line}, up ends with {sign}", self.sees(self.up, table), self.up)
        comment(self.up.text())

    def up_ends_with_demo(self, line):
        """In parts 1 and 2, demo1 diverges, and a node loses the write of demo2 or gets it late."""
        verdicts = DEMO_DIVERGES if self.diverges else r"✓ .* demo[12]"
        self.check(f"after {line}, up ends with its verdicts", self.sees(self.up, verdicts + r"\Z"), self.up)
        comment(self.up.text())

    # ---- the group ----

    def stop(self):
        self.check("Ctrl-C", self.up.interrupt() is not None, self.up)

    def start(self, line):
        """Returns the guide's commands."""
        self.up = self.open(line)
        commands = self.up.guides_commands()
        is_whole = re.search(r"^guide-1 +\| -----", self.up.text(), re.M)
        self.check(f"{line}: the whole guide is on the screen", is_whole, self.up)
        comment(self.up.text())
        self.session = re.findall(r"^    (.*)", self.up.guides_steps(), re.M)
        return commands

    # ---- the experiments ----

    def race(self, line):
        for value, prompt in enumerate(self.prompts, 1):
            prompt.type(f"SET x {value}")
            self.sees(self.up, rf'fault +delay .*x="{value}"')  # the write has left its node
        row = r"x \w+ 2 +x \w+ 1 +x \w+ 2" if self.diverges else r"(x \w+ 2 *){3}"
        self.up_ends_with_table(line, "✗ .* x: .*," if self.diverges else "✓", row)
        if not self.diverges:
            self.check("the table shows the hold", self.sees(self.up, HOLD), self.up)
        self.check("no ✗ for a replica that is behind", self.diverges or "✗" not in self.up.output(), self.up)

    def write_at_leader_and_follower(self, line):
        leader, follower = self.prompts
        leader.type("SET x 1")
        self.sees(leader, "^ok")
        follower.type("GET x")
        self.check("the read is stale", self.sees(follower, "^x = null"), follower)
        self.up_ends_with_table(line, "✓", r"(x \w+ 1 *){3}")
        follower.type("GET x")
        follower.type("SET x 2")
        self.check(
            line, self.sees(follower, r'(?s)x = "1".*\n  docker compose run --rm prompt leader'), follower
        )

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
            self.post(line, self.session)
        elif len(self.prompts) == 2:
            (self.write_at_leader_and_follower if self.part == "parte4" else self.race)(line)

    def write_by_curl(self, line):
        numbers = re.findall(r"^guide-1 .* #(\d+) \w+ = ", self.up.output(), re.M)
        seq = max(map(int, numbers), default=0) + 1
        terminal = self.open(line)
        self.check(line, terminal.ends() == 0 and "error" not in terminal.output(), terminal)
        self.up_ends_with_table("curl", "✓", rf"(\w+ #{seq} x = 1 *){{2}}")
        self.curl = line

    def stop_leader(self, line):
        terminal = self.open(line)
        self.check(line, terminal.ends() == 0, terminal)
        start = line.replace(" stop ", " start ")
        exit_line = r"\S+ exited with code 0"  # Compose may print it after the guide's lines
        self.check(
            f"after {line}, up names the new leader",
            self.sees(self.up, rf"{start}(\nguide-1 .*|\n{exit_line})*\Z"),
            self.up,
        )
        if self.curl is not None:
            self.write_by_curl(self.curl)
        else:
            self.post(line, ["pub sala de novo"])

    def run_short_chat(self, line):
        """The chat has no race. The full chat runs beside it, and must not see the post."""
        post = "only in the short chat"
        with ShortProject(self.folder, self.settings.split()[0]) as group:
            group.start()
            self.check(line, group.post("ana", post), group.up)
        self.check(f"{line} leaves the full group alone", post not in self.up.output(), self.up)

    def run_short_group(self, line):
        """The full group runs beside it, and must see none of its writes."""
        before = self.up.output()
        with ShortProject(self.folder, self.settings.split()[0]) as group:
            self.check(line, group.race() == ("✗" if self.diverges else "✓"), group.up)
        self.check(f"{line} leaves the full group alone", self.up.output() == before, self.up)

    # ---- one command ----

    def status_of(self, line):
        if line.endswith(" compare") and self.part == "paxos":
            return 2  # curl keeps no log
        return 1 if line.endswith(" compare") and self.diverges else 0

    def paste(self, line):
        if " prompt" in line:
            self.use_prompt(line)
        elif line == SHORT_UP:
            (self.run_short_chat if self.part == "parte5" else self.run_short_group)(line)
        elif line.startswith("curl "):
            self.write_by_curl(line)
        elif line.startswith("docker stop "):
            self.stop_leader(line)
        else:
            terminal = self.open(line)
            if " play " in line and terminal.shows(PROMPT):
                terminal.type("EXIT")
            self.check(line, terminal.ends() == self.status_of(line), terminal)
            if line.endswith(" cat steps"):
                self.check(f"{line} shows the steps", "run --rm compare" in terminal.text(), terminal)
            if line.endswith("--rm demo") and self.part != "parte5":
                self.up_ends_with_demo(line)

    def follow(self, commands):
        check(
            "the guide has commands, and none is this group's `up`",
            len(commands) >= 6 and {line for line in commands if line.endswith(" up")} <= {SHORT_UP},
            commands,
        )
        for line in commands:
            if not line.endswith(" down -v"):
                self.paste(line)
