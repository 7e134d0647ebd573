#!/usr/bin/python3
"""Tests Parte 5 with foreign clients, a foreign server and a foreign reference server. They use pyzmq and
msgpack, and follow only the published formats: they send no request id, no name of an encoding, and no
optional field."""

import contextlib
import json
import sys
import threading
import time
from types import SimpleNamespace

import msgpack
import zmq

from chat import Chat, addresses_of
from chat_client import context
from chat_process import Process
from chat_prompt import Prompt, run_client
from ordem import LIMIT, TimeOut, wait_until
from ports import hold_port
from tap import main

# No time-out may expire in these tests.
PATIENT = {
    "HEARTBEAT_TIMEOUT_MS": "20000",
    "REPLICATION_TIMEOUT_MS": "10000",
}


class Student:
    """A student's program: it has a logical clock and one encoding."""

    def __init__(self, packed):
        self.packed, self.clock = packed, 0

    def dump(self, service, data):
        self.clock += 1
        message = {
            "service": service,
            "data": {"timestamp": int(time.time() * 1000), "clock": self.clock} | data,
        }
        return msgpack.packb(message) if self.packed else json.dumps(message).encode()

    def load(self, raw, always_packed=False):
        """Decodes and checks a message, advances the clock, and returns the service and the data."""
        message = msgpack.unpackb(raw) if self.packed or always_packed else json.loads(raw)
        assert set(message) == {"service", "data"}, message
        data = message["data"]
        assert abs(data["timestamp"] / 1000 - time.time()) < 3600 and data["clock"] > 0, message
        self.clock = max(self.clock, data["clock"])
        return message["service"], data

    def ask(self, requests, service, **data):
        """Returns the answer's data, and checks its encoding and clock. Retries while there is no leader."""
        deadline = time.monotonic() + LIMIT
        while True:
            requests.send(self.dump(service, data))
            sent = self.clock
            answered, answer = self.load(requests.recv())
            assert answered == service and answer["clock"] > sent, (answered, answer, sent)
            if "no primary" not in answer.get("description", "") + str(answer.get("message", "")):
                return answer
            if time.monotonic() > deadline:
                raise TimeOut(f"waited in vain: a primary, {answer}")
            time.sleep(0.05)

    def receive(self, subscriber):
        """Receives a publication. All subscribers get the same copy, in MessagePack."""
        topic, body = subscriber.recv_multipart()
        return topic.decode(), *self.load(body, always_packed=True)


def connect(kind, port):
    plain = context.socket(kind)
    plain.linger, plain.rcvtimeo, plain.sndtimeo = 0, LIMIT * 1000, LIMIT * 1000
    plain.connect(f"tcp://127.0.0.1:{port}")
    return plain


def wait_for_subscription(student, requests, subscriber, name):
    """Publishes until the subscriber receives the messages, because ZeroMQ does not confirm a subscription.
    `name` is subscribed last, so the earlier subscriptions have arrived, too."""
    count = 0

    def is_received():
        nonlocal count
        count += 1
        assert student.ask(requests, "message", src=name, dst=name, message=f"? {count}")["status"] == "OK"
        return subscriber.poll(100)

    wait_until(is_received, "the subscription")
    while student.receive(subscriber)[2].get("message") != f"? {count}":
        pass


