#!/usr/bin/python3
"""Tests Parte 3: total order holds, also when processes and the broker are killed."""

import json
import os
import random
import sys
import threading
import time
import uuid

from ordem import LIMIT, wait_until
from parte1_group import command
from rabbitmq import file_broker, shared_broker
from replica_group import (
    Store,
    Stranger,
    Writer,
    check_no_gaps,
    check_numbers,
    delivered_uuids,
    finish_all,
    message_has,
    start_writers,
    wait_for_more_writes,
)
from tap import main


def group(**settings):
    return Store("parte3", shared_broker(), **settings)


def start_all(store, nodes=3):
    sequencer = store.start("sequencer", "sequencer")
    return sequencer, [store.start(f"node{i + 1}") for i in range(nodes)]


def check_order(nodes, acknowledged=frozenset(), witnesses=()):
    """Checks that all logs agree, that no number is used twice, and that a node or a witness has delivered
    each acknowledged command. The other nodes may have got that command in a peer's state."""

    def missing():
        return acknowledged - delivered_uuids(*nodes, *witnesses)

    wait_until(lambda: not missing(), lambda: f"the acknowledged commands {missing()}")
    check_no_gaps(nodes)
    check_numbers(nodes)


# Tier: edit
def test_three_writers_end_in_one_order():
    with group() as store:
        _, nodes = start_all(store)
        writers = [Writer(node, "k") for node in nodes]
        for writer in writers:
            writer.start()
        nodes[0].wait_for("deliver", 300)
        acknowledged = finish_all(writers)
        store.wait_until_equal(nodes)
        check_order(nodes, acknowledged)


def test_a_command_with_wait_returns_its_number():
    with group() as store:
        _, nodes = start_all(store, 1)
        assert nodes[0].set("x", 1)["message"] == "sent to the sequencer"
        reply = nodes[0].set("x", {"a": [1, 2]}, wait=True)
        assert reply["status"] == "ok" and reply["seq"] == 2, reply
        assert nodes[0].get("x") == {"a": [1, 2]}
        read = nodes[0].call("Get", key="x", wait=True)
        assert read["seq"] == 4 and json.loads(read["local_value"]) == {"a": [1, 2]}, read


# Tier: edit
def test_a_command_that_is_sent_again_is_applied_once():
    with group() as store:
        _, nodes = start_all(store, 2)
        known = str(uuid.uuid4())
        first = nodes[0].set("x", 1, wait=True, message_uuid=known)
        again = nodes[0].set("x", 1, wait=True, message_uuid=known)
        assert first["seq"] == again["seq"] == 1

        elsewhere = nodes[1].set("x", 1, message_uuid=known)
        assert elsewhere["status"] == "ok"
        last = nodes[1].set("y", 2, wait=True)
        assert last["seq"] == 2, last


def test_a_retry_is_answered_at_a_node_that_has_the_command_from_a_peers_state():
    """The sequencer does not order a command twice, so the node cannot wait for a delivery."""
    with group() as store:
        _, nodes = start_all(store, 1)
        known = str(uuid.uuid4())
        assert nodes[0].set("x", 1, wait=True, message_uuid=known)["seq"] == 1
        late = store.start("late")
        late.wait_for("recover", where=lambda event: event.get("installed_seq", 0) >= 1)
        assert late.set("x", 1, wait=True, message_uuid=known)["seq"] == 1


def test_total_order_survives_many_kills_of_the_sequencer():
    with group() as store:
        sequencer, nodes = start_all(store)
        writers = start_writers(*nodes)
        for _ in range(12):
            time.sleep(random.uniform(0.01, 0.3))
            sequencer.restart()
        wait_for_more_writes(writers, 100)

        acknowledged = finish_all(writers)
        store.wait_until_equal(nodes)
        check_order(nodes, acknowledged)


