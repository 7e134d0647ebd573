"""Starts `lab run`, and reads its judgement and its logs."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import uuid
from collections import Counter
from pathlib import Path

from logs import read_log
from ordem import LIMIT, alive, program, wait_until


def send_signal(pids, number):
    """Skips processes that have exited."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Run:
    """One run in a folder of its own, with its exit status, its judgement and its logs.

    The constructor calls meanwhile(self) while the lab runs, and returns when the lab has exited."""

    def __init__(self, part, *arguments, meanwhile=lambda run: None, **environment):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        self.marker = f"ORDEM_TEST={uuid.uuid4()}"
        name, _, value = self.marker.partition("=")
        with subprocess.Popen(
            [program("lab"), "run", part, "--json", "--out", self.folder, *arguments],
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=os.environ | {name: value} | environment,
        ) as self.process:
            try:
                meanwhile(self)
                self.out, self.err = self.process.communicate(timeout=5 * LIMIT)
            except BaseException:
                self.process.kill()
                raise

        self.status = self.process.returncode
        assert self.out != "", f"status {self.status}: {self.err}"
        self.judgement = json.loads(self.out)
        assert self.err == "", self.err

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.folder, ignore_errors=True)

    def leaders(self, *names):
        """Returns (time, member) for each election among these members."""
        return sorted(
            (event["ts"], name)
            for name in names
            for event in self.events(name, "elect")
            if event.get("state", "leads") == "leads"
        )

    def successors(self, leader, *names):
        """Returns the leaders elected after the one that the lab's first event hit. This also works if an
        election took place between the lab's choice of a victim and its action."""
        happened = self.log("lab")[0]["ts"]
        elected = self.leaders(*names)
        begun = max(when for when, name in elected if name == leader and when < happened)
        return [name for when, name in elected if when > begun]

    def processes(self, name):
        """Returns the live processes of this run that have this program name or member name."""
        found = []
        for pid in alive(self.marker):
            with contextlib.suppress(OSError):  # the process has exited meanwhile
                program_name = Path(f"/proc/{pid}/comm").read_text().strip()
                settings = Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
                if program_name == name or f"NODE_ID={name}".encode() in settings:
                    found.append(pid)
        return found

    def wait_for(self, name, kind, count):
        """Waits until that member has logged `count` events of that kind, or the run has ended."""
        wait_until(
            lambda: self.process.poll() is not None
            or len(read_log(os.path.join(self.folder, f"{name}.jsonl"), kind)) >= count,
            f"{count} {kind} of {name}",
        )

    def log(self, name):
        path = os.path.join(self.folder, f"{name}.jsonl")
        assert os.path.exists(path), path
        return read_log(path)

    def events(self, name, kind):
        return [event for event in self.log(name) if event["event"] == kind]

    def planned(self):
        """Returns (action, target) for each fault that the lab has caused."""
        return [(event["event"], event["target"]) for event in self.log("lab")]

    def requests(self):
        """Returns (invocation, completion) for each request, in the order of the invocations."""
        completions = {}
        invocations = []
        for event in self.log("clients"):
            if event["event"] == "invoke":
                assert event["message_uuid"] not in completions
                invocations.append(event)
                completions[event["message_uuid"]] = None
            elif event["event"] == "complete":
                assert completions[event["message_uuid"]] is None, "completed twice, or before it was invoked"
                completions[event["message_uuid"]] = event
        assert None not in completions.values(), "a request never ended"
        return [(event, completions[event["message_uuid"]]) for event in invocations]

    def statuses(self):
        """Counts the requests by the status of their completion."""
        return dict(Counter(completion["status"] for _, completion in self.requests()))

    def outcomes(self):
        """Returns the outcome of each guarantee that does not hold."""
        return {
            name: verdict["outcome"]
            for name, verdict in self.judgement["verdicts"].items()
            if verdict["outcome"] != "holds"
        }
