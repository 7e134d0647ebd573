#!/usr/bin/python3
"""Parte 3: nodes that start or reconnect while the sequencer or their peers are missing."""

import concurrent.futures
import contextlib
import json
import subprocess
import sys
import uuid

import grpc

from ordem import LIMIT, program, wait_until
from ports import reserved_port
from rabbitmq import shared_broker
from replica_group import Relay, Store, Stranger, delivered_seqs, message_has
from tap import main


def test_a_read_at_a_node_that_still_starts_is_answered():
    with Store("parte3", shared_broker()) as store, reserved_port() as port:
        store.start("sequencer", "sequencer")
        first = store.start("node1")
        first.set("x", 1, wait=True)
        stranger = Stranger(store.broker)  # holds the node's lock, so that only its publisher connects
        stranger.channel.queue_declare(store.name("late_control"), exclusive=True)
        late = store.start("late", ready=False, RPC_PORT=str(port))
        late.wait_for("connect", 2)  # the publisher connects; the consumer is refused and retries

        late.channel = grpc.insecure_channel(f"127.0.0.1:{port}")
        with concurrent.futures.ThreadPoolExecutor() as client:
            read = client.submit(late.get, "x")
            stranger.close()
            assert read.result() == 1


def test_a_command_that_is_repeated_while_the_node_starts_does_not_stay_pending():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay, reserved_port() as port:
        sequencer = store.start("sequencer", "sequencer")
        stranger = Stranger(store.broker)
        stranger.channel.queue_declare(store.name("late_control"), exclusive=True)
        relay.cut()
        late = store.start("late", ready=False, RPC_PORT=str(port), AMQP_URL=relay.url)
        late.wait_for("connect", where=lambda event: "link" in event)

        request = {"key": "x", "value": 1, "message_uuid": str(uuid.uuid4())}
        with grpc.insecure_channel(f"127.0.0.1:{port}") as channel:

            def send(**more):
                return channel.unary_unary("/kv.KvService/Set").future(
                    json.dumps(request | more).encode(), timeout=LIMIT
                )

            calls = [send(), send()]
            wait_until(lambda: any(call.done() for call in calls), "one call to replace the other")
            waiting = send(wait=True)
            assert [call.code() for call in calls] == [grpc.StatusCode.CANCELLED] * 2

            relay.restore()
            sequencer.wait_for("send")
            stranger.close()
            assert json.loads(waiting.result())["seq"] == 1

        late.set("y", 2)  # its confirm follows that of the repeated command
        assert late.call("Set", **request)["message"] == "applied here already"


def test_without_a_sequencer_the_node_warns_and_answers_reads():
    with Store("parte3", shared_broker()) as store:
        node = store.start("node1")
        reply = node.call("Get", key="x")
        assert (reply["status"], reply["local_value"]) == ("ok", "null"), reply
        assert "sequencer" in reply["warning"], reply
        assert node.wait_for("connect", where=message_has("no sequencer answers"))[0]["level"] == "warning"
        assert "no sequencer answers" in node.set("x", 1)["warning"]

        store.start("sequencer", "sequencer")
        node.wait_for("connect", where=message_has("the sequencer answers"))
        assert node.get("x", wait=True) == 1
        wait_until(lambda: "warning" not in node.set("x", 2), "a reply without the warning")


def test_a_node_that_is_alone_does_not_skip_missing_commands():
    with Store("parte3", shared_broker()) as store:
        sequencer = store.start("sequencer", "sequencer")
        first, second = store.start("node1"), store.start("node2")
        first.set("y", "a", wait=True)
        wait_until(
            lambda: store.broker.count_messages(store.suffix)[store.name("node1_ordered")] == 0,
            "the acknowledgement",
        )

        first.kill()
        second.set("z", "b", wait=True)
        second.kill()
        sequencer.kill()
        first.restart()
        first.wait_for("hold")

        # The node asks every 0.6 s, so sixty requests take longer than GIVE_UP_MS.
        wait_until(lambda: len(first.events("recover")) > 60 or delivered_seqs(first), first.screen)
        assert delivered_seqs(first) == []
        second.restart()
        sequencer.restart()
        assert [first.get("y", wait=True), first.get("z", wait=True)] == ["a", "b"]


