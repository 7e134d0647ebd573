#!/usr/bin/python3
"""Tests the private RabbitMQ of `lab broker`, and parts 2 to 4 with a broker that is killed, is paused, or
refuses large messages.

RabbitMQ starts slowly, so all tests that can share a broker do."""

import atexit
import contextlib
import functools
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

import grpc
import pika

import test_parte2 as parte2
import test_parte3 as parte3
import test_parte4 as parte4
from lab_runs import Run, send_signal
from ordem import LIMIT, alive, process_state, program, scratch_folder, wait_until
from ports import reserved_port
from rabbitmq import Broker
from replica_group import (
    RefusedByTransport,
    Store,
    delivered_uuids,
    finish_all,
    start_writers,
    wait_for_more_writes,
)
from tap import main
from terminal import Terminal

DURABLE = pika.BasicProperties(delivery_mode=2)
USER = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
UNUSUAL = "um açúcar"

os.environ["ORDEM_TEST"] = str(uuid.uuid4())  # marks all processes that these tests start


@functools.cache
def user_folder():
    """Returns a folder that an ordinary user may write to, with a copy of the lab in it."""
    above = tempfile.mkdtemp(prefix="ordem-test-")
    atexit.register(shutil.rmtree, above, ignore_errors=True)
    shutil.copy(program("lab"), above)
    if USER:
        os.chown(above, USER["user"], USER["group"])
    return above


@functools.cache
def unusual_broker():
    """The broker that tests may kill. It runs as an ordinary user, in a folder with an unusual name."""
    broker = Broker(
        command=[os.path.join(user_folder(), "lab"), "broker", "--out", UNUSUAL], cwd=user_folder(), **USER
    )
    atexit.register(broker.stop)
    return broker


def connect(url):
    return pika.BlockingConnection(pika.URLParameters(url))


def publish(url, queue, *bodies, **declaration):
    connection = connect(url)
    channel = connection.channel()
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True, **declaration)
    for body in bodies:
        channel.basic_publish("", queue, body, DURABLE)
    connection.close()


def drain(url, queue):
    connection = connect(url)
    channel = connection.channel()
    bodies = []
    while True:
        method, _, body = channel.basic_get(queue, auto_ack=True)
        if method is None:
            break
        bodies.append(body.decode())
    connection.close()
    return bodies


def marked_lab(*arguments, lab=program("lab"), stdin=subprocess.PIPE, **more):
    """Starts `lab broker` with a marker in its environment, by which a test finds all its processes."""
    marker = f"ORDEM_TEST={uuid.uuid4()}"
    name, value = marker.split("=")
    process = subprocess.Popen(
        [lab, "broker", "--port", "0", *arguments],
        stdin=stdin,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        env=os.environ | {name: value},
        **more,
    )
    return process, marker


def folder_of(process):
    process.stdin.write("folder\n")
    process.stdin.flush()
    return process.stdout.readline().rstrip("\n").partition(" ")[2]


def test_the_broker_listens_only_on_loopback_and_starts_empty():
    broker = unusual_broker()
    publish(broker.url, "one", "a", "b")
    assert broker.list_queues("name", "messages") == [{"name": "one", "messages": 2}]
    assert broker.count_messages() == {"one": 2}
    assert drain(broker.url, "one") == ["a", "b"]

    listening = Path("/proc/net/tcp").read_text().splitlines()
    addresses = [line.split()[1] for line in listening if f":{broker.port:04X} " in line and " 0A " in line]
    assert addresses == [f"0100007F:{broker.port:04X}"], addresses
    assert os.path.dirname(broker.folder) == os.path.join(os.path.realpath(user_folder()), UNUSUAL)
    assert os.stat(broker.folder).st_uid == USER.get("user", os.getuid())


