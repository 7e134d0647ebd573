#!/usr/bin/python3
"""Parte 5: hostile input on every port gets an error, affects no other client, and costs little."""

import json
import os
import random
import resource
import signal
import socket
import sys
import time
import uuid

import msgpack
import zmq

from chat import Chat
from chat_client import Socket
from chat_hostile import (
    GOOD,
    NO_QUARANTINE,
    NOISE_KIB,
    connect,
    frame,
    garbage,
    memory,
    nonsense,
    pack,
    send_garbage,
    services,
    shake_hands,
    wrong_fields,
)
from chat_process import Process
from chat_prompt import run_client
from chat_steps import create_ana_and_geral, post, posts_in, texts
from ordem import wait_until
from tap import main


class Asker:
    """Sends raw requests to a ROUTER: as a REQ socket, or as a DEALER with frames of its own."""

    def __init__(self, endpoint):
        self.req = Socket(zmq.REQ, endpoint)
        self.dealer = Socket(zmq.DEALER, endpoint)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.req.socket.close(0)
        self.dealer.socket.close(0)

    def must_refuse(self, raw, service=None):
        """Expects a refusal in one frame, in the encoding of the request."""
        self.req.socket.send_multipart(raw if isinstance(raw, list) else [raw])
        (answer,) = self.req.socket.recv_multipart()
        self.check(answer, service, raw)

    @staticmethod
    def check(answer, service, raw):
        answer = json.loads(answer) if answer.startswith(b"{") else msgpack.unpackb(answer)
        assert answer["data"]["status"] == "erro" and answer["data"]["timestamp"] > 0, (raw[:200], answer)
        assert service in (None, answer["service"]), (raw[:200], answer)


def shapes():
    """Messages with too many or too few frames, as a REQ socket can send them."""
    good = pack("users", {})
    for count in (2, 3, 6, 13, 14, 15, 16, 17, 1000):
        yield from ([good] * count, [b""] * count, [good] + [b""] * (count - 1), [b""] * (count - 1) + [good])


def test_every_service_refuses_every_wrong_value_of_every_field():
    with (
        Chat(servers=1) as chat,
        Asker(chat.broker.endpoint("CLIENTS_PORT")) as asker,
        chat.client() as client,
    ):
        for number, (service, question) in enumerate(wrong_fields()):
            asker.must_refuse(question, service)
            if number % 100 == 0:
                assert client.ask("login", user=f"user{number}")["status"] == "sucesso"
        chat.servers[1].stop()


def test_every_request_port_refuses_bytes_that_are_no_message():
    with Chat(servers=1) as chat:
        for endpoint in (
            chat.broker.endpoint("CLIENTS_PORT"),
            chat.reference.endpoint("REFERENCE_PORT"),
            f"tcp://127.0.0.1:{chat.ports[0]}",
        ):
            with Asker(endpoint) as asker:
                for raw in nonsense(7):
                    asker.must_refuse(raw, "error" if len(raw) < 20 else None)
                for frames in shapes():
                    asker.must_refuse(frames)

        with chat.client() as client:
            assert client.ask("users")["users"] == []
        assert chat.broker.events("discard") and chat.servers[1].events("discard")
        assert chat.reference.events("discard")


def test_an_envelope_is_kept_as_it_came_unless_it_is_too_long():
    good = pack("users", {})
    with Chat(servers=1) as chat, Asker(chat.broker.endpoint("CLIENTS_PORT")) as asker:
        dealer = asker.dealer.socket
        for envelope in ([], [b""], [b"x" * 255, b""], [b"x", b"y", b"z", b""], [b"x"] * 6 + [b""]):
            dealer.send_multipart(envelope + [good])
            answer = dealer.recv_multipart()
            assert answer[:-1] == envelope and msgpack.unpackb(answer[-1])["data"]["users"] == []

        for envelope in ([b"x" * 256, b""], [b"x"] * 7 + [b""], [b"x"] * 13 + [b""]):
            dealer.send_multipart(envelope + [good])
            answer = dealer.recv_multipart()
            assert answer[:-1] == envelope
            asker.check(answer[-1], "users", envelope)

        for frames in ([b""], [b"x", b""], [b"x"] * 3, [b"x"] * 20 + [b"", good]):
            dealer.send_multipart(frames)
            asker.check(dealer.recv_multipart()[-1], None, frames)


