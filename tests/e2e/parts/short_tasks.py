"""The failures that docs/tasks.md causes by hand, with real processes.

Each function returns what the page tells the student to look at: a function that reads it, what the unedited
program shows, and what a repaired one shows."""

import itertools
import signal

from short_group import Group


class Terminals(Group):
    """Runs one build of a short program. All processes share one working directory, as by hand."""

    def __init__(self, part, built):
        super().__init__(part)
        self.built = built
        self.numbers = itertools.count()

    def start(self, name, *role):
        """Each life has a screen and a log of its own."""
        command = ["env", "-C", str(self.folder), f"NODE_ID={name}", self.built, *role]
        return self.add(f"{name}-{next(self.numbers)}", command)

    def start_first(self):
        """Starts the sequencer, or the leader."""
        return self.start("sequencer", "sequencer") if self.part == "parte3" else self.start("ana", "leader")

    def start_writer(self, first):
        return self.start("ana") if self.part == "parte3" else first

    def start_nodes(self, *numbers):
        return [self.start(f"node{number}", f"node{number}") for number in numbers]


def set_x(writer, value, *readers):
    writer.type(f"SET x {value}")
    for node in (writer, *readers):
        node.wait_for_text(f'deliver #1 SET x="{value}"')


def a_node_restarts(group):
    ana = group.start_writer(group.start_first())
    bia = group.start("bia")
    set_x(ana, 1, bia)
    bia.kill()
    bia = group.start("bia")
    return lambda: bia.get("x"), None, "1"


def the_first_process_restarts(group):
    first = group.start_first()
    ana, bia = group.start_writer(first), group.start("bia")
    set_x(ana, 1, bia)
    first.kill()
    first = group.start_first()
    (ana if group.part == "parte3" else first).type("SET x 2")
    bia.wait_for_text('SET x="2"')
    return lambda: bia.get("x"), "1", "2"


def a_request_dies_with_the_first_process(group):
    first = group.start_first()
    ana, bia = group.start_writer(first), group.start("bia")
    set_x(ana, 1, bia)
    first.process.send_signal(signal.SIGSTOP)
    bia.kill()
    bia = group.start("bia")
    first.kill()
    group.start_first()
    return lambda: bia.get("x"), None, "1"


def a_node_misses_the_last_command(group):
    first, _, third = group.start_nodes(1, 2, 3)
    third.kill()
    set_x(first, 1)
    (third,) = group.start_nodes(3)
    return lambda: third.get("x"), None, "1"


def a_voter_restarts(group):
    first, second, third = group.start_nodes(1, 2, 3)
    third.kill()
    set_x(first, 1)
    first.process.send_signal(signal.SIGSTOP)
    second.kill()
    _, third = group.start_nodes(2, 3)
    third.type("SET x 2")
    third.wait_for(lambda: third.get("x") == "2", "its command")
    first.process.send_signal(signal.SIGCONT)
    return lambda: (first.get("x"), "Paxos is broken" in first.screen()), ("1", True), ("2", False)


def all_nodes_restart(group):
    nodes = group.start_nodes(1, 2, 3)
    set_x(nodes[0], 1, *nodes)
    for node in nodes:
        node.kill()
    nodes = group.start_nodes(1, 2, 3)
    return lambda: [node.get("x") for node in nodes], 3 * [None], 3 * ["1"]


def start_servers(group):
    return [group.start(name, name) for name in ("server1", "server2", "server3")]


def start_chat(group):
    """Returns the servers, and a client whose first post has been stored by all of them."""
    for role in ("broker", "proxy"):
        group.start(role, role)
    servers = start_servers(group)
    ana = group.start("ana")
    ana.type("one")
    for server in servers:
        server.wait_for_text("store    #1")
    return servers, ana


def posts_in_history(group):
    return group.start("ana").screen().count("history ")


def all_servers_restart(group):
    servers, ana = start_chat(group)
    ana.wait_for(lambda: any("publish  #1" in server.screen() for server in servers), "the publication")
    ana.kill()  # a client that has no answer yet would repeat its post to the restarted servers
    for server in servers:
        server.kill()
    start_servers(group)
    return lambda: posts_in_history(group), 0, 1


def the_primary_is_cut_off(group):
    servers, ana = start_chat(group)
    (old,) = (server for server in servers if "is the primary" in server.screen())
    others = [server for server in servers if server is not old]
    old.type("CUT")
    ana.wait_for(lambda: any("is the primary" in server.screen() for server in others), "a second primary")
    posts_in_history(group)  # meanwhile, the second primary reaches the broker
    ana.type("two\nthree")
    ana.wait_for_text('"three"')
    old.type("HEAL")
    ana.wait_for(
        lambda: "store    #3" in old.screen() or any(server.process.poll() for server in servers),
        "the meeting",
    )
    return lambda: posts_in_history(group), 2, 3


# In the order of the page.
TASKS = {
    ("parte3", "catch-up"): a_node_restarts,
    ("parte4", "catch-up"): a_node_restarts,
    ("parte3", "restart"): the_first_process_restarts,
    ("parte4", "restart"): the_first_process_restarts,
    ("parte5", "restart"): all_servers_restart,
    ("parte3", "both"): a_request_dies_with_the_first_process,
    ("parte4", "both"): a_request_dies_with_the_first_process,
    ("paxos", "catch-up"): a_node_misses_the_last_command,
    ("paxos", "restart"): a_voter_restarts,
    ("paxos", "both"): all_nodes_restart,
    ("parte5", "cut"): the_primary_is_cut_off,
}
