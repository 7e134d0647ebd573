#!/usr/bin/python3
"""Parts 2 to 4: no other consumer takes the commands in a node's queue."""

import json
import re
import sys
from pathlib import Path

import pika

from ordem import ROOT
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


def test_the_watcher_of_the_page_gets_a_copy_of_each_command():
    page = Path(ROOT, "parte2-multipub/README.md").read_text(encoding="utf-8")
    setup, loop = re.search(r"```python\n(import pika\n.*?)(for .*?)```", page, re.S).groups()
    with Store("parte2", shared_broker()) as store:
        node = store.start("node1")
        setup = re.sub(r'amqp://[^"]+', store.broker.url, setup)
        names = {}
        exec(setup.replace("kv_commands", store.name("kv_commands")), names)

        values = []

        def collect(body):
            values.append(json.loads(body)["value"])
            if len(values) == 4:
                names["channel"].cancel()  # ends the page's loop

        for value in range(4):
            assert node.set("x", value, wait=True)["status"] == "ok"
        exec(loop, names | {"print": collect})
        names["channel"].connection.close()
    assert values == [0, 1, 2, 3]


if __name__ == "__main__":
    main(sys.modules[__name__])