def test_a_request_at_the_size_limit_is_accepted_and_a_longer_one_refused():
    with (
        Chat(servers=1) as chat,
        Asker(chat.broker.endpoint("CLIENTS_PORT")) as asker,
        chat.client() as client,
    ):
        create_ana_and_geral(client)
        longest = "\u0001" * 16384  # in JSON six bytes each
        for packed in (True, False):
            answer = client.ask("publish", packed, user="ana", channel="geral", message=longest)
            assert answer["status"] == "OK", answer
            answer = client.ask("publish", packed, user="ana", channel="geral", message=longest + "x")
            assert answer["status"] == "erro" and "16384" in answer["message"], answer

        for length in (200_000, 1_000_000, 2 * 2**20, 10 * 2**20):
            asker.must_refuse(b"x" * length, "error")
            asker.must_refuse(pack("publish", {"x": "x" * length}))
        assert texts(client.ask("history", channel="geral")) == [longest] * 2


def ports(chat):
    """Every port of the chat, and the process that listens there."""
    yield from (
        (chat.broker, chat.broker.endpoint("CLIENTS_PORT")),
        (chat.broker, chat.broker.endpoint("SERVERS_PORT")),
        (chat.proxy, chat.proxy.endpoint("CLIENTS_PORT")),
        (chat.proxy, chat.proxy.endpoint("SERVERS_PORT")),
        (chat.reference, chat.reference.endpoint("REFERENCE_PORT")),
    )
    yield from ((chat.servers[i + 1], f"tcp://127.0.0.1:{port}") for i, port in enumerate(chat.ports))


def is_received(client, subscriber):
    """Returns true if a new publication reaches the subscriber. Its subscription may not have arrived yet."""
    post(client, "still there")
    return (
        subscriber.socket.poll(100)
        and msgpack.unpackb(subscriber.socket.recv_multipart()[1])["service"] == "publication"
    )


def test_garbage_on_every_port_does_no_harm():
    with Chat(**NO_QUARANTINE) as chat, chat.client() as client, chat.subscriber("geral") as subscriber:
        create_ana_and_geral(client)
        before = {process: memory(process) for process, _ in ports(chat)}
        held = []
        for _, endpoint in ports(chat):
            for piece in garbage(7):
                with connect(endpoint) as stranger:
                    send_garbage(stranger, piece)
            for piece in garbage(8):  # including half a handshake that is never completed
                held.append(connect(endpoint))
                send_garbage(held[-1], piece)
        wait_until(lambda: is_received(client, subscriber), "the subscriber")

        for connection in held:
            connection.close()
        for process, used in before.items():
            assert process.process.poll() is None, process.screen
            assert memory(process) - used < NOISE_KIB, (process.role, used, memory(process))
        found = {change["body"] for change in chat.same_data() if change["type"] == "publish"}
        assert found == {"still there"}

        for process in (*chat.servers.values(), chat.reference, chat.proxy, chat.broker):
            process.stop()


def test_a_client_cannot_push_the_logical_clock_out_of_range():
    with Chat(servers=1) as chat, chat.client() as client:
        assert client.ask("users", clock=2**62)["status"] == "erro"  # far ahead of every real clock
        clock = 1
        while clock < 2**41:
            answer = client.ask("users", clock=clock)
            assert answer["users"] == []
            clock = answer["clock"] + 2**30 - 1000
        assert client.ask("login", user="ana", clock=clock)["status"] == "sucesso"

        chat.servers[1].kill()  # restarted and new processes follow, too
        chat.start_server(1)
        for name in ("eva", "rui"):
            run = run_client(f"login {name}\nusers\n", **chat.addresses())
            assert run.returncode == 0 and run.stdout.splitlines()[:2] == ["OK", "ana"], run
        assert client.ask("login", user="eva", clock=0)["clock"] > 2**41


EXTREME_NUMBERS = [0, 1, 2, 63, 64, 2**31, 2**32, 2**53, 2**62 - 1, 2**62, 2**63 - 1]
IMPOSSIBLE_EPOCHS = [2**40, 2**61, 2**62 - 1, 2**62, 2**63]
SENDERS = [0, 1, 2, 3, 4, 63]
CHANGE_TYPES = ["register", "login", "channel", "subscribe", "leave", "publish", "message", "reign"]


def forged_change(draw):
    return {
        "type": draw.choice(CHANGE_TYPES),
        "seq": draw.choice(EXTREME_NUMBERS),
        "epoch": draw.choice(IMPOSSIBLE_EPOCHS),
        "request_id": str(uuid.uuid4()),
        "user": "mallory",
        "target": "mallory",
        "body": "x",
    }


def forged_data(draw, fields):
    """Returns fields of the right types with impossible values. A few fields are left out."""
    data = {
        name: draw.choice(EXTREME_NUMBERS) for name, kind in fields.items() if kind in ("NUMBER", "MOMENT")
    }
    data |= {name: GOOD[kind] for name, kind in fields.items() if kind in ("NAME", "UUID", "STATUS")}
    data |= {name: draw.random() < 0.5 for name, kind in fields.items() if kind == "FLAG"}
    data |= {"timestamp": 1, "from": draw.choice(SENDERS), "epoch": draw.choice(IMPOSSIBLE_EPOCHS)}
    if "changes" in fields:
        data["changes"] = [forged_change(draw) for _ in range(draw.choice([0, 1, 64]))]
    return {name: value for name, value in data.items() if draw.random() < 0.98 or name == "from"}


