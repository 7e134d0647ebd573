#!/usr/bin/python3
"""Tests the gRPC server with valid calls, invalid calls and garbage, and the client's prompt through
restarts."""

import contextlib
import fcntl
import json
import os
import pty
import random
import resource
import signal
import socket
import struct
import subprocess
import sys
import termios
import threading
import time

from grpc_peers import (
    ACK,
    CONTINUATION,
    DATA,
    END_HEADERS,
    END_STREAM,
    GET,
    GOAWAY,
    HEADERS,
    INITIAL_WINDOW_SIZE,
    MAX_CONCURRENT_STREAMS,
    PING,
    PREFACE,
    RST_STREAM,
    SETTINGS,
    WINDOW_UPDATE,
    Http2,
    KvServer,
    client,
    frame,
    header,
    load,
    message,
    parse_reply,
    request_headers,
    setting,
)
from ordem import BUILD, LIMIT, Skip, paused, process_state, program, wait_until
from ports import reserved_port
from pseudo_terminal import PseudoTerminal
from tap import main

SNAPSHOT = 1000000  # bytes of the value that makes replies large

NOWHERE = "-nosuch.invalid"  # the resolver rejects this name without asking a server


# ---- calls ----


# Tier: edit
def test_the_server_answers_set_get_and_print():
    with KvServer() as server:
        expected = {"status": "ok", "message": "applied", "node": "node1", "seq": 1}
        assert server.call("Set", b'{"key":"x","value":{"b":[1,2.50],"a":null}}') == expected
        assert server.call("Get")["local_value"] == '{"a":null,"b":[1,2.50]}'
        assert server.call("Get", b'{"key":"y"}')["local_value"] == "null"
        assert server.call("Set", '{"key":"ação","value":null,"other":[{}]}'.encode())["status"] == "ok"

        printed = server.call("Print", b"{}")
        assert json.loads(printed["snapshot"]) == {"ação": None, "x": {"a": None, "b": [1, 2.5]}}
        assert list(printed) == ["status", "message", "node", "seq", "snapshot"]
        assert server.stop() == 0


def test_an_invalid_request_is_refused_with_the_reason():
    wrong = {
        b"": "empty",
        b"{": "not JSON",
        b"[]": "not a JSON object",
        b"\xff": "UTF-8",
        b"{} x": "JSON",
        b"[" * 100000: "not",
        b"{}": "key is missing",
        b'{"key":7,"value":1}': "key is of type number",
        b'{"key":"","value":1}': "key is 0 bytes",
        b'{"key":"a\\nb","value":1}': "control character",
        b'{"key":"x"}': "value is missing",
        b'{"key":"x","value":1,"wait":"yes"}': "wait is of type string",
        b'{"key":"x","value":1,"message_uuid":"7"}': "message_uuid",
        b'{"key":"x","value":' + b"[" * 901 + b"]" * 901 + b"}": "901 levels",
    }

    with KvServer() as server:
        for request, reason in wrong.items():
            answer = server.nghttp("Set", message(request))
            assert answer["grpc-status"] == "3" and reason in answer["grpc-message"], (request[:80], answer)
        answer = server.nghttp("Set", message('{"key":"x","value":1,"message_uuid":"100% é"}'.encode()))
        assert "100%25 %C3%A9" in answer["grpc-message"], answer
        deep = b'{"key":"deep","value":' + b"[" * 900 + b"]" * 900 + b"}"
        assert server.call("Set", deep)["seq"] == 1, "an invalid call was executed"
        assert server.stop() == 0