def assert_refuses_what_it_may_lack(node, key, cause):
    for reply in node.call("Get", key=key), node.call("Print"):
        assert reply["status"] == "error" and cause in reply["message"], reply


def test_a_gap_that_the_sequencer_cannot_fill_is_skipped_and_repaired_by_a_returning_peer():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        sequencer, peer = store.start("sequencer", "sequencer"), store.start("peer", AMQP_URL=relay.url)
        peer.set("y", "a", wait=True)
        peer.set("z", "b", wait=True)
        relay.cut()
        wait_until(
            lambda: store.broker.count_messages(store.suffix)[store.name("kv3_to_sequencer")] == 0,
            "the acknowledgements",
        )

        stranger = Stranger(store.broker)
        assert stranger.take(store.name("kv3_history"))["seq"] == 1
        stranger.close()
        sequencer.restart()
        node = store.start("node1")
        node.set("x", "c")
        node.wait_for("hold")
        assert_refuses_what_it_may_lack(node, "y", "lacks the commands from 1 on")
        node.wait_for("recover", where=message_has("lacks 1 of the commands"))
        assert_refuses_what_it_may_lack(node, "y", "has lost 1 of the commands")
        assert "start afresh" in node.call("Get", key="y", wait=True)["message"]
        node.set("unset", None, wait=True)
        assert [node.get(key) for key in ("x", "z", "unset")] == ["c", "b", None]

        relay.restore()
        wait_until(lambda: node.store() == {"x": "c", "y": "a", "z": "b", "unset": None}, "the peer's store")


def overflow_the_history(node):
    load = [f"127.0.0.1:{node.port()}", "/kv.KvService/Get", '{"key":"x"}', "4200", "100"]
    subprocess.run([program("tests/tools/kv_load"), *load], capture_output=True, check=True, timeout=LIMIT)
    node.get("x", wait=True)


def test_no_write_is_lost_while_the_sequencer_or_a_node_runs():
    with Store("parte3", shared_broker()) as store:
        sequencer = store.start("sequencer", "sequencer", LOG_LEVEL="info")
        node = store.start("node1", LOG_LEVEL="info")
        node.set("oldest", 1, wait=True)
        overflow_the_history(node)
        node.restart()
        assert node.store() == {"oldest": 1}

        sequencer.restart()
        sequencer.wait_for("recover", where=message_has("copied the store of node1"))
        node.set("newest", 1, wait=True)
        node.restart()
        assert node.store() == {"oldest": 1, "newest": 1}


def long_after_a_restart_of_all_the_nodes_get_the_whole_history_and_agree():
    with Store("parte3", shared_broker()) as store:
        sequencer = store.start("sequencer", "sequencer", LOG_LEVEL="info")
        nodes = [store.start(name, LOG_LEVEL="info") for name in ("node1", "node2")]
        nodes[0].set("oldest", 1, wait=True)
        overflow_the_history(nodes[0])
        last = nodes[0].set("newest", 1, wait=True)["seq"]
        for member in *nodes, sequencer:
            member.stop()

        for member in sequencer, *nodes:
            member.restart()
        assert nodes[0].set("waiting", 1)["status"] == "ok"
        assert [node.get("waiting") for node in nodes] == [1, 1]

        late = store.start("node3")
        late.wait_for("recover", where=message_has(f"the installed store lacks {last - 4096} of"))
        for node in *nodes, late:
            assert node.get("newest") == 1
            assert_refuses_what_it_may_lack(node, "oldest", f"has lost {last - 4096} of the commands")


def lose_the_history(store, sequencer):
    """Kills the sequencer, and empties its queues."""
    sequencer.kill()
    stranger = Stranger(store.broker)
    stranger.channel.queue_delete(store.name("kv3_history"))
    stranger.channel.queue_delete(store.name("kv3_to_sequencer"))
    stranger.channel.queue_declare(store.name("kv3_to_sequencer"), durable=True)
    stranger.close()


def test_a_waiting_command_gets_the_next_number_after_the_history_is_lost():
    with Store("parte3", shared_broker()) as store:
        sequencer, node = store.start("sequencer", "sequencer"), store.start("node1")
        for key in "abc":
            node.set(key, 1, wait=True)
        lose_the_history(store, sequencer)
        assert node.set("waiting", 1)["status"] == "ok"

        node.pause()  # only the command can tell the sequencer the last number
        sequencer.restart()
        assert sequencer.wait_for("send", 4)[-1]["seq"] == 4
        node.resume()
        assert node.get("waiting", wait=True) == 1