def test_two_sequencers_do_not_number_at_the_same_time():
    with group() as store:
        first, nodes = start_all(store, 1)
        second = store.start("sequencer2", "sequencer", ready=False)
        second.wait_for("connect", where=message_has("another sequencer is running"))
        assert nodes[0].set("x", 1, wait=True)["seq"] == 1
        first.kill()
        second.wait_for("ready")
        assert nodes[0].set("x", 2, wait=True)["seq"] == 2


def test_total_order_survives_many_kills_of_a_node():
    with group() as store:
        _, nodes = start_all(store)
        writers = start_writers(*nodes)
        for _ in range(13):
            time.sleep(random.uniform(0.01, 0.2))
            nodes[1].restart()
        acknowledged = finish_all(writers)
        store.wait_until_equal(nodes)
        check_order([nodes[0], nodes[2]], acknowledged, witnesses=nodes)


# Tier: edit
def test_a_node_that_starts_late_catches_up():
    with group() as store:
        _, nodes = start_all(store, 2)
        for i in range(50):
            nodes[i % 2].set(f"k{i}", i, wait=True)
        late = store.start("node3")
        assert late.get("k49") == 49  # the new node's first read waits until it has caught up
        late.wait_for("recover", where=lambda event: event.get("installed_seq", 0) >= 50)
        assert store.wait_until_equal(nodes + [late])["k49"] == 49


def test_restarted_nodes_recover_from_the_sequencers_history():
    with group() as store:
        sequencer, nodes = start_all(store, 2)
        for i in range(20):
            nodes[i % 2].set(f"k{i}", i, wait=True)
        for node in nodes:
            node.kill()

        sequencer.restart()  # now only the broker's history has the commands
        for node in nodes:
            node.restart()
        wait_until(lambda: len(store.wait_until_equal(nodes)) == 20, "the ordered commands")
        check_order(nodes)


def long_a_command_is_ordered_during_a_large_retransmission():
    """A node asks twice for 70 MB of commands, which is more than the link accepts at once."""
    with group() as store:
        store.start("sequencer", "sequencer", LOG_LEVEL="info")
        node = store.start("node1", LOG_LEVEL="info")
        for _ in range(70):
            node.set("x", "." * 1000000)
        node.wait_for("deliver", 70)

        stranger = Stranger(store.broker)
        for _ in range(2):
            stranger.publish(
                store.name("kv3_control"), "", '{"type":"ask","node":"absent","epoch":0,"from_seq":1}'
            )

        stranger.publish("", store.name("kv3_to_sequencer"), command(value="." * 1000000))
        stranger.close()
        node.wait_for("deliver", 71)


def test_a_gap_is_noticed_and_repaired():
    """The broker loses a node's queue with its messages, and does not notify the node."""
    with group() as store:
        _, nodes = start_all(store)
        nodes[0].set("a", 1, wait=True)
        nodes[2].pause()
        for i in range(10):
            nodes[0].set(f"b{i}", i, wait=True)

        shared_broker().control("delete_queue", store.name("node3_ordered"))
        nodes[2].resume()
        assert "b9" in store.wait_until_equal(nodes)
        assert nodes[0].set("c", 1, wait=True)["status"] == "ok"
        check_order(nodes[:2])


def long_no_number_is_reused_after_the_broker_has_lost_its_data():
    broker = file_broker()
    with Store("parte3", broker, AMQP_DURABLE="no") as store:
        sequencer, nodes = start_all(store, 2)
        for i in range(5):
            nodes[0].set(f"k{i}", i, wait=True)
        store.wait_until_equal(nodes)

        sequencer.kill()
        broker.kill()
        broker.restart()
        for node in nodes:
            node.wait_for("connect", 4, where=lambda event: event["level"] == "info" and "link" in event)

        sequencer.restart()
        sequencer.wait_for(
            "recover", where=lambda event: "continuing after that number" in event.get("message", "")
        )
        nodes[0].set("x", 1, wait=True)
        assert len(store.wait_until_equal(nodes)) == 6