def test_a_malformed_call_gets_the_status_that_grpc_prescribes():
    with KvServer() as server:
        one = message(GET)
        for headers, status in [
            (["content-type: text/plain"], "415"),
            (["content-type: application/grpc-web"], "415"),
            (["content-type:"], "415"),
            ([":method: PUT"], "405"),
        ]:
            answer = server.nghttp("Get", one, headers)
            assert answer[":status"] == status and "grpc-status" not in answer, (headers, answer)
        for kind in [
            "application/grpc",
            "application/grpc+json",
            "application/grpc+proto",
            "Application/gRPC;x=y",
        ]:
            assert server.nghttp("Get", one, [f"content-type: {kind}"])["grpc-status"] == "0"

        for headers, body, status, reason in [
            (["te:"], one, "13", "te: trailers"),
            (["grpc-timeout: soon"], one, "13", "grpc-timeout"),
            (["grpc-timeout: 123456789S"], one, "13", "grpc-timeout"),
            (["x: " + "y" * 20000], one, "8", "headers"),
            ([], one + one, "12", "more than one"),
            ([], message(GET, 1), "12", "compressed"),
            ([], message(GET, 7), "13", "flag 7"),
            ([], b"", "12", "got none"),
            ([], one[:3], "13", "truncated"),
            ([], one[:-1], "13", "truncated"),
            ([], one + b"\0", "12", "more than one"),
            ([], b"\0\xff\xff\xff\xff" + b"x" * 100, "8", "4294967295 bytes"),
        ]:
            answer = server.nghttp("Get", body, headers)
            assert answer[":status"] == "200" and answer["content-type"] == "application/grpc", answer
            assert answer["grpc-status"] == status, (headers, body[:20], answer)
            assert reason in answer["grpc-message"], (headers, body[:20], answer)
        assert server.nghttp("Get", message(GET, 1))["grpc-accept-encoding"] == "identity"
        for path in ["/kv.KvService/Nope", "/", "/kv.KvService/GetX", "/" + "x" * 5000]:
            assert server.nghttp("", one, path=path)["grpc-status"] == "12", path
        assert server.stop() == 0


def test_a_request_of_one_mib_is_accepted_and_a_longer_one_is_not_buffered():
    with KvServer() as server:
        value = b"v" * (1024 * 1024 - 5000)
        assert server.call("Set", b'{"key":"x","value":"' + value + b'"}')["status"] == "ok"
        assert json.loads(server.call("Get")["local_value"]) == value.decode()

        answer = server.nghttp("Set", message(b'{"key":"x","value":"' + b"v" * (1 << 20) + b'"}'))
        assert answer["grpc-status"] == "8"
        # In JSON each of these characters takes six bytes, so the message between replicas would be too long.
        escaped = '{"key":"x","value":"' + "\x7f" * 300000 + '"}'
        assert server.nghttp("Set", message(escaped.encode()))["grpc-status"] == "8"

        before = server.memory()
        with Http2(server.target) as peer:
            peer.send(
                frame(HEADERS, END_HEADERS, 1, request_headers()), frame(DATA, 0, 1, b"\0\x7f\xff\xff\xff")
            )
            assert peer.read_until(HEADERS, 1, END_STREAM) is not None, "no early refusal"
            assert peer.read_until(RST_STREAM, 1) == struct.pack(">I", 0)
            for _ in range(60):  # data that the client sent before it saw the refusal
                peer.send(frame(DATA, 0, 1, b"x" * 16384))
            assert server.call()["status"] == "ok"
        assert server.memory() - before < 8 << 20
        assert server.stop() == 0


def test_one_connection_carries_three_thousand_concurrent_calls():
    with KvServer(REPLY_DELAY_MS="200") as server:
        assert load(server.target, "/kv.KvService/Get", GET.decode(), 100, 100)["OK"] == 100
        assert load(server.target, "/kv.KvService/Get", GET.decode(), 3000, 3000)["OK"] == 3000
        assert server.stop() == 0


def ends_a_stream(got):
    return got.kind in (HEADERS, DATA) and bool(got.flags & END_STREAM)


def has_trailers(frames, stream):
    return any(got.kind == HEADERS and got.stream == stream and ends_a_stream(got) for got in frames)


def reply_in(frames, stream):
    return parse_reply(b"".join(got.payload for got in frames if got.kind == DATA and got.stream == stream))


def test_an_expired_call_gets_a_status_and_no_late_reply():
    with KvServer(REPLY_DELAY_MS="400") as server:
        answer = server.nghttp("Get", message(GET), ["grpc-timeout: 50m"])
        assert answer["grpc-status"] == "4", answer
        with Http2(server.target) as peer:  # this client has no deadline of its own
            asked = request_headers(b"/kv.KvService/Get", header(b"grpc-timeout", b"50m"))
            for i in range(50):
                peer.send(
                    frame(HEADERS, END_HEADERS, 2 * i + 1, asked),
                    frame(DATA, END_STREAM, 2 * i + 1, message(GET)),
                )

            frames = []
            while sum(map(ends_a_stream, frames)) < 50:
                frames.append(peer.read())
            assert DATA not in {got.kind for got in frames}, "an expired call must get no reply message"

        with Http2(server.target) as peer:  # resets and disconnects during its calls
            peer.send(peer.request(1), frame(RST_STREAM, 0, 1, struct.pack(">I", 8)), peer.request(3))
        assert server.call()["seq"] == 1 + 50 + 2 + 1, "abandoned calls must still be executed"
        assert server.stop() == 0


