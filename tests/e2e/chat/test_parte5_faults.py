#!/usr/bin/python3
"""Parte 5: processes that die, pause or return, and files that a crash or an operator has damaged."""

import contextlib
import json
import os
import random
import signal
import sys
import time

import msgpack
import zmq

import chat_kills
from chat import Chat
from chat_client import Socket, context
from chat_prompt import Prompt
from chat_steps import create_ana_and_geral, post, posts_in
from ordem import LIMIT, lab, paused, wait_until
from tap import main


def test_kills_at_random_instants_lose_nothing():
    chat_kills.run(0, 8)  # `make test-seeds` runs a hundred kills


def pause(process):
    process.process.send_signal(signal.SIGSTOP)


def resume(process):
    process.process.send_signal(signal.SIGCONT)


def test_a_request_to_a_paused_server_takes_effect_once():
    """The broker forwards requests to the paused server until its connection times out."""
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        for number in [*chat.servers]:
            pause(chat.servers[number])
            for i in range(6):  # the paused server had received some of them
                post(client, f"{number} {i}")
            resume(chat.servers[number])
            chat.leader()
            chat.same_data()  # the server has caught up

        post(client, "end")
        posts = posts_in(chat.same_data())
        assert posts == [f"{number} {i}" for number in chat.servers for i in range(6)] + ["end"]


def test_a_primary_that_yields_to_a_later_term_logs_no_tie():
    with Chat(2, QUORUM="none") as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.wait_until_in_sync()
        old = chat.servers[chat.leader()]
        other = next(server for server in chat.servers.values() if server is not old)
        before = len(old.events("step_down"))
        pause(old)
        wait_until(other.leads, "the takeover")
        resume(old)
        step_down = wait_until(lambda: old.events("step_down")[before:], "the step-down")[0]
        assert "tie" not in step_down["message"], step_down


def test_a_plain_req_client_gets_its_answer_at_a_takeover_and_its_post_is_stored_once():
    """That client sends no request id. A paused backup keeps the primary from answering."""
    times = {"HEARTBEAT_TIMEOUT_MS": "4000", "REPLICATION_TIMEOUT_MS": "3000", "REQUEST_TIMEOUT_MS": "3000"}
    with Chat(**times) as chat, Socket(zmq.REQ, chat.broker.endpoint("CLIENTS_PORT")) as bot:
        with chat.client() as client:
            create_ana_and_geral(client)
        chat.wait_until_in_sync()

        pause(chat.servers[3])
        data = {"user": "ana", "channel": "geral", "message": "once"}
        bot.socket.send(msgpack.packb({"service": "publish", "data": data}))
        wait_until(lambda: posts_in(chat.data(2)), "the post at a backup")
        chat.servers[1].kill()
        resume(chat.servers[3])

        answer = bot.answer(True, "publish")
        assert answer["status"] == "OK" and "request_id" not in answer, answer
        assert posts_in(chat.same_data()) == ["once"]