def use_every_service(chat, packed, name, others):
    """Uses every service of the published format, in the order in which a student would try them."""
    student = Student(packed)
    requests = connect(zmq.REQ, chat.broker.port("CLIENTS_PORT"))
    subscriber = connect(zmq.SUB, chat.proxy.port("CLIENTS_PORT"))
    channel = f"canal-{name}"

    assert student.ask(requests, "login", user=name)["status"] == "sucesso"
    assert set(student.ask(requests, "users")["users"]) >= {name, *others}
    answer = student.ask(requests, "channel", channel=channel)
    assert answer["status"] == "sucesso", answer

    answer = student.ask(requests, "channel", channel=channel)  # the channel exists already
    assert answer["status"] == "erro" and isinstance(answer["description"], str), answer
    assert channel in student.ask(requests, "channels")["channels"]

    subscriber.subscribe(channel)
    subscriber.subscribe(name)
    wait_for_subscription(student, requests, subscriber, name)

    for number in range(3):
        answer = student.ask(requests, "publish", user=name, channel=channel, message=f"olá {number}")
        assert answer["status"] == "OK", answer

    for number in range(3):
        topic, service, data = student.receive(subscriber)
        assert (topic, service) == (channel, "publication"), (topic, service, data)
        assert (data["user"], data["channel"], data["message"]) == (name, channel, f"olá {number}"), data
    assert student.ask(requests, "message", src=name, dst=name, message="só para mim")["status"] == "OK"

    topic, service, data = student.receive(subscriber)
    assert (topic, service) == (name, "private_message"), (topic, service, data)
    assert (data["src"], data["dst"], data["message"]) == (name, name, "só para mim"), data

    answer = student.ask(requests, "publish", user=name, channel="nenhum", message="x")
    assert answer["status"] == "erro" and "nenhum" in answer["message"], answer
    answer = student.ask(requests, "message", src=name, dst="ninguém", message="x")
    assert answer["status"] == "erro" and "ninguém" in answer["message"], answer

    history = student.ask(requests, "history", channel=channel, limit=2)["messages"]
    assert [item["message"] for item in history] == ["olá 1", "olá 2"], history
    assert student.ask(requests, "history", user=name)["messages"][-1]["message"] == "só para mim"
    assert abs(student.ask(requests, "time")["time"] / 1000 - time.time()) < 3600

    requests.send(student.dump("no-such-service", {}))
    service, data = student.load(requests.recv())
    assert data["status"] == "erro", (service, data)

    requests.close(0)
    subscriber.close(0)


def test_a_students_client_works_in_messagepack_and_in_json():
    with Chat(**PATIENT) as chat:
        use_every_service(chat, True, "ana", [])
        use_every_service(chat, False, "rui", ["ana"])


def test_a_students_client_receives_the_messages_of_ours():
    with Chat(**PATIENT) as chat:
        student = Student(True)
        requests = connect(zmq.REQ, chat.broker.port("CLIENTS_PORT"))
        subscriber = connect(zmq.SUB, chat.proxy.port("CLIENTS_PORT"))
        student.ask(requests, "login", user="ana")
        student.ask(requests, "channel", channel="geral")
        subscriber.subscribe("geral")
        subscriber.subscribe("ana")
        wait_for_subscription(student, requests, subscriber, "ana")

        script = "login eva\nchannels\npub geral bom dia\nmsg ana oi\n"
        ours = run_client(script, "--encoding", "json", **chat.addresses())
        assert (ours.returncode, ours.stdout) == (0, "OK\ngeral\nOK\nOK\n"), ours

        topic, service, data = student.receive(subscriber)
        found = (topic, service, data["user"], data["message"])
        assert found == ("geral", "publication", "eva", "bom dia"), data

        topic, service, data = student.receive(subscriber)
        assert (topic, service, data["src"], data["message"]) == ("ana", "private_message", "eva", "oi"), data


def test_a_students_server_can_talk_to_ours():
    """It gets a rank, is listed, reads our clocks, holds an election and learns the coordinator."""
    with Chat(**PATIENT) as chat:
        student = Student(True)
        reference = connect(zmq.REQ, chat.reference.port("REFERENCE_PORT"))
        assert student.ask(reference, "rank", user="aluno")["rank"] == 4
        assert student.ask(reference, "rank", user="aluno")["rank"] == 4
        assert student.ask(reference, "heartbeat", user="aluno").get("status") != "erro"

        listed = student.ask(reference, "list")["list"]
        assert {"name": "aluno", "rank": 4} in listed, listed
        assert all(set(entry) == {"name", "rank"} for entry in listed), listed

        for packed in (True, False):
            student.packed = packed
            for port in chat.ports:
                ours = connect(zmq.REQ, port)
                assert abs(student.ask(ours, "clock")["time"] / 1000 - time.time()) < 3600
                assert student.ask(ours, "election")["election"] == "OK"
                ours.close(0)

        student.packed = True
        subscriber = connect(zmq.SUB, chat.proxy.port("CLIENTS_PORT"))
        subscriber.subscribe("servers")
        requests = connect(zmq.REQ, chat.broker.port("CLIENTS_PORT"))
        assert student.ask(requests, "login", user="ana")["status"] == "sucesso"

        subscriber.subscribe("ana")
        wait_for_subscription(student, requests, subscriber, "ana")

        def announced():
            """A leader announces itself once, possibly before the subscription reaches it."""
            first = chat.leader()
            chat.servers[first].stop()
            chat.start_server(first)
            while subscriber.poll(5000):
                topic, service, data = student.receive(subscriber)
                if service == "servers":
                    return data, student.receive(subscriber)
            return None

        data, (topic, service, again) = wait_until(announced, "the coordinator's name")
        assert data["coordinator"] in {f"server{number}" for number in chat.servers}, data
        assert (topic, service, again["coordinator"]) == ("servers", "election", data["coordinator"]), again


