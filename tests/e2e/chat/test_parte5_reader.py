#!/usr/bin/python3
"""Parte 5: our client shows each post once and in order, whatever the proxy loses or repeats."""

import contextlib
import os
import shutil
import sys
import threading
import time
import uuid
from pathlib import Path

import msgpack
import zmq

from chat import Chat
from chat_client import Socket, context
from chat_prompt import Prompt
from chat_steps import create_ana_and_geral, post, posts_in, publish_many, texts
from logs import read_log
from machines import classroom
from ordem import LIMIT, paused, scratch_folder, wait_until
from ports import hold_port
from tap import main

NO_POST = str(uuid.UUID(int=0))
MISSED_MAX = 10_000


def run(prompt, *lines):
    """Types commands that answer OK. Posts and hints may appear in between."""
    for line in lines:
        goal = prompt.shown.count("OK") + 1
        prompt.type(line)
        wait_until(lambda: prompt.shown.count("OK") == goal, lambda: prompt.shown[-5:])


@contextlib.contextmanager
def reader_of(chat, **settings):
    """Yields our client after bia has joined geral."""
    with Prompt(chat, hints=True, REQUEST_TIMEOUT_MS="6000", **settings) as prompt:
        run(prompt, "login bia", "join geral")
        yield prompt


@contextlib.contextmanager
def started(servers=1, **settings):
    """Yields a chat and a plain client. The channel has a post that no later reader may show."""
    with Chat(servers, **settings) as chat, chat.client() as client:
        create_ana_and_geral(client)
        post(client, "before the join")
        yield chat, client


def posts_of(prompt):
    return [line.split(": ", 1)[1] for line in prompt.shown if line.startswith("[")]


def expect_posts(prompt, posts):
    posts = [str(each) for each in posts]
    wait_until(lambda: posts[-1] in posts_of(prompt), lambda: prompt.shown[-5:])
    assert posts_of(prompt) == posts, prompt.shown[-30:]


def post_burst(chat, posts):
    """Sends the posts, a hundred at a time. A single server keeps their order."""
    with Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as writer:
        for first in range(0, len(posts), 100):
            for text in posts[first : first + 100]:
                data = {"user": "ana", "channel": "geral", "message": str(text)}
                writer.socket.send(msgpack.packb({"service": "publish", "data": data}))
            for _ in range(100):
                assert writer.answer(True, "publish")["status"] == "OK"


# ---- lost and repeated publications ----


# Tier: edit
def test_posts_arrive_while_the_proxy_is_dead_and_do_not_repeat_when_it_returns():
    with started() as (chat, client), reader_of(chat) as prompt:
        chat.proxy.kill()
        publish_many(client, 0, 30)
        expect_posts(prompt, range(30))
        chat.restart("proxy")
        wait_until(lambda: "connected to the proxy" in prompt.shown, lambda: prompt.shown)
        publish_many(client, 30, 5)
        expect_posts(prompt, range(35))


def test_posts_arrive_while_the_proxy_is_paused_and_do_not_repeat_when_it_resumes():
    with started(3) as (chat, client), reader_of(chat) as prompt:
        with paused(chat.proxy.process):
            publish_many(client, 0, 30)
            expect_posts(prompt, range(30))
        publish_many(client, 30, 5)
        expect_posts(prompt, range(35))


def test_posts_arrive_if_the_primary_does_not_reach_the_proxy():
    with started() as (chat, client), reader_of(chat) as prompt, hold_port() as unused:
        chat.servers[1].stop()
        chat.start_server(1, PROXY=f"127.0.0.1:{unused.getsockname()[1]}")
        run(prompt, "pub geral mine")
        expect_posts(prompt, ["mine"])


def test_the_last_posts_of_a_dead_primary_are_shown_once():
    with started(3) as (chat, client), reader_of(chat) as prompt:
        chat.wait_until_in_sync()
        primary = chat.servers[chat.leader()]
        publish_many(client, 0, 20)
        primary.kill()
        publish_many(client, 20, 1)
        expect_posts(prompt, range(21))


def test_they_are_fetched_from_a_new_primary_that_has_taken_no_write():
    with started(2, QUORUM="none") as (chat, client), reader_of(chat) as prompt:
        chat.wait_until_in_sync()
        primary = chat.servers[chat.leader()]
        chat.proxy.kill()
        with paused(prompt.process):
            publish_many(client, 0, 20)
            primary.kill()
        expect_posts(prompt, range(20))


