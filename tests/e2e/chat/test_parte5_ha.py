#!/usr/bin/python3
"""Parte 5 on a shared volume: servers under kill -9 and SIGSTOP, manual edits of the volume, and unmounts."""

import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import threading
import time
import uuid
from pathlib import Path

import msgpack
import zmq

from chat_client import context
from chat_prompt import typed
from chat_steps import create_ana_and_geral, create_at_once, post, publish_many, texts
from chat_volume import SharedChat
from logs import read_log
from ordem import LIMIT, Skip, succeeds, wait_until
from tap import main

ID = "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10"


def stop_and_wait(process):
    """Sends SIGSTOP, and waits until the process has stopped."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT)


def logged(server, event, **fields):
    """Returns the server's events of this kind that have these fields."""
    return [e for e in server.events(event) if all(e.get(k) == v for k, v in fields.items())]


def test_one_of_three_leads_and_serves():
    with (
        SharedChat(LEASE_MS="20000") as chat,
        chat.client() as client,
        chat.subscriber("geral") as subscriber,
    ):
        leader = chat.leader()
        create_ana_and_geral(client)

        def is_received():
            client.ask("publish", user="ana", channel="geral", message="bom dia")
            return subscriber.socket.poll(50)

        wait_until(is_received, "the publication")
        assert msgpack.unpackb(subscriber.socket.recv_multipart()[1])["data"]["message"] == "bom dia"
        assert client.ask("users")["users"] == ["ana"] and client.ask("time")["time"] > 1700000000000
        assert "exists already" in client.ask("channel", channel="geral")["description"]

        lock = chat.lock()
        assert lock["owner"] == f"server{leader}" and lock["fence"] == 1, lock
        assert lock["renewed"] > 1700000000000, lock

        for number, server in chat.servers.items():
            if number != leader:
                wait_until(lambda: logged(server, "elect", state="follows", epoch=1), "a follower")
                assert not logged(server, "elect", state="leads")

        for number in sorted(chat.servers, key=lambda number: number == leader):
            chat.servers[number].stop()
        assert not os.path.exists(chat.path("leader.lock"))  # the last leader has removed it

        data = chat.data()
        assert [change["seq"] for change in data] == list(range(1, len(data) + 1))


# Tier: edit
def test_nothing_acknowledged_is_lost_when_the_leader_dies():
    with SharedChat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        for reign in range(3):
            first = chat.leader()
            publish_many(client, reign * 10, 10)
            request_id = ID[:-1] + str(reign)
            post(client, f"once {reign}", request_id=request_id)
            chat.servers[first].kill()
            post(client, f"once {reign}", request_id=request_id)
            chat.successor_of(first)
            chat.start_server(first)

        posts = chat.posts()
        assert [text for text in posts if text.isdigit()] == [str(i) for i in range(30)], posts
        assert [text for text in posts if not text.isdigit()] == [f"once {i}" for i in range(3)], posts
        assert chat.lock()["fence"] >= 4

        epochs = [change["epoch"] for change in chat.data()]
        assert epochs == sorted(epochs)
        reigns = [name for name in os.listdir(chat.volume) if name.startswith("reign-")]
        assert len(reigns) <= 10, reigns  # old ones are removed


