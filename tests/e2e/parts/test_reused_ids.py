#!/usr/bin/python3
"""Parts 2 to 4: a different write with an earlier write's id is refused, or takes effect."""

import sys

from ordem import wait_until
from rabbitmq import shared_broker
from replica_group import Store
from tap import main

ID = "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10"


def assert_only_the_retry_succeeds(node):
    for key, value in ("y", 1), ("x", 2):
        reply = node.set(key, value, message_uuid=ID)
        assert reply["status"] == "error" and "message_uuid" in reply["message"], reply
    assert node.set("x", 1, message_uuid=ID)["message"] == "applied here already"
    assert node.get("x", message_uuid=ID) == 1, "a read may have any id"
    assert node.store() == {"x": 1}


def test_every_node_of_parte2_refuses_it_and_after_a_restart_it_takes_effect():
    with Store("parte2", shared_broker()) as store:
        nodes = first, second = store.start("node1"), store.start("node2")
        first.set("x", 1, message_uuid=ID)
        store.wait_until_equal(nodes)
        for node in nodes:
            node.wait_for("deliver", where=lambda event: event["message_uuid"] == ID)
            assert_only_the_retry_succeeds(node)

        first.stop()
        first.restart()
        assert first.set("y", 2, message_uuid=ID, wait=True)["status"] == "ok"
        wait_until(lambda: second.get("y") == 2, "the write at the node that knows its id")


def test_parte3_refuses_it_before_the_first_write_is_numbered_and_after_a_restart():
    with Store("parte3", shared_broker()) as store:
        first, second = store.start("node1"), store.start("node2")
        assert first.set("x", 1, message_uuid=ID)["status"] == "ok"
        assert first.set("y", 1, message_uuid=ID)["status"] == "error"

        store.start("sequencer", "sequencer")
        second.get("x", wait=True)
        assert_only_the_retry_succeeds(second)
        first.stop()
        first.restart()
        first.get("x", wait=True)
        assert_only_the_retry_succeeds(first)


def test_in_parte3_two_writes_that_got_ok_with_one_id_both_take_effect():
    with Store("parte3", shared_broker()) as store:
        nodes = first, second = store.start("node1"), store.start("node2")
        assert first.set("x", 1, message_uuid=ID)["status"] == "ok"
        assert second.set("y", 2, message_uuid=ID)["status"] == "ok"

        store.start("sequencer", "sequencer")
        for node in nodes:
            assert (node.get("x", wait=True), node.get("y", wait=True)) == (1, 2)
            assert node.set("y", 2, message_uuid=ID)["message"] == "applied here already"
            assert node.set("z", 3, message_uuid=ID)["status"] == "error"


def test_parte4_refuses_it_after_a_restart_and_a_change_of_leader():
    with Store("parte4", shared_broker()) as store:
        leader, follower = store.start("leader", "leader"), store.start("follower1", "follower")
        leader.set("x", 1, message_uuid=ID)
        assert_only_the_retry_succeeds(leader)
        leader.restart()
        assert_only_the_retry_succeeds(leader)

        store.wait_until_equal([leader, follower])
        leader.kill()
        second = store.start("leader2", "leader")
        assert_only_the_retry_succeeds(second)
        follower.kill()
        second.restart()  # its log has only the id of that update
        assert_only_the_retry_succeeds(second)


if __name__ == "__main__":
    main(sys.modules[__name__])
