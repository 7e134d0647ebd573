"""Drives a headless Firefox through its own protocol, Marionette. Debian has no geckodriver."""

import json
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from browser import end_with_parent
from ordem import LIMIT, Skip, wait_until

SETTINGS = {"marionette.port": 0, "network.dns.disabled": True}  # it chooses a port, and calls no server


class Firefox:
    """It has the methods of Browser that open a page, run scripts and press keys."""

    def __init__(self):
        program = shutil.which("firefox-esr")
        if program is None:
            raise Skip("firefox-esr is not installed: `tools/setup firefox` installs it on Debian")
        self.profile = Path(tempfile.mkdtemp(prefix="ordem-firefox-"))
        lines = [f'user_pref("{name}", {json.dumps(value)});\n' for name, value in SETTINGS.items()]
        (self.profile / "user.js").write_text("".join(lines))
        self.process = subprocess.Popen(
            [program, "--headless", "--marionette", "--profile", self.profile],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            preexec_fn=end_with_parent,
            env=os.environ | {"LANGUAGE": "en", "HOME": str(self.profile)},
        )
        port_file = self.profile / "MarionetteActivePort"
        port = wait_until(lambda: port_file.exists() and port_file.read_text(), "Firefox's port")
        self.stream = socket.create_connection(("127.0.0.1", int(port)), 2 * LIMIT).makefile("rwb")
        self.read()  # its greeting
        self.ask("NewSession", timeouts={"script": LIMIT * 1000, "pageLoad": LIMIT * 1000})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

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
        self.ask({"url": "Navigate", "refresh": "Refresh", "actions": "PerformActions"}[path], **body)

    def run(self, script, *arguments):
        return self.ask("ExecuteScript", script=script, args=list(arguments))["value"]

    def close(self):
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)
