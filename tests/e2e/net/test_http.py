#!/usr/bin/python3
"""Tests common/net/http/http_server.h through tests/tools/http_echo, which echoes each request."""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time

from ordem import LIMIT, Skip, paused, program, wait_until
from tap import main


class Server:
    """An http_echo process, and connections to it."""

    def __enter__(self):
        self.process = subprocess.Popen(
            [program("tests/tools/http_echo")],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=os.environ | {"LOG_FORMAT": "json"},
            text=True,
        )
        self.port = int(self.process.stdout.readline())
        return self

    def __exit__(self, *_):
        self.leave()
        try:
            self.status = self.process.wait(timeout=LIMIT)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.status = self.process.wait()
        self.log = self.process.stdout.read() + self.process.stderr.read()
        self.process.stdout.close()
        self.process.stderr.close()
        assert self.status == 0, f"exit status {self.status}: {self.log[-2000:]}"

    def leave(self):
        """Closes the program's input, which makes it shut down."""
        if not self.process.stdin.closed:
            self.process.stdin.close()

    def connect(self):
        connection = socket.create_connection(("127.0.0.1", self.port), timeout=LIMIT)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def exchange(self, *pieces, pause=0.0):
        """Sends bytes on a new connection. Returns all that the server sends until it closes."""
        with self.connect() as connection:
            for piece in pieces:
                connection.sendall(piece)
                time.sleep(pause)
            return read_all(connection)

    def ask(self, method, target, body=None, headers=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=LIMIT)
        try:
            connection.request(method, target, body, headers or {})
            reply = connection.getresponse()
            return reply.status, reply.headers, reply.read()
        finally:
            connection.close()


def read_all(connection):
    parts = []
    while True:
        try:
            part = connection.recv(65536)
        except ConnectionResetError:
            break
        if not part:
            break
        parts.append(part)
    return b"".join(parts)


def get(target, *headers, method="GET"):
    lines = [f"{method} {target} HTTP/1.1", "Host: x", *headers, "", ""]
    return "\r\n".join(lines).encode()


LAST = get("/last", "Connection: close")


def statuses(reply):
    return [status.decode() for status in re.findall(rb"HTTP/1\.1 (\d+) ", reply)]


# Tier: edit
def test_the_answer_echoes_the_request():
    with Server() as server:
        status, headers, body = server.ask("POST", "/a%20b/%C3%A7?x=1&y", b"12345")
        assert status == 200 and headers["Content-Type"] == "application/json", (status, headers)
        assert json.loads(body) == {"method": "POST", "path": "/a b/ç", "query": "x=1&y", "body": 5}, body
        assert "Date" in headers and headers["Content-Length"] == str(len(body)), headers
        status, _, body = server.ask("GET", "http://else.where:80/there?q")
        assert json.loads(body)["path"] == "/there" and json.loads(body)["query"] == "q", body


def test_empty_headers_are_counted_and_the_date_is_in_english():
    with Server() as server:
        reply = server.exchange(
            b"GET / HTTP/1.1\r\nX:\r\nY: \r\nhOST:\r\n\r\n" + b"GET / HTTP/1.1\r\nX: Host:x\r\n\r\n"
        )
        assert statuses(reply) == ["200", "400"], reply

        endless = server.exchange(
            b"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + b":\r\n" * 17000 + b"\r\n"
        )

        # Newer versions of llhttp refuse an empty name.
        assert statuses(endless) in (["431"], ["400"]), endless
        date = rb"\r\nDate: (Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d\d [A-Z][a-z]{2} \d{4} [\d:]{8} GMT\r\n"
        assert re.search(date, reply), reply


def test_a_connection_persists_and_the_answer_to_head_has_no_body():
    with Server() as server, server.connect() as connection:
        connection.sendall(get("/one", method="HEAD") + get("/two"))
        connection.sendall(LAST)
        reply = read_all(connection)
        assert statuses(reply) == ["200"] * 3, reply
        head = reply.split(b"\r\n\r\n")[0]
        assert b"Content-Length: " in head and b"Connection" not in head, head
        assert b'"path":"/one"' not in reply and b'"path":"/two"' in reply, reply
        assert reply.count(b"Connection: close") == 1, reply


def test_pipelined_answers_leave_in_the_order_of_the_requests():
    with Server() as server:
        count = 1500  # more requests than the server queues at once
        reply = server.exchange(get("/later") + b"".join(get(f"/{i}") for i in range(count)) + LAST)
        assert statuses(reply) == ["200"] * (count + 2), len(statuses(reply))
        places = [reply.index(b"later\n")] + [reply.index(b'"path":"/%d"' % i) for i in range(count)]
        assert places == sorted(places), "the answers are out of order"


