"""Runs a program on a pseudo-terminal, so that a test can type keys and read the raw output."""

import os
import pty
import select
import signal

from ordem import wait_until


class PseudoTerminal:
    """Leaving the `with` block kills the program if it still runs."""

    def __init__(self, command, environment):
        self.unread = b""
        self.status = None
        self.pid, self.descriptor = pty.fork()
        if self.pid == 0:
            os.execve(command[0], command, environment)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.status is None:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
        os.close(self.descriptor)

    def type(self, keys):
        os.write(self.descriptor, keys)

    def hang_up(self):
        """Closes the terminal, as closing its window does."""
        with open(os.devnull, "rb") as nothing:
            os.dup2(nothing.fileno(), self.descriptor)

    def shows(self, text):
        """Reads the available output, and returns true if the unread output contains `text`."""
        while text not in self.unread and select.select([self.descriptor], [], [], 0.1)[0]:
            self.unread += os.read(self.descriptor, 65536)
        return text in self.unread

    def read(self, until):
        """Waits for the text `until`, and returns the output up to its end. The rest stays unread."""
        wait_until(lambda: self.shows(until), lambda: (until, self.unread))
        before, self.unread = self.unread.split(until, 1)
        return before + until

    def wait(self):
        """Waits until the program exits, and returns its exit status."""
        wait_until(self._has_exited, "the end of the program")
        return self.status

    def _has_exited(self):
        pid, status = os.waitpid(self.pid, os.WNOHANG)
        if pid != 0:
            self.status = os.waitstatus_to_exitcode(status)
        return pid != 0
