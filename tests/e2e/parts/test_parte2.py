#!/usr/bin/python3
"""Tests Parte 2: every node gets every command once, but not in the same order."""

import json
import sys
import uuid

import grpc

from ordem import wait_until
from parte1_group import command
from ports import reserved_port
from rabbitmq import file_broker, shared_broker
from replica_group import Store, Stranger, Writer, message_has
from tap import main


def group(**settings):
    return Store("parte2", shared_broker(), **settings)


def start_all(store, nodes=3, **settings):
    return [store.start(f"node{i + 1}", **settings) for i in range(nodes)]


def uuids(node, sender=None):
    return [event["message_uuid"] for event in node.events("deliver") if sender in (None, event["sender_id"])]


# Tier: edit
def test_all_nodes_apply_a_command_of_one_node():
    with group() as store:
        nodes = start_all(store)
        assert nodes[0].set("x", {"deep": [1, 2.5, None]})["status"] == "ok"
        wait_until(
            lambda: store.wait_until_equal(nodes) == {"x": {"deep": [1, 2.5, None]}}, "the value everywhere"
        )

        reply = nodes[1].call("Get", key="x")
        assert reply["node"] == "node2" and json.loads(reply["local_value"]) == {"deep": [1, 2.5, None]}
        nodes[2].wait_for("deliver", where=lambda event: event["command_type"] == "GET")
        assert nodes[0].call("Get", key="nothing")["local_value"] == "null"


# Tier: edit
def test_nothing_is_lost_or_doubled_and_each_senders_order_holds():
    with group(NET_DELAY_MS="0-20") as store:
        nodes = start_all(store)
        writers = [Writer(node, "k") for node in nodes]
        for writer in writers:
            writer.start()
        nodes[0].wait_for("deliver", 300)

        acknowledged = [message_uuid for writer in writers for message_uuid, *_ in writer.finish()]
        for node in nodes:
            wait_until(lambda node=node: set(acknowledged) <= set(uuids(node)), "all deliveries")
            seen = uuids(node)
            assert len(seen) == len(set(seen))
            for sender in nodes:
                here, there = uuids(node, sender.name), uuids(nodes[0], sender.name)
                # The last commands may still be on their way to a node.
                common = min(len(here), len(there))
                assert here[:common] == there[:common]

        both = set(uuids(nodes[0])) & set(uuids(nodes[1]))
        orders = [
            [message_uuid for message_uuid in uuids(node) if message_uuid in both] for node in nodes[:2]
        ]
        assert orders[0] != orders[1], "the stalls must make the orders differ"


# Tier: edit
def test_a_node_applies_its_own_command_only_when_the_broker_delivers_it():
    with group() as store:
        other = store.start("node2")
        sender = store.start("node1", NET_DELAY_MS="60000")
        sender.set("x", 1)
        other.wait_for("deliver")
        sender.wait_for("fault", where=lambda event: "message_uuid" in event)
        assert sender.events("deliver") == []


def test_a_paused_node_gets_its_commands_later():
    with group() as store:
        nodes = start_all(store)
        nodes[2].pause()
        for i in range(20):
            assert nodes[i % 2].set(f"k{i}", i)["status"] == "ok"
        nodes[2].resume()
        wait_until(lambda: len(store.wait_until_equal(nodes)) == 20, "all keys at all nodes")


def test_a_restarted_node_gets_the_queued_commands_and_loses_the_applied_ones():
    with group() as store:
        nodes = start_all(store)
        nodes[0].set("before", 1)
        store.wait_until_equal(nodes)
        wait_until(
            lambda: not any(store.broker.count_messages(store.suffix).values()), "all acknowledgements"
        )

        nodes[2].kill()
        nodes[0].set("after", 2)
        nodes[2].restart()
        wait_until(lambda: nodes[2].store() == {"after": 2}, "the queued messages")
        wait_until(lambda: nodes[0].store() == {"before": 1, "after": 2}, "both keys at node1")


# Tier: edit
def test_a_killed_node_gets_its_unapplied_commands_again():
    """A node acknowledges to the broker what it has applied, not what it has received."""
    with group() as store:
        sender = store.start("node1")
        slow = store.start("node2", NET_DELAY_MS="60000")
        sender.set("x", 1)
        slow.wait_for("fault", where=lambda event: "message_uuid" in event)

        # The node acknowledges an invalid message at once. A wrong one for the command would come first.
        queue = store.name("node2")
        stranger = Stranger(store.broker)
        stranger.publish("", queue, "invalid")
        stranger.close()
        slow.wait_for("discard")
        wait_until(lambda: store.broker.count_messages(queue)[queue] < 2, "an acknowledgement")
        slow.kill()
        again = store.start("node2")
        wait_until(lambda: again.store() == {"x": 1}, "the command that was held")


