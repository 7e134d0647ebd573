"""A running `lab guide` whose members a test plays, and the lines that it prints."""

import contextlib
import datetime
import fcntl
import json
import re
import subprocess
from pathlib import Path

from group_folder import NODES, Folder
from ordem import environment_without, program, wait_until

PREFIX = "cluster-store-1  | "  # Compose's longest
PARTE4 = ["leader", "follower1", "follower2"]
AGREE = "✓ the replicas agree on x"
DIFFER = "✗ the replicas differ on x: same writes, different orders"


class Guide:
    """A running guide. A test may play its members: it then takes their locks, and writes their lines."""

    def __init__(self, folder, *arguments, lab_path=None, **settings):
        self.folder, self.locks, self.deliveries = folder, {}, {}
        self.path = folder.path / "guide.txt"
        environment = environment_without("LOG_", "LAG_", "PORT", "RACE") | folder.settings | settings
        with open(self.path, "w") as out:
            self.process = subprocess.Popen(
                [lab_path or program("lab"), "guide", *arguments], env=environment, stdout=out
            )

    def __enter__(self):
        wait_until((self.folder.path / "guide.lock").exists, "the guide's start")
        return self

    def __exit__(self, *_):
        self.process.terminate()
        for lock in self.locks.values():
            lock.close()
        assert self.process.wait() == 0

    def text(self):
        return self.path.read_text()

    def ends_with(self, *lines):
        """Waits for these last lines. Two spaces stand for the gap between two columns."""

        def last_lines():
            return [re.sub(" {2,}", "  ", line.strip()) for line in self.text().splitlines()[-len(lines) :]]

        wait_until(lambda: last_lines() == list(lines), lambda: f"{lines} after {self.text()}")

    def steps(self):
        wait_until(lambda: self.text().endswith(" cat steps\n"), self.text)
        return self.text()[self.text().index("-----") :]

    def last_table(self):
        return self.text().split("\n\n")[-1]

    def has_read_all(self):
        path = self.folder.path / "log.jsonl"
        files = [file for file in Path(f"/proc/{self.process.pid}/fd").iterdir() if file.resolve() == path]
        positions = [(file.parent.parent / "fdinfo" / file.name).read_text().split()[1] for file in files]
        return str(path.stat().st_size) in positions

    def await_reaction(self):
        """The guide reads, prints and reads again. So it has reacted once it has read later lines."""
        for _ in range(3):
            self.log({"node": "test", "event": "note"})
            wait_until(self.has_read_all, "the guide to read the log")

    def log(self, *events, name="log.jsonl"):
        """Appends all lines at once. Their time is past, so the guide need not wait for a silence."""
        past = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=5)
        start = {"ts": past.isoformat(), "level": "info"}
        with open(self.folder.path / name, "a") as file:
            file.write("".join(json.dumps(start | event, separators=(",", ":")) + "\n" for event in events))

    def start(self, *names, members=()):
        for name in names:
            self.locks[name] = open(self.folder.path / f"{name}.lock", "w")
            print("MEMBERS=" + ",".join(members), file=self.locks[name], flush=True)
            fcntl.lockf(self.locks[name], fcntl.LOCK_EX)
            self.deliveries[name] = 0
        self.log(*({"node": name, "event": event} for name in names for event in ("start", "ready")))

    def stop(self, name):
        self.locks.pop(name).close()

    def elect(self, name):
        self.log(
            {"node": name, "event": "elect", "state": "leads"},
            {"node": name, "event": "clock", "state": "round", "level": "debug"},
        )

    def delivery(self, name, key, value, **fields):
        """The key and the value identify the write, unless `fields` has its message_uuid."""
        self.deliveries[name] += 1
        return self.step(name, "deliver", key, value, ordem_local=self.deliveries[name], **fields)

    def step(self, name, event, key, value, **fields):
        """A line about that write."""
        command = {"message_uuid": f"{key}-{value}"[-40:], "command_type": "SET", "key": key, "value": value}
        return {"node": name, "event": event} | command | fields

    def deliver(self, key, *orders):
        """Each node delivers the values of its list, or the characters of its string."""
        self.log(*(self.delivery(name, key, value) for name, order in zip(NODES, orders) for value in order))

    def post(self, seq, servers, is_replay=False, **fields):
        """The first server is the primary, unless the servers only catch up on the post."""
        post = {"command_type": "publish", "sender_id": "ana", "key": "sala", "seq": seq, "epoch": 1} | fields
        post["message_uuid"] = f"post-{seq}"
        deliveries = [{"node": f"server{number}", "event": "deliver"} | post for number in reversed(servers)]
        sends = [] if is_replay else [{"node": f"server{servers[0]}", "event": "send"} | post]
        self.log(*deliveries, *sends)


@contextlib.contextmanager
def played(arguments=("parte1", *NODES), has_old_data=False, **settings):
    """A guide that has printed its steps, without a race. With no names, it learns them from the nodes."""
    part, *members = (word for word in arguments if word != "--short")
    with Folder() as folder, Guide(folder, *arguments, RACE="no", **settings) as guide:
        if members:
            guide.start(*members)
        elif part == "parte4":
            guide.start(*PARTE4, members=PARTE4)
        else:
            guide.start(*["sequencer"] * (part == "parte3"), *NODES, members=NODES)
        if has_old_data:
            guide.log({"node": list(guide.locks)[-1], "event": "recover", "from": "disk", "installed_seq": 2})
        guide.elect("proposer-1" if "proposer-1" in members else "server1")
        guide.steps()
        yield guide


@contextlib.contextmanager
def racing(**settings):
    """A guide that has sent its race to two nodes, which the test plays."""
    with Folder() as folder, Guide(folder, "parte1", *NODES[:2], LAG_MS="0", **settings) as guide:
        guide.start(*NODES[:2])
        wait_until(lambda: "SET race 2" in guide.text(), guide.text)
        guide.await_reaction()
        yield guide


def agree(key):
    return f"✓ the replicas agree on {key}"