# ---- flow control ----


def test_a_reply_respects_windows_of_one_byte():
    with KvServer() as server:
        with Http2(server.target, setting(INITIAL_WINDOW_SIZE, 1)) as peer:
            peer.send(peer.request(1))
            reply = b""
            for got in iter(peer.read, None):
                if got.kind == HEADERS and got.flags & END_STREAM:
                    break
                if got.kind == DATA:
                    assert len(got.payload) <= 1, got
                    reply += got.payload
                    peer.send(frame(WINDOW_UPDATE, 0, 1, struct.pack(">I", 1)))
            assert parse_reply(reply)["status"] == "ok"

        with Http2(server.target, setting(INITIAL_WINDOW_SIZE, 0)) as peer:
            peer.send(peer.request(1))
            peer.read_until(HEADERS, 1)
            peer.send(frame(PING, 0, 0, b"12345678"))
            assert peer.read_until(PING) == b"12345678", "a closed window blocked the ping"
            peer.send(frame(SETTINGS, 0, 0, setting(INITIAL_WINDOW_SIZE, 100000)))
            assert parse_reply(peer.read_reply(1))["status"] == "ok"
        assert server.stop() == 0


def test_replies_of_many_mib_pass_and_a_peer_that_reads_nothing_costs_little():
    with KvServer() as server:
        for i in range(5):
            server.call("Set", f'{{"key":"k{i}","value":"{"v" * SNAPSHOT}"}}'.encode())
        code, lines = client(server.target, "PRINT\nPRINT\n")
        assert code == 0 and [len(json.loads(line["snapshot"])) for line in lines] == [5, 5]

        counted = load(server.target, "/kv.KvService/Print", "{}", 20, 20)
        assert counted["OK"] == 20 and counted["reply_bytes"] > 20 * 5 * SNAPSHOT, counted
        before = server.memory()
        wide = setting(INITIAL_WINDOW_SIZE, 2**31 - 1)
        with Http2(server.target, wide) as silent, Http2(server.target) as closed:
            silent.send(frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 2**31 - 1 - 65535)))
            for i in range(40):  # 200 MB of replies that are never read
                silent.send(silent.request(2 * i + 1, message(b"{}"), path=b"/kv.KvService/Print"))
                closed.send(closed.request(2 * i + 1, message(b"{}"), path=b"/kv.KvService/Print"))

            closed.send(frame(PING, 0, 0, b"12345678"))
            assert closed.read_until(PING) == b"12345678", "a closed window must not block other frames"
            assert server.call()["status"] == "ok"
            assert server.memory() - before < 100 << 20, server.memory() - before
            for i in range(40):
                assert len(silent.read_reply(2 * i + 1)) > 5 * SNAPSHOT, "an unread reply was lost"
        assert server.stop() == 0


# ---- connections ----


def test_pings_are_answered_and_a_flood_of_them_ends_the_connection():
    with KvServer() as server:
        with Http2(server.target) as peer:
            peer.send(frame(PING, 0, 0, b"12345678"))
            assert peer.read_until(PING, 0, ACK) == b"12345678"

        for flood in [
            frame(PING, 0, 0, b"12345678"),
            frame(SETTINGS, 0, 0, setting(MAX_CONCURRENT_STREAMS, 100)),
        ]:
            with Http2(server.target) as peer:
                try:
                    for _ in range(3000):  # without reading the answers
                        peer.send(flood * 1000)
                except (BrokenPipeError, ConnectionResetError):
                    pass
                else:
                    raise AssertionError("the server took three million frames")
        assert server.call()["status"] == "ok"
        assert server.stop() == 0