def test_a_client_that_does_not_read_cannot_fill_the_memory():
    with Server() as server, server.connect() as connection:
        asked = 60  # answers of 8 MiB each: more than the server buffers
        connection.sendall(get("/big") * asked + LAST)
        status, _, _ = server.ask("GET", "/small")
        assert status == 200, "other clients must still be served"

        counts = {b"200": 0, b"503": 0}
        while part := connection.recv(1 << 20):
            for code in re.findall(rb"HTTP/1\.1 (\d+) ", part):
                counts[code] += 1
        assert counts[b"503"] > 0 and 20 <= counts[b"200"] < asked, counts

        status, _, body = server.ask("GET", "/big")
        assert status == 200 and len(body) == 8 * 2**20, "the buffers must be free again"


def test_a_request_may_come_byte_by_byte():
    with Server() as server:
        request = b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nConnection: close\r\n\r\nabc"

        def whole():
            """The server refuses a request that is incomplete after 10 s, so a stall needs a retry."""
            begun, reply = time.monotonic(), b""
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                reply = server.exchange(*(request[i : i + 1] for i in range(len(request))), pause=0.001)
            assert reply.endswith(b"\r\n\r\nabc") or time.monotonic() - begun > 9, reply
            return reply.endswith(b"abc")

        wait_until(whole, "a request that came in time")


def test_a_body_may_come_in_chunks_after_100_continue():
    with Server() as server, server.connect() as connection:
        connection.sendall(
            b"POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n"
            b"Connection: close\r\n\r\n"
        )
        assert connection.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n", "100 Continue is missing"
        connection.sendall(b"3\r\nabc\r\n10;x=y\r\n0123456789abcdef\r\n0\r\n\r\n")
        assert read_all(connection).endswith(b"\r\n\r\nabc0123456789abcdef"), "wrong body"


def test_a_large_answer_comes_whole_to_a_slow_reader():
    with Server() as server, server.connect() as connection:
        connection.sendall(get("/big") + LAST)
        time.sleep(0.3)
        reply = read_all(connection)
        head, _, rest = reply.partition(b"\r\n\r\n")
        assert b"Content-Length: 8388608" in head, head
        assert rest[:8388608] == (b"abcdefghijklmnopqrstuvwxyz" * 322640)[:8388608], "wrong body"
        assert b'"path":"/last"' in rest[8388608:], rest[8388608:]


GET, POST = b"GET / HTTP/1.1\r\nHost: x\r\n", b"POST /echo HTTP/1.1\r\nHost: x\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
TOO_LONG = 1024 * 1024 + 1