def long_requests_for_recovery_do_not_pile_up_while_the_broker_is_down():
    broker = file_broker()
    with Store("parte3", broker) as store:
        node = store.start("node1")
        stranger = Stranger(broker)
        notes = store.name("notes")
        stranger.channel.queue_declare(notes, durable=True)
        stranger.channel.queue_bind(notes, store.name("kv3_control"))
        stranger.publish(store.name("kv3_ordered"), "", command(seq=5))
        stranger.close()
        node.wait_for("hold")

        broker.sync_metadata()
        broker.kill()
        node.wait_for("disconnect")
        node.wait_for("recover", len(node.events("recover")) + 6)

        broker.restart()
        node.wait_for(
            "connect", 2, where=lambda event: event["level"] == "info" and event.get("link") == "consumer"
        )
        node.wait_for("recover", len(node.events("recover")) + 2)
        assert broker.count_messages(store.suffix)[notes] <= len(node.events("recover")) - 4


def test_a_waiting_client_is_answered_when_a_peers_state_contains_its_command():
    with group() as store:
        _, nodes = start_all(store, 2)
        faults = os.path.join(store.folder, "faults.json")
        # node3 holds the commands. The time-outs keep its clock running, so that it asks its peers.
        timeouts = ",".join(f"node3/{number}:timeout" for number in range(1, 60))
        with open(faults, "w", encoding="utf-8") as file:
            json.dump({"NET_HOLD": "set", "NET_NEXT": timeouts}, file)

        cut_off = store.start("node3", NET_FAULTS_FILE=faults)
        replies = []
        waiting = [
            threading.Thread(target=lambda key=key: replies.append(cut_off.set(key, 1, wait=True)))
            for key in "xyz"
        ]

        for thread in waiting:
            thread.start()
        cut_off.wait_for("recover", where=lambda event: event.get("installed_seq", 0) >= 3)
        with open(faults + ".new", "w", encoding="utf-8") as file:
            file.write("{}")

        os.replace(faults + ".new", faults)
        for thread in waiting:
            thread.join(LIMIT)
        expected = [("ok", 1), ("ok", 2), ("ok", 3)]
        assert sorted((reply["status"], reply["seq"]) for reply in replies) == expected, replies
        assert store.wait_until_equal([*nodes, cut_off]) == {"x": 1, "y": 1, "z": 1}


def test_malformed_messages_are_discarded_and_not_delivered_again():
    with group() as store:
        sequencer, nodes = start_all(store, 1)
        bad = [b"{not json", b"", b"[]", json.dumps({"command_type": "SET"}).encode(), b"\xff" * 10]
        bad.append(json.dumps({"command_type": "RULE", "sender_id": "node9", "stamp": [1]}))
        stranger = Stranger(store.broker)
        for body in bad:
            stranger.publish("", store.name("kv3_to_sequencer"), body)
            stranger.publish(store.name("kv3_ordered"), "", body)

        stranger.publish(store.name("kv3_ordered"), "", command(key="x", value="no seq"))
        stranger.publish(store.name("kv3_ordered"), "", command(key="x", value="huge seq", seq=2**63 - 1))
        stranger.close()
        wait_until(lambda: "seq is too large" in str(nodes[0].events("discard")), "the refusal of that seq")
        sequencer.wait_for("discard", 3)  # not JSON, not UTF-8, a missing field
        assert nodes[0].set("x", 1, wait=True)["status"] == "ok"

        def unconsumed():
            counts = store.broker.count_messages(store.suffix)
            return {name: count for name, count in counts.items() if count > 0 and "history" not in name}

        wait_until(lambda: not unconsumed(), unconsumed)


def test_sigterm_stops_a_node_and_the_sequencer_cleanly():
    with group() as store:
        sequencer, nodes = start_all(store, 1)
        nodes[0].set("x", 1, wait=True)
        assert nodes[0].stop() == 0 and sequencer.stop() == 0
        assert nodes[0].events("stop")[-1]["keys"] == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