def warnings_allowed(began):
    """Returns how many warnings of one kind a server may log since `began`: five every ten seconds."""
    return 5 * (1 + (time.monotonic() - began) // 10)


def test_garbage_ends_only_its_own_connection():
    noise = random.Random(1)
    garbage = [
        b"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\0" * 500,
        PREFACE[:23] + b"x",
        PREFACE + b"\xff" * 100,
        PREFACE + frame(DATA, 0, 1, b"x"),
        PREFACE + frame(SETTINGS, 0, 0, b"12345"),
        PREFACE + frame(SETTINGS) + frame(HEADERS, END_HEADERS, 1, b"\xff" * 50),
        PREFACE + frame(SETTINGS) + frame(DATA, 0, 1, b"data before headers"),
        PREFACE + frame(SETTINGS) + frame(HEADERS, END_HEADERS, 2, request_headers()),
        PREFACE + frame(SETTINGS) + frame(WINDOW_UPDATE, 0, 0, b"\0\0\0\0"),
        PREFACE + frame(SETTINGS) + frame(CONTINUATION, END_HEADERS, 1, b""),
        PREFACE + frame(SETTINGS) + b"\xff\xff\xff" + b"\0" * 6,
    ]
    garbage += [noise.randbytes(200) for _ in range(20)]
    garbage += [PREFACE + frame(SETTINGS) + noise.randbytes(200) for _ in range(50)]
    began = time.monotonic()

    with KvServer() as server:
        with Http2(server.target) as other:
            for bytes_sent in garbage:
                with Http2(server.target, greet=False) as peer:
                    peer.send(bytes_sent)
                    peer.socket.shutdown(socket.SHUT_WR)
                    peer.read_to_end()
            other.send(other.request(1))
            assert parse_reply(other.read_reply(1))["status"] == "ok"

        warnings = wait_until(lambda: server.events("discard"), "a warning")
        assert all(w["level"] == "warning" for w in warnings), warnings
        assert len(warnings) <= warnings_allowed(began), warnings
        assert warnings[0]["from"].startswith("127.0.0.1:") and warnings[0]["message"], warnings
        assert server.stop() == 0


def test_floods_of_streams_resets_and_headers_are_survived():
    with KvServer(REPLY_DELAY_MS="100") as server:
        with Http2(server.target) as peer:  # more calls at once than are allowed
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                for i in range(1100):
                    peer.send(frame(HEADERS, END_HEADERS, 2 * i + 1, request_headers()))
            peer.read_to_end()

        with Http2(server.target) as peer:  # opened and reset, over and over
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                for i in range(20000):
                    peer.send(peer.request(2 * i + 1), frame(RST_STREAM, 0, 2 * i + 1, struct.pack(">I", 8)))
            peer.read_to_end()

        for piece in [b"", header(b"x", b"y" * 16000)]:  # headers without end
            with Http2(server.target) as peer:
                with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                    peer.send(frame(HEADERS, 0, 1, request_headers()))
                    for _ in range(10000):
                        peer.send(frame(CONTINUATION, 0, 1, piece))
                peer.read_to_end()
        assert server.call()["status"] == "ok"
        assert server.stop() == 0


def test_a_thousand_idle_connections_cost_little_and_silent_ones_are_closed():
    with KvServer() as server:
        before = server.memory()
        # These connections send nothing, a cut preface or a cut frame, and then stay silent.
        silent = [Http2(server.target, greet=False) for _ in range(20)]
        for i, peer in enumerate(silent):
            if i % 2:
                peer.send((PREFACE + frame(SETTINGS))[: i + 13])

        cut = Http2(server.target)
        cut.send(cut.request(1)[:-3])
        idle = [Http2(server.target) for _ in range(1000)]
        for peer in idle:
            peer.read_until(SETTINGS)

        cost = (server.memory() - before) / 1021
        assert "sanitize" in BUILD or cost <= 64 * 1024, cost
        assert load(server.target, "/kv.KvService/Get", GET.decode(), 20000, 100)["OK"] == 20000

        for peer in silent:
            peer.read_to_end()  # a connection without a preface must be closed
        for peer in idle[::100]:
            peer.send(frame(PING, 0, 0, b"still 1!"))

        cut.send(cut.request(1)[-3:])
        assert parse_reply(cut.read_reply(1))["status"] == "ok"
        for peer in idle[::100]:
            assert peer.read_until(PING) == b"still 1!"

        for peer in idle + silent + [cut]:
            peer.socket.close()
        assert server.stop() == 0


def test_running_out_of_descriptors_is_survived():
    with KvServer(files=40) as server:
        peers = [Http2(server.target) for _ in range(100)]
        ended = [peer for peer in peers if peer.read() is None]
        assert 60 <= len(ended) < 100, len(ended)

        alive = next(peer for peer in peers if peer not in ended)
        alive.send(alive.request(1))
        assert parse_reply(alive.read_reply(1))["status"] == "ok"

        for peer in peers:
            peer.socket.close()
        wait_until(
            lambda: "local_value" in json.dumps(client(server.target, "GET x\n")[1]),
            "the server to free the closed connections",
        )
        assert server.stop() == 0


def test_connections_above_the_limit_are_closed_with_a_warning():
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if limit[1] != resource.RLIM_INFINITY and limit[1] < 4500:
        raise Skip(f"a process may have only {limit[1]} files here")
    resource.setrlimit(resource.RLIMIT_NOFILE, (4500, limit[1]))
    began = time.monotonic()

    with KvServer() as server:
        # Silent connections time out while others are still opening.
        peers = [Http2(server.target) for _ in range(4096)]
        wait_until(
            lambda: len(os.listdir(f"/proc/{server.process.pid}/fd")) > 4096,
            "the server to accept all connections",
        )

        for _ in range(10):
            with Http2(server.target, greet=False) as one_more:
                assert one_more.read() is None

        warnings = wait_until(lambda: server.events("discard"), "a warning")
        assert len(warnings) <= warnings_allowed(began) and "4096" in warnings[0]["message"], warnings
        for peer in peers:
            peer.socket.close()
        wait_until(
            lambda: len(os.listdir(f"/proc/{server.process.pid}/fd")) < 100,
            "the server to free the closed connections",
        )
        assert server.call()["status"] == "ok"
        assert server.stop() == 0
    resource.setrlimit(resource.RLIMIT_NOFILE, limit)


# ---- shutdown ----


def shuts_down_gracefully():
    """Returns false if a stall outlasted the grace period of 3 s, after which a call may be lost."""
    with KvServer(REPLY_DELAY_MS="1000") as server:
        with Http2(server.target) as peer, Http2(server.target) as idle:
            idle.send(frame(PING, 0, 0, b"12345678"))
            idle.read_until(PING)
            peer.send(peer.request(1))
            peer.send(frame(PING, 0, 0, b"12345678"))
            frames = []  # keeps every frame, because the reply may arrive between any two others
            peer.read_until(PING, frames=frames)
            begun = time.monotonic()
            server.process.send_signal(signal.SIGTERM)
            assert peer.read_until(GOAWAY, frames=frames)[:4] == b"\x7f\xff\xff\xff", "no warning"

            ping = peer.read_until(PING, frames=frames)
            # A call sent before the client saw the warning.
            peer.send(peer.request(3), frame(PING, ACK, 0, ping))
            if peer.read_until(HEADERS, 3, END_STREAM, frames) is None and time.monotonic() - begun >= 3:
                return False
            assert has_trailers(frames, 3)

            last = peer.read_until(GOAWAY, frames=frames)
            assert last[:4] == struct.pack(">I", 3), last
            frames += peer.read_to_end()
            assert has_trailers(frames, 1)
            assert reply_in(frames, 1)["status"] == "ok"

            idle.send(frame(PING, ACK, 0, idle.read_until(PING)))
            idle.read_to_end()
        assert server.process.wait(LIMIT) == 0
    return True


def test_a_stopping_server_answers_open_calls_and_sends_goaway():
    wait_until(shuts_down_gracefully, "a shutdown without a stall")
    # One client's answer comes too late, and another client does not read.
    with KvServer(REPLY_DELAY_MS="5000") as server:
        with Http2(server.target) as peer, Http2(server.target, greet=False):
            peer.send(peer.request(1))
            peer.send(frame(PING, 0, 0, b"12345678"))
            peer.read_until(PING)
            server.process.send_signal(signal.SIGTERM)
            peer.read_to_end()  # the server must close after the grace period
        assert server.process.wait(LIMIT) == 0, "a reply to a disconnected client must do no harm"


def test_a_reply_that_is_due_at_the_end_of_the_grace_period_is_sent():
    with KvServer(REPLY_DELAY_MS="2500") as server, Http2(server.target) as peer:
        frames = []  # after a stall the reply may come before the warning
        peer.send(peer.request(1), frame(PING, 0, 0, b"12345678"))
        peer.read_until(PING, frames=frames)
        server.process.send_signal(signal.SIGTERM)
        peer.read_until(GOAWAY, frames=frames)
        server.process.send_signal(signal.SIGSTOP)  # until the grace period of 3 s is over, too
        time.sleep(3.5)
        server.process.send_signal(signal.SIGCONT)
        frames += peer.read_to_end()
        assert reply_in(frames, 1)["status"] == "ok"
        assert server.process.wait(LIMIT) == 0


def test_a_busy_port_or_a_wrong_host_is_named():
    with KvServer() as server:
        for settings, words in [
            ({"RPC_PORT": str(server.port)}, [str(server.port), "in use", "another port"]),
            ({"RPC_PORT": "x"}, ["RPC_PORT", "65535"]),
            ({"BIND_HOST": NOWHERE}, ["BIND_HOST", NOWHERE]),
            ({"RPC_PORT": "0", "BIND_HOST": "192.0.2.1"}, ["BIND_HOST", "not available"]),
        ]:
            done = subprocess.run(
                [program("tests/tools/kv_single")],
                capture_output=True,
                timeout=LIMIT,
                env=os.environ | settings,
            )
            assert done.returncode == 1 and all(word in done.stderr.decode() for word in words), done.stderr


# ---- the client ----


def test_commands_from_a_pipe_are_answered_one_after_the_other():
    with KvServer(REPLY_DELAY_MS="20") as server:
        code, lines = client(
            server.target, 'SET x some text\nget x\n\n  GET nothing  \nPRINT\nSET y "q" é\nGET y'
        )
        assert code == 0 and [line["seq"] for line in lines] == [1, 2, 3, 4, 5, 6]
        found = [line.get("local_value") for line in lines]
        assert found == [None, '"some text"', "null", None, None, '"\\"q\\" é"']

        code, lines = client(server.target, "SET x\nfoo\n" + "x" * (1 << 20) + "x\nGET x\n")
        assert code == 1 and [line["status"] for line in lines] == ["error"] * 3 + ["ok"]
        assert lines[0]["node"] is None and "SET <key> <value>" in lines[0]["message"]
        assert "long" in lines[2]["message"]

        code, lines = client(server.target, "SET a 1\nEXIT\nSET b 2\n", TARGET="127.0.0.1:1")
        assert code == 0 and len(lines) == 1
        assert client(server.target, "") == (0, [])

        path = os.path.join(server.folder, "commands")
        with open(path, "w", encoding="utf-8") as file:
            file.write("".join(f"SET k{i} {i}\n" for i in range(100)) + "PRINT")
        with open(path, "rb") as file:
            done = subprocess.run(
                [program("tests/tools/kv_single"), "client"],
                stdin=file,
                capture_output=True,
                timeout=LIMIT,
                env=os.environ | {"TARGET": f"localhost:{server.port}"},
            )
        assert done.returncode == 0
        assert len(json.loads(json.loads(done.stdout.split(b"\n")[100])["snapshot"])) == 103
        assert server.stop() == 0


def test_the_client_reads_a_script_no_faster_than_it_executes_it():
    with (
        KvServer(REPLY_DELAY_MS="60000") as server,
        subprocess.Popen(
            [program("tests/tools/kv_single"), "client", "--target", server.target],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
        ) as script,
    ):
        os.set_blocking(script.stdin.fileno(), False)
        taken = 0

        def fill_the_pipe():
            """Returns true if it was full already."""
            nonlocal taken
            before = taken
            with contextlib.suppress(BlockingIOError):
                while taken < 1 << 20:
                    taken += os.write(script.stdin.fileno(), b"GET x\n" * 100)
            return taken == before

        def has_stopped_reading():
            """A client that wanted more input would not sleep beside a full pipe."""
            fill_the_pipe()
            return has_connection(server) and process_state(script.pid) == "S" and fill_the_pipe()

        try:
            wait_until(has_stopped_reading, "the client to wait for its first answer")
        finally:
            script.kill()
        assert taken < 1 << 20


def test_invalid_arguments_are_refused():
    for arguments, words in [
        ([], "--target"),
        (["--target", "nowhere"], "host:port"),
        (["--target", "x:99999"], "host:port"),
        (["--target", "::1:50051"], "brackets"),
        (["--target", "x:1", "--timeout", "0"], "--timeout"),
        (["--target", "x:1", "--timeout", "nan"], "--timeout"),
        (["--nonsense"], "usage"),
        (["--target"], "usage"),
        (["--target", "x:1"], "no commands"),
    ]:
        done = subprocess.run(
            [program("tests/tools/kv_single"), "client", *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=LIMIT,
        )
        assert done.returncode == 2 and words in done.stderr.decode(), (arguments, done)
        assert done.stdout == b"", (arguments, done)


def test_a_time_out_says_whether_the_command_may_have_been_executed():
    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        deaf.listen()
        for target in [f"127.0.0.1:{deaf.getsockname()[1]}", "127.0.0.1:1", NOWHERE + ":50051"]:
            code, lines = client(target, "SET x 1\n", "--timeout", "0.3")
            assert code == 1 and lines[0]["status"] == "error" and lines[0]["node"] is None
            assert f"no answer from {target} within 0.3 s: it was not done" in lines[0]["message"], lines

    with KvServer(REPLY_DELAY_MS="1000") as server:
        answers = []

        def was_sent():
            """Returns false if the client stalled for the whole time-out, and so never sent the command."""
            code, lines = client(server.target, "SET x 1\n", "--timeout", "0.3")
            assert code == 1
            assert lines[0]["message"].startswith(f"no answer from {server.target} within 0.3 s: it ")
            answers.append(lines[0]["message"].split(" s: it ")[1])
            assert answers[-1].startswith(("may or may not have been done", "was not done")), lines
            return answers[-1].startswith("may")

        wait_until(was_sent, lambda: f"a command that was sent: {answers}")
        assert server.call()["seq"] <= 2, "a command reported as not done was executed"


def test_the_client_outlives_its_server():
    with reserved_port() as port:
        outlive_servers(port)


def outlive_servers(port):
    server = KvServer(port=port)
    process = subprocess.Popen(
        [program("tests/tools/kv_single"), "client", "--target", server.target, "--timeout", "60"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )

    def ask(line):
        process.stdin.write(line + b"\n")
        process.stdin.flush()

    def answer():
        return json.loads(process.stdout.readline())

    with server:
        ask(b"SET x 1")
        assert answer()["seq"] == 1

    ask(b"SET x 2")  # while there is no server
    with KvServer(port=port) as server:
        assert answer()["seq"] == 1
        ask(b"GET x")
        assert answer()["local_value"] == '"2"'
        server.process.send_signal(signal.SIGTERM)
        assert server.process.wait(LIMIT) == 0, "an idle client must not delay the server's exit"

    with KvServer(port=port, REPLY_DELAY_MS="60000") as server:
        ask(b"SET x 3")
        wait_until(lambda: has_connection(server), "the command is under way")
        time.sleep(0.2)

    with KvServer(port=port):
        assert answer()["seq"] == 1, "the client must send it again to the new server"
        process.stdin.close()
        assert process.wait(LIMIT) == 0


def has_connection(server):
    """Returns true if the server has an established connection."""
    for table in "tcp", "tcp6":
        with open(f"/proc/{server.process.pid}/net/{table}", encoding="ascii") as file:
            if any(f":{server.port:04X} " in line and " 01 " in line for line in file):
                return True
    return False


def test_a_temporarily_refused_command_is_sent_again_with_the_same_id():
    # DEADLINE_EXCEEDED from the server, before the client's own deadline.
    with KvServer(REPLY_FAIL="4") as server:
        assert client(server.target, "SET x 1\n")[0] == 0
    with KvServer(REPLY_FAIL="14") as server:  # UNAVAILABLE
        code, lines = client(server.target, "SET x 1\nSET x 2\nGET x\n")
        assert code == 0 and [line["seq"] for line in lines] == [1, 2, 3], lines
        counted = load(server.target, "/kv.KvService/Set", '{"key":"x","value":3}', 10, 1)
        assert counted["UNAVAILABLE"] == 10, "each call of kv_load has a new id, so each fails"


def through_restarts(end):
    """Makes calls while `end(server)` and a new start replace the server several times. Returns the counts of
    the calls' outcomes."""
    with reserved_port() as port:
        return through_restarts_at(port, end)


def through_restarts_at(port, end):
    server = KvServer(port=port, REPLY_DELAY_MS="20")
    result = []
    worker = threading.Thread(
        target=lambda: result.append(load(server.target, "/kv.KvService/Get", GET.decode(), 5000, 20))
    )
    worker.start()

    for _ in range(3):
        with server:
            wait_until(lambda: has_connection(server) or result, "a connection of kv_load")
            time.sleep(0.3)
            end(server)
        server = KvServer(port=port, REPLY_DELAY_MS="20")

    with server:
        worker.join(2 * LIMIT)
        assert result, "kv_load hangs"
        assert server.stop() == 0
    return result[0]


def test_calls_that_a_killed_server_did_not_get_go_to_the_next_server():
    counted = through_restarts(lambda server: server.process.kill())
    # The count of UNAVAILABLE may be 0: perhaps no call was in progress when a server died.
    assert counted["OK"] >= 4940 and counted["OK"] + counted.get("UNAVAILABLE", 0) == 5000, counted
    assert counted["unsent"] == 0, counted


def test_a_clean_restart_fails_only_the_calls_that_cross_the_goaway():
    def stop(server):
        assert server.stop() == 0

    counted = through_restarts(stop)
    assert counted["OK"] >= 4940 and counted["OK"] + counted.get("UNAVAILABLE", 0) == 5000, counted


def unread_bytes(pipe):
    """Returns the number of unread bytes in a pipe."""
    return int.from_bytes(fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)), sys.byteorder)


def test_a_signal_ends_a_waiting_client():
    with KvServer(REPLY_DELAY_MS="60000") as server, socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        deaf.listen()
        for target in [
            server.target,
            f"127.0.0.1:{deaf.getsockname()[1]}",
            "127.0.0.1:1",
            NOWHERE + ":50051",
        ]:
            process = subprocess.Popen(
                [program("tests/tools/kv_single"), "client", "--target", target],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
            )
            process.stdin.write(b"SET x 1\n" * 10)
            process.stdin.flush()
            wait_until(lambda pipe=process.stdin: unread_bytes(pipe) == 0, "the client to read the commands")

            time.sleep(0.3)  # usually enough for the client to reach the place where it waits
            process.send_signal(signal.SIGINT)
            assert process.communicate(timeout=LIMIT) == (b"", b"") and process.returncode == 1
        server.process.kill()


def test_a_server_that_was_paused_answers_a_client_that_greeted_meanwhile():
    with KvServer() as server, Http2(server.target, greet=False) as peer:
        assert server.call()["status"] == "ok"  # the server has now accepted the silent connection

        with paused(server.process):
            peer.send(PREFACE, frame(SETTINGS), peer.request(1))
            time.sleep(11)  # longer than the time-out for the preface
        assert parse_reply(peer.read_reply(1))["status"] == "ok"


def test_the_client_has_a_prompt_on_a_terminal():
    with KvServer() as server:
        options = ["--target", server.target, "--timeout", str(LIMIT)]
        command = [program("tests/tools/kv_single"), "client", *options]
        with PseudoTerminal(command, os.environ | {"TERM": "dumb"}) as terminal:
            terminal.read(server.target.encode() + b"> ")
            terminal.type(b"SET x hello there\r")
            terminal.read(b"ok, seq 1: applied")
            terminal.type(b"get x\r")
            terminal.read(b'x = "hello there"')

            server.process.send_signal(signal.SIGSTOP)
            terminal.type(b"print\r")
            terminal.read(b"waiting for " + server.target.encode())
            server.process.send_signal(signal.SIGCONT)
            terminal.read(b'{"x":"hello there"}')

            terminal.type(b"nonsense\r")
            terminal.read(b"error: unknown command")
            terminal.type(b"\x03")
            assert terminal.wait() == 0
        assert server.stop() == 0


def test_the_client_prints_json_on_a_terminal_if_asked():
    with KvServer() as server:
        screen, terminal = pty.openpty()
        subprocess.run(
            [program("tests/tools/kv_single"), "client", "--target", server.target, "--json"],
            input=b"GET x",
            stdout=terminal,
            timeout=LIMIT,
            check=True,
        )
        with open(screen, "rb") as lines:
            assert json.loads(lines.readline())["local_value"] == "null"
        os.close(terminal)


if __name__ == "__main__":
    main(sys.modules[__name__])
