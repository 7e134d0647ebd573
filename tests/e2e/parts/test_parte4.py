#!/usr/bin/python3
"""Parte 4: one leader, total order with one message per update, and a log that survives kill -9."""

import contextlib
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import time
import uuid

import grpc

from machines import classroom
from ordem import LIMIT, program, wait_until
from parte1_group import command
from ports import reserved_port
from pseudo_terminal import PseudoTerminal
from rabbitmq import shared_broker
from replica_group import (
    Relay,
    Store,
    Stranger,
    check_no_gaps,
    check_numbers,
    delivered_uuids,
    finish_all,
    message_has,
    start_writers,
    wait_for_more_writes,
    wait_until_nothing_is_missing,
)
from tap import main


def group(**settings):
    return Store("parte4", shared_broker(), **settings)


def start_all(store, followers=2):
    leader = store.start("leader", "leader")
    return leader, [store.start(f"follower{i + 1}", "follower") for i in range(followers)]


def check_order(nodes, acknowledged=frozenset()):
    """Checks that all logs agree, that no number is used twice, and that no acknowledged update is lost."""
    check_numbers(nodes)
    check_no_gaps(nodes)
    assert acknowledged - delivered_uuids(*nodes) == set()


def test_a_follower_that_joins_asks_for_the_state_once():
    """The leader has stopped, so no announcement or update can tell the new follower of the epoch."""
    with group() as store:
        leader, (first,) = start_all(store, followers=1)
        leader.set("x", 1)
        wait_until(lambda: first.store() == {"x": 1}, "the first follower has the update")
        leader.stop()
        late = store.start("late", "follower", NET_DELAY_MS="60000")  # its rule then never asks by a timer
        late.wait_for("recover", where=lambda event: "installed_seq" in event)
        assert [event["from_seq"] for event in late.events("recover") if "from_seq" in event] == [1]


def test_a_node_without_a_broker_says_how_to_start_one():
    with reserved_port() as port, group() as store:
        node = store.start("follower1", "follower", ready=False, AMQP_URL=f"amqp://127.0.0.1:{port}")
        node.wait_for("connect", where=message_has("build/lab broker"))


def refusal(node, key, value):
    """Returns a follower's reply to SET, once it knows the leader."""

    def names_the_leader():
        reply = node.set(key, value)
        return reply if "leader" in reply else None

    return wait_until(names_the_leader, "a leader's name")


# Tier: edit
def test_the_leader_accepts_set_and_the_followers_apply_it():
    with group() as store:
        leader, followers = start_all(store)
        reply = leader.set("x", 1)
        assert (reply["status"], reply["seq"], reply["node"]) == ("ok", 1, "leader"), reply
        assert store.wait_until_equal([leader] + followers) == {"x": 1}
        assert followers[0].get("x") == 1


# Tier: edit
def test_a_follower_refuses_set_and_names_the_leader():
    with group() as store:
        leader, followers = start_all(store, 1)
        leader.set("x", 1)
        wait_until(lambda: followers[0].get("x") == 1, "the update")
        reply = refusal(followers[0], "x", 2)
        assert reply["status"] == "error" and reply["leader"] == "leader", reply
        assert leader.get("x") == 1

        wait_until(lambda: "leader_address" in followers[0].set("x", 2), "the leader's address")
        reply = followers[0].set("x", 2)
        assert reply["leader_address"] in reply["message"], reply


def test_a_follower_sends_no_client_to_a_silent_leader():
    with group() as store:
        leader, (follower,) = start_all(store, 1)
        wait_until(lambda: "leader_address" in follower.set("x", 1), "the leader's address")
        leader.kill()
        wait_until(lambda: "leader does not answer" in follower.set("x", 1)["message"], follower.screen)
        assert not {"leader", "leader_address"} & follower.set("x", 1).keys()
        leader.restart()
        wait_until(lambda: "leader_address" in follower.set("x", 1), "the address again")