def test_a_node_gets_the_writes_from_before_and_after_the_loss_of_the_history():
    with Store("parte3", shared_broker()) as store:
        sequencer, node = store.start("sequencer", "sequencer"), store.start("node1")
        node.set("before", 1, wait=True)
        lose_the_history(store, sequencer)
        sequencer.restart()
        node.set("after", 1, wait=True)
        sequencer.wait_for("recover", where=message_has("copied the store of node1"))
        node.restart()
        assert node.store() == {"before": 1, "after": 1}


def restart_beside_a_node_with_data(store, **settings):
    """Returns the sequencer and node1, which are empty, and node2, which has x = 1 and is paused."""
    sequencer, first, second = (
        store.start("sequencer", "sequencer"),
        store.start("node1"),
        store.start("node2"),
    )
    second.set("x", 1, wait=True)
    second.pause()
    first.kill()
    lose_the_history(store, sequencer)
    with contextlib.closing(Stranger(store.broker)) as stranger:
        stranger.channel.queue_delete(store.name("node1_ordered"))
    first.restart()
    sequencer.settings = settings
    sequencer.restart()
    return sequencer, first, second


def test_no_command_erases_the_store_of_a_node_that_reconnects_late():
    for members, reason, write in ("node1,node2", "for node2, which", {}), ("", "with MEMBERS", {"y": 2}):
        with Store("parte3", shared_broker()) as store, concurrent.futures.ThreadPoolExecutor() as client:
            sequencer, first, second = restart_beside_a_node_with_data(store, MEMBERS=members)
            for key, value in write.items():
                assert first.set(key, value)["status"] == "ok"
            read = client.submit(first.get, "x")
            sequencer.wait_for("recover", where=message_has(reason))
            second.resume()
            assert read.result() == 1
            assert second.get("x", wait=True) == 1
            assert store.wait_until_equal([first, second]) == {"x": 1} | write


def test_a_new_group_whose_members_have_reported_does_not_wait():
    """One node reports when it is called, and the other when it connects."""
    with Store("parte3", shared_broker(), MEMBERS="node1,node2") as store:
        store.start("node1")
        sequencer = store.start("sequencer", "sequencer", MEMBERS="node1,node2")
        assert store.start("node2").set("x", 1, wait=True)["seq"] == 1
        assert "commands wait" not in sequencer.screen()


def restart_until_it_announces_a_new_id(store, sequencer):
    """Its calls have the nodes' id while it waits for their reports."""
    with contextlib.closing(Stranger(store.broker)) as stranger:
        queue = stranger.channel.queue_declare("", exclusive=True).method.queue
        stranger.channel.queue_bind(queue, store.name("kv3_control"))
        sequencer.restart()
        groups = set()

        def has_a_new_id():
            groups.add(stranger.take(queue).get("group"))
            return len(groups - {None}) == 2

        wait_until(has_a_new_id, sequencer.screen)


def assert_exits_as_of_an_earlier_run(member):
    assert member.process.wait(LIMIT) == 1
    assert "has commands of an earlier run" in member.events("stop")[-1]["message"]


def test_a_forgotten_node_exits_whether_it_is_ahead_of_the_new_run_or_level():
    for old_keys in "abc", "x":
        with Store("parte3", shared_broker()) as store:
            sequencer, forgotten = store.start("sequencer", "sequencer"), store.start("node1")
            for key in old_keys:
                forgotten.set(key, "old", wait=True)
            forgotten.pause()
            lose_the_history(store, sequencer)
            sequencer.settings["MEMBERS"] = "node2"
            sequencer.restart()
            node = store.start("node2")
            assert node.set("x", "new", wait=True)["seq"] == 1

            forgotten.resume()
            assert_exits_as_of_an_earlier_run(forgotten)
            forgotten.restart()
            assert store.wait_until_equal([forgotten, node]) == {"x": "new"}


