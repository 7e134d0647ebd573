#!/usr/bin/python3
"""Proposers refuse invalid requests with a reason, and the cluster works on."""

import socket
import sys

from paxos import Cluster, request
from tap import main

SET = {"operation": "SET", "resource": "x", "data": 1}
DEEPLY_NESTED = b"[" * 1000 + b"]" * 1000

WRONG_COMMANDS = (
    b"",
    b"{",
    b"[]",
    b"null",
    b'"x"',
    b"\xff\xfe",
    b'{"operation":"SET"',
    b"{} {}",
    {},
    {"operation": "SET"},
    {"operation": "DELETE"},
    {"operation": 1},
    {"operation": None},
    SET | {"clientId": "c"},
    SET | {"timestamp": 1},
    SET | {"clientId": "c", "timestamp": "1"},
    SET | {"clientId": "", "timestamp": 1},
    SET | {"clientId": [], "timestamp": 1},
    SET | {"clientId": "c" * 300, "timestamp": 1},
    SET | {"clientId": "a\u0001", "timestamp": 1},
    {"clientId": "c", "timestamp": 1, "operation": "SET", "resource": "x"},
    {"clientId": "c", "timestamp": 1, "operation": "SET", "data": 1},
    {"clientId": "c", "timestamp": 1, "operation": "GET", "resource": 7},
    {"clientId": "c", "timestamp": 1, "operation": "GET", "resource": "x" * 257},
    {"clientId": "c", "timestamp": 1, "operation": "GET", "resource": "x", "notify": {}},
    {"command_type": "SET", "key": "x", "value": 1, "sender_id": "a", "message_uuid": "none"},
    {"command_type": "set", "key": "x", "value": 1, "sender_id": "a"},
    b'{"clientId":"c","timestamp":1,"operation":"SET","resource":"x","data":%s}' % DEEPLY_NESTED,
    b'{"clientId":"c","timestamp":' + b"1" * 40 + b',"operation":"PRINT"}',
)

WRONG_MESSAGES = {
    "/leader-heartbeat": (
        b"",
        b"{",
        b"[]",
        b"null",
        {},
        {"proposerId": 1},
        {"proposerId": 0, "proposalNumber": 1, "instanceId": 1},
        {"proposerId": 99, "proposalNumber": 1, "instanceId": 1},
        {"proposerId": "1", "proposalNumber": 1, "instanceId": 1},
        {"proposerId": 1, "proposalNumber": 2**54, "instanceId": 1},
        {"proposerId": 1, "proposalNumber": 1, "instanceId": 2**60},
        {"proposerId": 1, "proposalNumber": 1, "instanceId": -1},
        {"proposerId": 1, "proposalNumber": 1.5, "instanceId": 1},
    ),
    "/fetch": (
        b"",
        b"{",
        {},
        {"learnerId": 0, "instanceId": 1},
        {"learnerId": 1, "instanceId": "1"},
        {"learnerId": 1, "instanceId": 2**63},
        {"learnerId": 32, "instanceId": 1},
    ),
}


def test_invalid_requests_are_refused_and_do_no_harm():
    with Cluster(learners=1) as cluster:
        cluster.start()
        leader = cluster.leader()
        for body in WRONG_COMMANDS:
            for query in ("", "?wait=decided", "?stale=true"):
                status, reply, _ = leader.post("/propose" + query, body)
                assert status == 400 and reply["error"], (body, status, reply)

        for query in ("?wait=", "?wait=yes", "?stale=1", "?wait=decided&stale=perhaps"):
            status, reply, _ = leader.post("/propose" + query, cluster.command(**SET))
            assert status == 400 and reply["error"], (query, status, reply)

        for path, bodies in WRONG_MESSAGES.items():
            for body in bodies:
                status, reply, _ = leader.post(path, body)
                assert status == 400 and reply["error"], (path, body, status, reply)

        for method, path, expected in (
            ("GET", "/propose", 405),
            ("DELETE", "/status", 405),
            ("PUT", "/propose", 405),
            ("POST", "/health", 405),
            ("GET", "/", 404),
            ("POST", "/nothing", 404),
            ("GET", "/status/x", 404),
            ("GET", "/%00", 404),
        ):
            status, reply, headers = request(leader.address, method, path)
            assert status == expected and reply["error"], (method, path, status, reply)
            assert expected != 405 or headers["Allow"], headers

        large = cluster.command(**SET | {"data": "x" * (300 * 1024)})
        status, reply, _ = leader.post("/propose", large)
        assert status == 413 and reply["error"], (status, reply)
        cluster.write("x", "well")


def test_a_body_beyond_a_megabyte_is_refused_before_it_is_read():
    with Cluster(proposers=1) as cluster:
        cluster.start()
        member = cluster.leader()
        with socket.create_connection(("127.0.0.1", member.port)) as connection:
            connection.sendall(b"POST /propose HTTP/1.1\r\nHost: x\r\nContent-Length: 1048577\r\n\r\n")
            assert connection.recv(100).startswith(b"HTTP/1.1 413"), "no 413"
        assert member.is_healthy()


def test_faulty_messages_leave_a_cluster_that_works():
    with Cluster(learners=1) as cluster:
        cluster.start()
        cluster.write("x", 1)
        for member in cluster.proposers:
            for ballot in (
                {"proposerId": 3, "proposalNumber": 1000},
                {"proposerId": 31, "proposalNumber": 2000},
                {"proposerId": 1, "proposalNumber": 2**53},
            ):
                assert member.post("/leader-heartbeat", ballot | {"instanceId": 2**53})[0] == 200
            for instance in (0, 1, 2**53):
                assert member.post("/fetch", {"learnerId": 31, "instanceId": instance})[0] == 200

        cluster.write("x", 2)
        assert cluster.read("x")["value"] == 2


def test_slow_and_half_open_connections_do_no_harm():
    with Cluster(proposers=1, learners=1) as cluster:
        cluster.start()
        member = cluster.leader()
        pieces = [
            b"",
            b"P",
            b"POST /propose HTTP/1.1\r\n",
            b"POST /propose HTTP/1.1\r\nHost: x\r\nContent-Length: 99\r\n\r\n{",
            b"\x16\x03\x01",
            b"GET /status HTTP/1.1\r\nHost: x\r\n\r\n" * 50,
        ]
        connections = []

        for i in range(60):
            connection = socket.create_connection(("127.0.0.1", member.port))
            connection.sendall(pieces[i % len(pieces)])
            connections.append(connection)

        for i in range(10):
            cluster.write("x", i)
        for connection in connections:
            connection.close()
        cluster.write("x", "well")


if __name__ == "__main__":
    main(sys.modules[__name__])
