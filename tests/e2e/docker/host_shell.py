"""A terminal of 80 x 24 on the host, in which a person types one line in a composition's folder."""

import re
import shlex
import time

from containers import PROJECT, eventually, run
from race_screen import RaceScreen
from terminal import Terminal

BUILD_PATIENCE = 1800  # seconds for a command that builds an image first, on a busy machine
# The last line of the guide at a start: the way to its steps, or the verdict of its race.
LAST_LINE = r"^guide-1 +\|   (docker .* exec guide cat steps|[✓✗] .*\brace\b.*)\Z"
# Newer versions of Compose keep a menu below the lines of `up`. It takes three rows of the screen.
MENU = re.compile(r"\s*^.*\bw Enable Watch\b.*\Z", re.M)
TOOLS = ("demo", "prompt", "compare")


class Shell(Terminal):
    """Runs one line, and then shows its exit status."""

    def __init__(self, folder, line, project=PROJECT):
        script = f'trap : INT; cd {shlex.quote(str(folder))} && {line}; printf "[$?]"; sleep 3600'
        self.project = project
        super().__init__(80, 24, "bash", "-c", script, COMPOSE_PROJECT_NAME=project, MAKEFLAGS="")

    def text(self):
        return MENU.sub("", "\n".join(self.screen()).rstrip())

    def output(self):
        """Everything that the line has printed, with wrapped lines joined."""
        return re.sub(r"\[\d+\]$", "", MENU.sub("", "\n".join(self.all()).rstrip()))

    def status(self):
        found = re.search(r"\[(\d+)\]$", self.text())
        return found and int(found[1])

    def shows(self, pattern, pause=0.5):
        """Waits until the screen has the pattern, or the command has ended. Returns the match, or None."""
        end = time.monotonic() + BUILD_PATIENCE
        while True:
            has_ended = self.status() is not None
            found = re.search(pattern, self.text(), re.M)
            if found or has_ended or time.monotonic() > end:
                return found
            time.sleep(pause)

    def ends(self):
        self.shows(r"\[\d+\]\Z")
        return self.status()

    def interrupt(self):
        """Presses Ctrl-C. Returns the exit status, or None if the command goes on."""
        self.keys("C-c")
        eventually(lambda: self.status() is not None, 0.2)
        return self.status()

    def keys(self, *keys):
        self.tmux("send-keys", *keys)

    def type(self, line):
        self.keys("-l", line)
        self.keys("Enter")

    def guides_steps(self):
        """Waits until the guide of `up` has spoken. Returns all its steps, or "" if `up` has ended."""
        way_to_steps = r"^guide-1 +\|   docker .* exec guide cat steps$"  # it may have scrolled away
        if not (re.search(way_to_steps, self.output(), re.M) or self.shows(way_to_steps)):
            return ""
        return run("docker", "exec", f"{self.project}-guide-1", "cat", "steps")[1]

    def guides_commands(self):
        return re.findall(r"^  (\S.*)", self.guides_steps(), re.M)

    def guides_tools(self):
        """The guide's commands for the demo, a prompt and the judge, as far as it has them."""
        commands = self.guides_commands()
        tools = (next((line for line in commands if f"--rm {name}" in line), None) for name in TOOLS)
        return list(filter(None, tools))

    def race_screen(self):
        """Waits for the end of a demo. Returns its screen, without the lines that have scrolled away."""
        status = self.ends()
        return RaceScreen(status, self.text().removesuffix(f"[{status}]").rstrip())