def long_a_follower_names_an_address_that_another_machine_can_reach():
    with classroom() as (first, second):
        url = first.start(f"build/lab broker --host {first.address}").stdout.readline().strip()
        closed = first.start(f"{url} build/parte4 leader")
        second.start(f"{url} build/parte4 follower")

        def write_at(target):
            client = second.start(f"build/parte4 client --target {target} --timeout {LIMIT}")
            return json.loads(client.communicate("SET x 1\n")[0])

        def names(address):
            return write_at("localhost:50071").get("leader_address") == address

        wait_until(lambda: names("localhost:50071"), "the closed leader's address")
        client = [program("parte4"), "client", "--target", "localhost:50071"]
        with PseudoTerminal(
            [shutil.which("nsenter"), "-n", "-t", str(second.pid), *client], os.environ
        ) as user:
            user.read(b"> ")
            user.type(b"SET x 1\r")
            user.read(b"start it with BIND_HOST=0.0.0.0")

        closed.terminate()
        closed.wait(LIMIT)
        first.start(f"{url} BIND_HOST=0.0.0.0 build/parte4 leader")
        address = f"{first.address}:50071"
        wait_until(lambda: names(address), "the leader's address")
        assert write_at(address)["status"] == "ok"


def test_a_leader_without_settings_keeps_its_writes_and_names_the_folders_of_earlier_versions():
    def warnings(member):
        return [event["message"] for event in member.events("recover") if event["level"] == "warning"]

    with group() as store:
        earlier = store.start("earlier", "leader", DATA_DIR="data/node-3fa9")
        earlier.set("y", 1)
        earlier.kill()

        leader = store.start("leader", "leader", NODE_ID="", DATA_DIR="")
        assert leader.set("x", 1)["seq"] == 1
        leader.restart()
        assert leader.get("x") == 1 and leader.set("x", 2)["seq"] == 2
        (warning,) = warnings(leader)
        assert "data/node-3fa9" in warning and "DATA_DIR" in warning, warning


def test_reads_cost_no_message():
    with group() as store:
        leader, followers = start_all(store, 1)
        stranger = Stranger(store.broker)
        queue = stranger.channel.queue_declare("all-updates" + store.suffix, exclusive=True).method.queue
        stranger.channel.queue_bind(queue, store.name("kv4_updates"))
        leader.set("x", 1)

        for node in (leader, followers[0]):
            node.get("x")
            node.store()
        leader.set("x", 2)
        wait_until(lambda: followers[0].get("x") == 2, "the update")
        assert [stranger.take(queue)["value"] for _ in range(2)] == [1, 2]
        assert stranger.channel.basic_get(queue)[0] is None
        stranger.close()


# Tier: edit
def test_a_leader_that_was_killed_goes_on_from_its_log():
    with group() as store:
        leader, followers = start_all(store)
        for i in range(20):
            leader.set(f"k{i}", i)
        first = leader.events("elect")[-1]
        leader.restart()
        assert leader.events("elect")[-1]["epoch"] > first["epoch"]
        assert leader.get("k19") == 19
        assert leader.set("new", 1)["seq"] == 21
        assert len(store.wait_until_equal([leader] + followers)) == 21
        check_order([leader] + followers)


def test_no_acknowledged_write_is_lost_in_many_kills_of_the_leader():
    with group() as store:
        leader, followers = start_all(store)
        writers = start_writers(leader, leader, leader)
        for _ in range(12):
            time.sleep(random.uniform(0.01, 0.3))
            leader.restart()
        wait_for_more_writes(writers, 30)
        finish_all(writers)
        wait_until_nothing_is_missing(store, [leader] + followers, writers)


def test_total_order_survives_many_kills_of_a_follower():
    with group() as store:
        leader, followers = start_all(store)
        writers = start_writers(leader)
        for _ in range(13):
            time.sleep(random.uniform(0.01, 0.2))
            followers[0].restart()
        acknowledged = finish_all(writers)
        store.wait_until_equal([leader] + followers)
        check_order([leader, followers[1]], acknowledged)


def test_a_follower_that_lost_its_queue_recovers_from_the_leader():
    with group() as store:
        leader, followers = start_all(store)
        followers[0].pause()
        for i in range(10):
            leader.set(f"k{i}", i)
        shared_broker().control("delete_queue", store.name("follower1_updates"))
        followers[0].resume()
        assert len(store.wait_until_equal([leader] + followers)) == 10