def forged_notes(draw):
    """Yields forged messages of each service that servers use among themselves."""
    for service, fields in services().items():
        if service.startswith("replicate_") or service in ("election", "clock", "correct", "servers"):
            for _ in range(60):
                yield pack(service, forged_data(draw, fields))


def test_impossible_notes_from_strangers_do_no_damage():
    draw = random.Random(7)
    with Chat(**NO_QUARANTINE) as chat, chat.client() as client:
        for name in ("ana", "rui"):
            client.ask("login", user=name)
        client.ask("channel", channel="geral")
        before = {server: memory(server) for server in chat.servers.values()}
        count = 0

        for port in chat.ports:
            with Socket(zmq.DEALER, f"tcp://127.0.0.1:{port}") as stranger:
                for note in forged_notes(draw):
                    stranger.socket.send_multipart([b"", note])
                    stranger.socket.send_multipart([b"answer", note])
                stranger.socket.send_multipart([b"", pack("election", {})])
                # The server has processed the earlier notes.
                while stranger.socket.recv_multipart()[-1].find(b"election") < 0:
                    pass
            count += 1
            post(client, str(count))

        for server in [*chat.servers.values()]:
            assert memory(server) - before[server] < NOISE_KIB
            server.kill()
        for number in [*chat.servers]:  # nothing that it has accepted prevents a restart
            chat.start_server(number)

        post(client, "after")
        changes = chat.same_data()
        assert posts_in(changes) == ["1", "2", "3", "after"]
        assert [change["seq"] for change in changes] == list(range(1, len(changes) + 1))
        assert client.ask("users")["users"] == ["ana", "rui"]
        assert max(change["epoch"] for change in changes) < 2**32


def test_needless_state_transfers_do_not_block_writes():
    with Chat(HEARTBEAT_TIMEOUT_MS="20000", REPLICATION_TIMEOUT_MS="10000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        for _ in range(64):
            client.ask("publish", user="ana", channel="geral", message="x" * 16000)
        primary = chat.leader()
        fetch = {"from": primary % 3 + 1, "epoch": chat.data(primary)[-1]["epoch"], "seq": 0, "last_epoch": 0}

        with Socket(zmq.DEALER, f"tcp://127.0.0.1:{chat.ports[primary - 1]}") as stranger:
            for _ in range(300):  # each asks for a megabyte that the backup already has
                stranger.socket.send_multipart([b"", pack("replicate_fetch", fetch)])
            post(client, "end")
        assert posts_in(chat.same_data()) == ["x" * 16000] * 64 + ["end"]


def open_files(process):
    return len(os.listdir(f"/proc/{process.process.pid}/fd"))


def crowd(endpoint, kind, payload, size=500):
    """Many peers connect at once, every second one sends the bytes, and all disconnect."""
    connections = [connect(endpoint) for _ in range(size)]
    for number, connection in enumerate(connections):
        try:
            shake_hands(connection, kind)
        except ConnectionError:  # on a busy machine, the time limit for a handshake may have passed
            connection.close()
            connection = connect(endpoint)
            shake_hands(connection, kind)
        if number % 2:
            connection.sendall(payload)
        connection.close()


def test_ten_thousand_short_connections_leak_nothing():
    with Chat(servers=1, **NO_QUARANTINE) as chat, chat.client() as client:
        create_ana_and_geral(client)
        question = frame(b"", True) + frame(
            pack("publish", {"user": "ana", "channel": "geral", "message": "farewell"})
        )
        for process, kind, payload, count in (
            (chat.broker, b"DEALER", question, 20),
            (chat.proxy, b"SUB", frame(b"\1geral"), 8),
        ):
            endpoint, files = process.endpoint("CLIENTS_PORT"), open_files(process)
            crowd(endpoint, kind, payload)
            before = memory(process)
            for _ in range(count - 1):
                crowd(endpoint, kind, payload)
                assert client.ask("users")["users"] == ["ana"]
            wait_until(lambda: open_files(process) <= files, lambda: f"{open_files(process)} open files")
            assert memory(process) - before < NOISE_KIB, (process.role, before, memory(process))
        wait_until(
            lambda: sum(change["type"] == "publish" for change in chat.data(1)) == 5000, "all requests"
        )


def is_turned_away(connection):
    """Returns true if the peer ends this new connection before or after the handshake."""
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    except ConnectionError:
        pass
    return True


def test_at_the_limit_of_open_files_new_clients_wait_and_the_log_says_so():
    with Chat(servers=1) as chat, chat.client() as client:
        create_ana_and_geral(client)
        for process in (chat.broker, chat.proxy):
            limit = open_files(process) + 40
            resource.prlimit(process.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
            endpoint = process.endpoint("CLIENTS_PORT")
            connections = [connect(endpoint) for _ in range(100)]
            # A connection that stayed in the kernel's queue would keep libzmq spinning.
            assert all(map(is_turned_away, connections[40:]))
            wait_until(lambda: f"limit of {limit} open files" in str(process.events()), "a warning")

            chat.servers[1].kill()
            chat.start_server(1)  # it gets one of the spare descriptors
            post(client, "from a client that was there before")
            for connection in connections:
                connection.close()

        with chat.client() as late_client, chat.subscriber("geral") as subscriber:
            wait_until(lambda: is_received(late_client, subscriber), "a new client and a new subscriber")
        chat.broker.stop()
        chat.proxy.stop()


def test_a_subscriber_that_has_read_everything_loses_nothing_of_a_burst():
    one_core = ("taskset", "-c", str(min(os.sched_getaffinity(0))))
    with Process("proxy", under=one_core) as proxy, Socket(zmq.PUB, proxy.endpoint("SERVERS_PORT")) as server:

        def send(topic, bodies):
            for body in bodies:
                server.socket.send_multipart([topic.encode(), b"%d" % body])

        def expect(reader, bodies):
            assert [int(reader.socket.recv_multipart()[1]) for _ in bodies] == list(bodies)

        server.socket.sndhwm = 0  # this sender must not drop anything itself
        for topic in "abcdef":
            with Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), topic) as reader:
                while not reader.socket.poll(20):  # the subscription may not have arrived yet
                    send(topic, [0])
                send(topic, [1])
                while reader.socket.recv_multipart()[1] != b"1":
                    pass
                send(topic, range(480))  # too few for libzmq to report that they have left
                expect(reader, range(480))

                proxy.process.send_signal(signal.SIGSTOP)  # the burst must reach the proxy in one piece
                send(topic, range(900))
                time.sleep(0.05)
                proxy.process.send_signal(signal.SIGCONT)
                expect(reader, range(900))
        assert not proxy.events("discard")


