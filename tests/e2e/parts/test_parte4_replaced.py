#!/usr/bin/python3
"""Parte 4: the leader is down or replaced. The replicas agree in the end, and a node logs what is lost."""

import concurrent.futures
import contextlib
import shutil
import sqlite3
import subprocess
import sys

from ordem import LIMIT, program, wait_until
from ports import reserved_port
from rabbitmq import shared_broker
from replica_group import RefusedByTransport, Relay, Store, message_has
from tap import main


def start_with_writes(store, keys, restarts=0, **settings):
    leader = store.start("leader", "leader", **settings)
    for _ in range(restarts):
        leader.restart()
    follower = store.start("follower1", "follower")
    for key in keys:
        leader.set(key, "old")
    store.wait_until_equal([leader, follower])
    return leader, follower


def start_without_updates(store, leader):
    """Starts a second leader that has the group's id, but neither an update nor an epoch."""
    folder = shutil.copytree(f"{store.folder}/data-{leader.name}", f"{store.folder}/data-leader2")
    with contextlib.closing(sqlite3.connect(f"{folder}/updates.db")) as log:
        log.executescript("DELETE FROM updates; UPDATE counters SET value = 0 WHERE name = 'epoch'")
    return store.start("leader2", "leader")


def wait_for_loss(node, numbers):
    node.wait_for("recover", where=message_has(f"updates of an earlier leader are lost ({numbers})"))


def test_while_the_leader_is_down_a_follower_only_reads_and_a_client_retries():
    with Store("parte4", shared_broker()) as store, reserved_port() as port:
        leader, follower = start_with_writes(store, "a", RPC_PORT=str(port))
        leader.kill()

        def write(timeout):
            client = [program("parte4"), "client", "--target", f"127.0.0.1:{port}", "--timeout", str(timeout)]
            return subprocess.run(client, input=b"SET b new\n", capture_output=True, check=False).returncode

        with concurrent.futures.ThreadPoolExecutor() as clients:
            patient = clients.submit(write, LIMIT)
            assert write(timeout=2) != 0
            assert follower.get("a") == "old" and follower.set("a", "new")["status"] == "error"
            leader.restart()
            assert patient.result() == 0
        assert store.wait_until_equal([leader, follower]) == {"a": "old", "b": "new"}
        assert follower.events("elect") == [] and "are lost" not in follower.screen()


def test_a_late_follower_keeps_no_mix_of_two_leaders_with_one_epoch():
    with Store("parte4", shared_broker()) as store, Relay(store.broker) as relay:
        leader = store.start("leader", "leader")
        follower = store.start("follower1", "follower", AMQP_URL=relay.url)
        for key in "ab":
            leader.set(key, "old")
        store.wait_until_equal([leader, follower])
        relay.cut()
        leader.kill()

        second = start_without_updates(store, leader)
        assert [second.set(key, "new")["epoch"] for key in "acd"] == [1, 1, 1]
        relay.restore()
        wait_for_loss(follower, "numbers 1 to 2")
        assert store.wait_until_equal([second, follower]) == {"a": "new", "c": "new", "d": "new"}


def test_a_leader_that_steps_down_for_a_dead_one_exits_and_leads_after_a_restart():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_with_writes(store, "ab", restarts=1)
        follower.pause()
        leader.kill()
        second = start_without_updates(store, leader)
        second.set("c", "new")

        follower.resume()
        assert second.process.wait(LIMIT) == 1
        assert "restart this node" in second.events("stop")[-1]["message"]
        second.restart()
        wait_for_loss(second, "number 1")
        assert second.set("d", "new")["status"] == "ok"
        assert store.wait_until_equal([second, follower]) == {"a": "old", "b": "old", "d": "new"}


def test_a_follower_logs_the_loss_of_an_update_that_was_in_flight():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_with_writes(store, "a")
        follower.stop()
        assert leader.set("b", "old")["status"] == "ok"  # it waits in the follower's queue
        leader.kill()
        second = store.start("leader2", "leader")
        second.restart()  # its epoch is now higher than that of the update

        follower.restart()
        wait_for_loss(follower, "number 2")
        assert store.wait_until_equal([second, follower]) == {}


def test_a_leader_that_was_replaced_under_its_own_name_refuses_writes():
    with Store("parte4", shared_broker()) as store, Relay(store.broker) as relay:
        old, follower = start_with_writes(store, "a", AMQP_URL=relay.url, AMQP_HEARTBEAT="2")
        old.pause()
        relay.cut()
        new = store.start("namesake", "leader", NODE_ID="leader")
        new.set("b", "new")
        relay.restore()
        old.resume()

        with contextlib.suppress(RefusedByTransport):  # it waits until the old leader knows of the conflict
            assert old.set("c", "old")["status"] == "error", "the replaced leader has acknowledged a write"
        assert "has taken this leader's name" in old.set("d", "old")["message"]
        old.wait_for("disconnect", where=lambda event: event.get("link") == "both")

        store.wait_until_equal([new, follower])
        new.stop()
        old.wait_for("step_down")
        assert follower.store() == {"a": "old", "b": "new"}


def test_an_empty_store_of_a_newer_epoch_does_not_erase_the_log():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_with_writes(store, "a")
        leader.stop()
        follower.stop()
        in_wrong_folder = store.start("leader2", "leader")
        in_wrong_folder.restart()
        follower.restart()
        assert store.wait_until_equal([in_wrong_folder, follower]) == {}
        in_wrong_folder.stop()

        leader.restart()
        assert store.wait_until_equal([leader, follower]) == {"a": "old"}, "the leader has lost its log"
        assert "leading without it" not in leader.screen()


def test_a_leader_that_sleeps_while_an_empty_one_starts_keeps_its_log():
    with Store("parte4", shared_broker()) as store:
        leader = store.start("leader", "leader")
        leader.set("a", "old")
        leader.pause()
        in_wrong_folder = store.start("leader2", "leader")
        in_wrong_folder.restart()
        in_wrong_folder.restart()  # its epoch is higher than one that would break a tie
        leader.resume()
        wait_until(lambda: in_wrong_folder.store() == {"a": "old"}, "the first leader's store")

        in_wrong_folder.stop()
        leader.restart()
        assert leader.store() == {"a": "old"}


if __name__ == "__main__":
    main(sys.modules[__name__])