def test_after_a_loss_of_the_history_a_late_node_continues_only_if_its_numbers_were_not_reused():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        sequencer, ahead = store.start("sequencer", "sequencer"), store.start("ahead")
        present, level = (store.start(name, AMQP_URL=relay.url) for name in ("present", "level"))
        ahead.set("a", 1, wait=True)
        for node in present, level:
            node.wait_for("deliver")
        relay.cut()
        level.pause()
        ahead.set("b", 1, wait=True)
        ahead.pause()
        lose_the_history(store, sequencer)
        with contextlib.closing(Stranger(store.broker)) as stranger:
            for node in present, level:
                stranger.channel.queue_delete(store.name(f"{node.name}_ordered"))
        relay.restore()
        sequencer.restart()
        sequencer.wait_for("recover", where=message_has("present has reached 1"))
        assert present.set("c", 1, wait=True)["seq"] == 2

        ahead.resume()
        assert_exits_as_of_an_earlier_run(ahead)
        level.resume()
        assert store.wait_until_equal([present, level]) == {"a": 1, "c": 1}


def test_after_two_takeovers_a_node_exits_only_if_its_numbers_were_reused():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        sequencer, ahead = store.start("sequencer", "sequencer"), store.start("ahead")
        present, behind = (store.start(name, AMQP_URL=relay.url) for name in ("present", "behind"))
        ahead.set("a", 1, wait=True)
        behind.wait_for("deliver")
        behind.pause()
        present.set("b", 1, wait=True)
        relay.cut()
        ahead.set("lost", 1, wait=True)
        ahead.pause()
        sequencer.settings["MEMBERS"] = "present"
        lose_the_history(store, sequencer)
        with contextlib.closing(Stranger(store.broker)) as stranger:
            for node in present, behind:
                stranger.channel.queue_delete(store.name(f"{node.name}_ordered"))
        relay.restore()
        sequencer.restart()
        assert [present.set(key, 1, wait=True)["seq"] for key in "cd"] == [3, 4]
        lose_the_history(store, sequencer)
        sequencer.restart()
        assert present.set("e", 1, wait=True)["seq"] == 5
        sequencer.restart()  # the history has the takeovers

        ahead.resume()
        assert_exits_as_of_an_earlier_run(ahead)
        ahead.restart()
        behind.resume()
        assert store.wait_until_equal([present, behind, ahead]) == dict.fromkeys("abcde", 1)


def test_a_forgotten_sequencer_exits():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        forgotten = store.start("forgotten", "sequencer", AMQP_URL=relay.url)
        node = store.start("node1")
        node.set("x", "old", wait=True)
        node.set("x", "old", wait=True)  # the sequencer has the first command's confirm by now
        node.stop()
        relay.cut()
        sequencer = store.start("sequencer", "sequencer")
        lose_the_history(store, sequencer)
        sequencer.settings["MEMBERS"] = "node2"
        sequencer.restart()
        store.start("node2").set("x", "new", wait=True)
        sequencer.stop()
        relay.restore()
        assert_exits_as_of_an_earlier_run(forgotten)
        forgotten.restart()
        assert store.start("node3").get("x", wait=True) == "new"


def test_a_sequencer_takes_over_again_after_a_spare_has_continued_its_numbering():
    for writes_at_the_spare in {}, {"b": 1}:
        with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
            store.start("first", "sequencer", AMQP_URL=relay.url)
            node = store.start("node1")
            for _ in range(2):  # the sequencer has the first command's confirm by then
                node.set("a", 1, wait=True)
            relay.cut()
            spare = store.start("spare", "sequencer")
            lose_the_history(store, spare)
            restart_until_it_announces_a_new_id(store, spare)
            for key, value in writes_at_the_spare.items():
                node.set(key, value, wait=True)
            spare.stop()

            relay.restore()
            assert node.set("c", 1, wait=True)["seq"] == 3 + len(writes_at_the_spare)
            assert node.store() == {"a": 1, "c": 1} | writes_at_the_spare


