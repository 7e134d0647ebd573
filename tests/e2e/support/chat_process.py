"""Starts one process of the chat, and reads its log."""

import os
import shutil
import signal
import subprocess
import tempfile
import threading

from logs import read_log
from ordem import LIMIT, early_exit, environment_without, program, wait_until


class Process:
    """One parte5 process. By default it has a folder of its own. `under` is a command that starts it."""

    def __init__(self, role, folder=None, under=(), **settings):
        self.folder = folder or tempfile.mkdtemp(prefix="ordem-test-")
        self.owns_folder = folder is None
        self.role = role
        name = settings.get("NODE_ID", role)
        self.log = os.path.join(self.folder, f"{name}.jsonl")
        self.log_start = os.path.getsize(self.log) if os.path.exists(self.log) else 0
        defaults = {
            "LOG_FILE": self.log,
            "DATA_DIR": os.path.join(self.folder, f"data-{name}"),
            "LOG_FORMAT": "json",
            "CLIENTS_PORT": "0",
            "SERVERS_PORT": "0",
            "REFERENCE_PORT": "0",
        }

        # Linux can divide the processors among sessions first (autogroup, in sched(7)), and each node of a
        # lab has its own. In the one session of all tests, a server would starve and miss its heartbeats.
        # A bot stays there, so that it cannot starve the test that must stop it.
        self.process = subprocess.Popen(
            [*under, program("parte5"), role],
            cwd=self.folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            env=environment_without("NODE_ID", "LOG_", "NET_") | defaults | settings,
            start_new_session=role != "bot",
        )
        self.screen = []
        self.reader = threading.Thread(target=lambda: self.screen.extend(self.process.stderr), daemon=True)
        self.reader.start()

    def ready(self):
        wait_until(lambda: self.events("ready") or self.process.poll() is not None, lambda: self.screen)
        if self.process.poll() is not None:
            self.reader.join(LIMIT)
            raise early_exit(self.role, self.process, "".join(self.screen))
        return self

    def expect_refusal(self, words):
        """Checks that the process refuses to start, with exit status 1 and a message that has these words."""
        assert self.process.wait(LIMIT) == 1, (words, self.screen)
        self.reader.join(LIMIT)
        assert any(words in line for line in self.screen), (words, self.screen)
        if self.owns_folder:
            shutil.rmtree(self.folder)

    def leads(self):
        """Returns true if this server runs, and leads according to its own log."""
        turns = [event["state"] for event in self.events() if event["event"] in ("elect", "step_down")]
        return turns[-1:] == ["leads"] and self.process.poll() is None

    def events(self, name=None):
        """Returns the events that the process has logged since its latest start."""
        return read_log(self.log, name, self.log_start)

    def acknowledged(self):
        """Returns the writes of a bot that a server has acknowledged."""
        return [line for line in self.events("complete") if line["status"] == "ok"]

    def port(self, variable):
        return next(line["port"] for line in self.events("connect") if line.get("socket") == variable)

    def address(self, variable):
        return f"127.0.0.1:{self.port(variable)}"

    def endpoint(self, variable):
        return f"tcp://{self.address(variable)}"

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(LIMIT) == 0, self.screen

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self.ready()

    def __exit__(self, *_):
        self.kill()
        if self.owns_folder:
            shutil.rmtree(self.folder, ignore_errors=True)
