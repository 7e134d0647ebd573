#!/usr/bin/python3
"""Tests common/net/amqp/amqp_link.h with a real RabbitMQ: order, confirms, locks and existing queues.

Each link runs in a process of tests/tools/amqp_probe.c, which describes its commands and its output."""

import sys
import time

import pika

from amqp import MANY, Probe, fanout, messages_in, repeats_removed, unique
from ordem import wait_until
from rabbitmq import shared_broker
from tap import main

# ---- a healthy broker ----


# Tier: edit
def test_messages_arrive_once_and_in_order_and_are_confirmed():
    exchange = unique("ex")
    queues = [unique("q") for _ in range(2)]
    url = shared_broker().url
    with (
        Probe(url, *fanout(exchange, queues[0])) as one,
        Probe(url, *fanout(exchange, queues[1])) as two,
        Probe(url, f"exchange:{exchange}") as publisher,
    ):
        for probe in (one, two, publisher):
            probe.connected()
        publisher.type(f"publish {exchange} - 1 {MANY} 200")
        publisher.wait_for("published")
        assert sorted(publisher.done()) == list(range(1, MANY + 1))

        for probe in (one, two):
            probe.wait_for("got", MANY)
            assert probe.bodies() == list(range(1, MANY + 1))
            assert all(" size=200 again=0 " in line for line in probe.lines("got"))
        wait_until(lambda: messages_in(*queues) == [0, 0], "the acknowledgements of all messages")
        for probe in (one, two, publisher):
            probe.leave()
    assert messages_in(*queues) == [0, 0]


def test_a_link_publishes_to_itself_and_a_reply_finds_its_queue():
    queue = unique("q")
    with Probe(shared_broker().url, f"queue:{queue}", f"consume:{queue}") as probe:
        probe.connected()
        probe.type(f"reply - {queue} back.to.me")
        probe.wait_for("got")
        assert f"got {queue} size=2 again=0 reply_to=back.to.me body=0" in probe.lines("got")[0]
        probe.type(f"publish - {queue} 1 3 2000000")  # each message needs many frames
        probe.wait_for("got", 4)
        assert [line.split(" ")[2] for line in probe.lines("got")[1:]] == ["size=2000000"] * 3
        probe.leave()


# Tier: edit
def test_messages_may_be_acknowledged_in_any_order():
    queue = unique("q")
    url = shared_broker().url
    with Probe(url, f"queue:{queue}", f"consume:{queue}", AMQP_PREFETCH="50") as probe:
        probe.connected()
        probe.type("hold")
        probe.type(f"publish - {queue} 1 120")
        probe.wait_for("got", 50)
        assert len(probe.lines("got")) == 50  # the prefetch limit

        probe.type("release")  # acknowledges in reverse order
        probe.wait_for("got", 120)
        assert probe.bodies() == list(range(1, 121))
        wait_until(lambda: messages_in(queue) == [0], "the acknowledgements of all messages")
        probe.leave()
    assert messages_in(queue) == [0]


# Tier: edit
def test_an_unacknowledged_message_is_delivered_again():
    queue = unique("q")
    url = shared_broker().url
    with Probe(url, f"queue:{queue}", f"consume:{queue}") as probe:
        probe.connected()
        assert "made=1" in probe.lines("state connected")[0]
        probe.type("hold")
        probe.type(f"publish - {queue} 1 10")
        probe.wait_for("got", 10)
        probe.leave()

    with Probe(url, f"queue:{queue}", f"consume:{queue}") as probe:
        probe.wait_for("got", 10)
        assert "made=0" in probe.lines("state connected")[0]
        assert probe.bodies() == list(range(1, 11))
        assert all(" again=1 " in line for line in probe.lines("got"))


def test_a_closing_link_still_sends_its_queued_messages():
    def closes_in_time():
        """A closing link waits only one second. Returns false if a busy broker needed longer."""
        queue = unique("q")
        with Probe(shared_broker().url, f"queue:{queue}") as probe:  # closed before it is connected
            begun = time.monotonic()
            probe.type(f"publish - {queue} 1 100")
            probe.leave()
            if len(probe.done()) < 100 and time.monotonic() - begun >= 1:
                return False
            assert probe.done() == list(range(1, 101)) and probe.lines()[-1] == "closed"
        assert messages_in(queue) == [100]
        return True

    wait_until(closes_in_time, "a broker that confirms within a second")


def check_lock(type_of_queue):
    """The lock must also exclude released programs, which use an exclusive queue of that name."""
    name = unique("lock")
    url = shared_broker().url
    with Probe(url, f"lock:{name}", AMQP_QUEUE_TYPE=type_of_queue) as first:
        first.connected()
        with pika.BlockingConnection(pika.URLParameters(url)) as released:
            try:
                released.channel().queue_declare(name, exclusive=True)
                raise AssertionError("two connections hold one lock")
            except pika.exceptions.ChannelClosedByBroker as refusal:
                assert refusal.reply_code == 405, refusal

        with Probe(url, f"lock:{name}", AMQP_QUEUE_TYPE=type_of_queue) as second:
            second.wait_for("state disconnected")
            assert f"queue {name} is held by another connection" in second.lines("state")[0]
            second.ping()  # the log is written at the end of a turn of the loop
            assert len(second.log("connect")) == 1
            first.leave()
            second.connected()
            second.leave()

    name = unique("lock")
    with pika.BlockingConnection(pika.URLParameters(url)) as released:
        released.channel().queue_declare(name, exclusive=True)
        with Probe(url, f"lock:{name}", AMQP_QUEUE_TYPE=type_of_queue) as third:
            third.wait_for("state disconnected")
            assert f"queue {name} is held by another connection" in third.lines("state")[0]
            released.close()
            third.connected()
            third.leave()