def test_only_a_restarted_node_applies_a_retry_again():
    """The README names this limit."""
    with group() as store:
        restarted, other = start_all(store, 2)
        first = str(uuid.uuid4())
        restarted.set("x", 1, message_uuid=first, wait=True)
        restarted.set("x", 2, wait=True)

        def restarts_empty():
            restarted.restart()
            restarted.set("y", 1, wait=True)  # follows all commands that the broker delivers again
            return restarted.get("x") is None

        wait_until(restarts_empty, "a start without the first two commands")
        restarted.set("x", 1, message_uuid=first, wait=True)
        other.wait_for("discard", where=lambda event: event.get("message_uuid") == first)
        assert (restarted.get("x"), other.get("x")) == (1, 2)


def test_a_repeated_read_is_answered_without_the_broker():
    broker = file_broker()
    with Store("parte2", broker) as store:
        node = store.start("node1")
        known = str(uuid.uuid4())
        broker.pause()
        try:
            assert [node.get("x", message_uuid=known) for _ in range(2)] == [None, None]
        finally:
            broker.resume()


def test_a_set_is_kept_for_a_member_that_has_not_connected_yet():
    with group(MEMBERS="node1,node2") as store:
        assert store.start("node1").set("y", "a")["status"] == "ok"
        assert store.start("node2").get("y", wait=True) == "a"


def test_a_set_is_kept_that_arrives_before_the_node_consumes_its_queue():
    with group() as store, reserved_port() as port:
        stranger = Stranger(store.broker)  # holds the node's lock, so that only its publisher connects
        stranger.channel.queue_declare(store.name("node1_lock"), exclusive=True)
        node = store.start("node1", ready=False, RPC_PORT=str(port))
        node.wait_for("connect")

        node.channel = grpc.insecure_channel(f"127.0.0.1:{port}")
        assert node.set("y", "a")["status"] == "ok"
        stranger.close()
        node.wait_for("ready")
        assert node.get("y", wait=True) == "a"


def test_two_nodes_cannot_have_one_name():
    with group() as store:
        first = store.start("node1")
        second = store.start("node1b", ready=False, NODE_ID="node1")
        second.wait_for("connect", where=message_has("another process already uses the name node1"))
        second.wait_for("connect", where=message_has("separate the groups with QUEUE_SUFFIX"))
        assert first.set("x", 1)["status"] == "ok"
        assert not second.events("ready")


def test_a_node_exchanges_commands_with_an_original_node():
    with group() as store:
        node = store.start("node1")
        stranger = Stranger(store.broker)
        stranger.channel.queue_declare("python" + store.suffix, exclusive=True)
        stranger.channel.queue_bind("python" + store.suffix, store.name("kv_commands"))
        stranger.publish(store.name("kv_commands"), "", command(key="from", value="python"))
        wait_until(lambda: node.get("from") == "python", "the stranger's command")

        node.set("to", "python")
        taken = stranger.take("python" + store.suffix)
        while (taken["command_type"], taken["key"]) != ("SET", "to"):
            taken = stranger.take("python" + store.suffix)
        assert (taken["value"], taken["sender_id"]) == ("python", "node1"), taken
        stranger.close()


def test_a_node_uses_the_exchange_and_the_queue_of_an_original_node():
    with group() as store:
        stranger = Stranger(store.broker)
        stranger.channel.exchange_declare(store.name("kv_commands"), "fanout")  # not durable
        stranger.channel.queue_declare(store.name("node1"))  # not durable either
        node = store.start("node1")
        assert node.set("x", 1)["status"] == "ok"
        wait_until(lambda: node.get("x") == 1, "the delivery")
        stranger.close()


def test_an_exchange_of_another_kind_is_refused_with_a_clear_line():
    with group() as store:
        stranger = Stranger(store.broker)
        stranger.channel.exchange_declare(store.name("kv_commands"), "direct")
        node = store.start("node1", ready=False)
        node.wait_for("connect", where=lambda event: "kv_commands" in event["message"])
        stranger.channel.exchange_delete(store.name("kv_commands"))
        stranger.close()
        node.wait_for("ready")


def test_sigterm_stops_a_node_cleanly():
    with group() as store:
        node = store.start("node1")
        node.set("x", 1)
        assert node.stop() == 0
        assert node.events("stop")


if __name__ == "__main__":
    main(sys.modules[__name__])
