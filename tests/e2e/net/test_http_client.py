#!/usr/bin/python3
"""Tests common/net/http/http_client.h against our own server, and against servers that misbehave."""

import json
import socket
import subprocess
import sys
import threading
import time

from ordem import LIMIT, program, wait_until
from ports import reserved_port
from tap import main
from test_http import Server

# The statuses of calls that got no answer.
NOT_SENT, LOST, TIMED_OUT = -1, -2, -3


def ask(target, *lines, connections=0, timeout=LIMIT * 1000):
    """Runs http_ask. Returns the result of each call, in the order of completion."""
    run = subprocess.run(
        [program("tests/tools/http_ask"), str(target), str(connections), str(timeout)],
        input="".join(line + "\n" for line in lines),
        capture_output=True,
        text=True,
        timeout=2 * LIMIT,
    )
    assert run.returncode == 0, run.stderr

    results = [json.loads(line) for line in run.stdout.splitlines()]
    assert not any(result["during"] for result in results), "on_done ran before the call returned"
    return results


class Peer:
    """A minimal server. It calls `behave` with each connection and the number of earlier connections."""

    def __init__(self, behave):
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.target = f"127.0.0.1:{self.socket.getsockname()[1]}"
        self.behave = behave
        self.accepted = []  # the addresses of the clients
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, address = self.socket.accept()
            except OSError:
                return
            threading.Thread(target=self.behave, args=(connection, len(self.accepted)), daemon=True).start()
            self.accepted.append(address)

    def connections(self):
        """Counts the connections so far. It connects once more, so all earlier ones are accepted first."""
        host, port = self.target.split(":")
        with socket.create_connection((host, int(port)), timeout=LIMIT) as last:
            wait_until(lambda: last.getsockname() in self.accepted, "the last connection to be accepted")
            return self.accepted.index(last.getsockname())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()


def reply(body=b"", *headers, status="200 OK"):
    lines = [f"HTTP/1.1 {status}", f"Content-Length: {len(body)}", *headers, "", ""]
    return "\r\n".join(lines).encode() + body


def read_request(connection):
    """Reads up to the blank line. These requests have no body."""
    data = b""
    while not data.endswith(b"\r\n\r\n"):
        part = connection.recv(4096)
        if not part:
            return None
        data += part
    return data


def test_a_call_returns_the_servers_answer():
    with Server() as server:
        get, post, bad = ask(
            f"http://127.0.0.1:{server.port}",
            "GET /a%20b?c",
            "wait",
            'POST /echo {"x":1}',
            "wait",
            "GET /%ff",
        )
        assert (get["status"], json.loads(get["body"])["path"]) == (200, "/a b")
        assert (post["status"], post["body"]) == (200, '{"x":1}')
        assert bad["status"] == 400 and "encoded" in bad["body"]


def answer_all(connection, _):
    while read_request(connection):
        connection.sendall(reply(b"a"))


def test_many_calls_share_few_connections():
    with Server() as server:
        results = ask(f"127.0.0.1:{server.port}", *(["GET /later"] * 40 + ["GET /x"] * 500), connections=4)
        assert len(results) == 540 and all(result["status"] == 200 for result in results)
    with Peer(answer_all) as peer:
        assert [r["status"] for r in ask(peer.target, *["GET /"] * 50, connections=3)] == [200] * 50
        assert peer.connections() == 3, peer.accepted


def test_a_large_answer_comes_whole():
    with Server() as server:
        results = ask(f"127.0.0.1:{server.port}", *["GET /big"] * 3)
        assert [result["length"] for result in results] == [8 * 1024 * 1024] * 3


def test_a_call_to_a_closed_port_or_an_unknown_host_is_not_sent():
    with reserved_port() as port:
        results = ask(f"127.0.0.1:{port}", "GET /", "GET /", "wait", "GET /")
    assert [result["status"] for result in results] == [NOT_SENT] * 3, results
    assert "refused" in results[0]["body"], results
    # The resolver rejects this name without asking a server.
    assert ask("-no-such-host.invalid:80", "GET /")[0]["status"] == NOT_SENT


