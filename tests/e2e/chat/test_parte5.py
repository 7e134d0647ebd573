#!/usr/bin/python3
"""Parte 5: the broker, the proxy and the reference server, with clients and servers that use plain libzmq."""

import json
import os
import signal
import subprocess
import sys
import time
import uuid

import msgpack
import zmq

from chat import Chat
from chat_client import Socket, context
from chat_process import Process
from chat_steps import create_ana_and_geral, posts_in
from logs import read_log
from ordem import LIMIT, program, wait_until
from tap import main


# Tier: edit
def test_the_broker_asks_the_servers_in_turn_and_routes_each_answer_back():
    with (
        Process("broker") as broker,
        Socket(zmq.REP, broker.endpoint("SERVERS_PORT")) as one,
        Socket(zmq.REP, broker.endpoint("SERVERS_PORT")) as two,
        Socket(zmq.REQ, broker.endpoint("CLIENTS_PORT")) as ana,
        Socket(zmq.REQ, broker.endpoint("CLIENTS_PORT")) as rui,
    ):
        asked = {1: 0, 2: 0}
        while min(asked.values()) < 5:  # both are connected, sooner or later
            ana.socket.send(b"from ana")
            rui.socket.send(b"from rui")
            for _ in range(2):
                wait_until(lambda: one.socket.poll(0) or two.socket.poll(0), "a question")
                number, server = (1, one) if one.socket.poll(0) else (2, two)
                asked[number] += 1
                server.socket.send(server.socket.recv() + b", answered")
            assert ana.socket.recv() == b"from ana, answered"
            assert rui.socket.recv() == b"from rui, answered"
        broker.stop()


def test_the_broker_stops_asking_a_server_that_has_disconnected():
    with (
        Process("broker") as broker,
        Socket(zmq.DEALER, broker.endpoint("CLIENTS_PORT")) as ana,
        Socket(zmq.REP, broker.endpoint("SERVERS_PORT")) as stays,
    ):
        with Socket(zmq.REP, broker.endpoint("SERVERS_PORT")) as leaves:
            asked = set()
            while len(asked) < 2:  # both are connected, sooner or later
                ana.socket.send_multipart([b"", b"begin"])
                wait_until(lambda: stays.socket.poll(0) or leaves.socket.poll(0), "a question")
                server = stays if stays.socket.poll(0) else leaves
                asked.add(server)
                server.socket.send(server.socket.recv())
                assert ana.socket.recv_multipart() == [b"", b"begin"]
        last = 0

        def is_answered():
            """Sends a numbered question. Returns false if the broker gave it to the server that left."""
            nonlocal last
            last += 1
            ana.socket.send_multipart([b"", b"%d" % last])
            while stays.socket.poll(2000):
                question = stays.socket.recv()
                stays.socket.send(question)
                assert ana.socket.recv_multipart() == [b"", question]
                if question == b"%d" % last:
                    return True
            return False

        wait_until(
            lambda: all(is_answered() for _ in range(20)), "twenty questions in a row, none of which is lost"
        )


def test_the_broker_drops_late_and_repeated_answers():
    with (
        Process("broker", REQUEST_TIMEOUT_MS="50") as broker,
        Socket(zmq.REQ, broker.endpoint("CLIENTS_PORT")) as ana,
        Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as server,
    ):
        question = msgpack.packb(
            {"service": "publish", "data": {"user": "ana", "channel": "geral", "message": "x"}}
        )
        ana.socket.send(question)
        late = server.socket.recv_multipart()
        answer = ana.answer(True, "publish")
        assert answer["status"] == "erro" and "may have taken effect" in answer["message"], answer
        assert answer["outcome"] == "possibly done", answer
        wait_until(lambda: "parte5 reference" in str(broker.events("discard")), "the broker's advice")

        ana.socket.send(question)
        again = server.socket.recv_multipart()
        for frames, answer in ((late, b"late"), (again, b"right"), (again, b"twice")):
            server.socket.send_multipart(frames[:-1] + [answer])
        assert ana.socket.recv() == b"right"

        ana.socket.send(question)
        server.socket.send_multipart(server.socket.recv_multipart()[:-1] + [b"next"])
        assert ana.socket.recv() == b"next"


def answer_as(server, frames, mark, **data):
    """Answers a request, and returns its ticket with a mark of wire/ticket.h."""
    peer, ticket, *rest = frames
    marked = ticket[:7] + bytes([mark]) + ticket[8:]
    answer = {"service": "login", "data": {"status": "sucesso", "timestamp": 1, "clock": 1} | data}
    server.socket.send_multipart([peer, marked, *rest[:-1], msgpack.packb(answer)])


