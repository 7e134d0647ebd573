#!/usr/bin/python3
"""Tests common/net/amqp/amqp_link.h with a RabbitMQ that is killed, is paused, or blocks publishers."""

import sys
import time

from amqp import Probe, certificate, repeats_removed, unique
from ordem import wait_until
from ports import reserved_port
from rabbitmq import file_broker, shared_broker
from tap import main


def check_forgotten(probe, count):
    """Checks that each of `count` messages was confirmed or failed before the link reported the loss."""
    lost = probe.wait_for("state disconnected")[0]
    later = probe.lines()[probe.lines().index(lost) :]
    assert not any(line.startswith("done") for line in later), "a message was reported after the loss"
    done = probe.lines("done")
    assert {line.split(" ", 2)[2] for line in done} == {"none", "broker"}, done[-1]
    assert sorted(int(line.split(" ")[1]) for line in done) == list(range(count))


def test_links_survive_a_broker_that_is_killed_under_load():
    """One link republishes its unconfirmed messages, one forgets them, and one starts while the broker is
    down."""
    queue, other, late = unique("q"), unique("q"), unique("q")
    broker = file_broker()
    with (
        Probe(broker.url, f"queue:{queue}", f"consume:{queue}") as consumer,
        Probe(broker.url, f"queue:{queue}") as publisher,
        Probe(broker.url, f"queue:{other}", f"consume:{other}") as other_consumer,
        Probe(broker.url, "forget", f"queue:{other}") as forgetful,
    ):
        for probe in (consumer, publisher, other_consumer, forgetful):
            probe.connected()
        broker.sync_metadata()

        # The broker dies while both publishers have unconfirmed messages.
        publisher.type(f"publish - {queue} 1 15000 200")
        forgetful.type(f"flood - {other} 10000 200")
        publisher.wait_for("done", 4000)
        consumer.wait_for("got", 4000)
        forgetful.wait_for("done", 2000)

        broker.pause()
        forgetful.type(f"flood - {other} 5000 200")  # never confirmed
        forgetful.ping()
        broker.kill()
        check_forgotten(forgetful, 15000)

        forgetful.type(f"flood - {other} 10 200")  # for the next connection
        forgetful.ping()

        # A new link queues its messages until the broker is back.
        with Probe(broker.url, f"queue:{late}") as early:
            early.wait_for("state disconnected")
            early.type(f"publish - {late} 1 100")
            early.ping()
            broker.restart()
            early.wait_for("published")
            assert early.done() == list(range(1, 101))
            early.leave()

        # No confirmed message is lost.
        publisher.wait_for("published")
        assert sorted(publisher.done()) == list(range(1, 15001))
        wait_until(lambda: len(set(consumer.bodies())) == 15000, "all confirmed messages")

        # The first copies of the messages arrive in the sender's order. Later copies were published or
        # delivered again.
        assert repeats_removed(consumer.bodies()) == list(range(1, 15001))
        assert forgetful.wait_for("done", 15010)[15000:] == [f"done {n} none" for n in range(15000, 15010)]
        wait_until(lambda: 15009 in other_consumer.bodies(), "the later messages")
        assert set(other_consumer.bodies()) >= set(forgetful.done())

        for probe in (consumer, publisher, other_consumer, forgetful):
            probe.connected(2)
            probe.leave()


def test_the_second_broker_is_used_when_the_first_is_dead():
    queue = unique("q")
    url = shared_broker().url
    with (
        reserved_port() as port,
        Probe(f"amqp://127.0.0.1:{port},{url}", f"queue:{queue}", f"consume:{queue}") as probe,
    ):
        probe.connected()
        assert [line.split(" ")[1] for line in probe.lines("state")] == ["disconnected", "connected"]
        assert f"127.0.0.1:{shared_broker().port}" in probe.lines("state connected")[0]


def test_a_silent_broker_is_noticed_and_the_loop_goes_on():
    queue = unique("q")
    broker = file_broker()
    with (
        Probe(broker.url, f"queue:{queue}", f"consume:{queue}", AMQP_HEARTBEAT="1") as idle,
        Probe(broker.url, f"queue:{queue}", AMQP_HEARTBEAT="1") as busy,
        Probe(broker.url, f"queue:{queue}", AMQP_HEARTBEAT="1") as stuck,
        Probe(broker.url, f"queue:{queue}", AMQP_HEARTBEAT="60") as patient,
    ):
        probes = (idle, busy, stuck, patient)
        for probe in probes:
            probe.connected()

        def states():
            return [len(probe.lines("state")) for probe in probes]

        lost = []  # for each probe: its disconnections before the pause

        def pause_while_connected():
            """Idles, then pauses the broker. Returns false if a stalled machine broke a connection first."""
            before = states()
            lost[:] = [len(probe.lines("state disconnected")) for probe in probes]
            time.sleep(4)
            if states() != before or not all(" connected " in probe.lines("state")[-1] for probe in probes):
                return False

            broker.pause()
            if states() == before:
                return True
            broker.resume()
            return False

        wait_until(pause_while_connected, lambda: f"connections that hold: {states()}")
        busy.type(f"flood - {queue} 15000 4000")  # more than all buffers on the way can hold
        for probe in (stuck, patient):
            probe.type(f"flood - {queue} 1 16000000")  # stops in mid-write; RabbitMQ 4 takes at most 16 MiB

        for probe in (busy, stuck, patient):
            probe.ping()
        for probe, before in zip((idle, busy, stuck), lost):
            probe.wait_for("state disconnected", before + 1)
            probe.ping()
        assert "silent for 2 s" in idle.lines("state disconnected")[lost[0]]
        wait_until(lambda: idle.log("disconnect")[lost[0] :], "the disconnect line")
        assert idle.log("disconnect")[lost[0]]["silent_ms"] >= 2000, "it includes the two missed heartbeats"

        idle.leave()
        patient.leave()  # still connected to a broker that does not answer
        assert len(patient.lines("state")) == 1 and patient.lines("done") == ["done 0 broker"]

        broker.resume()
        for probe in (busy, stuck):
            probe.wait_for("published")
        assert sorted(busy.done()) == list(range(15000)) and stuck.done() == [0]

        for probe in (busy, stuck):
            probe.leave()