def test_a_call_to_a_silent_server_times_out():
    with Peer(lambda connection, _: time.sleep(LIMIT)) as peer:

        def was_sent():
            """Returns false if the client stalled for the whole time-out, and so sent neither request."""
            first, second = ask(peer.target, "GET /", "GET /", connections=1, timeout=2000)
            assert second["status"] == NOT_SENT, "the second request must never get the only connection"
            assert "no connection" in second["body"], second
            words = {TIMED_OUT: "no answer", NOT_SENT: "no connection"}[first["status"]]
            assert words in first["body"] and "within 2000 ms" in first["body"], first
            return first["status"] == TIMED_OUT

        wait_until(was_sent, "a call that was sent")


def test_a_call_with_a_malformed_or_cut_answer_is_lost():
    for words in (
        b"what?\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc",
        b"HTTP/1.1 200 OK\r\nContent-Le",
        b"HTTP/1.1 200 OK\r\nX: " + b"y" * 70000 + b"\r\n\r\n",
        b"\x00" * 10,
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nfffffffffffffffffff\r\n",
    ):

        def behave(connection, _, words=words):
            read_request(connection)
            connection.sendall(words)
            connection.close()

        with Peer(behave) as peer:
            assert ask(peer.target, "GET /")[0]["status"] == LOST, words[:60]


def test_a_connection_that_was_closed_while_idle_is_replaced():
    def behave(connection, _):
        if read_request(connection):
            connection.sendall(reply(b"one"))
        connection.close()

    with Peer(behave) as peer:
        results = ask(
            peer.target, "GET /", "wait", "sleep 50", "GET /", "wait", "sleep 50", "GET /", connections=1
        )
        assert [result["status"] for result in results] == [200] * 3, results
        assert peer.connections() == 3, peer.accepted


def test_a_connection_that_breaks_at_the_second_call_is_tried_once_more():
    def behave(connection, before):
        read_request(connection)
        connection.sendall(reply(b"one"))
        if before == 0:
            read_request(connection)  # and closes without an answer
        else:
            read_request(connection)
            connection.sendall(reply(b"two"))
        connection.close()

    with Peer(behave) as peer:
        results = ask(peer.target, "GET /", "wait", "GET /", connections=1)
        assert [result["body"] for result in results] == ["one", "one"], results


def test_the_location_header_is_returned():
    def behave(connection, _):
        read_request(connection)
        connection.sendall(
            reply(b"", "LOCATION: http://127.0.0.1:8001/propose?x", status="307 Temporary Redirect")
        )
        read_request(connection)
        connection.sendall(
            reply(b"", "Retry-After: Wed, 21 Oct 2026 07:28:00 GMT", status="503 Service Unavailable")
        )

    with Peer(behave) as peer:
        first, second = ask(peer.target, "GET /", "wait", "GET /")
        assert (first["status"], first["location"]) == (307, "http://127.0.0.1:8001/propose?x")
        assert (second["status"], second["location"]) == (503, "")


def test_interim_answers_are_skipped_and_chunks_are_joined():
    def behave(connection, _):
        read_request(connection)
        connection.sendall(
            b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: <x>\r\n\r\nHTTP/1.1 200 OK\r\n"
            b"Transfer-Encoding: chunked\r\nConnection: close\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
        )
        time.sleep(0.2)

    with Peer(behave) as peer:
        results = ask(peer.target, "GET /", "wait", "GET /", connections=1)
        assert [result["body"] for result in results] == ["abcde", "abcde"], results
        assert peer.connections() == 2, peer.accepted


def test_a_reply_without_a_request_closes_the_connection():
    def behave(connection, _):
        read_request(connection)
        connection.sendall(reply(b"one") + reply(b"another"))
        read_request(connection)

    with Peer(behave) as peer:
        results = ask(peer.target, "GET /", "wait", "GET /", connections=1)
        assert [result["body"] for result in results] == ["one", "one"], results
        assert peer.connections() == 2, peer.accepted


def test_an_invalid_target_is_refused():
    for target in ("", "x", "x:", "x:0", "x:65536", "::1:80", "x:8 0", "http://:80"):
        run = subprocess.run(
            [program("tests/tools/http_ask"), target], input="", capture_output=True, text=True, timeout=LIMIT
        )
        assert run.returncode == 1 and "must be host:port" in run.stderr, (target, run.stderr)


if __name__ == "__main__":
    main(sys.modules[__name__])