def test_the_broker_repeats_only_a_request_without_an_id_and_only_to_a_primary_that_recognises_it():
    unread, backup, primary = range(3)
    with (
        Process("broker") as broker,
        Socket(zmq.DEALER, broker.endpoint("CLIENTS_PORT")) as ana,
        Socket(zmq.DEALER, broker.endpoint("CLIENTS_PORT")) as bia,
        Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as server,
    ):

        def send(**data):
            ana.socket.send_multipart([b"", msgpack.packb({"service": "login", "data": data})])
            while True:  # skips the repetitions of earlier requests
                frames = server.socket.recv_multipart()
                if msgpack.unpackb(frames[-1])["data"] == data:
                    return frames

        def received():
            return msgpack.unpackb(ana.socket.recv_multipart()[1])["data"]

        def drain():
            """Sends another client's request through the broker. Returns the requests before it."""
            marker = msgpack.packb({"service": "users", "data": {"request_id": str(uuid.uuid4())}})
            bia.socket.send_multipart([b"", marker])
            earlier = []
            while (frames := server.socket.recv_multipart())[-1] != marker:
                earlier.append(frames)
            return earlier

        def is_repeated(**data):
            frames = send(**data)
            server.socket.poll(1500)  # longer than the broker waits
            repeated = frames in drain() + drain()  # between the two, the broker runs its overdue timers
            answer_as(server, frames, backup)
            received()
            return repeated

        for mark, data in ((unread, {}), (primary, {"request_id": str(uuid.uuid4())})):
            answer_as(server, send(user=f"sets mark {mark}"), mark)
            received()
            assert not is_repeated(user="ana", **data), mark

        frames = send(user="rui")
        for reason in ("no primary at this moment: try again", "the disk fails: nothing is written any more"):
            assert server.socket.recv_multipart() == frames
            answer_as(server, frames, backup, status="erro", description=reason, outcome="not done")
        refusal = received()
        assert (refusal["description"], refusal["outcome"]) == (reason, "possibly done"), refusal


def test_the_broker_calls_the_roll_again_if_a_reply_is_lost():
    primary, roll_call = 2, 3
    with (
        Process("broker") as broker,
        Socket(zmq.DEALER, broker.endpoint("CLIENTS_PORT")) as ana,
        Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as one,
        Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as two,
    ):
        received = []

        def serve(ignored):
            """Answers each waiting request, unless its kind is `ignored`."""
            for server in (one, two):
                while server.socket.poll(0):
                    frames = server.socket.recv_multipart()
                    kind = "roll call" if frames[1][7] == roll_call else frames[-1].decode()
                    received.append((server, kind))
                    if kind != ignored:
                        answer_as(server, frames, primary)

        def both_were_called():
            ana.socket.send_multipart([b"", b"read"])
            serve(ignored="roll call")
            return all(
                (server, "roll call") in received and received.count((server, "read")) > 2
                for server in (one, two)
            )

        def is_repeated():
            serve(ignored="write")
            return [kind for _, kind in received].count("write") > 1

        wait_until(both_were_called, "a roll call")
        ana.socket.send_multipart([b"", b"write"])
        wait_until(is_repeated, "a repetition")


def test_the_broker_calls_the_roll_when_a_server_restarts_while_no_client_asks():
    backup, primary, roll_call = 1, 2, 3
    with Process("broker") as broker, Socket(zmq.REQ, broker.endpoint("CLIENTS_PORT")) as ana:
        with Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as server:
            ana.socket.send(b"read")
            answer_as(server, server.socket.recv_multipart(), primary)
            ana.socket.recv()

        with Socket(zmq.ROUTER, broker.endpoint("SERVERS_PORT")) as server:
            assert server.socket.poll(LIMIT * 1000), "no roll call"
            while server.socket.poll(1000):
                frames = server.socket.recv_multipart()
                assert frames[1][7] == roll_call, frames
                answer_as(server, frames, backup)
            ana.socket.send(b"write")
            assert server.socket.recv_multipart() == server.socket.recv_multipart()


def posts_at(server):
    """Returns the texts of the posts that wait at a ROUTER socket."""
    requests = []
    while server.socket.poll(0):
        requests.append(msgpack.unpackb(server.socket.recv_multipart()[-1]))
    return [request["data"]["message"] for request in requests if request["service"] == "publish"]


