#!/usr/bin/python3
"""Parts 2 to 4: no other consumer takes the commands in a node's queue."""

import sys

import pika

from rabbitmq import shared_broker
from replica_group import Store, Stranger, message_has
from tap import main

# A part, the role of the node, its queue, and the process that it needs.
NODES = (
    ("parte2", "node", "node1", None),
    ("parte3", "node", "node1_ordered", "sequencer"),
    ("parte4", "follower", "node1_updates", "leader"),
)


def watch(stranger, queue):
    stranger.channel.basic_consume(queue, lambda *_: None, auto_ack=True)


def test_a_second_consumer_is_refused_and_a_first_one_makes_the_node_refuse_commands():
    for part, role, queue, head in NODES:
        with Store(part, shared_broker()) as store:
            if head is not None:
                store.start(head, head)
            node = store.start("node1", role)
            try:
                watch(Stranger(store.broker), store.name(queue))
                raise AssertionError(f"{part}: the broker has accepted a second consumer")
            except pika.exceptions.ChannelClosedByBroker as refusal:
                assert refusal.reply_code == 403, refusal

            port = node.port()
            node.stop()
            watcher = Stranger(store.broker)
            watch(watcher, store.name(queue))
            node.settings["RPC_PORT"] = str(port)
            node.restart(ready=False)
            node.port = lambda port=port: port  # it logs its port only when it is ready
            node.wait_for("connect", where=message_has("another program consumes"))
            for reply in node.set("x", 1), node.call("Get", key="x"):
                assert reply["status"] == "error" and store.name(queue) in reply["message"], reply

            watcher.close()
            node.wait_for("ready", 2)
            assert node.get("x") is None


def test_a_watcher_with_a_queue_of_its_own_gets_a_copy_of_each_command():
    with Store("parte2", shared_broker()) as store:
        node, watcher = store.start("node1"), Stranger(store.broker)
        queue = watcher.channel.queue_declare("", exclusive=True).method.queue
        watcher.channel.queue_bind(queue, store.name("kv_commands"))
        for value in range(4):
            assert node.set("x", value, wait=True)["status"] == "ok"
            assert watcher.take(queue)["value"] == value
        watcher.close()


if __name__ == "__main__":
    main(sys.modules[__name__])