def test_a_client_without_a_broker_shows_posts_up_to_a_gap_and_says_why_it_waits():
    with started() as (chat, client), context.socket(zmq.XPUB) as proxy:
        proxy.rcvtimeo = LIMIT * 1000
        with reader_of(chat, PROXY=f"127.0.0.1:{proxy.bind_to_random_port('tcp://127.0.0.1')}") as prompt:
            assert {proxy.recv(), proxy.recv()} == {b"\1bia", b"\1geral"}
            with paused(prompt.process):
                client.ask("users")  # after any check that is under way
                publish_many(client, 0, 3)
                history = client.ask("history", channel="geral")["messages"]
                chat.broker.kill()
            for index in (1, 1, 3):
                data = history[index] | {"after_id": history[index - 1]["request_id"]}
                proxy.send_multipart([b"geral", msgpack.packb({"service": "publication", "data": data})])
            wait_until(lambda: "waiting for earlier ones" in str(prompt.shown), lambda: prompt.shown)
            expect_posts(prompt, range(1))
            chat.restart("broker")
            expect_posts(prompt, range(3))


def long_a_burst_behind_a_blocked_screen_leaves_no_gap():
    with started() as (chat, _), reader_of(chat) as prompt:
        posts = [f"{number} {'.' * 4000}" for number in range(6000)]
        with prompt.screen_lock:
            post_burst(chat, posts)
            wait_until(lambda: chat.proxy.events("discard"), "the proxy drops publications")
        expect_posts(prompt, posts)


def long_after_a_long_absence_the_client_shows_the_latest_posts_and_counts_the_others():
    with started() as (chat, client), reader_of(chat) as prompt:
        chat.proxy.kill()
        with paused(prompt.process):
            client.ask("users")  # after any check that is under way
            post_burst(chat, range(MISSED_MAX + 1500))
        expect_posts(prompt, range(1500, MISSED_MAX + 1500))
        assert "geral: skipped 1500 older messages" in prompt.shown


def long_a_client_that_was_offline_catches_up_over_a_slow_link():
    with classroom() as (desk, laptop):
        for role in ("broker", "proxy", "reference", "server"):
            member = desk.start(f"BIND_HOST=0.0.0.0 build/parte5 {role}", SERVERS="server1=127.0.0.1:5560")
        wait_until(lambda: read_log(member.log, "elect"), "a primary")
        client = laptop.start(
            "build/parte5 client", BROKER=f"{desk.address}:5555", PROXY=f"{desk.address}:5558"
        )
        shown = []
        threading.Thread(target=shown.extend, args=[client.stdout], daemon=True).start()
        print("login bia\ncreate sala\njoin sala", file=client.stdin, flush=True)
        wait_until(lambda: shown == ["OK\n"] * 3, lambda: shown)

        posts = [f"{number} {'.' * 1000}\n" for number in range(1000)]
        with laptop.offline():
            script = "login ana\n" + "".join(f"pub sala {text}" for text in posts)
            desk.start("build/parte5 client").communicate(script, 5 * LIMIT)
            wait_until(
                lambda: not laptop.execute("ss", "-Htn", "state", "established"), "the connections end"
            )
            laptop.limit_rate("1mbit")
        wait_until(lambda: len(shown) >= 3 + len(posts), lambda: len(shown))
        assert shown[3:] == [f"[sala] ana: {text}" for text in posts]


# ---- logs whose numbers go back ----


def test_posts_that_reuse_the_numbers_of_lost_ones_are_shown():
    """The server continues from an old copy, as the winner of a split brain does, and then starts afresh."""
    with started() as (chat, client), reader_of(chat) as prompt:
        data = os.path.join(chat.folder, "data-server1")
        shutil.copytree(data, data + "-old")
        publish_many(client, 0, 10)
        expect_posts(prompt, range(10))

        chat.servers[1].stop()
        chat.start_server(1, DATA_DIR=data + "-old")
        publish_many(client, 10, 3)
        expect_posts(prompt, range(13))

        chat.servers[1].stop()
        chat.proxy.kill()
        chat.start_server(1, DATA_DIR=data + "-new")
        create_ana_and_geral(client)
        publish_many(client, 13, 3)
        expect_posts(prompt, range(16))


def long_in_a_split_brain_no_post_repeats_and_the_surviving_ones_keep_their_order():
    with scratch_folder() as folder:
        faults = Path(folder, "faults.json")
        faults.write_text("{}")
        with (
            started(2, NET_FAULTS_FILE=str(faults), QUORUM="none") as (chat, client),
            reader_of(chat) as prompt,
        ):
            chat.wait_until_in_sync()
            faults.write_text('{"NET_PARTITION": "server1|server2,reference"}')
            wait_until(lambda: all(server.leads() for server in chat.servers.values()), "two primaries")
            publish_many(client, 0, 20)
            chat.proxy.kill()
            publish_many(client, 20, 20)
            faults.write_text("{}")
            chat.same_data()
            post(client, "healed")

            _, *surviving = posts_in(chat.same_data())
            wait_until(lambda: "healed" in posts_of(prompt), lambda: prompt.shown)
            shown = posts_of(prompt)
            assert len(set(shown)) == len(shown) > len(surviving), shown
            assert [text for text in shown if text in surviving] == surviving, (shown, surviving)