def test_a_link_closes_although_the_broker_does_not_answer():
    broker = file_broker()
    broker.pause()
    with Probe(broker.url, "exchange:any") as connecting:
        connecting.type("publish any - 1 10")
        connecting.ping()
        connecting.leave()
        assert connecting.lines("done") == [f"done {n} broker" for n in range(1, 11)]

    with Probe(
        f"amqps://localhost:{broker.port}", "exchange:any", AMQP_CA_FILE=certificate().ca
    ) as shaking_hands:
        shaking_hands.ping()
        shaking_hands.leave()
    broker.resume()


def test_a_link_waits_for_a_broker_that_blocks_publishers():
    queue = unique("q")
    broker = file_broker()
    with Probe(broker.url, f"queue:{queue}", f"consume:{queue}", AMQP_HEARTBEAT="4") as probe:

        def wait_for_line(words):
            wait_until(lambda: [e for e in probe.log("connect") if words in e.get("message", "")], words)

        probe.connected()
        states = probe.lines("state")
        broker.evaluate("vm_memory_monitor:set_vm_memory_high_watermark(0.000001)")  # raises the memory alarm
        wait_until(
            lambda: "blocking" in broker.evaluate("rabbit_networking:connection_info_all([state])"),
            "the connection to be blocked",
        )

        broker.pause()
        probe.type(f"flood - {queue} 1500 20000")  # more than all buffers on the way can hold
        time.sleep(1)
        broker.resume()
        wait_for_line("the broker takes no publishes for now")

        probe.ping()
        assert len(probe.lines("done")) < 1500
        time.sleep(9)  # longer than two heartbeats: a blocking broker is not dead
        broker.evaluate("vm_memory_monitor:set_vm_memory_high_watermark(0.4)")
        probe.wait_for("published")
        probe.wait_for("got", 1500)
        wait_for_line("the broker takes publishes again")
        assert probe.bodies() == list(range(1500)) and probe.lines("state") == states
        probe.leave()


def long_expendable_messages_to_a_silent_queue_hold_up_no_others():
    """Enough of them would make RabbitMQ stop reading the connection."""
    silent, healthy = unique("q"), unique("q")
    broker = file_broker()
    steps = [f"queue:{silent}", f"queue:{healthy}", f"consume:{healthy}"]
    with Probe(broker.url, *steps, AMQP_QUEUE_TYPE="quorum") as probe:
        probe.connected()
        probe.type(f"expendable\nflood - {silent} 1 10")
        probe.wait_for("published")

        with broker.silenced(silent):
            probe.type(f"flood - {silent} 2000 10")
            accepted = int(probe.wait_for("refused")[0].split(" ")[1])
            probe.type(f"reliable\npublish - {healthy} 10000 2000")
            probe.wait_for("got", 2000)

            def overdue():
                return [line for line in probe.lines("done") if line.endswith(" network")]

            wait_until(lambda: len(overdue()) == accepted, "the expendable messages to fail")
            assert f"queue {silent} has not confirmed" in probe.log("connect")[-1]["message"]

            def gets_through():
                probe.type(f"expendable\npublish - {healthy} 99999 1")
                return 99999 in probe.bodies()

            wait_until(gets_through, "an expendable message on the next channel")
        assert len(probe.lines("state")) == 1, probe.lines("state")


def test_the_queue_of_unsent_messages_is_bounded():
    with reserved_port() as port, Probe(f"amqp://127.0.0.1:{port}", "exchange:any") as probe:
        probe.type("flood any - 30000 10")
        refused = probe.wait_for("refused")[0]
        reason = "20000 messages are already waiting for the broker: it cannot be reached"
        assert refused == f"refused 20000 full {reason}", refused
        probe.type("ping")
        probe.leave()
        assert len(probe.lines("done")) == 20000 and probe.done() == []

    with reserved_port() as port, Probe(f"amqp://127.0.0.1:{port}", "exchange:any") as probe:
        probe.type("flood any - 30000 1000000")
        refused = probe.wait_for("refused")[0]
        assert refused.startswith("refused 67 full "), refused
        probe.leave()


if __name__ == "__main__":
    main(sys.modules[__name__])