def test_the_screen_has_a_rabbitmqctl_that_works():
    with scratch_folder() as folder:
        temporary = Path(folder, UNUSUAL)
        temporary.mkdir()
        with Terminal(80, 24, program("lab"), "broker", "--port", "0", TMPDIR=str(temporary)) as terminal:
            wait_until(lambda: "Commands:" in "\n".join(terminal.all()), terminal.all)
            url, command = (next(line for line in terminal.all() if word in line) for word in ("=", "list_"))
            publish(url.removeprefix("AMQP_URL="), "seen", "a")
            done = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=LIMIT)
            assert done.returncode == 0 and "seen" in done.stdout, done
            terminal.tmux("send-keys", "C-c")
            terminal.wait()


def test_durable_messages_and_acknowledged_writes_survive_a_killed_broker():
    broker = unusual_broker()
    with (
        Store("parte2", broker) as multipub,
        Store("parte3", broker) as sequenced,
        Store("parte4", broker) as led,
        Store("parte2", broker) as late,
    ):
        publishers = parte2.start_all(multipub)
        _, nodes = parte3.start_all(sequenced)
        leader, followers = parte4.start_all(led)
        publish(broker.url, "durable", *map(str, range(100)))
        broker.sync_metadata()
        writers = {
            multipub: start_writers(*publishers),
            sequenced: start_writers(*nodes),
            led: start_writers(leader, leader, leader),
        }
        for group in writers.values():
            wait_until(lambda: all(writer.acknowledged for writer in group), "the first writes")

        # The broker dies, and one more node starts while it is down.
        broker.kill()
        with contextlib.suppress(pika.exceptions.AMQPConnectionError):
            connect(broker.url)
            raise AssertionError("a killed broker answered")
        early = late.start("node1", ready=False)
        early.wait_for("connect", where=lambda event: event["level"] == "warning")

        # All groups accept writes again.
        broker.restart()
        assert drain(broker.url, "durable") == list(map(str, range(100)))
        early.wait_for("ready")
        assert early.set("x", 1)["status"] == "ok"

        acknowledged = {}
        for store, group in writers.items():
            wait_for_more_writes(group, 30)
            acknowledged[store] = finish_all(group)

        # No part has lost an acknowledged write, or applied one twice.
        for node in publishers:
            wait_until(lambda: acknowledged[multipub] <= delivered_uuids(node), "all deliveries")
            delivered = parte2.uuids(node)
            assert len(delivered) == len(set(delivered))
        sequenced.wait_until_equal(nodes)
        parte3.check_order(nodes, acknowledged[sequenced])
        led.wait_until_equal([leader] + followers)
        parte4.check_order([leader] + followers, acknowledged[led])


def long_a_write_survives_a_broker_that_is_killed_right_after_its_ok():
    """Only the broker has these writes: their senders are killed, and their receivers start later."""
    broker = unusual_broker()
    with Store("parte2", broker, MEMBERS="node1,node2") as multipub, Store("parte3", broker) as sequenced:
        senders = multipub.start("node1"), sequenced.start("node1")
        broker.sync_metadata()
        written = {f"k{i}": i for i in range(20)}
        for key, value in written.items():
            assert [sender.set(key, value)["status"] for sender in senders] == ["ok", "ok"]
        broker.kill()
        for sender in senders:
            sender.kill()

        broker.restart()
        sequenced.start("sequencer", "sequencer")
        for receiver in multipub.start("node2"), sequenced.start("node2"):
            wait_until(lambda: receiver.store() == written, receiver.screen)


def test_a_paused_broker_answers_later():
    broker = unusual_broker()
    pid = int(broker.evaluate("list_to_integer(os:getpid())").strip("{ok, }\n"))
    broker.pause()
    wait_until(lambda: process_state(pid) == "T", "the broker to stop")
    with socket.create_connection(("127.0.0.1", broker.port)) as connection:
        connection.sendall(b"AMQP\0\0\x09\x01")
        assert select.select([connection], [], [], 0.5)[0] == [], "a paused broker answered"
        broker.resume()
        connection.settimeout(LIMIT)
        assert connection.recv(1) == b"\1", "the broker must greet with a method frame"