# ---- whose posts are fetched ----


def test_the_client_fetches_only_for_its_current_user_and_channels():
    with started() as (chat, client), reader_of(chat) as prompt:

        def send(receiver, text):
            assert client.ask("message", src="ana", dst=receiver, message=text)["status"] == "OK"

        chat.proxy.kill()
        client.ask("login", user="bia2")
        send("bia2", "for another user")
        run(prompt, "msg ana outgoing", "leave geral")
        post(client, "after leave")
        send("bia", "first")
        expect_posts(prompt, ["first"])

        run(prompt, "login bia2", "join geral")
        send("bia", "for the previous user")
        send("bia2", "second")
        expect_posts(prompt, ["first", "second"])
        post(client, "third")
        expect_posts(prompt, ["first", "second", "third"])


def test_a_check_needs_the_users_token_and_a_new_login_fetches_what_was_missed():
    with (
        Chat(1, ACCOUNTS="passwords") as chat,
        chat.client() as client,
        Prompt(chat, hints=True, REQUEST_TIMEOUT_MS="6000") as prompt,
    ):
        run(prompt, "register ana her password", "register bia her password", "login bia her password")
        chat.proxy.kill()
        chat.servers[1].stop()
        chat.start_server(1, JWT_SECRET="another secret, so all tokens expire")
        wait_until(lambda: "log in again, or you may miss" in str(prompt.shown), lambda: prompt.shown)

        token = client.ask("login", user="ana", password="her password")["token"]
        assert client.ask("message", src="ana", dst="bia", message="oi", token=token)["status"] == "OK"
        for wrong in ("", token):
            assert client.ask("history", user="bia", after_id=NO_POST, token=wrong)["status"] == "erro"
        run(prompt, "login bia her password")
        expect_posts(prompt, ["oi"])


# ---- the servers' side ----


def test_a_join_and_a_publication_name_the_previous_post():
    with started() as (chat, client), chat.subscriber("geral") as subscriber:
        assert client.ask("login", user="bia")["after_id"] == NO_POST

        def next_hello():
            """A new subscriber may miss a post, or get an earlier one that was still on its way."""
            post(client, "hello")
            if not subscriber.socket.poll(50):
                return None
            data = msgpack.unpackb(subscriber.socket.recv_multipart()[1])["data"]
            return data if data["message"] == "hello" else None

        publication = wait_until(next_hello, "a publication")
        ids = [item["request_id"] for item in client.ask("history", channel="geral", limit=1000)["messages"]]
        assert publication["after_id"] == ids[ids.index(publication["request_id"]) - 1], (publication, ids)
        assert client.ask("subscribe", user="bia", channel="geral")["after_id"] == ids[-1]
        assert texts(client.ask("history", channel="geral", after_id=ids[-2])) == ["hello"]


def test_a_check_returns_no_post_that_a_backup_has_yet_to_store():
    times = {"HEARTBEAT_TIMEOUT_MS": "12000", "REPLICATION_TIMEOUT_MS": "10000"}
    with started(3, **times) as (chat, client):
        chat.wait_until_in_sync()
        chat.servers[2].kill()
        chat.servers[3].kill()
        data = {"user": "ana", "channel": "geral", "message": "unacknowledged"}
        with Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as writer:
            writer.socket.send(msgpack.packb({"service": "publish", "data": data}))
            wait_until(lambda: "unacknowledged" in posts_in(chat.data(1)), "the post at the primary")
        assert texts(client.ask("history", channel="geral", after_id=NO_POST)) == ["before the join"]


def test_the_broker_queues_no_checks_while_it_has_no_server():
    with started() as (chat, client):
        chat.servers[1].stop()
        answer = client.ask("history", channel="geral", after_id=NO_POST)
        assert answer["description"] == "no server takes questions now", answer


def long_a_hundred_idle_clients_cause_no_log_lines_and_all_fetch_a_lost_post():
    with started(LOG_LEVEL="debug") as (chat, client), contextlib.ExitStack() as stack:
        prompts = [stack.enter_context(reader_of(chat)) for _ in range(100)]
        time.sleep(4)  # each has checked by now
        chat.proxy.kill()
        post(client, "lost")
        for prompt in prompts:
            expect_posts(prompt, ["lost"])
        assert not [event for event in chat.servers[1].events("receive") if event["service"] == "history"]


if __name__ == "__main__":
    main(sys.modules[__name__])
