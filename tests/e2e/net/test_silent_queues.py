#!/usr/bin/python3
"""Parts 2 to 4 with a queue that confirms nothing, or that the broker has deleted without a word.

A confirm is overdue after 20 s, so each test runs its groups side by side."""

import contextlib
import sys

from ordem import wait_until
from rabbitmq import file_broker
from replica_group import (
    Store,
    check_numbers,
    finish_all,
    message_has,
    start_writers,
    wait_for_more_writes,
    wait_until_nothing_is_missing,
)
from tap import main

OVERDUE = message_has("has not confirmed a message for 20 s")
QUEUE_OF_COMMANDS = {"parte2": "node2", "parte3": "node2_ordered", "parte4": "node2_updates"}


class Group(Store):
    """Two nodes, of which node1 takes the writes. `sender` publishes the commands that node2 receives."""

    def __init__(self, part, **settings):
        super().__init__(part, file_broker(), AMQP_QUEUE_TYPE="quorum", **settings)

    def start_members(self):
        sequencer = self.start("sequencer", "sequencer") if self.part == "parte3" else None
        roles = ("leader", "follower") if self.part == "parte4" else ("node", "node")
        self.node1, self.node2 = self.nodes = [
            self.start(f"node{i}", role) for i, role in enumerate(roles, 1)
        ]
        self.sender = sequencer or self.node1

    def check_write_arrives(self, key):
        assert self.node1.set(key, "1")["status"] == "ok"
        wait_until(lambda: self.node2.get(key) == "1", lambda: f"{key} at node2{self.connections()}")


@contextlib.contextmanager
def groups_of(*parts, **settings):
    with contextlib.ExitStack() as stack:
        groups = [stack.enter_context(Group(part, **settings)) for part in parts]
        for group in groups:
            group.start_members()
            group.check_write_arrives("first")
        yield groups


def long_a_silent_queue_of_notes_holds_up_no_command():
    with groups_of("parte3", "parte4", AMQP_WINDOW="5") as groups:
        with file_broker().silenced(*(group.name("node2_notes") for group in groups)):
            for group in groups:
                group.sender.wait_for("connect", where=OVERDUE)
                for number in range(20):
                    group.check_write_arrives(f"k{number}")
                assert not any(member.events("disconnect") for member in group.members), group.connections()

        for group in groups:  # a restarted node needs the notes
            group.node2.restart()
            assert "k19" in group.wait_until_equal(group.nodes)


def long_a_silent_queue_of_commands_is_reported_and_nothing_is_lost():
    with groups_of(*QUEUE_OF_COMMANDS) as groups:
        with file_broker().silenced(*(group.name(QUEUE_OF_COMMANDS[group.part]) for group in groups)):
            writers = {group: start_writers(group.node1, pause=0.5) for group in groups}
            for group in groups:
                group.sender.wait_for("disconnect", where=OVERDUE)

        for group in groups:
            wait_for_more_writes(writers[group], 1)
            finish_all(writers[group])
            wait_until_nothing_is_missing(group, group.nodes, writers[group])
            if group.part != "parte2":
                check_numbers(group.nodes)


def long_a_node_declares_a_deleted_queue_again():
    with groups_of(*QUEUE_OF_COMMANDS) as groups:
        for group in groups:
            file_broker().forget_queue(group.name(QUEUE_OF_COMMANDS[group.part]))
        for group in groups:
            group.node2.wait_for("disconnect", where=message_has("a queue is gone"))
            group.node2.wait_for("connect", 2, where=lambda event: event.get("link") == "consumer")
            group.check_write_arrives("later")


if __name__ == "__main__":
    main(sys.modules[__name__])