class OwnBroker:
    """A broker that is connected to only one server."""

    def __init__(self):
        self.socket = context.socket(zmq.DEALER)
        self.socket.rcvtimeo = self.socket.sndtimeo = LIMIT * 1000
        self.port = self.socket.bind_to_random_port("tcp://127.0.0.1")

        self.other_answers = []  # answers to requests of send(), not of ask()

    def send(self, service, **data):
        """Returns the request id."""
        data = {"timestamp": 1, "clock": 1, "request_id": str(uuid.uuid4())} | data
        self.socket.send_multipart([b"client", b"", msgpack.packb({"service": service, "data": data})])
        return data["request_id"]

    def ask(self, service, **data):
        """Retries with the same request id until a leader answers. A leader that steps down forgets its
        pending writes."""
        data["request_id"] = str(uuid.uuid4())

        def answered():
            if not self.socket.poll(100, zmq.POLLOUT):
                return None
            self.send(service, **data)
            while self.socket.poll(2000):
                answer = msgpack.unpackb(self.socket.recv_multipart()[2])["data"]
                if answer["request_id"] != data["request_id"]:
                    self.other_answers.append(answer)
                elif "no primary" in answer.get("description", answer.get("message", "")):
                    return None
                else:
                    return answer
            return None

        return wait_until(answered, f"an answer to {service}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close(0)


def test_a_paused_leader_accepts_no_write_after_its_lease():
    with SharedChat(start=0, LEASE_MS="3000") as chat, OwnBroker() as broker, chat.client() as client:
        first = chat.start_server(1, BROKER=f"127.0.0.1:{broker.port}")
        wait_until(chat.primary, "the first leader")
        assert broker.ask("login", user="ana")["status"] == "sucesso"
        assert broker.ask("channel", channel="geral")["status"] == "sucesso"
        assert broker.ask("publish", user="ana", channel="geral", message="before")["status"] == "OK"

        stop_and_wait(first.process)
        while not chat.servers[1].leads():  # the pause outlasted its lease, so it has stepped down
            first.process.send_signal(signal.SIGCONT)
            wait_until(lambda: chat.servers[1].leads(), "server1 to lead again")
            stop_and_wait(first.process)

        # These requests wait in the paused server's sockets.
        late = {broker.send("publish", user="ana", channel="geral", message="too late") for _ in range(50)}
        chat.start_server(2)
        chat.start_server(3)
        chat.successor_of(1)
        publish_many(client, 0, 5)
        first.process.send_signal(signal.SIGCONT)
        wait_until(lambda: logged(first, "step_down", state="follows"), "the old leader steps down")
        wait_until(lambda: logged(first, "elect", state="follows"), "the old leader to follow")
        wait_until(lambda: not broker.socket.poll(0, zmq.POLLOUT), "the old leader to leave its broker")

        publish_many(client, 5, 5)
        chat.servers[2].stop()
        chat.servers[3].stop()
        wait_until(lambda: broker.socket.poll(0, zmq.POLLOUT), "server1 to lead and to connect again")
        assert broker.ask("users")["users"] == ["ana"]

        for answer in broker.other_answers:  # answers to the earlier requests
            if answer["request_id"] in late:
                assert answer["status"] == "erro" and "no primary" in answer["message"], answer

        first.stop()
        assert chat.posts() == ["before"] + [str(i) for i in range(10)], chat.posts()


def test_a_leader_checks_the_fence_before_it_acknowledges():
    with SharedChat(LEASE_MS="3600000") as chat, chat.client() as client:  # by its clock it leads for an hour
        create_ana_and_geral(client)
        first = chat.servers[chat.leader()]
        os.mkdir(chat.path("made"))
        with open(chat.path("made", "leader.lock"), "w") as file:
            json.dump({"owner": "a server of another list", "fence": 2, "beat": 0}, file)

        os.rename(chat.path("made"), chat.path("reign-2"))
        answers = []
        asker = threading.Thread(
            target=lambda: answers.append(client.ask("publish", user="ana", channel="geral", message="after"))
        )
        asker.start()
        wait_until(lambda: logged(first, "discard", reason="fence"), "the leader to notice the higher fence")
        wait_until(lambda: logged(first, "step_down"), "the leader to step down")
        assert not answers and chat.posts() == []

        os.unlink(chat.path("reign-2", "leader.lock"))  # that server leaves
        asker.join()
        assert answers[0]["status"] == "OK" and chat.posts() == ["after"] and chat.lock()["fence"] == 3


# A library that makes one opendir() fail, as soon as the file TRIGGER exists.
ONE_LISTING_FAILS = """
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

DIR *opendir(const char *path)
{
    if (unlink(getenv("TRIGGER")) == 0) {
        errno = EIO;
        return NULL;
    }
    return fdopendir(open(path, O_DIRECTORY));
}
"""


# No sanitizer: a sanitizer must be the first library.
def test_a_write_is_not_acknowledged_if_only_the_fence_check_before_its_commit_fails():
    with SharedChat(start=0, LEASE_MS="3600000") as chat, chat.client() as client:
        library = os.path.join(chat.folder, "one_listing_fails.so")
        trigger = os.path.join(chat.folder, "trigger")
        subprocess.run(
            ["cc", "-shared", "-fPIC", "-xc", "-", "-o", library],
            input=ONE_LISTING_FAILS,
            text=True,
            check=True,
        )
        leader = chat.start_server(1, LD_PRELOAD=library, TRIGGER=trigger)
        create_ana_and_geral(client)
        answers = []
        asker = threading.Thread(
            target=lambda: answers.append(client.ask("publish", user="ana", channel="geral", message="after"))
        )

        with open(trigger, "w"):
            asker.start()
        wait_until(lambda: answers or logged(leader, "step_down"), "an answer, or the end of the reign")
        assert not answers and chat.posts() == []

        os.unlink(chat.path("reign-1", "leader.lock"))  # the next reign need not wait for the lease
        asker.join()
        assert answers[0]["status"] == "OK" and chat.posts() == ["after"]


def test_pausing_a_leader_under_load_loses_no_write():
    with SharedChat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        acknowledged, done = [], threading.Event()

        def write():
            with chat.client() as other:
                while not done.is_set():
                    text = f"m{len(acknowledged)}"
                    if other.ask("publish", user="ana", channel="geral", message=text)["status"] == "OK":
                        acknowledged.append(text)

        writer = threading.Thread(target=write)
        writer.start()
        try:
            for _ in range(2):
                turns = {n: len(logged(server, "step_down")) for n, server in chat.servers.items()}
                first, before = chat.leader(), len(acknowledged)
                wait_until(lambda: len(acknowledged) >= before + 5, "writes")
                stop_and_wait(chat.servers[first].process)
                chat.successor_of(first)
                before = len(acknowledged)
                wait_until(lambda: len(acknowledged) >= before + 3, "writes at the other")

                chat.servers[first].process.send_signal(signal.SIGCONT)
                wait_until(
                    lambda: len(logged(chat.servers[first], "step_down")) > turns[first],
                    "the first steps down",
                )
        finally:
            done.set()
            for server in chat.servers.values():
                server.process.send_signal(signal.SIGCONT)
            writer.join()
        assert chat.posts() == acknowledged, (chat.posts(), acknowledged)


def test_a_leader_that_leaves_hands_over_at_once():
    with SharedChat(LEASE_MS="3600000") as chat, chat.client() as client:  # the lease never expires
        create_ana_and_geral(client)
        for i in range(2):
            first = chat.leader()
            publish_many(client, i * 5, 5)
            chat.servers[first].stop()
            chat.successor_of(first)

        publish_many(client, 10, 5)
        assert chat.posts() == [str(i) for i in range(15)]
        assert chat.lock()["fence"] == 3


def test_only_one_of_many_clients_creates_a_channel():
    with SharedChat() as chat:
        create_at_once(chat)
        assert [change["target"] for change in chat.data() if change["type"] == "channel"] == ["geral"]


def test_our_client_keeps_working_when_the_leader_is_stopped():
    with SharedChat() as chat:

        def answers_to(*lines):
            shown, status = typed(chat, *lines, REQUEST_TIMEOUT_MS="10000")
            assert status == 0, shown
            return shown

        assert answers_to("login ana", "create geral", "pub geral bom dia") == ["OK"] * 3
        first = chat.leader()
        chat.servers[first].stop()
        chat.successor_of(first)
        expected = ["OK", "OK", "geral", "ana"]
        assert answers_to("login ana", "pub geral boa noite", "channels", "users") == expected
        assert answers_to("history geral") == ["[geral] ana: bom dia", "[geral] ana: boa noite"]


def reigns(chat):
    """Returns the numbers of all reigns in the servers' logs."""
    # A line without an epoch reports an error.
    return [
        event["epoch"]
        for server in chat.servers.values()
        for event in read_log(server.log, "elect")
        if event.get("state") == "leads" and "epoch" in event
    ]


def has_logged_reason(server, words):
    return any(words in event.get("reason", "") for event in server.events("elect"))


def test_the_leader_repairs_a_damaged_lock_and_removed_links():
    with SharedChat(LEASE_MS="4000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        with open(chat.path("leader.lock"), "w") as file:
            file.write("garbage" * 100)

        def renewed():
            try:
                return chat.lock()["beat"] > 0
            except (OSError, ValueError):
                return False

        wait_until(renewed, "the leader's next renewal")
        publish_many(client, 0, 2)
        # These are links for operators; the servers do not read them.
        names = [chat.path(name) for name in ("current", "leader.lock", "usuarios.json")]
        for name in names:
            os.unlink(name)
        wait_until(lambda: all(map(os.path.exists, names)), "the restored links")

        publish_many(client, 2, 2)
        fence = chat.lock()["fence"]
        os.unlink(chat.path(f"reign-{fence}", "leader.lock"))
        wait_until(
            lambda: os.path.exists(chat.path("leader.lock")) and chat.lock()["fence"] > fence,
            "the next reign",
        )

        publish_many(client, 4, 2)
        assert chat.posts() == [str(i) for i in range(6)]
        begun = reigns(chat)
        assert len(begun) == len(set(begun))


def test_a_damaged_lock_prevents_takeovers_until_it_is_removed():
    for damage in (lambda path: Path(path).touch(), os.mkdir, os.mkfifo):
        # A server limits the rate of its error lines, but always logs the first one.
        with SharedChat(LEASE_MS="20000") as chat, chat.client() as client:
            create_ana_and_geral(client)
            publish_many(client, 0, 1)
            first = chat.leader()
            fence = chat.lock()["fence"]
            path = chat.path(f"reign-{fence}", "leader.lock")
            followers = [server for number, server in chat.servers.items() if number != first]

            for follower in followers:
                stop_and_wait(follower.process)
            chat.servers[first].kill()
            os.unlink(path)
            damage(path)
            words = "is damaged" if os.path.isfile(path) else "cannot be read"

            for follower in followers:
                follower.process.send_signal(signal.SIGCONT)
            for follower in followers:
                wait_until(
                    lambda: has_logged_reason(follower, f"reign-{fence}/leader.lock {words}"),
                    "a log line about the damage",
                )
            assert not os.path.exists(chat.path(f"reign-{fence + 1}"))

            if os.path.isdir(path):
                os.rmdir(path)
            else:
                os.unlink(path)

            chat.successor_of(first)
            publish_many(client, 1, 1)
            chat.start_server(first)
            publish_many(client, 2, 1)
            assert chat.posts() == ["0", "1", "2"]


def test_a_lock_that_is_damaged_again_and_again_is_mended_by_its_leader():
    """The leader repairs the lock only while its lease lasts. Afterwards the owner is unknown."""
    with SharedChat(LEASE_MS="4000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        path = chat.path(f"reign-{chat.lock()['fence']}", "leader.lock")
        until = time.monotonic() + 4

        # Damage the lock so often that a renewal is hit before its writer has read it again.
        while time.monotonic() < until:
            try:
                descriptor = os.open(path, os.O_WRONLY | os.O_TRUNC)
            except FileNotFoundError:  # removed two takeovers later
                break
            os.write(descriptor, b"garbage")
            os.close(descriptor)
        publish_many(client, 0, 2)
        assert chat.posts() == ["0", "1"]


def test_damaged_files_are_refused_and_left_alone():
    with SharedChat(LEASE_MS="3000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        publish_many(client, 0, 3)
        first = chat.leader()
        followers = [server for number, server in chat.servers.items() if number != first]
        for follower in followers:  # they must not read the file before it is damaged
            stop_and_wait(follower.process)

        chat.servers[first].kill()
        path = os.path.realpath(chat.path("publicacoes.json"))
        with open(path) as file:
            lines = file.readlines()

        damaged = [lines[0], "nonsense\n", lines[2]]
        with open(path, "w") as file:
            file.writelines(damaged)
        for follower in followers:
            follower.process.send_signal(signal.SIGCONT)
        wait_until(
            lambda: any(
                has_logged_reason(server, "publicacoes.json is damaged in line 2")
                for server in chat.servers.values()
            ),
            "a log line about the damage",
        )

        with open(path) as file:
            assert file.readlines() == damaged
        with open(path + ".mended", "w") as file:
            file.writelines(lines)

        os.replace(path + ".mended", path)  # in one step, because the servers keep reading
        publish_many(client, 3, 3)
        assert chat.posts() == [str(i) for i in range(6)]


def test_a_takeover_logs_the_torn_line_that_it_drops():
    with SharedChat(servers=1) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(1)
        with open(os.path.realpath(chat.path("usuarios.json")), "a") as file:
            file.write('{"type":"login","us')

        chat.start_server(1)
        chat.leader()
        messages = [event.get("message", "") for event in chat.servers[1].events()]
        assert any("usuarios.json: the last line is truncated" in message for message in messages), messages


def test_a_server_stops_cleanly_during_a_takeover():
    with SharedChat(servers=1) as chat, chat.client(patience_ms=20000) as client:
        create_ana_and_geral(client)
        publish_many(client, 0, 1)
        chat.servers[1].stop()
        with open(os.path.realpath(chat.path("publicacoes.json")), "a") as file:
            change = chat.data()[-1]
            for _ in range(20000):
                change = change | {"seq": change["seq"] + 1, "request_id": str(uuid.uuid4())}
                file.write(json.dumps(change) + "\n")

        for _ in range(2):
            server = chat.start_server(1)
            wait_until(lambda: logged(server, "elect", state="takes over"), "the start of the takeover")
            server.stop()

        chat.start_server(1)
        publish_many(client, 1, 1)
        assert chat.posts() == ["0"] * 20001 + ["1"]


def test_clocks_need_not_agree():
    """The monotonic clock counts from the boot, so it differs between machines."""
    under = ("unshare", "--user", "--map-root-user", "--time", "--boottime", "1000000")
    if not succeeds(*under, "true"):
        raise Skip("no right to make a time namespace")
    with SharedChat(start=0) as chat, chat.client() as client:
        chat.start_server(1)
        chat.start_server(2, under=under)
        create_ana_and_geral(client)
        for reign in range(2):
            first = chat.leader()
            publish_many(client, reign * 2, 2)
            chat.servers[first].kill()
            publish_many(client, reign * 2 + 1000, 1)
            chat.start_server(first, under=under if first == 2 else ())
        assert chat.posts() == ["0", "1", "1000", "2", "3", "1002"], chat.posts()

        begun = reigns(chat)
        assert len(begun) == len(set(begun))


def test_a_full_disk_refuses_writes_and_the_leader_stays():
    with SharedChat(LEASE_MS="20000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        publish_many(client, 0, 3)
        leader = chat.servers[chat.leader()].process.pid
        size = os.path.getsize(chat.path("publicacoes.json"))
        resource.prlimit(leader, resource.RLIMIT_FSIZE, (size + 20, resource.RLIM_INFINITY))
        answer = client.ask("publish", user="ana", channel="geral", message="no room")
        assert answer["status"] == "erro" and "full" in answer["message"], answer
        assert texts(client.ask("history", channel="geral")) == ["0", "1", "2"]

        resource.prlimit(leader, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        wait_until(
            lambda: client.ask("publish", user="ana", channel="geral", message="3")["status"] == "OK", "room"
        )
        assert chat.posts() == ["0", "1", "2", "3"] and chat.lock()["fence"] == 1


def test_tokens_outlive_the_leader():
    """The long time-out keeps the broker from answering a login whose hash is slow."""
    with (
        SharedChat(ACCOUNTS="passwords", REQUEST_TIMEOUT_MS="60000") as chat,
        chat.client() as client,
        chat.client(patience_ms=20000) as patient,
    ):
        assert patient.ask("register", user="ana", password="correct horse")["status"] == "sucesso"
        token = patient.ask("login", user="ana", password="correct horse")["token"]
        assert client.ask("channel", channel="geral", token=token)["status"] == "sucesso"
        chat.servers[chat.leader()].kill()
        post(client, "oi", token=token)
        assert patient.ask("login", user="ana", password="correct horse")["status"] == "sucesso"
        assert patient.ask("login", user="ana", password="wrong")["status"] == "erro"
        assert os.stat(chat.path("jwt_secret")).st_mode & 0o777 == 0o600


def test_servers_wait_while_their_volume_is_unmounted():
    with SharedChat(start=0) as chat, chat.client() as client:
        disk, empty, other = (os.path.join(chat.folder, name) for name in ("disk", "mount-point", "other"))
        chat.mount(disk)
        servers = [chat.start_server(number) for number in (1, 2, 3)]
        create_ana_and_geral(client)
        publish_many(client, 0, 2)
        (volume_id,) = (
            name.removeprefix("volume-") for name in os.listdir(disk) if name.startswith("volume-")
        )
        chat.mount(empty)
        wait_until(
            lambda: all(has_logged_reason(server, "the volume is gone") for server in servers),
            "all servers to log the cause",
        )

        restarted = chat.start("server", NODE_ID="server4", SERVERS="", VOLUME_ID=volume_id)
        assert restarted.process.wait(LIMIT) == 1
        wait_until(lambda: "the volume is gone" in "".join(restarted.screen), lambda: restarted.screen)
        os.makedirs(os.path.join(other, f"volume-{ID}"))
        chat.mount(other)
        wait_until(lambda: chat.primary() is None, "the lease expires")

        chat.mount(disk)
        publish_many(client, 2, 2)
        assert chat.posts() == ["0", "1", "2", "3"]
        wait_until(
            lambda: all(
                logged(server, "connect", message="leader.lock can be used again") for server in servers
            ),
            "all servers to log the end",
        )
        assert os.listdir(empty) == [] and os.listdir(other) == [f"volume-{ID}"]
        chat.start_server(4, SERVERS="", VOLUME_ID=volume_id)


def restart_without_the_volume(stop, in_its_place=None, complaint="the volume is gone", **settings):
    """Unmounts the volume of three servers. `stop(chat)` returns the servers that it has stopped. They must
    start without touching the mount point, and serve the old chat once the volume is back."""
    with SharedChat(start=0, LEASE_MS="1000", ACCOUNTS="none") as chat, chat.client() as client:
        disk, mount_point = os.path.join(chat.folder, "disk"), os.path.join(chat.folder, "mount-point")
        settings = {name: os.path.join(chat.folder, value) for name, value in settings.items()}
        chat.mount(disk)
        for number in (1, 2, 3):
            chat.start_server(number, **settings)

        create_ana_and_geral(client)
        publish_many(client, 0, 2)
        if in_its_place is not None:
            os.makedirs(os.path.join(mount_point, in_its_place))

        chat.mount(mount_point)
        stopped = stop(chat)
        for number in stopped:
            server = chat.start_server(number, ready=False, **settings)
            wait_until(lambda: has_logged_reason(server, complaint), "the restarted server names the cause")

        for number in set(chat.servers) - set(stopped):
            chat.kill(number)
        assert os.listdir(mount_point) == ([in_its_place] if in_its_place else [])

        chat.mount(disk)
        publish_many(client, 2, 2)
        assert chat.posts() == ["0", "1", "2", "3"]


def stop_one(chat):
    """The server also loses its record of the volume's id, so it must ask the proxy."""
    chat.kill(1)
    shutil.rmtree(os.path.join(chat.folder, "data/volume-ids"))
    return [1]


def test_a_server_that_restarts_on_an_empty_mount_point_waits_for_the_volume():
    restart_without_the_volume(stop_one)


def test_a_server_that_restarts_on_another_volume_logs_it_and_waits():
    restart_without_the_volume(stop_one, f"volume-{ID}", f"holds another volume, {ID}")


def test_the_other_servers_know_the_volume_after_a_restart_of_the_proxy():
    def stop(chat):
        chat.restart_proxy()
        return stop_one(chat)

    restart_without_the_volume(stop)


def test_volume_id_dir_knows_the_volume_after_all_have_restarted():
    def stop(chat):
        for number in (1, 2, 3):
            chat.kill(number)
        chat.restart_proxy()
        return [1, 2, 3]

    restart_without_the_volume(stop)
    restart_without_the_volume(stop, VOLUME_ID_DIR="volume-id")


def test_each_volume_has_its_own_record_however_its_path_is_spelled():
    with SharedChat(start=0) as chat:
        for folder in "first", "second":
            chat.start_server(1, DATA_DIR=folder).stop()
            chat.restart_proxy()
        os.rename(f"{chat.folder}/first", f"{chat.folder}/unmounted")
        for spelling in "first", "./first/", f"{os.path.realpath(chat.folder)}/second/..//first":
            server = chat.start_server(1, ready=False, DATA_DIR=spelling)
            wait_until(lambda: has_logged_reason(server, "the volume is gone"), spelling)
            server.stop()
        chat.start_server(1, ready=False, DATA_DIR="data").expect_refusal("set VOLUME_ID_DIR")
        chat.start_server(1, DATA_DIR="data", VOLUME_ID_DIR="volume-id")


def test_a_server_that_waits_for_the_volume_stops_when_asked_and_writes_nothing():
    with SharedChat(start=0, ACCOUNTS="passwords") as chat:
        id_folder = os.path.join(chat.folder, "volume-id")
        os.makedirs(os.path.join(id_folder, f"volume-{ID}"))
        server = chat.start_server(1, ready=False, VOLUME_ID_DIR=id_folder)
        wait_until(lambda: has_logged_reason(server, "the volume is gone"), "the server names the cause")
        server.stop()
        assert server.process.returncode == 0 and not os.path.exists(chat.volume)


def test_a_chat_without_a_proxy_still_starts():
    with SharedChat(start=0) as chat, chat.client() as client:
        chat.proxy.kill()
        server = chat.start_server(1)
        create_ana_and_geral(client)
        assert any("has not reported" in event.get("message", "") for event in server.events("connect"))


def test_servers_on_a_volume_need_no_list_of_servers():
    with SharedChat(SERVERS="", LEASE_MS="3600000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        first = chat.leader()
        chat.servers[first].stop()
        second = chat.successor_of(first)
        publish_many(client, 0, 1)
        assert chat.lock()["owner"] == f"server{second}" and chat.posts() == ["0"]


# ThreadSanitizer: a thread accesses the volume.
if __name__ == "__main__":
    main(sys.modules[__name__])