class StudentServer:
    """A student's server: a REP socket that replies with `answer(service, data)`."""

    def __init__(self, answer, endpoint=None):
        self.socket = context.socket(zmq.REP)
        self.socket.linger = 0
        if endpoint is None:
            self.port = self.socket.bind_to_random_port("tcp://127.0.0.1")
        else:
            self.socket.connect(endpoint)
        self.answer, self.asked, self.stopped = answer, [], False
        self.thread = threading.Thread(target=self._serve)

    def _serve(self):
        student = Student(True)
        while not self.stopped:
            if self.socket.poll(50):
                service, data = student.load(self.socket.recv())
                self.asked.append((service, data))
                self.socket.send(student.dump(service, self.answer(service, data)))

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopped = True
        self.thread.join()
        self.socket.close(0)


def test_our_servers_work_with_a_students_reference_server():
    ranks = {}

    def answer(service, data):
        if service == "rank":
            return {"rank": ranks.setdefault(data["user"], int(data["user"].removeprefix("server")))}
        if service == "list":
            return {"list": [{"name": name, "rank": rank} for name, rank in sorted(ranks.items())]}
        return {"status": "OK"} if service == "heartbeat" else {"status": "erro"}

    with (
        StudentServer(answer) as reference,
        Process("broker") as broker,
        Process("proxy") as proxy,
        hold_port() as holder,
    ):
        settings = {
            "SERVERS": addresses_of([holder]),
            "BROKER": f"127.0.0.1:{broker.port('SERVERS_PORT')}",
            "PROXY": f"127.0.0.1:{proxy.port('SERVERS_PORT')}",
            "REFERENCE": f"127.0.0.1:{reference.port}",
        }

        with Process("server", NODE_ID="server1", **PATIENT | settings):
            student = Student(True)
            requests = connect(zmq.REQ, broker.port("CLIENTS_PORT"))

            assert student.ask(requests, "login", user="ana")["status"] == "sucesso"
            wait_until(
                lambda: {"rank", "list", "heartbeat"} <= {service for service, _ in reference.asked},
                reference.asked,
            )
            for service, data in reference.asked:
                assert service == "list" or data["user"] == "server1", reference.asked
            assert student.ask(requests, "users")["users"] == ["ana"]


def test_our_client_works_with_a_students_server():
    """That server echoes no request id, and knows only the published format."""

    def answer(service, data):
        return {
            "login": {"status": "sucesso", "description": ""},
            "users": {"users": ["ana", "rui"]},
            "channel": {"status": "erro", "description": "já existe"},
            "channels": {"channels": []},
            "publish": {"status": "OK", "message": ""},
        }.get(service, {"status": "erro", "message": "?"})

    with (
        Process("broker") as broker,
        Process("proxy") as proxy,
        StudentServer(answer, f"tcp://127.0.0.1:{broker.port('SERVERS_PORT')}") as server,
    ):
        ours = run_client(
            "login ana\nusers\ncreate geral\npub geral olá\n",
            BROKER=broker.address("CLIENTS_PORT"),
            PROXY=proxy.address("CLIENTS_PORT"),
            REQUEST_TIMEOUT_MS="30000",
        )
        assert ours.stdout == "OK\nana\nrui\nrefused: já existe\nOK\n", ours

        login, publish = server.asked[0], server.asked[-1]
        assert login[0] == "login" and login[1]["user"] == "ana", server.asked
        assert publish[0] == "publish", server.asked
        found = (publish[1]["user"], publish[1]["channel"], publish[1]["message"])
        assert found == ("ana", "geral", "olá"), server.asked


