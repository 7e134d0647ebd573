"""Hostile input for the chat: malformed messages, wrong values in every field of every service, and
bytes on a bare connection."""

import json
import math
import os
import random
import re
import socket

import msgpack

from ordem import BUILD, LIMIT, ROOT

UUID = "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10"

# ---- the table of services, read from the program's own (parte5-chat/wire/chat_message_table.c) ----


def read_source(name):
    with open(os.path.join(ROOT, "parte5-chat/wire", name), encoding="utf-8") as file:
        return file.read()


def services():
    """Returns {service: {field: kind}}, with all fields that a request may have."""
    header, source = read_source("chat_message_table.h"), read_source("chat_message_table.c")
    fields = {
        code: (name, kind) for code, name, kind in re.findall(r'X\((\w+), "(\w+)", FIELD_(\w+),', header)
    }
    macros = dict(re.findall(r"#define (REPLICATION\w*)\s+\((.*)\)", source))
    table = {}

    for name, sets in re.findall(r'return \(struct service\)\{"(\w+)"([^}]*)\}', source):
        allowed = ",".join(re.findall(r"\.request\w* =([^,]*)", sets))
        while (macro := re.search(r"\bREPLICATION\w*", allowed)) is not None:
            allowed = allowed.replace(macro[0], macros[macro[0]], 1)
        codes = ["TIMESTAMP", "CLOCK", "REQUEST_ID"] + re.findall(r"BIT\((\w+)\)", allowed)
        table[name] = dict(fields[field] for field in codes)
    assert "publish" in table and "seq" in table["replicate_ping"], table
    return table


# A valid value and many invalid ones for each kind of field.
GOOD = {
    "TEXT": "x",
    "NAME": "ana",
    "UUID": UUID,
    "NUMBER": 1,
    "MOMENT": 1,
    "FLAG": True,
    "STATUS": "OK",
    "TYPE": "login",
    "NAMES": [],
    "RANKS": [],
    "HISTORY": [],
    "CHANGES": [],
}
NO_TEXT = [
    7,
    -1,
    1.5,
    True,
    b"bytes",
    [],
    {},
    ["x"],
    {"x": "x"},
    msgpack.ExtType(5, b"x"),
    "\udcff\udcfe",
    "x" * 20000,
]
NO_NAME = [
    "a/b",
    "a\\b",
    "..",
    ".",
    "servers",
    "a\u0007",
    "a\u0085",
    "a\0",
    "a\nb",
    "\u001b[2J",
    " a",
    "a ",
    "",
    "\u00e9" * 33,
]
NO_NUMBER = [
    -1,
    -(2**63),
    2**63,
    2**64 - 1,
    1e300,
    math.nan,
    math.inf,
    "1",
    "",
    True,
    [],
    {},
    b"1",
    msgpack.ExtType(7, b"1234"),
]
NO_LIST = [7, "x", True, {}, b"", [7], [[]], [b"\xff"], [{}], [{"type": "login"}], [["deeper"] * 3]]
BAD = {
    "TEXT": NO_TEXT,
    "NAME": NO_TEXT + NO_NAME,
    "UUID": NO_TEXT + NO_NAME + [UUID[:-1], UUID + "0"],
    "NUMBER": NO_NUMBER + [1.5],
    "MOMENT": NO_NUMBER,
    "FLAG": [0, 1, "true", [], {}, b"", 1.0],
    "STATUS": NO_TEXT + ["perhaps", ""],
    "TYPE": NO_TEXT + ["kill", ""],
    "NAMES": NO_LIST,
    "RANKS": NO_LIST,
    "HISTORY": NO_LIST,
    "CHANGES": NO_LIST + [[{"type": "login", "seq": 1, "epoch": 2**63, "user": "x"}], [{}] * 5000],
}


def pack(service, data):
    return msgpack.packb({"service": service, "data": data}, unicode_errors="surrogateescape")


def has_no_effect(service, name, value):
    """A server ignores these values of the services that it answers to clients."""
    optional_names = {
        "user": ("channel", "subscribe", "leave", "history"),
        "channel": ("history",),
        "after": ("users", "channels"),
    }
    is_ignored = name in ("timestamp", "token") or (service, name) == ("login", "password")
    return is_ignored or (value == "" and service in optional_names.get(name, ()))


def wrong_fields():
    """Yields (service, request) for every wrong value of every field that has an effect."""
    for service, fields in services().items():
        good = {name: GOOD[kind] for name, kind in fields.items()}
        for name, kind in fields.items():
            for value in BAD[kind]:
                if not has_no_effect(service, name, value):
                    yield service, pack(service, good | {name: value})


# ---- bytes that are not messages ----