def check_that_a_silent_server_gets_no_repetition(ours_leaves):
    """`ours_leaves`: "before" or "after" a third-party server connects, "in flight", or "never"."""
    with Chat(1) as chat:
        chat.settings["REQUEST_TIMEOUT_MS"] = "200"
        chat.restart("broker")
        ours = chat.servers[1]
        with chat.client() as client, Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as bot:
            create_ana_and_geral(client)

            def post_twice():
                for text in ("one", "two"):
                    data = {"user": "ana", "channel": "geral", "message": text}
                    bot.socket.send_multipart([b"", msgpack.packb({"service": "publish", "data": data})])

            if ours_leaves == "before":
                ours.stop()
            if ours_leaves == "in flight":
                ours.process.send_signal(signal.SIGSTOP)
                post_twice()
                bot.socket.send_multipart([b"", b"x" * 500_000])  # the broker refuses it, after the posts
                bot.socket.recv_multipart()
                ours.kill()
            with Socket(zmq.ROUTER, chat.broker.endpoint("SERVERS_PORT")) as foreign:
                if ours_leaves in ("after", "never"):
                    wait_until(lambda: client.ask("users") and foreign.socket.poll(0), "both servers")
                if ours_leaves == "after":
                    ours.stop()
                if ours_leaves != "in flight":
                    post_twice()
                statuses = [
                    msgpack.unpackb(bot.socket.recv_multipart()[1])["data"]["status"] for _ in range(2)
                ]
                posts = posts_at(foreign)
        executed = posts + posts_in(chat.data(1))
        assert len(executed) == len(set(executed)) and "erro" in statuses, (ours_leaves, executed, statuses)


def test_the_broker_repeats_no_request_while_a_third_party_server_is_connected():
    for ours_leaves in ("before", "after", "in flight", "never"):
        check_that_a_silent_server_gets_no_repetition(ours_leaves)


def test_requests_wait_for_a_server_and_the_excess_is_refused_in_its_encoding():
    with (
        Process("broker", REQUEST_TIMEOUT_MS="60000") as broker,
        Socket(zmq.DEALER, broker.endpoint("CLIENTS_PORT")) as crowd,
    ):
        request_id = str(uuid.uuid4())
        for i in range(1000):
            crowd.socket.send_multipart([b"", b"waits"])
        for packed in (True, False):
            question = {"service": "users", "data": {"timestamp": 1, "clock": 1, "request_id": request_id}}
            crowd.socket.send_multipart(
                [b"", msgpack.packb(question) if packed else json.dumps(question).encode()]
            )
            crowd.socket.recv()  # the empty frame
            answer = crowd.answer(packed, "users")
            assert answer["status"] == "erro" and answer["request_id"] == request_id
            assert "no server" in answer["description"]

        crowd.socket.send_multipart([b"", b"\xc1 nonsense"])
        crowd.socket.recv()
        assert crowd.answer(True, "error")["status"] == "erro"

        with Socket(zmq.REP, broker.endpoint("SERVERS_PORT")) as server:
            for _ in range(1000):
                assert server.socket.recv() == b"waits"
                server.socket.send(b"done")
                assert crowd.socket.recv_multipart() == [b"", b"done"]


# Tier: edit
def test_the_proxy_forwards_publications_to_subscribers():
    with (
        Process("proxy") as proxy,
        Socket(zmq.PUB, proxy.endpoint("SERVERS_PORT")) as server,
        Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), "geral") as ana,
        Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), "rui", "geral") as rui,
    ):
        for subscriber, topic in ((ana, b"geral"), (rui, b"rui")):
            while not subscriber.socket.poll(20):
                server.socket.send_multipart([topic, b"first"])
        for i in range(100):
            server.socket.send_multipart([b"geral", b"%d" % i])
            server.socket.send_multipart([b"rui", b"%d" % i])
            server.socket.send_multipart([b"nobody", b"%d" % i])

        for subscriber, topics in ((ana, [b"geral"]), (rui, [b"geral", b"rui"])):
            received = []
            while received.count((topics[-1], b"99")) == 0:
                topic, body = subscriber.socket.recv_multipart()
                if body != b"first":
                    received.append((topic, body))
            assert received == [(topic, b"%d" % i) for i in range(100) for topic in topics]
        proxy.stop()