def test_a_field_without_effect_is_no_reason_to_refuse_a_request():
    moments = ["14:03:07", "30/12/2026 14:03:07", "1798603395", 1798603395585172475, -1, True, {"s": [1]}]
    with Chat(1, **PATIENT) as chat, chat.client() as client:
        for moment in [*moments, msgpack.Timestamp(1798603395)]:
            assert client.ask("login", timestamp=moment, user="ana")["status"] == "sucesso", moment
        for moment in moments:
            assert client.ask("login", packed=False, timestamp=moment, user="ana")["status"] == "sucesso"
        assert client.ask("login", user="ana", password=1234)["status"] == "sucesso"
        assert client.ask("channel", channel="sala", user="", token=0)["status"] == "sucesso"
        assert "request_id" in client.ask("login", user="ana", request_id="7")["description"]

        listed = client.ask("channels")
        assert listed["channels"] == listed["users"] == ["sala"], listed
        requests = connect(zmq.REQ, chat.broker.port("CLIENTS_PORT"))
        for service, field, expected in (
            ("users", "users", "ana"),
            ("listarCanal", "description", "listarCanal"),
        ):
            requests.send(msgpack.packb({"service": service}))
            assert expected in msgpack.unpackb(requests.recv())["data"][field]


def test_our_client_lists_channels_and_joins_one_at_a_server_of_the_sheet():
    def answer(service, data):
        return {
            "login": {"status": "sucesso", "timestamp": "14:03:07"},
            "channels": {"users": ["geral"]},
        }.get(service, {"status": "erro", "description": "serviço desconhecido"})

    with (
        Process("broker") as broker,
        Process("proxy") as proxy,
        StudentServer(answer, f"tcp://127.0.0.1:{broker.port('SERVERS_PORT')}"),
    ):
        addresses = {"BROKER": broker.address("CLIENTS_PORT"), "PROXY": proxy.address("CLIENTS_PORT")}
        publisher = connect(zmq.PUB, proxy.port("SERVERS_PORT"))
        post = {"user": "rui", "channel": "geral", "message": "10\t7", "timestamp": "14:03:07"}
        with Prompt(SimpleNamespace(addresses=lambda: addresses), REQUEST_TIMEOUT_MS="30000") as prompt:
            prompt.expect("login ana", "OK")
            prompt.expect("channels", "geral")
            prompt.expect("join geral", "OK")

            def is_shown():
                publisher.send_multipart([b"geral", msgpack.packb({"service": "publish", "data": post})])
                return "[geral] rui: 10\t7" in prompt.shown

            wait_until(is_shown, lambda: prompt.shown)


@contextlib.contextmanager
def prompt_at_a_students_server(answer):
    """Yields our client, after its login, and a socket that publishes to it."""
    with (
        Process("broker") as broker,
        Process("proxy") as proxy,
        StudentServer(answer, f"tcp://127.0.0.1:{broker.port('SERVERS_PORT')}"),
        connect(zmq.PUB, proxy.port("SERVERS_PORT")) as publisher,
    ):
        addresses = {"BROKER": broker.address("CLIENTS_PORT"), "PROXY": proxy.address("CLIENTS_PORT")}
        chat = SimpleNamespace(addresses=lambda: addresses)
        of_a_slow_machine = ("no proxy at", "connected to the proxy")
        with Prompt(chat, hints=True, skipped=of_a_slow_machine, REQUEST_TIMEOUT_MS="30000") as prompt:
            prompt.expect("login ana", "OK")
            yield prompt, publisher


