"""The group of a part's folder short/, in a terminal of 80 x 24."""

import re

from containers import PROJECT, Composition, eventually
from host_shell import Shell

COMPOSE = "docker compose"
UP = f"{COMPOSE} up"
FROM_THE_PART = f"cd short && {UP}"  # as the full group suggests it
PREFIXED = re.compile(r"^[\w-]+-1 +\| ?.*", re.M)  # a line of a container
VERDICT = r"^guide-1 +\|   ([✓✗]) "


class ShortProject:
    """It has a project of its own, because the tests' COMPOSE_PROJECT_NAME overrides the file's name."""

    def __init__(self, part, settings="LANG=C.UTF-8"):
        self.part, self.folder, self.settings = part.name, part / "short", settings
        self.project = f"{PROJECT}-short"
        self.up = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.up is not None:
            self.up.__exit__()
        Composition(self.folder, [], project=self.project).remove()

    def open(self, line):
        return Shell(self.folder, f"export {self.settings} && {line}", self.project)

    def run(self, arguments):
        """Types a command in another terminal. Returns its exit status and its output."""
        with self.open(f"{COMPOSE} {arguments}") as terminal:
            return terminal.ends(), terminal.output()

    def stop(self):
        """Presses Ctrl-C, if the group runs."""
        if self.up is not None:
            with self.up:
                self.up.interrupt()
        self.up = None

    def start(self, line=UP):
        """Returns once the guide has printed its steps, or `up` has ended."""
        self.stop()
        self.up = self.open(line)
        self.up.shows(r"^guide-1 +\| ")
        eventually(lambda: " attach " in self.up.output() or self.up.status() is not None)

    def race(self, line=UP):
        """Starts the group. Returns the sign of the guide's verdict, or None."""
        self.start(line)
        verdict = self.sees(VERDICT)
        return verdict and verdict[1]

    def race_again(self):
        """Types `up -d` beside the running `up`. Returns the sign of the next verdict there, or None."""
        earlier = len(re.findall(VERDICT, self.up.output(), re.M))
        self.run("up -d")
        later = eventually(lambda: re.findall(VERDICT, self.up.output(), re.M)[earlier:])
        return later and later[-1]

    def sees(self, pattern):
        return eventually(lambda: re.search(pattern, self.up.text(), re.M))

    def last_table(self):
        """The guide's last lines on the screen, without their prefix. Two spaces separate the columns."""
        lines = re.findall(r"^guide-1 +\| *(.*)", self.up.text(), re.M)
        return re.sub(" {2,}", "  ", "\n".join(lines)).split("\n\n")[-1].lstrip()

    def wrapped_lines(self):
        """The line `send` has a whole UUID, and `start` the date, so these two may take two rows."""
        lines = [line for line in PREFIXED.findall(self.up.output()) if len(line) > 80]
        return [line for line in lines if not re.search(r"\| \S+ \S+ (send|start) ", line)]

    def post(self, client, text):
        """Attaches to a client, posts the text, and detaches. True if the client has delivered it."""
        with self.open(f"{COMPOSE} attach {client}") as terminal:

            def echoes():
                if text in terminal.text():
                    return True
                terminal.keys("C-u", text)  # input that is typed too early is lost
                return False

            eventually(echoes, 1)
            terminal.keys("Enter")
            has_delivered = eventually(lambda: re.search(f'deliver .*"{text}"', terminal.text()))
            terminal.keys("C-p", "C-q")
            terminal.ends()
            return has_delivered

    def type_at(self, node, *lines):
        """Attaches to the node, types the lines, and detaches. Returns the node's answer to GET x."""
        with self.open(f"{COMPOSE} attach {node}") as terminal:

            def answers():
                terminal.type("GET x")  # input that is typed too early is lost
                return re.search(r"^x = (.*)", terminal.text(), re.M)

            answer = eventually(answers, 1)
            for line in lines:
                terminal.type(line)
                eventually(lambda: line in terminal.text())
            terminal.keys("C-p", "C-q")
            terminal.ends()
            return answer and answer[1]