def test_the_proxy_survives_a_subscriber_that_never_reads():
    with (
        Process("proxy") as proxy,
        Socket(zmq.PUB, proxy.endpoint("SERVERS_PORT")) as server,
        Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), "x") as deaf,
        Socket(zmq.SUB, proxy.endpoint("CLIENTS_PORT"), "x") as good,
    ):
        for subscriber in (deaf, good):
            while not subscriber.socket.poll(20):
                server.socket.send_multipart([b"x", b"first"])
        while good.socket.poll(100):
            good.socket.recv_multipart()

        for burst in range(200):
            for i in range(50):
                server.socket.send_multipart([b"x", b"%d" % i, b"." * 20000])
            for i in range(50):
                while (body := good.socket.recv_multipart()[1]) == b"first":
                    pass  # some may come late
                assert body == b"%d" % i
        wait_until(lambda: proxy.events("discard"), "a warning")


# Tier: edit
def test_the_reference_server_gives_ranks_and_lists_live_servers():
    with (
        Process("reference", HEARTBEAT_TIMEOUT_MS="500") as reference,
        Socket(zmq.REQ, reference.endpoint("REFERENCE_PORT")) as server,
    ):
        assert server.ask("heartbeat", user="s1")["status"] == "erro"
        assert server.ask("rank", user="s1")["rank"] == 1
        # Times before each heartbeat of s2, and the longest possible gaps between two.
        beat_times, pauses = [time.monotonic()], []
        assert server.ask("rank", user="s2", packed=False)["rank"] == 2
        assert server.ask("rank", user="s1")["rank"] == 1

        def listed_after_heartbeats_of(*names):
            beat_times.append(time.monotonic())
            for name in names:
                assert server.ask("heartbeat", user=name)["status"] == "OK"
            pauses.append(time.monotonic() - beat_times[-2])
            return server.ask("list")["list"]

        both = [{"name": "s1", "rank": 1}, {"name": "s2", "rank": 2}]
        wait_until(lambda: listed_after_heartbeats_of("s1", "s2") == both, "both servers in the list")
        wait_until(lambda: listed_after_heartbeats_of("s2") == both[1:], "s1 is silent")
        wait_until(
            lambda: "s1" in [e["server"] for e in reference.events("disconnect")], "a log line about s1"
        )
        assert "HEARTBEAT_TIMEOUT_MS" in reference.events("disconnect")[0]["message"]

        gone = {e["server"] for e in reference.events("disconnect")}
        pauses.append(time.monotonic() - beat_times[-1])
        if max(pauses) < 0.2:  # otherwise the test itself may have paused for too long
            assert gone == {"s1"}
        wait_until(lambda: listed_after_heartbeats_of("s1", "s2") == both, "s1 is back")
        reference.stop()


def test_the_reference_server_reports_servers_with_different_lists():
    with Process("reference") as reference, Socket(zmq.REQ, reference.endpoint("REFERENCE_PORT")) as server:
        assert "description" not in server.ask("rank", user="server1", message="server1,server2")
        assert "description" not in server.ask("rank", user="server2", message="server1,server2")
        alone = server.ask("rank", user="server1", message="server1")["description"]
        assert alone == "SERVERS differs: here it has server1, but a live server2 has server1,server2", alone
        others = server.ask("heartbeat", user="server2", message="server1,server2")["description"]
        assert others.endswith("a live server1 has server1"), others


def test_the_reference_server_answers_nonsense_with_an_error():
    with Process("reference") as reference, Socket(zmq.REQ, reference.endpoint("REFERENCE_PORT")) as server:
        for raw in (b"", b"\xc1", b"\xdf\xff\xff\xff\xff", b"\xc1" + os.urandom(500), b"\x91" * 1000):
            server.socket.send(raw)
            assert server.answer(True, "error")["status"] == "erro"

        server.socket.send(b'{"service":')
        assert server.answer(False, "error")["status"] == "erro"
        assert server.ask("rank", user="a/b")["description"] == "user: holds a path separator"

        answer = server.ask("rank", user=7)
        assert answer["description"] == "user is of type integer, it must be of type string"
        assert server.ask("rank")["description"] == "user is missing"
        assert server.ask("users")["status"] == "erro"

        # The clock can still grow.
        assert 2**62 < server.ask("list", clock=2**63 - 1)["clock"] < 2**62 + 100
        wait_until(lambda: reference.events("discard"), "a discard event")


