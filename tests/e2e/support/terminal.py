"""Runs commands in a terminal of a given size. It uses tmux, which keeps the lines that scroll away."""

import os
import shutil
import subprocess
import uuid

from ordem import LIMIT, Skip, wait_until


class Terminal:
    """Runs one command. The screen stays readable after the command has exited."""

    def __init__(self, width, height, *command, **environment):
        if shutil.which("tmux") is None:
            raise Skip("tmux is not installed")
        self.name = f"ordem-{uuid.uuid4()}"
        settings = os.environ | environment
        settings.pop("TMUX", None)
        if "LANG" in environment:
            settings.pop("LC_ALL", None)  # it would override LANG

        self.tmux(
            *"-f /dev/null start-server ;".split(),
            *"set -g remain-on-exit on ;".split(),
            *"set -g history-limit 50000 ;".split(),
            *f"new-session -d -x {width} -y {height}".split(),
            *command,
            env=settings,
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tmux("kill-server")

    def tmux(self, *words, **others):
        done = subprocess.run(
            ["tmux", "-u", "-L", self.name, *words], capture_output=True, text=True, timeout=LIMIT, **others
        )
        assert done.returncode == 0, (words, done.stderr)
        return done.stdout

    def resize(self, width, height):
        self.tmux("resize-window", "-x", str(width), "-y", str(height))

    def screen(self):
        """Returns the visible lines."""
        return self.tmux("capture-pane", "-p").split("\n")

    def all(self):
        """Returns the scrolled and the visible lines. A line that the terminal wrapped is joined again."""
        return [line.rstrip() for line in self.tmux("capture-pane", "-p", "-J", "-S", "-").split("\n")]

    def wait(self):
        """Waits until the command exits. Returns no exit status, because tmux 3.3 sometimes misses it."""

        def has_exited():
            return self.tmux("display", "-p", "#{pane_dead}").strip() == "1"

        wait_until(has_exited, lambda: "\n".join(self.screen()))
