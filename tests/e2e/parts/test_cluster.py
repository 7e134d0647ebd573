#!/usr/bin/python3
"""Kills one of three brokers with quorum queues under load. No acknowledged command may be lost."""

import atexit
import functools
import sys

from ordem import wait_until
from rabbitmq import Broker
from replica_group import (
    Store,
    check_numbers,
    delivered_uuids,
    finish_all,
    start_writers,
    wait_for_more_writes,
    wait_until_nothing_is_missing,
)
from tap import main


@functools.cache
def cluster():
    """The cluster that all tests of this file share. Each test leaves its three brokers running."""
    broker = Broker(3)
    atexit.register(broker.stop)
    return broker


def survive(store, replicas, writers, times=1):
    """Kills the broker that the links most likely use, while `writers` write. Then checks that no
    acknowledged command is missing, and that numbers and commands correspond one to one."""
    wait_for_more_writes(writers, 100)
    for killed in range(1, times + 1):
        store.broker.kill(killed)
        wait_for_more_writes(writers, 100)
        store.broker.restart(killed)

    finish_all(writers)
    wait_until_nothing_is_missing(store, replicas, writers)
    check_numbers(replicas)


def long_a_sequencers_group_survives_the_death_of_one_broker_in_three():
    with Store("parte3", cluster(), AMQP_QUEUE_TYPE="quorum") as store:
        store.start("sequencer", "sequencer")
        nodes = [store.start(f"node{i + 1}") for i in range(3)]
        survive(store, nodes, start_writers(*nodes), times=3)


def long_a_leaders_group_survives_the_death_of_one_broker_in_three():
    with Store("parte4", cluster(), AMQP_QUEUE_TYPE="quorum") as store:
        leader = store.start("leader", "leader")
        followers = [store.start(f"follower{i + 1}", "follower") for i in range(2)]
        survive(store, [leader] + followers, start_writers(leader, leader, leader))


def reached(node, nodes):
    """Returns the commands that a node has delivered, or installed with a peer's state."""
    numbers = {event["message_uuid"]: event["seq"] for n in nodes for event in n.events("deliver")}
    installed = max((event.get("installed_seq", 0) for event in node.events("recover")), default=0)
    return delivered_uuids(node) | {command for command, seq in numbers.items() if seq <= installed}


def check_fifo(node, sender):
    """Checks that the node has delivered the sender's commands in the order in which it sent them."""
    sent = [event["message_uuid"] for event in sender.events("send")]
    delivered = [
        event["message_uuid"] for event in node.events("deliver") if event["sender_id"] == sender.name
    ]
    assert delivered == [command for command in sent if command in delivered], (sender.name, node.name)


def long_commands_held_for_a_consumer_at_a_dead_broker_are_not_overtaken():
    """Imitates a machine that is switched off. The other brokers try to reach it for seven seconds, and keep
    its consumer of the sequencer's queue for that long. Meanwhile the sequencer connects to another
    broker."""
    with Store("parte3", cluster(), AMQP_QUEUE_TYPE="quorum", AMQP_HEARTBEAT="1") as store:
        sequencer = store.start("sequencer", "sequencer")
        nodes = [store.start(f"node{i + 1}") for i in range(3)]
        writers = start_writers(*nodes, pause=0.01)
        wait_for_more_writes(writers, 100)

        store.broker.pause(1)
        for node in (2, 3):
            store.broker.evaluate("erlang:disconnect_node('rabbit@127.0.0.1')", node)
        sequencer.wait_for("recover", 2)

        count = len(nodes[0].events("deliver"))
        wait_until(lambda: len(nodes[0].events("deliver")) > count + 600, "service to go on")
        acknowledged = finish_all(writers)
        store.broker.kill(1)
        for node in nodes:
            wait_until(
                lambda node=node: acknowledged <= reached(node, nodes),
                f"all acknowledged commands at {node.name}",
            )
            for sender in nodes:
                check_fifo(node, sender)
        store.broker.restart(1)


if __name__ == "__main__":
    main(sys.modules[__name__])