def with_a_second_leader(test):
    """Calls test(store, leader, followers, second) once a second leader has got a peer's state before it led.
    It waits only 300 ms for one, so a stalled machine needs another attempt."""
    for _ in range(5):
        with group() as store:
            leader, followers = start_all(store)
            leader.set("x", 1)
            # Any peer must be able to give the second leader this state.
            store.wait_until_equal([leader] + followers)

            second = store.start("leader2", "leader")
            events = second.events()
            early = events[: [event["event"] for event in events].index("elect")]
            if any(event.get("from", "disk") != "disk" for event in early):
                test(store, leader, followers, second)
                return
    raise AssertionError("no peer sent its state to the second leader")


def test_of_two_leaders_the_one_with_the_older_epoch_stops():
    def test(store, leader, followers, second):
        assert second.get("x") == 1  # the second leader has fetched the state
        leader.wait_for("step_down")
        reply = refusal(leader, "x", 2)
        assert reply["status"] == "error" and reply["leader"] == "leader2", reply
        assert second.set("x", 3)["status"] == "ok"
        assert store.wait_until_equal([leader, second] + followers) == {"x": 3}

    with_a_second_leader(test)


def test_a_leader_that_stepped_down_logs_the_state_of_its_successor():
    def test(store, leader, followers, second):
        leader.wait_for("step_down")
        second.set("x", 2)
        store.wait_until_equal([leader, second] + followers)
        for node in (second, *followers, leader):  # leave no peer to recover from
            node.kill()

        leader.restart()
        assert leader.store() == {"x": 2}
        newest = second.events("elect")[-1]["epoch"]
        assert leader.events("elect")[-1]["epoch"] > newest and leader.set("x", 3)["seq"] == 3

    with_a_second_leader(test)


def test_a_follower_whose_state_goes_far_back_delivers_no_update_out_of_turn():
    """5097 and 1001 have the same place in the hold-back queue."""
    with group() as store, contextlib.closing(Stranger(store.broker)) as peer:

        def send_state(epoch, seq):
            state = {"type": "state", "node": "peer", "epoch": epoch, "seq": seq, "snapshot": {}}
            peer.publish(store.name("kv4_control"), "", json.dumps(state))
            follower.wait_for("recover", where=lambda event: event.get("installed_seq") == seq)

        follower = store.start("follower1", "follower")
        send_state(epoch=1, seq=5000)
        peer.publish(store.name("kv4_updates"), "", command(epoch=2, seq=5097))
        follower.wait_for("hold")
        send_state(epoch=2, seq=1000)
        peer.publish(store.name("kv4_updates"), "", command(epoch=2, seq=1001))
        assert follower.wait_for("deliver")[0]["seq"] == 1001


def long_a_new_leader_waits_for_a_large_state():
    """The state arrives in pieces, for longer than the new leader waits for a first answer."""
    with group(LOG_LEVEL="info") as store:
        leader = store.start("leader", "leader", LOG_LEVEL="info")
        follower = store.start("follower1", "follower", LOG_LEVEL="info")
        for i in range(60):
            leader.set(f"k{i}", str(i) + "." * 1000000)
        wait_until(lambda: follower.get("k59") is not None, "the last update")

        leader.kill()
        second = store.start("leader2", "leader", LOG_LEVEL="info")
        assert second.get("k0") == "0" + "." * 1000000
        assert second.set("x", 1)["seq"] == 61
        wait_until(lambda: follower.get("x") == 1, "the next update")


def test_an_empty_leader_fetches_the_store_of_a_late_peer():
    with group() as store:
        leader, followers = start_all(store, 1)
        for i in range(5):
            leader.set(f"k{i}", i)
        assert len(store.wait_until_equal([leader] + followers)) == 5

        leader.kill()
        followers[0].pause()
        second = store.start("leader2", "leader")
        followers[0].resume()
        wait_until(lambda: len(second.store()) == 5, "the follower's store")
        assert second.set("x", 1)["seq"] == 6
        assert len(store.wait_until_equal([second] + followers)) == 6