def test_an_invalid_command_is_refused_in_one_line():
    broker = unusual_broker()
    for line, expected in (
        ("kill 9", "no node 9 that runs"),
        ("start", "no node 1 that is down"),
        ("start 1 2", "one number at most"),
        ("kill -1", "one number at most"),
        ("dance", 'unknown command "dance"'),
        ("kill " + "x" * 10000, "one number at most"),
        ("\x1b[31m\x00", "unknown command"),
    ):
        broker.process.stdin.write(line + "\n")
        broker.process.stdin.flush()
        answer = broker.process.stdout.readline()
        assert answer.startswith("error ") and expected in answer and "\x1b" not in answer, (line, answer)

    broker.pause()
    broker.resume()


def test_a_set_waits_until_the_leader_leads():
    broker = unusual_broker()
    with reserved_port() as port, Store("parte4", broker) as store:
        broker.pause()
        leader = store.start("leader", "leader", ready=False, RPC_PORT=str(port))
        with grpc.insecure_channel(f"127.0.0.1:{port}") as channel:

            def read():
                return json.loads(
                    channel.unary_unary("/kv.KvService/Print")(b"{}", timeout=LIMIT, wait_for_ready=True)
                )

            assert read()["status"] == "error"  # it accepts calls, but has not caught up yet
            early = [
                channel.unary_unary("/kv.KvService/Set").future(
                    json.dumps({"key": key, "value": 1}).encode(), timeout=LIMIT
                )
                for key in "xy"
            ]
            assert read()["status"] == "error" and not any(call.done() for call in early)
            assert leader.events("elect") == []

            broker.resume()
            replies = [json.loads(call.result()) for call in early]
        assert {(reply["status"], reply["seq"]) for reply in replies} == {("ok", 1), ("ok", 2)}, replies
        assert leader.store() == {"x": 1, "y": 1}


def test_a_paused_broker_does_not_end_a_run():
    broker = unusual_broker()

    def pause_the_broker(run):
        # Pausing the sequencer leaves commands undelivered after all clients have their answers.
        run.wait_for("clients", "complete", 200)
        sequencer = run.processes("sequencer")
        send_signal(sequencer, signal.SIGSTOP)
        run.wait_for("clients", "complete", 300)
        broker.pause()
        send_signal(sequencer, signal.SIGCONT)
        time.sleep(2.5)
        broker.resume()

    with Run("parte3", "--rate", "50", meanwhile=pause_the_broker, AMQP_URL=broker.url) as run:
        assert set(run.outcomes()) <= {"linearizable_reads"}, run.judgement["verdicts"]


def limit_messages(broker, size):
    broker.evaluate(
        f"application:set_env(rabbit, max_message_size, {size}), "
        f"persistent_term:put(max_message_size, {size})"
    )


def test_a_store_larger_than_a_message_reaches_a_new_follower():
    broker = unusual_broker()
    limit_messages(broker, 2500000)
    with Store("parte4", broker) as store:
        leader, followers = parte4.start_all(store, 1)
        for i in range(4):
            leader.set(f"k{i}", str(i) * 900000)
        late = store.start("late", "follower")
        assert late.get("k3") == "3" * 900000  # the first read waits for the state
        assert store.wait_until_equal([leader, followers[0], late]).keys() == {"k0", "k1", "k2", "k3"}
        assert not [event for node in store.members for event in node.events("disconnect")]
    limit_messages(broker, 16777216)


def test_nothing_is_left_over_when_the_lab_is_killed():
    """It ends unusual_broker(), so the tests that use that broker must come before it."""
    broker = unusual_broker()
    started = f"ORDEM_TEST={os.environ['ORDEM_TEST']}"
    assert len(alive(started)) >= 3, alive(started)
    broker.pause()  # even a paused broker must be ended
    broker.process.kill()
    broker.process.wait()
    wait_until(lambda: not alive(started), "the end of the lab's processes")
    assert os.listdir(os.path.join(user_folder(), UNUSUAL)) == []


