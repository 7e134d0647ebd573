#!/usr/bin/python3
"""Tests that Parte 4's leader writes an update to disk, then sends it, and replies after the confirm."""

import concurrent.futures
import contextlib
import json
import os
import resource
import subprocess
import sys
import uuid

import grpc

from ordem import LIMIT, wait_until
from ports import reserved_port
from rabbitmq import file_broker, shared_broker
from replica_group import RefusedByTransport, Store
from tap import main


@contextlib.contextmanager
def piped_log(path):
    """Returns a pipe that is copied to `path`, so that a process with a file size limit can still log."""
    pipe = path + ".pipe"
    os.mkfifo(pipe)
    end = os.open(pipe, os.O_RDWR)  # held open, so that the copy goes on when the writer starts again
    with open(path, "wb") as log, subprocess.Popen(["cat"], stdin=end, stdout=log) as copy:
        try:
            yield pipe
        finally:
            copy.kill()
            os.close(end)


def test_an_update_that_the_disk_refuses_is_never_sent():
    with (
        Store("parte4", shared_broker()) as store,
        piped_log(os.path.join(store.folder, "leader.jsonl")) as log,
    ):
        leader, follower = store.start("leader", "leader", LOG_FILE=log), store.start("follower", "follower")
        assert leader.set("x", 1)["seq"] == 1
        resource.prlimit(leader.process.pid, resource.RLIMIT_FSIZE, (0, 0))
        try:
            reply = leader.set("x", 2)
        except RefusedByTransport:
            reply = {"status": "no answer"}
        assert reply["status"] != "ok", reply
        assert leader.process.wait(LIMIT) == 1

        stop = wait_until(lambda: leader.events("stop"), "the reason for the stop")
        assert "the log of updates" in stop[0]["message"], stop
        for kind in ("send", "deliver"):
            assert [event["seq"] for event in leader.events(kind)] == [1], leader.events(kind)

        leader.restart()
        assert store.wait_until_equal([leader, follower]) == {"x": 1}
        assert leader.set("x", 3)["seq"] == 2


def test_a_command_that_arrived_before_the_election_also_waits_for_the_disk():
    with (
        Store("parte4", shared_broker()) as store,
        reserved_port() as port,
        piped_log(os.path.join(store.folder, "leader.jsonl")) as log,
    ):
        leader = store.start("leader", "leader", ready=False, LOG_FILE=log, RPC_PORT=str(port))
        leader.wait_for("recover")  # the leader has opened its log, and waits for its peers
        # Enough to save its epoch.
        resource.prlimit(leader.process.pid, resource.RLIMIT_FSIZE, (2**16, 2**16))
        leader.channel = grpc.insecure_channel(f"127.0.0.1:{port}")

        try:
            reply = leader.set("x", "." * 2**18, wait=True)
        except RefusedByTransport:
            reply = {"status": "no answer"}
        assert reply["status"] != "ok", reply
        assert leader.process.wait(LIMIT) == 1
        wait_until(lambda: leader.events("stop"), "the reason for the stop")
        assert leader.events("elect"), leader.events()
        assert not leader.events("send") + leader.events("deliver"), leader.events()


def test_the_leader_replies_ok_only_after_the_brokers_confirm():
    broker = file_broker()
    with Store("parte4", broker) as store, concurrent.futures.ThreadPoolExecutor() as clients:
        leader = store.start("leader", "leader")
        known = str(uuid.uuid4())

        def ask(**more):
            with grpc.insecure_channel(f"127.0.0.1:{leader.port()}") as channel:
                request = json.dumps({"key": "x", "value": 1, "message_uuid": known} | more).encode()
                return json.loads(channel.unary_unary("/kv.KvService/Set")(request, timeout=LIMIT))

        broker.pause()
        try:
            first = clients.submit(ask, wait=True)
            leader.wait_for("deliver")
            again = clients.submit(ask)
            refused = first.exception()
            assert refused is not None and refused.code().name == "CANCELLED", first.result()
            assert not again.done(), again.result()
        finally:
            broker.resume()
        assert again.result()["seq"] == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