def test_our_client_shows_a_students_refusal_of_join():
    refusals = {"nada": {"description": "canal não existe"}, "vip": {"message": "banned"}, "mudo": {}}

    def answer(_, data):
        refusal = refusals.get(data.get("channel"))
        return {"status": "sucesso"} if refusal is None else {"status": "erro"} | refusal

    with prompt_at_a_students_server(answer) as (prompt, _):
        advice = 'if the server has no "subscribe", let it answer "unknown service"'
        prompt.expect("join nada", "refused: canal não existe", advice)
        prompt.expect("join vip", "refused: banned", advice)
        prompt.expect("join mudo", "the server refused without a reason, so only the proxy was told", "OK")
        prompt.expect("join geral", "OK")


def test_our_client_sends_a_students_server_no_checks_and_shows_all_its_publications():
    services = []
    post = {"service": "publication", "data": {"user": "rui", "channel": "geral", "message": "oi"}}

    def answer(service, data):
        services.append(service)
        return {"status": "sucesso", "request_id": data["request_id"]}

    with prompt_at_a_students_server(answer) as (prompt, publisher):

        def is_shown_twice():
            publisher.send_multipart([b"geral", msgpack.packb(post)])
            return prompt.shown.count("[geral] rui: oi") >= 2

        prompt.expect("join geral", "OK")
        wait_until(is_shown_twice, lambda: prompt.shown)
        time.sleep(4)  # our own servers would get a check by now
        for _ in range(2):  # between these commands, the client runs the timers that are overdue
            answered = prompt.shown.count("OK")
            prompt.type("create sala")
            wait_until(lambda: prompt.shown.count("OK") > answered, lambda: prompt.shown)
        assert services == ["login", "subscribe", "channel", "channel"], services


def test_our_client_says_once_why_it_cannot_show_a_publication():
    post = {"user": "rui", "channel": "geral", "message": "oi"}
    forms = {
        "service is missing": [b"geral", msgpack.packb(post)],
        "it is one frame, but the topic needs a frame of its own": [b"geral " + json.dumps(post).encode()],
        'its service is "users"': [b"geral", msgpack.packb({"service": "users"})],
    }

    with prompt_at_a_students_server(lambda *_: {"status": "sucesso"}) as (prompt, publisher):

        def is_shown(frames, line):
            publisher.send_multipart(frames)
            return line in prompt.shown

        prompt.expect("join geral", "OK")
        lines = [f"a publication cannot be shown: {why}" for why in forms]
        for frames, line in zip(forms.values(), lines):
            wait_until(lambda: is_shown(frames, line), lambda: prompt.shown)
        right = [b"geral", msgpack.packb({"service": "publication", "data": post})]
        wait_until(lambda: is_shown(right, "[geral] rui: oi"), lambda: prompt.shown)
        assert [line for line in prompt.shown if "cannot be shown" in line] == lines, prompt.shown


def test_our_client_names_a_proxy_that_is_missing():
    with (
        Process("broker") as broker,
        StudentServer(lambda *_: {"status": "sucesso"}, f"tcp://127.0.0.1:{broker.port('SERVERS_PORT')}"),
        hold_port() as unused,
    ):
        addresses = {
            "BROKER": broker.address("CLIENTS_PORT"),
            "PROXY": f"127.0.0.1:{unused.getsockname()[1]}",
        }
        with Prompt(SimpleNamespace(addresses=lambda: addresses), hints=True) as prompt:
            prompt.type("login ana")
            wait_until(lambda: f"no proxy at {addresses['PROXY']}" in str(prompt.shown), lambda: prompt.shown)


def test_our_client_names_what_it_cannot_read_in_an_answer():
    with (
        Process("broker") as broker,
        StudentServer(
            lambda *_: {"status": "feito"}, f"tcp://127.0.0.1:{broker.port('SERVERS_PORT')}"
        ) as server,
    ):
        settings = {
            "BROKER": broker.address("CLIENTS_PORT"),
            "PROXY": "127.0.0.1:1",
            "REQUEST_TIMEOUT_MS": "200",
        }
        wait_until(
            lambda: "answer: status must be OK, sucesso or erro"
            in run_client("login ana\n", **settings).stderr,
            lambda: server.asked,
        )


if __name__ == "__main__":
    main(sys.modules[__name__])
