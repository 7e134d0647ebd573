"""Drives a headless Firefox through its own protocol, Marionette. Debian has no geckodriver."""

import atexit
import json
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from browser import end_with_parent
from ordem import LIMIT, Skip, wait_until

SETTINGS = {"marionette.port": 0, "network.dns.disabled": True}  # it chooses a port, and calls no server


class Firefox:
    """It has the methods of Browser that student_page.py needs for a run."""

    def __init__(self):
        if shutil.which("firefox-esr") is None:
            raise Skip("firefox-esr is not installed")
        self.profile = Path(tempfile.mkdtemp(prefix="ordem-firefox-"))
        lines = [f'user_pref("{name}", {json.dumps(value)});\n' for name, value in SETTINGS.items()]
        (self.profile / "user.js").write_text("".join(lines))
        self.process = subprocess.Popen(
            ["firefox-esr", "--headless", "--marionette", "--profile", self.profile],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            preexec_fn=end_with_parent,
        )
        atexit.register(self.close)
        port_file = self.profile / "MarionetteActivePort"
        port = wait_until(lambda: port_file.exists() and port_file.read_text(), "Firefox's port")
        self.stream = socket.create_connection(("127.0.0.1", int(port)), 2 * LIMIT).makefile("rwb")
        self.read()  # its greeting
        self.ask("NewSession")

    def read(self):
        """A message is its length, a colon, and JSON."""
        length = b""
        while (digit := self.stream.read(1)) not in (b":", b""):
            length += digit
        return json.loads(self.stream.read(int(length)))

    def ask(self, command, **parameters):
        message = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.read()
        assert error is None, error
        return result

    def send(self, path, **body):
        self.ask({"url": "Navigate", "actions": "PerformActions"}[path], **body)

    def run(self, script, *arguments):
        return self.ask("ExecuteScript", script=script, args=list(arguments))["value"]

    def close(self):
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)
