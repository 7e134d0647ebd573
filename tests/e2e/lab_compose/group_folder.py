"""Groups that share a folder as the containers of a Compose project do, but without Docker."""

import contextlib
import json
import pathlib
import tempfile

from ordem import TimeOut, lab
from parte1_group import Group
from race_screen import RaceScreen

NODES = ["node1", "node2", "node3"]


class Folder(tempfile.TemporaryDirectory):
    """The volume that the containers of a composition share."""

    def __enter__(self):
        self.path = pathlib.Path(self.name)
        self.faults = self.path / "faults.json"
        self.settings = {"LAB_GROUP_DIR": self.name, "NET_FAULTS_FILE": str(self.faults)}
        return self

    def events(self, kind):
        lines = (self.path / "log.jsonl").read_text().split("\n")[:-1]
        return [event for event in map(json.loads, filter(None, lines)) if event["event"] == kind]

    def list_members(self):
        """As the guide does."""
        names = {event["node"] for event in self.events("start")}
        (self.path / "members").write_text("".join(f"{name}\n" for name in sorted(names)))

    def name_targets(self, nodes, targets):
        """As their variables do under Compose. Here, a node chooses its port only at its start."""
        for node, target in zip(nodes, targets):
            (self.path / f"{node}.lock").write_text(f"MEMBERS={','.join(nodes)}\nTARGET={target}\n")

    def arguments(self, part, replicas, targets=()):
        """The demo finds replicas that have a target by itself."""
        self.name_targets(replicas, targets)
        return ["race", part, *([] if targets else replicas), "--out", f"{self.name}/report"]

    def race(self, part, replicas, targets=(), is_served=True, **settings):
        """Runs the demo, and returns its screen. With `is_served=False`, writes may get no answer."""
        status, out, err = lab(*self.arguments(part, replicas, targets), LAB_GROUP_DIR=self.name, **settings)
        assert not self.faults.exists()
        if is_served and status == 2 and out != "":
            raise TimeOut(out)  # the demo waits only a few seconds for an overloaded machine
        return RaceScreen(status, out + err)


class Multicast:
    """Three nodes of Parte 1, as their composition starts them."""

    def __init__(self, folder, group):
        self.folder, self.group = folder, group
        self.fifos = [f"{folder.name}/{name}.fifo" for name in NODES]
        self.nodes = [self.start(name) for name in NODES]

    def start(self, name):
        return self.group.start(name, PROMPT_FIFO=f"{self.folder.name}/{name}.fifo")

    def race(self, **settings):
        return self.folder.race("parte1", [], **settings)


@contextlib.contextmanager
def multicast(**settings):
    with Folder() as folder, Group(**folder.settings, MEMBERS=",".join(NODES), **settings) as group:
        yield Multicast(folder, group)


def addresses_of(nodes):
    return [f"127.0.0.1:{node.port()}" for node in nodes]


def start_sequencer(store):
    """As under Compose, it knows the nodes. So it need not wait for others that may have data."""
    return store.start("sequencer", "sequencer", MEMBERS=",".join(NODES))


def start_nodes(store):
    nodes = [store.start(name) for name in NODES]
    return nodes, addresses_of(nodes)


def stop_all(members):
    """As Ctrl-C does. The group's log then begins anew, but the data stay."""
    for member in members:
        member.stop()