def long_a_node_exits_if_a_sequencer_takes_over_again_and_reuses_the_numbers_of_the_spare():
    """Otherwise the node would discard the write "lost", which has got its ok, and would then continue."""
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        store.start("first", "sequencer", AMQP_URL=relay.url)
        node = store.start("node1")
        for _ in range(2):
            node.set("a", 1, wait=True)
        relay.cut()
        spare = store.start("spare", "sequencer")
        node.set("b", 1, wait=True)
        lose_the_history(store, spare)
        restart_until_it_announces_a_new_id(store, spare)
        spare.stop()
        node.set("lost", 1)

        relay.restore()
        assert_exits_as_of_an_earlier_run(node)


def test_reads_do_not_push_out_the_id_of_a_write():
    with Store("parte3", shared_broker()) as store:
        sequencer = store.start("sequencer", "sequencer", LOG_LEVEL="info")
        node = store.start("node1", LOG_LEVEL="info")
        first = {"key": "x", "value": 1, "message_uuid": str(uuid.uuid4())}
        node.set(**first, wait=True)
        node.set("x", 2, wait=True)
        overflow_the_history(node)
        sequencer.restart()
        sequencer.wait_for("recover", where=message_has("copied the store of node1"))

        # The sequencer recognises the retry, and so does a node that has its checkpoint.
        with contextlib.closing(Stranger(store.broker)) as stranger:
            stranger.channel.confirm_delivery()
            retry = json.dumps(first | {"command_type": "SET", "sender_id": "node1"})
            stranger.publish("", store.name("kv3_to_sequencer"), retry)
        assert node.get("x", wait=True) == 2
        node.restart()
        assert node.get("x") == 2
        assert node.set(**first, wait=True)["seq"] == 1


def test_a_command_that_the_history_lacks_gets_a_second_number_from_a_new_sequencer():
    """A crashing broker has put the numbered command into the node's queue only, and delivers it again."""
    with Store("parte3", shared_broker()) as store:
        sequencer, node = store.start("sequencer", "sequencer"), store.start("node1")
        known = str(uuid.uuid4())
        node.set("x", 1, wait=True, message_uuid=known)
        node.set("y", 1, wait=True)
        sequencer.stop()
        stranger = Stranger(store.broker)
        stranger.publish(
            "", store.name("kv3_to_sequencer"), json.dumps(stranger.take(store.name("kv3_history")))
        )
        stranger.close()

        sequencer.restart()
        deliveries = node.wait_for("deliver", 2, where=lambda event: event["message_uuid"] == known)
        assert [event["seq"] for event in deliveries] == [1, 3]


def test_a_node_that_has_held_its_name_first_suspects_its_old_connection():
    with Store("parte3", shared_broker()) as store, Relay(store.broker) as relay:
        node = store.start("node1", AMQP_URL=relay.url)
        node.pause()
        relay.cut()
        store.start("namesake", NODE_ID="node1")
        relay.restore()
        node.resume()

        node.wait_for("connect", where=message_has("another process already uses the name"))
        before = node.screen().split("another process already uses the name")[0]
        assert "waiting for the broker to drop this process's old connection" in before, before


def test_a_reconnect_to_the_same_queue_is_not_taken_for_a_new_queue():
    for part, head, role in (("parte3", "sequencer", "node"), ("parte4", "leader", "follower")):
        with Store(part, shared_broker()) as store, Relay(store.broker) as relay:
            store.start(head, head)
            node = store.start("node1", role, AMQP_URL=relay.url)
            relay.cut()
            relay.restore()
            node.wait_for(
                "connect", 2, where=lambda event: event["level"] == "info" and event.get("link") == "consumer"
            )
            assert node.stop() == 0
            assert len(node.wait_for("connect", where=message_has("the queue is new"))) == 1


def long_a_sequencer_starts_even_if_reading_the_history_takes_longer_than_a_temporary_queue_lasts():
    """RabbitMQ deletes an unused temporary quorum queue within 7 s. Here the history takes about 15 s."""
    with Store("parte3", shared_broker(), AMQP_QUEUE_TYPE="quorum") as store:
        sequencer, node = store.start("sequencer", "sequencer"), store.start("node1")
        for i in range(100):
            node.set("x", f"{i:01000}", wait=True)
        sequencer.stop()

        with Relay(store.broker, bytes_per_second=10000) as relay:
            store.start("sequencer", "sequencer", AMQP_URL=relay.url)
            assert node.set("x", "last", wait=True)["seq"] == 101


if __name__ == "__main__":
    main(sys.modules[__name__], shares=3)