def deaf_connection(endpoint, kind, payload):
    """The peer completes the handshake, sends the bytes, and never reads again."""
    connection = connect(endpoint)
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    shake_hands(connection, kind)
    connection.sendall(payload)
    return connection


def test_subscribers_that_do_not_read_cost_little_memory_and_delay_no_others():
    with (
        Process("proxy", **NO_QUARANTINE) as proxy,
        Socket(zmq.PUB, proxy.endpoint("SERVERS_PORT")) as server,
        Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), "geral") as good,
    ):
        deaf = [deaf_connection(proxy.endpoint("CLIENTS_PORT"), b"SUB", frame(b"\1geral")) for _ in range(20)]
        while not good.socket.poll(20):
            server.socket.send_multipart([b"geral", b"first"])
        server.socket.send_multipart([b"geral", b"last"])
        while good.socket.recv_multipart()[1] != b"last":
            pass

        before = memory(proxy)
        for _ in range(50):
            for i in range(200):  # 100 MB in all, in portions that fit the reader's queue
                server.socket.send_multipart([b"geral", b"%d" % i, b"." * 10000])
            for i in range(200):
                assert good.socket.recv_multipart()[1] == b"%d" % i
        assert memory(proxy) - before < NOISE_KIB, memory(proxy) - before
        wait_until(lambda: proxy.events("discard"), "a warning about unread replies")

        for connection in deaf:
            connection.close()
        proxy.stop()


def test_clients_that_do_not_read_delay_no_others_and_leak_nothing():
    with Chat(servers=1, **NO_QUARANTINE) as chat, chat.client() as client:
        create_ana_and_geral(client)
        for i in range(60):
            client.ask("publish", user="ana", channel="geral", message="x" * 16000)
        before = memory(chat.broker)

        # The answer to this request has a megabyte.
        question = frame(b"", True) + frame(pack("history", {"channel": "geral", "limit": 1000}))
        for _ in range(4):  # 400 MB in all
            deaf = [
                deaf_connection(chat.broker.endpoint("CLIENTS_PORT"), b"DEALER", question * 10)
                for _ in range(10)
            ]
            for _ in range(10):
                assert client.ask("users")["users"] == ["ana"]
            for connection in deaf:
                connection.close()
        assert memory(chat.broker) - before < 4 * NOISE_KIB, memory(chat.broker) - before


if __name__ == "__main__":
    main(sys.modules[__name__])
