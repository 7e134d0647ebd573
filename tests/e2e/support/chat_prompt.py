"""Runs our own client of the chat, with a whole script or line by line."""

import os
import re
import subprocess
import threading

from ordem import LIMIT, program, wait_until


def run_client(script, *options, **settings):
    """Pipes the script into the client, and returns the finished process."""
    return subprocess.run(
        [program("parte5"), "client", *options],
        input=script,
        capture_output=True,
        text=True,
        timeout=LIMIT,
        env=os.environ | settings,
    )


def typed(chat, *lines, **settings):
    """Returns the client's output for these lines, and its exit status."""
    done = run_client("".join(line + "\n" for line in lines), **chat.addresses(), **settings)
    assert not re.search(
        r"\d\d:\d\d:\d\d\.\d", done.stderr
    ), done.stderr  # messages for the user, and no log line
    return done.stdout.splitlines(), done.returncode


class Prompt:
    """A client that keeps running. A thread appends each line of its output to `shown`. With `hints`, that
    includes its standard error. It skips the lines that begin with one of `skipped`."""

    def __init__(self, chat, hints=False, skipped=(), **settings):
        self.skipped = skipped
        self.process = subprocess.Popen(
            [program("parte5"), "client"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT if hints else None,
            text=True,
            env=os.environ | chat.addresses() | settings,
        )
        self.shown = []
        self.screen_lock = threading.Lock()  # while a test holds it, the output is not read
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def _read(self):
        for line in self.process.stdout:
            with self.screen_lock:
                if not line.startswith(self.skipped):
                    self.shown.append(line.removesuffix("\n"))

    def type(self, line):
        print(line, file=self.process.stdin, flush=True)

    def expect(self, line, *answers):
        """Types a line, and checks the lines that the client prints next."""
        before = len(self.shown)
        self.type(line)
        wait_until(lambda: len(self.shown) >= before + len(answers), lambda: (line, self.shown))
        assert self.shown[before:] == list(answers), (line, self.shown)

    def leave(self):
        """Closes the client's input, reads the rest of its output, and returns its exit status."""
        self.process.stdin.close()
        status = self.process.wait(LIMIT)
        self.reader.join(LIMIT)
        return status