INVALID_REQUESTS = [
    (400, b"this is not HTTP\r\n\r\n"),
    (400, b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"),  # a TLS handshake
    (400, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
    (400, b"GET / HTTP/1.1\r\n\r\n"),  # no Host
    (400, GET + b"bad header\r\n\r\n"),
    (400, POST + b"Content-Length: 5\r\nContent-Length: 6\r\n\r\nabcdef"),
    (400, POST + b"Content-Length: 5\r\n" + CHUNKED + b"0\r\n\r\n"),
    (400, POST + b"Content-Length: 99999999999999999999999\r\n\r\n"),
    (400, POST + CHUNKED + b"zz\r\n"),
    (413, POST + b"Content-Length: %d\r\n\r\n" % TOO_LONG + b"x" * TOO_LONG),
    (413, POST + CHUNKED + (b"10000\r\n" + b"y" * 65536 + b"\r\n") * 17),
    (414, b"GET /" + b"a" * 5000 + b" HTTP/1.1\r\nHost: x\r\n\r\n"),
    (431, GET + b"X: " + b"a" * 17000 + b"\r\n\r\n"),
]


def test_an_invalid_request_gets_the_right_status():
    for status, request in INVALID_REQUESTS:
        with Server() as server:
            with server.connect() as connection:
                with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                    connection.sendall(request)
                reply = read_all(connection)

            assert reply.startswith(b"HTTP/1.1 %d" % status), (status, request[:60], reply[:200])
            assert b"Connection: close" in reply, reply
            assert "error" in json.loads(reply.partition(b"\r\n\r\n")[2]), reply
            assert server.ask("GET", "/")[0] == 200, "other clients must still be served"


def test_neither_a_path_nor_a_header_can_smuggle_a_header():
    with Server() as server:
        status, headers, _ = server.ask("GET", "/a%0d%0aX-Evil:%201")
        assert status == 200 and "X-Evil" not in headers and "X-Path" not in headers, headers
        assert server.ask("GET", "/%ff")[0] == 400, "an invalid percent-escape must be refused"
        assert server.ask("GET", "/%4")[0] == 400, "an invalid percent-escape must be refused"


def test_bytes_after_connection_close_are_ignored():
    with Server() as server:
        reply = server.exchange(LAST + get("/after") + b"garbage")
        assert statuses(reply) == ["200"] and b"/after" not in reply, reply


def test_an_upgrade_header_is_ignored():
    with Server() as server:
        reply = server.exchange(get("/here", "Connection: Upgrade", "Upgrade: h2c") + LAST)
        assert statuses(reply) == ["200", "200"] and b'"path":"/here"' in reply, reply


def test_a_client_of_http_1_0_is_answered_and_disconnected():
    with Server() as server:
        reply = server.exchange(b"GET /old HTTP/1.0\r\n\r\n")
        assert statuses(reply) == ["200"] and b"Connection: close" in reply, reply


def test_a_client_that_shuts_down_its_sending_side_is_answered():
    with Server() as server:
        with server.connect() as connection:
            connection.sendall(get("/later") + get("/here") + b"GET /cut")
            connection.shutdown(socket.SHUT_WR)
            assert statuses(read_all(connection)) == ["200", "200"]


def test_a_client_that_leaves_does_not_affect_others():
    with Server() as server:
        for _ in range(200):
            with server.connect() as connection:
                connection.sendall(
                    get("/later") + get("/never") + b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Le"
                )
        assert server.ask("GET", "/later")[2] == b"later\n", "other clients must still be served"


def test_a_thousand_connections_are_served_at_once():
    with Server() as server:

        def served():
            """The server closes connections that are silent for 10 s, so all are opened again after the
            machine stalls."""
            begun, answers = time.monotonic(), []
            connections = [server.connect() for _ in range(1000)]
            try:
                for connection in connections:
                    connection.sendall(get("/later"))
                answers = [connection.recv(4096) for connection in connections]
            except OSError:
                pass
            finally:
                for connection in connections:
                    connection.close()
            good = answers != [] and all(b"later\n" in answer for answer in answers)
            assert good or time.monotonic() - begun > 6, "an answer is missing"
            return good

        wait_until(served, "a thousand connections that are used in time")


def test_a_closing_server_answers_open_requests_and_closes_idle_connections():
    with Server() as server:
        idle, busy, hung = (server.connect() for _ in range(3))
        # Once the first request is answered, the server has read the second one, too.
        busy.sendall(get("/first") + get("/later"))
        hung.sendall(get("/first") + get("/never"))
        busy_start, hung_start = busy.recv(4096), hung.recv(4096)
        assert b'"path":"/first"' in busy_start and b'"path":"/first"' in hung_start, (busy_start, hung_start)

        server.leave()
        with idle, busy, hung:
            assert read_all(idle) == b""
            assert b"later\n" in busy_start + read_all(busy)
            assert read_all(hung) == b""


def test_an_answer_that_is_due_at_the_end_of_the_grace_period_is_sent():
    with Server() as server, server.connect() as idle, server.connect() as connection:
        connection.sendall(get("/first") + get("/late"))
        received = connection.recv(4096)
        assert b'"path":"/first"' in received, received

        server.leave()
        assert read_all(idle) == b"", "an idle connection must be closed"
        server.process.send_signal(signal.SIGSTOP)  # until the grace period of 3 s is over, too
        time.sleep(3.5)
        server.process.send_signal(signal.SIGCONT)
        assert b"later\n" in received + read_all(connection)


def test_a_server_that_was_paused_answers_the_requests_that_came_meanwhile():
    with Server() as server, server.connect() as silent, server.connect() as begun:
        begun.sendall(LAST[:10])
        assert server.ask("GET", "/")[0] == 200  # the server has now accepted both connections

        with paused(server.process):
            silent.sendall(LAST)
            begun.sendall(LAST[10:])
            time.sleep(11)  # longer than the time-out for a request
        assert statuses(read_all(silent)) == ["200"]
        assert statuses(read_all(begun)) == ["200"]


def test_a_client_that_leaves_during_a_large_answer_does_not_end_the_server():
    with Server() as server:
        with paused(server.process), server.connect() as connection:
            connection.sendall(get("/big"))
        assert server.ask("GET", "/later")[2] == b"later\n"


def test_curl_can_post_a_large_body():
    if shutil.which("curl") is None:
        raise Skip("there is no curl")
    with Server() as server:
        url = f"http://127.0.0.1:{server.port}"
        run = subprocess.run(
            ["curl", "-sS", "--max-time", str(LIMIT), "--data-binary", "@-", f"{url}/echo", f"{url}/x"],
            input=b"z" * 1000000,
            capture_output=True,
            check=True,
        )
        assert run.stdout[:1000000] == b"z" * 1000000, "wrong body"


if __name__ == "__main__":
    main(sys.modules[__name__])