def test_a_follower_that_reconnects_stops_a_leader_that_has_reused_its_epoch():
    with group() as store, Relay(store.broker) as relay:
        leader = store.start("leader", "leader")
        follower = store.start("follower1", "follower", AMQP_URL=relay.url)
        leader.set("x", 1)
        wait_until(lambda: follower.get("x") == 1, "the update")

        relay.cut()
        leader.kill()
        run_sql(leader, "DELETE FROM updates")
        run_sql(leader, "UPDATE counters SET value = 0 WHERE name = 'epoch'")
        leader.restart()
        relay.restore()
        assert leader.process.wait(LIMIT) == 1
        leader.wait_for("stop", where=message_has("another node has led in epoch 1"))


def test_only_the_current_leader_treats_a_logged_command_as_done():
    """The log of a leader that was replaced holds a command, and the state of the new one does not."""
    with group() as store, reserved_port() as port:
        leader = store.start("leader", "leader")
        leader.stop()  # its log has the group's id now, and the second leader gets a copy
        shutil.copytree(os.path.join(store.folder, "data-leader"), os.path.join(store.folder, "data-leader2"))
        leader.restart()
        known = str(uuid.uuid4())
        leader.set("x", 1, message_uuid=known)
        leader.kill()
        second = store.start("leader2", "leader")
        second.restart()  # its epoch is now higher than the first leader's
        second.set("y", 2)
        leader.settings["RPC_PORT"] = str(port)
        recovered = len(leader.events("recover"))
        leader.restart(ready=False)
        leader.wait_for("recover", recovered + 1)  # the leader has opened its log, and waits for its peers

        leader.channel = grpc.insecure_channel(f"127.0.0.1:{port}")
        assert leader.set("x", 1, message_uuid=known)["status"] == "ok"
        assert leader.store() == {"x": 1, "y": 2}


def replace_by_an_empty_leader(store, leader):
    """Restarts the leader without its log until it leads with a follower's state. On a stalled machine the
    follower may answer too late, and the leader then exits."""
    for _ in range(5):
        leader.kill()
        shutil.rmtree(os.path.join(store.folder, "data-leader"))
        leader.restart()
        if leader.events("elect")[-1]["next_seq"] > 1:
            return
    raise AssertionError("no follower sent its state to the new leader")


def retry_after_a_replacement(filling):
    with group() as store:
        leader, (follower,) = start_all(store, 1)
        known = str(uuid.uuid4())
        leader.set("x", 1, message_uuid=known)
        for key in ("a", "b"):
            leader.set(key, filling)
        store.wait_until_equal([leader, follower])

        follower.restart()  # now the follower, too, has the id only from a transferred state
        store.wait_until_equal([leader, follower])
        replace_by_an_empty_leader(store, leader)
        leader.set("x", 2)
        reply = leader.set("x", 1, message_uuid=known)
        assert (reply["status"], reply["seq"]) == ("ok", 1), reply
        assert store.wait_until_equal([leader, follower])["x"] == 2

        follower.kill()
        leader.restart()  # only its log can have the id
        assert leader.set("x", 1, message_uuid=known)["seq"] == 1
        assert leader.get("x") == 2


def test_a_leader_with_an_empty_folder_recognises_a_retry():
    retry_after_a_replacement("small")


def test_the_ids_also_arrive_with_a_state_in_pieces():
    retry_after_a_replacement("." * 600000)


def run_sql(leader, sql):
    """Runs SQL on the log of a stopped leader, and returns the rows."""
    path = os.path.join(leader.group.folder, f"data-{leader.name}", "updates.db")
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        return database.execute(sql).fetchall()


def write_many(leader, count):
    load = [f"127.0.0.1:{leader.port()}", "/kv.KvService/Set", '{"key":"x","value":1}', str(count), "500"]
    done = subprocess.run([program("tests/tools/kv_load"), *load], capture_output=True, timeout=5 * LIMIT)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_log_is_compacted_and_keeps_all_keys_and_the_last_10000_ids():
    with group() as store:
        leader, _ = start_all(store, 0)
        known = str(uuid.uuid4())
        leader.set("before", 1)
        write_many(leader, 9999)
        assert leader.set("x", 2, message_uuid=known)["seq"] == 10001
        write_many(leader, 9999)

        leader.kill()
        assert run_sql(leader, "SELECT count(*) FROM updates")[0][0] == 10000
        leader.restart()
        assert leader.set("x", 2, message_uuid=known)["seq"] == 10001
        assert leader.set("after", 1)["seq"] == 20001
        leader.restart()  # now the log has a folded state and a later update
        assert leader.store() == {"before": 1, "x": 1, "after": 1}


