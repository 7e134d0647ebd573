"""Runs one link of common/net/amqp/amqp_link.h as a process. Shared by the AMQP tests."""

import atexit
import contextlib
import functools
import os
import shutil
import subprocess
import tempfile
import uuid
from pathlib import Path

from logs import read_lines, read_log
from ordem import LIMIT, Skip, early_exit, environment_without, program, wait_until
from rabbitmq import shared_broker

MANY = 10000


class Probe:
    """One link in a process of its own. Its output goes to a file, so that it never waits for a reader."""

    def __init__(self, url, *steps, quiet=None, **settings):
        self.folder = tempfile.mkdtemp(prefix="ordem-amqp-")
        self.screen_path = os.path.join(self.folder, "screen")
        self.output_path = os.path.join(self.folder, "output")
        self.log_path = os.path.join(self.folder, "log")
        clean = environment_without("AMQP_", "LOG_")
        words = ([f"quiet:{quiet}"] if quiet else []) + list(steps)

        with open(self.output_path, "wb") as out, open(self.screen_path, "wb") as err:
            self.process = subprocess.Popen(
                [program("tests/tools/amqp_probe"), *words],
                stdin=subprocess.PIPE,
                stdout=out,
                stderr=err,
                env=clean | {"AMQP_URL": url, "LOG_FILE": self.log_path} | settings,
            )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def type(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def lines(self, start=""):
        """Returns the lines of the probe's output that begin with `start`."""
        return [line for line in read_lines(self.output_path) if line.startswith(start)]

    def wait_for(self, start, count=1):
        """Waits until `count` lines begin with `start`, and returns all such lines."""

        def enough():
            lines = self.lines(start)
            if len(lines) < count and self.process.poll() is not None:
                raise early_exit("the probe", self.process, self.screen())
            return lines if len(lines) >= count else None

        return wait_until(
            enough,
            lambda: f'{count} × "{start}"; output {self.lines()[-3:]}, screen {self.screen()[-600:]}',
        )

    def connected(self, count=1):
        return self.wait_for("state connected", count)

    def ping(self):
        """Checks that the probe's event loop is not blocked."""
        before = len(self.lines("pong"))
        self.type("ping")
        self.wait_for("pong", before + 1)

    def bodies(self, kind="got"):
        """Returns the numbers in the bodies of the messages that the probe has consumed ("got") or read
        ("look")."""
        return [int(line.split("body=")[1].split(" ")[0]) for line in self.lines(kind)]

    def done(self):
        """Returns the numbers of the messages that the broker has confirmed."""
        return [int(line.split(" ")[1]) for line in self.lines("done") if line.endswith(" none")]

    def screen(self):
        with open(self.screen_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    def log(self, *kinds):
        return [event for event in read_log(self.log_path) if not kinds or event["event"] in kinds]

    def leave(self):
        """Closes the link, and expects the program to exit with status 0."""
        self.process.stdin.close()
        status = self.process.wait(LIMIT)
        assert status == 0, f"ended with {status}: {self.screen()}"


def unique(name):
    return f"{name}-{uuid.uuid4().hex[:8]}"


def fanout(exchange, queue):
    """Returns the steps of a probe that consumes an exchange through a queue of its own."""
    return [f"exchange:{exchange}", f"queue:{queue}", f"bind:{queue}:{exchange}", f"consume:{queue}"]


def repeats_removed(numbers):
    return list(dict.fromkeys(numbers))


def messages_in(*queues):
    """The count includes messages that were delivered and not acknowledged."""
    return [shared_broker().count_messages(queue)[queue] for queue in queues]


class Keys:
    """A certificate authority, and the key and certificate of one host name or address."""

    def __init__(self, host, days):
        self.folder = tempfile.mkdtemp(prefix="ordem-keys-")
        atexit.register(shutil.rmtree, self.folder, ignore_errors=True)
        self.ca = os.path.join(self.folder, "ca.pem")
        self.certificate = os.path.join(self.folder, "pem")
        self.key = os.path.join(self.folder, "key")

        # The authority signs its own certificate.
        self.openssl(
            "req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -days 2 -subj /CN=authority"
        )

        # The host requests a certificate, and the authority signs it.
        self.openssl(f"req -newkey rsa:2048 -nodes -keyout key -out request -subj /CN={host}")
        kind = "IP" if host[0].isdigit() else "DNS"
        Path(self.folder, "extensions").write_text(f"subjectAltName={kind}:{host}\n")
        signer = "-CA ca.pem -CAkey ca.key -CAcreateserial"
        self.openssl(f"x509 -req -in request {signer} -out pem -days {days} -extfile extensions")

    def openssl(self, arguments):
        command = ["openssl", *arguments.split()]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=LIMIT)
        assert done.returncode == 0, done.stderr


@functools.cache
def certificate(host="localhost", days=2):
    if shutil.which("openssl") is None:
        raise Skip("openssl is missing")
    return Keys(host, days)