def test_ranks_outlive_the_reference_server():
    with Process("reference") as first, Socket(zmq.REQ, first.endpoint("REFERENCE_PORT")) as server:
        assert [server.ask("rank", user=name)["rank"] for name in ("s3", "s1", "s2")] == [1, 2, 3]
        first.kill()
        record = os.path.join(first.folder, "data-reference", "ranks.txt")
        with open(record, "a") as file:
            file.write("s4")  # a crash cut this line

        with (
            Process("reference", first.folder) as second,
            Socket(zmq.REQ, second.endpoint("REFERENCE_PORT")) as again,
        ):
            assert [again.ask("rank", user=name)["rank"] for name in ("s5", "s2", "s1", "s3")] == [4, 3, 2, 1]
            second.kill()

        for damage in ("s1\n", "a/b\n", "\xff\n", "\n"):
            with open(record, "w", encoding="latin-1") as file:
                file.write("s3\ns1\n" + damage)
            Process("reference", first.folder).expect_refusal(record)
            with open(record, encoding="latin-1") as file:
                assert file.read() == "s3\ns1\n" + damage  # not overwritten


def sizes(log):
    """Returns the sizes of the messages that the log reports as sent."""
    return [event["bytes"] for event in read_log(log, "send")]


def test_the_encoding_is_an_option_of_client_and_bot():
    with Process("proxy") as proxy, context.socket(zmq.ROUTER) as broker:
        broker.linger, broker.rcvtimeo = 0, LIMIT * 1000
        log = os.path.join(proxy.folder, "client.jsonl")
        settings = {
            "BROKER": f"127.0.0.1:{broker.bind_to_random_port('tcp://127.0.0.1')}",
            "LOG_LEVEL": "debug",
            "PROXY": proxy.address("CLIENTS_PORT"),
            "ENCODING": "messagepack",
            "LOG_FILE": log,
            "REQUEST_TIMEOUT_MS": "60000",
        }

        for role in ("client", "bot"):
            run = subprocess.Popen(
                [program("parte5"), role, "--encoding", "json"],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                env=os.environ | settings,
            )
            try:
                run.stdin.write(b"login ana\n")
                run.stdin.flush()
                _, _, question = broker.recv_multipart()
                assert question.startswith(b'{"service":"login"'), question
                if role == "client":  # no log may reveal the length of a bot's password
                    wait_until(lambda: sizes(log) == [len(question)], "the request's size in the log")
            finally:
                run.kill()
                run.communicate()

    for line, status in (
        ("client --encoding", 2),
        ("broker --encoding json", 2),
        ("client --encoding xml", 1),
        ("client --encoding json x", 2),
        ("bot --decoding json", 2),
    ):
        run = subprocess.run(
            [program("parte5"), *line.split()], capture_output=True, text=True, timeout=LIMIT
        )
        beginning = "usage:" if status == 2 else "parte5: ENCODING"
        assert run.returncode == status and run.stderr.startswith(beginning), run


def test_our_client_waits_for_a_primary_as_long_as_for_an_answer():
    with Process("proxy") as proxy, context.socket(zmq.ROUTER) as broker:
        broker.linger, broker.rcvtimeo = 0, LIMIT * 1000
        settings = {
            "BROKER": f"127.0.0.1:{broker.bind_to_random_port('tcp://127.0.0.1')}",
            "PROXY": proxy.address("CLIENTS_PORT"),
            "REQUEST_TIMEOUT_MS": "30000",
        }
        run = subprocess.Popen(
            [program("parte5"), "client"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env=os.environ | settings,
        )
        run.stdin.write("login ana\n")
        run.stdin.close()
        ids = set()

        for refusals_left in range(14, -1, -1):
            client, empty, question = broker.recv_multipart()
            ids.add(msgpack.unpackb(question)["data"]["request_id"])
            data = {"timestamp": 1, "clock": 1, "status": "sucesso"}
            if refusals_left > 0:
                data |= {"status": "erro", "description": "no primary at this moment: try again"}
            broker.send_multipart([client, empty, msgpack.packb({"service": "login", "data": data})])
        assert run.stdout.read() == "OK\n" and run.wait(LIMIT) == 0 and len(ids) == 1
        run.stdout.close()


def test_a_setting_that_does_not_parse_is_named():
    for role, name, value in (
        ("broker", "CLIENTS_PORT", "x"),
        ("proxy", "SERVERS_PORT", "70000"),
        ("reference", "HEARTBEAT_TIMEOUT_MS", "0"),
        ("broker", "NODE_ID", "a b"),
        ("broker", "LOG_LEVEL", "loud"),
    ):
        Process(role, **{name: value}).expect_refusal(name)

    with Process("broker") as broker:
        Process("broker", CLIENTS_PORT=str(broker.port("CLIENTS_PORT"))).expect_refusal("in use")


if __name__ == "__main__":
    main(sys.modules[__name__])