def nonsense(seed):
    """Yields bytes that both the JSON and the MessagePack decoder must refuse."""
    draw = random.Random(seed)
    good = pack("publish", {"user": "ana", "channel": "geral", "message": "x", "request_id": UUID})
    json_good = json.dumps(
        {"service": "publish", "data": {"user": "ana", "channel": "geral", "message": "x"}}
    ).encode()

    # Single values, where a map is required.
    yield from (b"", b"\xc1", b"\xc0", b"\x80", b"\x90", b"\x00", b"\xff")
    yield from (b"{", b"{}", b"[]", b" ", b"null", b"\xef\xbb\xbf{}")

    # Bytes, an extension, a string, an array and a map, each of which announces 100 MiB.
    for before in (b"", b"\x82\xa7service", b"\x82\xa7service\xa5users\xa4data"):
        for head in (b"\xc6", b"\xc9", b"\xdb", b"\xdd", b"\xdf"):
            yield before + head + (100 << 20).to_bytes(4, "big")

    # Deep nesting.
    yield from (b"\x91" * 100000, b"\x81\xa1a" * 100000)
    yield from (b"\xdd\x00\x00\x00\x01" * 50000, b"\x82\xa4data" * 50000)
    yield from (
        b"[" * 100000,
        b'{"a":' * 100000,
        b'{"data":[' * 50000,
        b'{"service":"users","data":{"a":' + b"[" * 100000,
    )

    # Valid messages that are cut, have a tail, or are not UTF-8.
    yield from (good[:length] for length in range(len(good)))
    yield from (json_good[:length] for length in range(len(json_good)))
    yield from (
        good + b"\x00",
        json_good + b"{",
        json_good.replace(b"ana", b"\xff\xfe"),
        json_good.replace(b"ana", b"\\ud800"),
    )
    yield b"\x82\xa7service\xa5users\xa4data\x80" * 2
    for _ in range(200):
        yield b"\xc1" + draw.randbytes(draw.randrange(2000))  # 0xc1 is unused in MessagePack


# ---- raw connections, which can send bytes that libzmq would not ----

GREETING = b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(20, b"\0") + bytes(32)


def ready(kind=b"DEALER"):
    """Returns the READY command of ZMTP 3 for this type of socket."""
    body = b"\x05READY\x0bSocket-Type" + len(kind).to_bytes(4, "big") + kind
    return b"\x04" + bytes([len(body)]) + body


HANDSHAKE = GREETING + ready()


def frame(body, more=False):
    """One frame of ZMTP 3."""
    if len(body) < 256:
        return bytes([more, len(body)]) + body
    return bytes([more | 2]) + len(body).to_bytes(8, "big") + body


def garbage(seed):
    """Bytes for raw connections: partial handshakes, and data after complete ones."""
    draw = random.Random(seed)

    # Handshakes that are cut, and other protocols.
    yield from (GREETING[:length] for length in (0, 1, 9, 10, 11, 12, 13, 32, 33, 63, 64))
    yield from (HANDSHAKE[: 64 + length] for length in (1, 2, 3, 8, len(ready()) - 1))
    yield from (
        b"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + draw.randbytes(32),
    )
    yield from (
        b"\x01\x00",
        b"\x01\x00\x05\x00hello",
        b"\xff" + bytes(8) + b"\x7f\x01\x05",
        b"\xff" * 64,
        bytes(64),
    )

    # Other security mechanisms and socket types, and commands with wrong lengths.
    yield from (
        GREETING.replace(b"NULL\0", name) for name in (b"PLAIN", b"CURVE", b"XXXXX", b"\xff\xff\xff\xff\xff")
    )
    yield from (GREETING + ready(kind) for kind in (b"PUB", b"SUB", b"REP", b"", b"x" * 200, b"\xff\xfe"))
    yield GREETING + b"\x06" + (100 << 20).to_bytes(8, "big") + b"\x05READY"
    yield GREETING + b"\x04\x1d\x05READY\x0bSocket-Type" + (1 << 31).to_bytes(4, "big") + b"DEALER"
    yield GREETING + b"\x04\x01\xff" + GREETING + b"\x00\x05hello"

    # After the handshake: huge frames, unknown flags, malformed commands, cut frames and random bytes.
    sizes = (100 << 20, 1 << 40, (1 << 63) - 1, 1 << 63, (1 << 64) - 1)
    yield from (HANDSHAKE + b"\x02" + size.to_bytes(8, "big") + b"x" * 100 for size in sizes)
    yield from (HANDSHAKE + bytes([flags, 5]) + b"hello" for flags in (0x08, 0x10, 0x80, 0xFF, 0x05, 0x07))
    pings = (b"\x04PING", b"\x04PING\xff\xff" + b"x" * 200, b"\x04PONG")

    for body in (b"", *pings, b"\x05ERROR\xff", b"\x09SUBSCRIBE", b"\xff" * 9):
        yield HANDSHAKE + b"\x04" + bytes([len(body)]) + body
    yield from (HANDSHAKE + frame(b"", True) + frame(b"x" * length)[:-1] for length in (1, 255, 256, 5000))
    for _ in range(30):
        yield HANDSHAKE + draw.randbytes(draw.randrange(1, 300))


def connect(endpoint):
    port = int(endpoint.rsplit(":", 1)[1])
    return socket.create_connection(("127.0.0.1", port), LIMIT)


def shake_hands(connection, kind=b"DEALER"):
    """Completes the handshake. libzmq would treat bytes that come before its answer as part of it."""
    connection.sendall(GREETING + ready(kind))
    answer = b""
    while len(answer) <= len(GREETING):
        piece = connection.recv(4096)
        if not piece:
            raise ConnectionError("the peer closed the connection")
        answer += piece


def send_garbage(connection, piece):
    """Sends all bytes, and ignores a peer that has disconnected."""
    try:
        if piece.startswith(HANDSHAKE):
            shake_hands(connection)
            piece = piece[len(HANDSHAKE) :]
        connection.sendall(piece)
    except OSError:
        pass


# ---- memory use ----

# These tests measure memory, so AddressSanitizer must not keep freed blocks.
NO_QUARANTINE = {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"}
# Memory may vary by this many KiB without a leak. ThreadSanitizer needs several bytes for each byte.
NOISE_KIB = 60_000 * (5 if "thread" in BUILD else 1)


def memory(process):
    """Returns the resident memory in KiB."""
    with open(f"/proc/{process.process.pid}/status", encoding="ascii") as file:
        return int(next(line for line in file if line.startswith("VmRSS")).split()[1])