def test_a_damaged_log_is_refused_in_one_line():
    with group() as store:
        leader, _ = start_all(store, 0)
        for i in range(5):
            leader.set("x", i)
        leader.kill()
        run_sql(leader, "DELETE FROM updates WHERE seq = 3")
        leader.restart(ready=False)
        assert leader.process.wait(LIMIT) == 1
        assert "is damaged: update 4 follows update 2" in leader.screen(), leader.screen()


def test_malformed_messages_are_discarded_and_stop_no_node():
    with group() as store:
        leader, followers = start_all(store, 1)
        stranger = Stranger(store.broker)
        notes = [
            b"{not json",
            b"",
            b"[]",
            b"{}",
            b'{"type":"ask"}',
            b'{"type":"state","node":"x","epoch":1,"seq":9}',
            b'{"type":"leader","node":"../x","epoch":-1,"seq":1e99}',
            b'{"type":7,"node":"x","epoch":0,"seq":0}',
            b'{"type":"state","node":"x","epoch":1,"seq":9,"snapshot":[]}',
            b'{"type":"state","node":"x","epoch":1,"seq":9,"snapshot":{},"recent":"x:1"}',
            b"\xff" * 100,
        ]

        for note in notes:
            stranger.publish(store.name("kv4_control"), "", note)
            stranger.publish(store.name("kv4_updates"), "", note)
        for seq in (None, 0, -1, 1.5, "1", 2**70):
            stranger.publish(store.name("kv4_updates"), "", command(seq=seq))
        followers[0].wait_for("discard", 3)
        assert leader.set("x", 1)["status"] == "ok"
        assert store.wait_until_equal([leader] + followers) == {"x": 1}
        stranger.close()


def test_a_second_leader_cannot_open_the_same_log():
    with group() as store:
        leader, _ = start_all(store, 0)
        second = store.start(
            "leader2", "leader", ready=False, DATA_DIR=os.path.join(store.folder, "data-leader")
        )
        assert second.process.wait(LIMIT) == 1
        assert "another process has it open" in second.screen()
        assert leader.set("x", 1)["status"] == "ok"


# Tier: edit
def test_an_update_that_is_sent_again_is_applied_once():
    with group() as store:
        leader, _ = start_all(store, 1)
        known = str(uuid.uuid4())
        first = leader.set("x", 1, message_uuid=known)
        assert leader.set("x", 1, message_uuid=known)["seq"] == first["seq"]
        leader.restart()
        assert leader.set("x", 1, message_uuid=known)["seq"] == first["seq"]


def test_original_followers_understand_the_leader():
    with group() as store:
        leader, _ = start_all(store, 0)
        stranger = Stranger(store.broker)
        stranger.channel.queue_declare("python" + store.suffix, exclusive=True)
        stranger.channel.queue_bind("python" + store.suffix, store.name("kv4_updates"))
        leader.set("x", "1")
        taken = stranger.take("python" + store.suffix)
        found = (taken["command_type"], taken["key"], taken["value"], taken["seq"])
        assert found == ("SET", "x", "1", 1), taken
        stranger.close()


def test_a_follower_follows_an_original_leader():
    with group() as store:
        follower = store.start("follower1", "follower")
        stranger = Stranger(store.broker)
        for seq in (1, 2):
            stranger.publish(store.name("kv4_updates"), "", command(key="x", value=str(seq), seq=seq))
        wait_until(lambda: follower.get("x") == "2", "the second update")
        stranger.close()


def test_a_follower_refuses_reads_until_it_has_recovered():
    with group() as store:
        follower = store.start("follower1", "follower")
        reply = follower.call("Get", key="x")
        assert (reply["status"], reply.get("local_value")) == ("error", None), reply
        store.start("leader", "leader")
        assert follower.get("x") is None


def test_sigterm_stops_the_leader_and_a_follower_cleanly():
    with group() as store:
        leader, followers = start_all(store, 1)
        leader.set("x", 1)
        assert leader.stop() == 0 and followers[0].stop() == 0


# ThreadSanitizer: a thread writes the log of updates.
if __name__ == "__main__":
    main(sys.modules[__name__])