def test_nothing_is_left_over_when_the_lab_is_killed_while_rabbitmq_starts():
    process, marker = marked_lab()
    wait_until(lambda: len(alive(marker)) >= 3, "the broker's first processes")
    process.kill()
    process.communicate()
    wait_until(lambda: not alive(marker), "the end of the lab's processes")


# Tier: edit
def test_a_signal_or_the_end_of_input_stops_the_broker_and_removes_its_folder():
    """This must also work while RabbitMQ is starting."""
    for end in (signal.SIGINT, signal.SIGHUP, None):
        process, marker = marked_lab()
        folder = folder_of(process)
        if end is not None:
            process.send_signal(end)
            process.wait(LIMIT)

        _, err = process.communicate(timeout=LIMIT)
        assert process.returncode == 0 and err == "", (end, process.returncode, err)
        assert not os.path.exists(folder)
        wait_until(lambda m=marker: not alive(m), "the end of Erlang's processes")


def test_an_input_that_is_no_pipe_does_not_stop_the_broker():
    process, marker = marked_lab(stdin=subprocess.DEVNULL)
    wait_until(lambda: len(alive(marker)) >= 3, "the broker's first processes")
    assert process.poll() is None
    process.terminate()
    process.communicate(timeout=LIMIT)
    assert process.returncode == 0
    wait_until(lambda: not alive(marker), "the end of Erlang's processes")


def test_a_folder_with_a_quote_is_not_given_to_rabbitmqs_scripts():
    """The lab then puts the scratch folder somewhere else."""
    process, _ = marked_lab("--out", "it's", cwd=user_folder(), **USER)
    folder = folder_of(process)
    assert folder and not folder.startswith(os.path.realpath(user_folder())), folder
    process.communicate(timeout=LIMIT)
    assert not os.path.exists(folder)


def test_a_broker_that_does_not_start_is_explained():
    with scratch_folder() as folder:
        os.chmod(folder, 0o555)
        arguments = ("--out", os.path.join(folder, "below"))
        if os.getuid() == 0:  # root ignores permissions
            arguments = ("--out", "/proc/nowhere")
        process, _ = marked_lab(*arguments)
        out, err = process.communicate(timeout=LIMIT)
        assert process.returncode == 2 and out == "" and "--out" in err and err.count("\n") == 1, err

    process, _ = marked_lab("--nodes", "8")
    out, err = process.communicate(timeout=LIMIT)
    assert process.returncode == 2 and "at most 7" in err, err


def long_a_client_of_a_paused_broker_gets_a_time_out_after_half_a_minute():
    broker = unusual_broker()
    with Store("parte2", broker) as store:
        node = store.start("node1")
        broker.pause()
        try:
            raise AssertionError(f"answered {node.set('x', 1)}")
        except RefusedByTransport as refusal:
            assert refusal.code == "DEADLINE_EXCEEDED", refusal
            assert "may or may not be done later" in str(refusal), refusal
        broker.resume()
        wait_until(lambda: node.store() == {"x": 1}, "the delayed command")


def long_a_cluster_of_three_nodes_survives_the_death_of_one():
    with Broker(nodes=3) as broker:
        assert len(broker.urls) == 3
        publish(broker.urls[0], "q", "before", arguments={"x-queue-type": "quorum"})
        status = json.loads(broker.control("cluster_status", "--formatter", "json"))
        assert sorted(status["running_nodes"]) == [f"rabbit@127.0.0.{n}" for n in (1, 2, 3)], status

        broker.kill(1)
        # The queue may need some time to elect a new leader.
        wait_until(lambda: try_to_publish(broker.urls[1], "q", "after"), "the queue's next leader")
        broker.restart(1)

        # A publication that failed and was repeated may be there twice.
        assert list(dict.fromkeys(drain(broker.urls[0], "q"))) == ["before", "after"]
    wait_until(lambda: not alive(broker.folder), "the end of Erlang's processes")


def try_to_publish(url, queue, body):
    try:
        publish(url, queue, body, arguments={"x-queue-type": "quorum"})
        return True
    except pika.exceptions.AMQPError:
        return False


if __name__ == "__main__":
    main(sys.modules[__name__])