def test_a_plain_req_client_gets_its_answer_from_a_server_that_has_just_restarted():
    """That server has answered no client, so the broker must ask it whether it recognises repetitions."""
    with Chat(1, REQUEST_TIMEOUT_MS="3000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        with Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as bot:
            pause(chat.servers[1])
            data = {"user": "ana", "channel": "geral", "message": "once"}
            bot.socket.send_multipart([b"", msgpack.packb({"service": "publish", "data": data})])
            bot.socket.send_multipart([b"", b"x" * 500_000])  # the broker refuses it, after the post
            bot.socket.recv_multipart()
            chat.servers[1].kill()
            chat.start_server(1)
            assert msgpack.unpackb(bot.socket.recv_multipart()[1])["data"]["status"] == "OK"
        assert posts_in(chat.data(1)) == ["once"]


def check_that_a_subscriber_misses_no_post(obstacle):
    """The obstacle is a context, which yields the number of posts."""
    with Chat(1) as chat, chat.client() as client, Prompt(chat, REQUEST_TIMEOUT_MS="30000") as prompt:
        create_ana_and_geral(client)
        prompt.expect("login bia", "OK")
        prompt.expect("join geral", "OK")

        def publish(text):
            assert client.ask("publish", user="ana", channel="geral", message=text)["status"] == "OK"
            return f"[geral] ana: {text}"

        wait_until(lambda: publish("hello") in prompt.shown, "the subscription")
        with obstacle(chat, prompt) as count:
            lines = [publish(f"{i} {'.' * 300}") for i in range(count)]
            time.sleep(10)  # ZeroMQ's heartbeats would end the connection by now
        wait_until(lambda: publish("bye") in prompt.shown or prompt.process.poll(), "the last post")
        assert [line for line in prompt.shown if line.endswith(".")] == lines, len(prompt.shown)


def test_a_subscriber_whose_screen_is_blocked_misses_no_post():
    @contextlib.contextmanager
    def blocked_screen(_, prompt):
        with prompt.screen_lock:
            yield 1600  # more than the pipe and the client's queue in libzmq hold

    check_that_a_subscriber_misses_no_post(blocked_screen)


def test_a_paused_proxy_loses_no_post():
    @contextlib.contextmanager
    def paused_proxy(chat, _):
        with paused(chat.proxy.process):
            yield 100

    check_that_a_subscriber_misses_no_post(paused_proxy)


def test_the_primary_takes_a_ticket_for_a_request_id_but_no_other_address():
    with Chat(1) as chat, context.socket(zmq.DEALER) as broker:
        with chat.client() as client:
            create_ana_and_geral(client)
        broker.rcvtimeo = broker.sndtimeo = LIMIT * 1000
        port = broker.bind_to_random_port("tcp://127.0.0.1")
        chat.servers[1].stop()
        chat.start_server(1, BROKER=f"127.0.0.1:{port}")
        chat.leader()

        ticket, marked = (b"ticket\0" + mark + b"n" * 16 for mark in (b"\0", b"\2"))
        foreign = b"x" * len(ticket)
        for text, address, returned in 2 * [("once", ticket, marked)] + 2 * [("twice", foreign, foreign)]:
            data = {"user": "ana", "channel": "geral", "message": text}
            broker.send_multipart([address, b"", msgpack.packb({"service": "publish", "data": data})])
            *envelope, answer = broker.recv_multipart()
            assert envelope == [returned, b""] and msgpack.unpackb(answer)["data"]["status"] == "OK", answer
        assert posts_in(chat.data(1)) == ["once", "twice", "twice"]


def test_our_client_waits_for_a_paused_or_restarted_broker():
    """It retries with the same request id, and its write takes effect once."""
    with (
        Chat(LOG_LEVEL="debug") as chat,
        chat.client() as client,
        Prompt(chat, REQUEST_TIMEOUT_MS="1500") as prompt,
    ):
        create_ana_and_geral(client)
        prompt.expect("login ana", "OK")

        def count_copies():
            """Counts the posts that have come from the broker, and not from another server."""
            received = [event for server in chat.servers.values() for event in server.events("receive")]
            return sum(event["service"] == "publish" and "from" not in event for event in received)

        pause(chat.broker)
        prompt.type("pub geral during the pause")
        time.sleep(4)  # the client retries several times
        resume(chat.broker)
        wait_until(lambda: len(prompt.shown) == 2, lambda: prompt.shown)
        wait_until(lambda: count_copies() > 1, "a retry")

        for i in range(3):
            chat.restart("broker")
            prompt.expect(f"pub geral {i}", "OK")

        assert prompt.leave() == 0 and prompt.shown == ["OK"] * 5, prompt.shown
        assert posts_in(chat.same_data()) == ["during the pause", "0", "1", "2"]


def test_subscriptions_outlive_the_proxy():
    with (
        Chat() as chat,
        chat.client() as client,
        chat.subscriber("geral") as subscriber,
        Prompt(chat) as prompt,
    ):
        create_ana_and_geral(client)
        prompt.expect("login eva", "OK")
        prompt.expect("join geral", "OK")

        def reaches_both(text):
            client.ask("publish", user="ana", channel="geral", message=text)
            if not subscriber.socket.poll(50):
                return False
            _, body = subscriber.socket.recv_multipart()
            return text.encode() in body and f"[geral] ana: {text}" in prompt.shown

        for life in range(3):
            wait_until(lambda: reaches_both(f"life {life}"), lambda: f"life {life}: {prompt.shown[-3:]}")
            chat.restart("proxy")
        assert prompt.leave() == 0


# ---- files ----

FILES = ("users", "channels", "publications", "messages")


def path_of(chat, name, server=1):
    return os.path.join(chat.folder, f"data-server{server}", name)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, content):
    with open(path, "wb") as file:
        file.write(content)