def test_only_one_connection_holds_a_lock():
    check_lock("classic")
    check_lock("quorum")


# ---- queues and exchanges that exist already ----


def test_a_link_uses_the_queue_and_the_exchange_of_an_original_node():
    exchange, queue = unique("ex"), unique("q")
    url = shared_broker().url
    with Probe(url, *fanout(exchange, queue), AMQP_DURABLE="no") as original:
        original.connected()
        original.leave()

    with Probe(url, *fanout(exchange, queue)) as probe:
        probe.connected()
        assert "made=0" in probe.lines("state connected")[0]
        expected = f"exchange {exchange} exists with other properties, and is joined as it is"
        wait_until(lambda: expected in [event.get("message") for event in probe.log("connect")], expected)
        probe.type(f"publish {exchange} - 1 10")
        probe.wait_for("got", 10)
        probe.leave()
    found = [q for q in shared_broker().list_queues("name", "durable") if q["name"] == queue]
    assert found == [{"name": queue, "durable": False}]


def test_an_exchange_of_another_type_is_an_error():
    broker = shared_broker()
    with Probe(broker.url, "exchange:amq.direct") as probe:
        probe.wait_for("state disconnected")
        assert "exchange amq.direct: PRECONDITION_FAILED - inequivalent arg 'type'" in probe.lines("state")[0]
        probe.ping()
        probe.leave()


# Tier: edit
def test_a_refused_message_does_not_affect_the_others():
    queue = unique("q")
    with Probe(shared_broker().url, f"queue:{queue}", f"consume:{queue}") as probe:
        probe.connected()
        probe.type(f"flood - {queue} 5 0")
        probe.wait_for("published")
        probe.type("flood no.such.exchange - 1 0")
        probe.wait_for("published", 2)
        assert probe.lines("done")[-1] == "done 5 broker"

        probe.type(f"flood - {queue} 5 0")
        probe.wait_for("published", 3)
        wait_until(lambda: repeats_removed(probe.bodies()) == [0, 1, 2, 3, 4, 6, 7, 8, 9, 10], "the others")
        assert "no exchange 'no.such.exchange'" in probe.lines("state disconnected")[0]
        probe.leave()


# Tier: edit
def test_a_message_that_a_full_queue_rejects_is_confirmed_only_after_it_is_stored():
    queue, url = unique("q"), shared_broker().url
    with pika.BlockingConnection(pika.URLParameters(url)) as connection, Probe(url) as probe:
        channel = connection.channel()
        channel.queue_declare(
            queue, durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"}
        )
        channel.confirm_delivery()
        channel.basic_publish("", queue, b"fills the queue")

        probe.connected()
        probe.type(f"publish - {queue} 1 1 0")
        wait_until(lambda: probe.lines("state disconnected") or probe.lines("done"), "the broker's answer")
        assert probe.done() == [], probe.screen()

        channel.queue_purge(queue)
        probe.wait_for("published")
        assert probe.done() == [1] and messages_in(queue) == [1], probe.screen()
        probe.leave()


def check_look(type_of_queue):
    queue = unique("q")
    url = shared_broker().url
    settings = {"AMQP_QUEUE_TYPE": type_of_queue}
    with Probe(url, f"queue:{queue}", f"look:{queue}", **settings) as publisher:
        publisher.connected()
        assert publisher.lines("look") == []  # the queue is still empty
        publisher.type(f"publish - {queue} 1 2000 300")
        publisher.wait_for("published")

    for _ in range(3):
        with Probe(url, f"queue:{queue}", f"look:{queue}", **settings) as probe:
            probe.connected()
            assert probe.bodies("look") == list(range(1, 2001))
            assert probe.lines("got") == []
            probe.leave()

    with Probe(url, f"queue:{queue}", f"look:{queue}", f"consume:{queue}", **settings) as probe:
        probe.wait_for("got", 2000)
        assert probe.bodies("look") == probe.bodies("got") == list(range(1, 2001))
        assert [line.split(" ")[0] for line in probe.lines()[:2001]] == ["look"] * 2000 + ["state"]
        found = [q for q in shared_broker().list_queues("name", "type") if q["name"] == queue]
        assert type_of_queue in found[0]["type"], found
        # A closing link waits only one second.
        wait_until(lambda: messages_in(queue) == [0], "the acknowledged messages to leave the queue")
        probe.leave()


def test_looking_leaves_a_classic_queue_as_it_was():
    check_look("classic")


def test_looking_leaves_a_quorum_queue_as_it_was():
    check_look("quorum")


def check_last_value(type_of_queue):
    queue = unique("last")
    url = shared_broker().url
    for number in range(3):
        with Probe(url, f"short:{queue}", f"look:{queue}", AMQP_QUEUE_TYPE=type_of_queue) as probe:
            probe.connected()
            assert probe.bodies("look") == ([number * 10] if number > 0 else [])
            probe.type(f"publish - {queue} {number * 10 + 1} 10")
            probe.wait_for("published")
            probe.leave()


def test_a_queue_of_length_one_keeps_the_last_message():
    check_last_value("classic")
    check_last_value("quorum")


def test_a_deleted_queue_is_declared_again():
    queue = unique("q")
    with Probe(shared_broker().url, f"queue:{queue}", f"consume:{queue}") as probe:
        probe.connected()
        shared_broker().control("delete_queue", queue)
        probe.connected(2)
        assert "made=1" in probe.lines("state connected")[1]
        assert "stopped the consumer" in probe.lines("state disconnected")[0]
        probe.type(f"publish - {queue} 1 5")
        probe.wait_for("got", 5)


if __name__ == "__main__":
    main(sys.modules[__name__])