def fill(client):
    for name in ("ana", "rui"):
        client.ask("login", user=name)
    for name in ("geral", "redes"):
        client.ask("channel", channel=name)
    for i in range(3):
        client.ask("publish", user="ana", channel="geral", message=str(i))
        client.ask("message", src="rui", dst="ana", message=str(i))


def damages(draw, content):
    """Pairs of a description and a damaged file, for each kind of damage."""
    lines = content.splitlines(keepends=True)
    at = draw.randrange(len(lines))
    inside = draw.randrange(len(lines[at]) - 1)
    broken = lines[at][:inside] + bytes([lines[at][inside] ^ 0x80]) + lines[at][inside + 1 :]
    yield "a bit", b"".join(lines[:at] + [broken] + lines[at + 1 :])
    yield "zeros", b"".join(lines[:at] + [bytes(len(lines[at]) - 1) + b"\n"] + lines[at + 1 :])
    yield "an empty line", b"".join(lines[:at] + [b"\n"] + lines[at:])
    yield "a line twice", b"".join(lines[: at + 1] + lines[at:])
    yield "another order", b"".join(lines[::-1])
    yield "half a line", b"".join(lines[:at] + [lines[at][: len(lines[at]) // 2] + b"\n"] + lines[at + 1 :])
    yield "nonsense", draw.randbytes(50).replace(b"\n", b"") + b"\n" + content
    yield "nesting", b"[" * 100000 + b"\n" + content
    yield "a long line", b"x" * 3_000_000 + b"\n" + content


def test_damage_is_refused_with_file_and_line_and_left_alone():
    draw = random.Random(7)
    with Chat(servers=1) as chat, chat.client() as client:
        fill(client)
        chat.servers[1].stop()
        for name in FILES:
            path = path_of(chat, name + ".json")
            content = read(path)
            for what, damaged in damages(draw, content):
                write(path, damaged)
                chat.start("server", NODE_ID="server1").expect_refusal(f"{name}.json is damaged in line")
                assert read(path) == damaged, (name, what)
            write(path, content)

        for content in (
            b"",
            b"{}",
            b'{"epoch":-1}\n',
            b'{"epoch":1e9}\n',
            b"x" * 5000,
            b'{"epoch":99999999999999999999}\n',
        ):
            write(path_of(chat, "epoch.json"), content)
            chat.start("server", NODE_ID="server1").expect_refusal("epoch.json")
            assert read(path_of(chat, "epoch.json")) == content


def test_a_torn_end_is_dropped_with_a_warning_wherever_it_was_torn():
    draw = random.Random(7)
    with Chat(servers=1) as chat, chat.client() as client:
        fill(client)
        path = path_of(chat, "publications.json")
        for _ in range(4):
            chat.servers[1].kill()
            before = chat.data(1)
            tail = next(json.dumps(change).encode() for change in before if change["type"] == "publish")
            torn = tail[: draw.randrange(1, len(tail))]
            write(path, read(path) + torn)
            chat.start_server(1)
            assert any(
                "the last line is truncated" in str(event) for event in chat.servers[1].events("recover")
            )
            assert chat.data(1)[: len(before)] == before

            post(client, "after")
            assert not read(path).count(torn + b"{")


def test_the_judge_sees_no_loss_after_a_backup_has_repaired_its_files():
    """A commit writes one file after the other. A kill may cut a line in one, and so leave a gap."""
    with Chat(LOG_LEVEL="debug") as chat, chat.client() as client:
        fill(client)
        chat.same_data()
        chat.kill(2)
        path = path_of(chat, "publications.json", server=2)
        write(path, read(path)[:-10])
        chat.start_server(2)
        repairs = str(chat.servers[2].events("recover"))
        assert "the last line is truncated" in repairs and "follow a gap" in repairs

        chat.wait_until_in_sync()
        assert posts_in(chat.same_data()) == ["0", "1", "2"]
        for server in chat.servers.values():
            server.stop()
        verdicts = json.loads(lab("compare", "--json", chat.folder)[1])["verdicts"]
        assert verdicts["kept"]["outcome"] == "holds", verdicts["kept"]
        assert verdicts["identical_data"]["outcome"] == "holds", verdicts["identical_data"]


if __name__ == "__main__":
    main(sys.modules[__name__])
