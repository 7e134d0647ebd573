#!/usr/bin/python3
"""Tests Parte 5 with full disks: writes are refused or forwarded, reads are served, and no data is lost."""

import errno
import os
import resource
import subprocess
import sys
import uuid
from pathlib import Path

import zmq

from chat import Chat, read_changes
from chat_client import Socket
from chat_process import Process
from chat_steps import create_ana_and_geral, give_up
from chat_volume import SharedChat
from ordem import Skip, succeeds, wait_until
from tap import main

FULL = "the disk is full: nothing is written until there is room again"
LONG = "x" * 10000


def limit_files(server, size=64 * 1024):
    """Limits the size of the process's files. That acts like a full disk, and needs no privileges."""
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


def lift_limit(server):
    limit_files(server, resource.RLIM_INFINITY)


def publish(client, number):
    """A retry after a refusal has the same request id, and takes effect once."""
    return client.ask(
        "publish",
        user="ana",
        channel="geral",
        message=f"{number} {LONG}",
        request_id=str(uuid.uuid5(uuid.NAMESPACE_OID, str(number))),
    )


def publish_one(client, number):
    """Retries a write until it is acknowledged, so that no earlier attempt is pending. Returns the number of
    acknowledged writes."""
    wait_until(
        lambda: publish(client, number)["status"] == "OK", lambda: f"{number} acknowledged, and no more"
    )
    return number + 1


def publish_until(client, first, condition):
    """Publishes until the condition holds. Returns the total number of acknowledged writes."""
    count = first

    def publish_and_check():
        nonlocal count
        if publish(client, count)["status"] == "OK":
            count += 1
        return condition()

    wait_until(publish_and_check, lambda: f"{count} acknowledged")
    return count


def fill_disk(client):
    """Writes until the disk is full. Returns the number of acknowledged writes."""
    count = 0
    while (answer := publish(client, count))["status"] == "OK":
        count += 1
    assert answer == answer | {"status": "erro", "message": FULL, "outcome": "possibly done"}, answer
    return count


def disk_events(server, reason):
    """Returns the server's log lines about its disk that have this reason, such as "full" or "room"."""
    return [event for event in server.events("recover") if event.get("reason") == reason]


def numbers(changes):
    """Returns the numbers of the publications among these changes."""
    return [int(change["body"].split()[0]) for change in changes if change["type"] == "publish"]


def check_reads(client, count):
    assert client.ask("users")["users"] == ["ana"] and client.ask("channels")["channels"] == ["geral"]
    messages = client.ask("history", channel="geral", limit=1000)["messages"]
    assert [int(message["message"].split()[0]) for message in messages] == list(range(count))


def check_alone(chat, client):
    """Checks one server whose disk is full after a few messages. Returns the number of acknowledged
    writes."""
    create_ana_and_geral(client)
    assert client.ask("channel", channel="geral")["outcome"] == "not done"
    count = fill_disk(client)
    assert count > 0

    for _ in range(3):
        check_reads(client, count)
        assert publish(client, count)["message"] == FULL
    assert client.ask("login", user="eva")["description"] == FULL
    assert publish(client, count)["outcome"] == "possibly done"  # an earlier attempt may have had this id
    assert client.ask("login", user="eva", request_id=None)["outcome"] == "not done"
    assert numbers(chat.data(1)) == list(range(count))
    assert disk_events(chat.servers[1], "full") and chat.servers[1].process.poll() is None
    return count


def test_one_server_refuses_writes_and_serves_reads_until_there_is_room():
    with Chat(servers=1) as chat, chat.client() as client:
        limit_files(chat.servers[1])
        count = check_alone(chat, client)
        lift_limit(chat.servers[1])
        wait_until(lambda: disk_events(chat.servers[1], "room"), "room")

        count = publish_one(client, count)
        check_reads(client, count)
        chat.servers[1].kill()
        chat.start_server(1)
        count = publish_until(client, count, lambda: chat.primary() == 1)
        count = publish_one(client, count)
        check_reads(client, count)


class SmallDisk(Chat):
    """The chat's only server has its data on a small file system."""

    def start(self, role, **settings):
        if role == "server":
            self.disk = os.path.join(self.folder, f"data-{settings['NODE_ID']}")
            self.mount_once()
        return super().start(role, **settings)

    def mount_once(self):
        if not os.path.ismount(self.disk):
            os.makedirs(self.disk)
            if not succeeds("mount", "-t", "tmpfs", "-o", "size=128k", "tmpfs", self.disk):
                raise Skip("no right to mount a file system")

    def take_all_room(self):
        try:
            with open(os.path.join(self.disk, "filler"), "ab", buffering=0) as filler:
                while filler.write(bytes(4096)) > 0:
                    pass
        except OSError as error:
            assert error.errno == errno.ENOSPC

    def make_room(self):
        subprocess.run(["mount", "-o", "remount,size=1m", self.disk], check=True)

    def __exit__(self, *_):
        for server in self.servers.values():
            server.kill()
        if os.path.ismount(getattr(self, "disk", "/nowhere")):
            subprocess.run(["umount", self.disk], check=True)
        super().__exit__()


def test_a_server_on_a_full_file_system_refuses_writes_until_there_is_room():
    with SmallDisk(servers=1) as chat, chat.client() as client:
        count = check_alone(chat, client)
        chat.servers[1].kill()
        chat.take_all_room()
        chat.start_server(1)

        def is_full():  # the server releases its reserve, so the disk may have to be filled again
            chat.take_all_room()
            return disk_events(chat.servers[1], "full")

        count = publish_until(client, count, is_full)
        chat.take_all_room()
        check_reads(client, count)
        assert publish(client, count)["message"] == FULL

        chat.make_room()
        wait_until(lambda: disk_events(chat.servers[1], "room"), "room")
        count = publish_one(client, count)
        check_reads(client, count)
        assert numbers(chat.data(1)) == list(range(count))


def test_a_primary_with_a_full_disk_steps_down():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        first = chat.leader()
        limit_files(chat.servers[first])
        count = publish_until(client, 0, lambda: disk_events(chat.servers[first], "full"))
        count = publish_until(client, count, lambda: chat.primary() not in (None, first))
        count = publish_one(client, count)
        wait_until(lambda: all_know_the_leader(chat), "all servers to know the leader")
        check_reads(client, count)

        lift_limit(chat.servers[first])
        wait_until(lambda: disk_events(chat.servers[first], "room"), "room")
        data = chat.same_data()
        assert numbers(data) == sorted(set(numbers(data)))
        assert set(range(count)) <= set(numbers(data))


def test_a_backup_that_cannot_write_is_left_behind_and_returns():
    # The leader must stay the leader, however slow the machine is.
    with Chat(HEARTBEAT_TIMEOUT_MS="12000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        first = chat.leader()
        backup = next(number for number in chat.servers if number != first)
        limit_files(chat.servers[backup])
        count = publish_until(client, 0, lambda: disk_events(chat.servers[backup], "full"))

        def is_dropped():
            events = [event for server in chat.servers.values() for event in server.events("disconnect")]
            return any(event.get("reason", "").startswith("does not answer") for event in events)

        count = publish_until(client, count, is_dropped)
        count = publish_one(client, count)
        wait_until(lambda: all_know_the_leader(chat), "all servers to know the leader")
        for _ in range(3):  # the broker gives one of these to the backup, which forwards it
            check_reads(client, count)

        lift_limit(chat.servers[backup])
        assert set(range(count)) <= set(numbers(chat.same_data()))


def test_a_server_waits_for_room_to_save_the_changes_that_it_must_cut():
    with Chat(servers=2, QUORUM="none") as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill_in_turn(1)
        for number in range(8):  # more than server2 will have room to save
            publish_one(client, number)

        chat.kill_in_turn(2)
        chat.start_server(1)
        wait_until(
            lambda: [e for e in chat.servers[1].events("elect") if e["state"] == "waits"], "server1 waits"
        )
        assert give_up(chat, "server2")[0] == 0

        publish_one(client, 8)
        chat.start_server(2, under=("prlimit", "--fsize=65536:unlimited"))
        wait_until(lambda: disk_events(chat.servers[2], "full"), "full")
        wait_until(lambda: all_know_the_leader(chat), "server2 to know the leader")
        assert len(disk_events(chat.servers[2], "full")) == 1

        lift_limit(chat.servers[2])
        publish_one(client, 9)
        assert numbers(chat.same_data()) == [8, 9]

        saved_folder = disk_events(chat.servers[2], "forget")[-1]["kept"]
        assert numbers(read_changes(f"{saved_folder}/publications.json")) == list(range(8))


def test_where_all_disks_are_full_writes_are_refused_and_reads_served():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        for server in chat.servers.values():
            limit_files(server)
        count = publish_until(
            client, 0, lambda: all(disk_events(server, "full") for server in chat.servers.values())
        )
        wait_until(lambda: publish(client, count).get("message") == FULL, "a refusal")

        for _ in range(3):
            assert publish(client, count)["message"] == FULL
            messages = client.ask("history", channel="geral", limit=1000)["messages"]
            assert {int(message["message"].split()[0]) for message in messages} >= set(range(count))

        for server in chat.servers.values():
            lift_limit(server)
        wait_until(
            lambda: all(disk_events(server, "room") for server in chat.servers.values()), "room everywhere"
        )
        count = publish_until(client, count, chat.primary)
        assert set(range(count)) <= set(numbers(chat.same_data()))


def break_disk(chat, number):
    """Makes the next write of the epoch fail, with an error other than a full disk."""
    os.mkdir(os.path.join(chat.folder, f"data-server{number}", "epoch.json.new"))


def all_know_the_leader(chat):
    """Returns true if every server can forward a write to the leader. The broker asks them in turn."""
    with Socket(zmq.REQ, chat.broker.endpoint("CLIENTS_PORT")) as asker:
        asker.socket.rcvtimeo = 2000
        try:
            return all(
                asker.ask("login", user="ana", request_id=str(uuid.uuid4()))["status"] == "sucesso"
                for _ in chat.servers
            )
        except zmq.Again:  # a takeover forgets pending writes
            return False


def test_the_others_elect_a_leader_without_a_server_whose_disk_fails():
    with Chat(QUORUM="none") as chat, chat.client() as client:
        create_ana_and_geral(client)
        count = publish_one(client, 0)
        chat.same_data()
        first = chat.leader()
        second = min(number for number in chat.servers if number != first)
        break_disk(chat, second)
        chat.kill(first)
        count = publish_until(client, count, lambda: disk_events(chat.servers[second], "lost"))
        count = publish_until(client, count, lambda: chat.primary() not in (None, first, second))
        count = publish_one(client, count)
        wait_until(lambda: all_know_the_leader(chat), "all servers to know the leader")

        for _ in range(2):
            check_reads(client, count)
        chat.start_server(first)
        count = publish_until(client, count, lambda: chat.primary() == first)
        count = publish_one(client, count)
        wait_until(lambda: all_know_the_leader(chat), "all servers to know the leader")
        check_reads(client, count)
        assert chat.servers[second].process.poll() is None and len(chat.data(second)) < len(chat.data(first))


def test_one_server_whose_disk_fails_serves_reads():
    with Chat(servers=1) as chat, chat.client() as client:
        create_ana_and_geral(client)
        count = publish_one(client, 0)
        chat.servers[1].kill()
        break_disk(chat, 1)
        chat.start_server(1)
        wait_until(lambda: disk_events(chat.servers[1], "lost"), "an epoch that cannot be written")

        for _ in range(3):
            check_reads(client, count)
            assert publish(client, count)["message"] == "the disk fails: nothing is written any more"
        assert numbers(chat.data(1)) == list(range(count))


# A library that makes one fdatasync() fail, as soon as the file TRIGGER exists.
ONE_FLUSH_FAILS = """
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

int fdatasync(int descriptor)
{
    if (unlink(getenv("TRIGGER")) == 0) {
        errno = EIO;
        return -1;
    }
    return fsync(descriptor);
}
"""


def start_with_failing_flush(chat):
    """Starts server1, and returns its trigger."""
    library, trigger = f"{chat.folder}/one_flush_fails.so", Path(chat.folder, "trigger")
    subprocess.run(
        ["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=ONE_FLUSH_FAILS, text=True, check=True
    )
    chat.start_server(1, LD_PRELOAD=library, TRIGGER=str(trigger))
    return trigger


# No sanitizer: a sanitizer must be the first library.
def test_after_one_failed_flush_a_server_writes_nothing_until_it_is_restarted():
    with Chat(servers=1) as chat, chat.client() as client:
        chat.servers[1].stop()
        trigger = start_with_failing_flush(chat)
        create_ana_and_geral(client)
        trigger.touch()
        for _ in range(3):
            assert publish(client, 0)["message"] == "the disk fails: nothing is written any more"

        chat.servers[1].stop()
        chat.start_server(1)
        check_reads(client, publish_one(client, 0))


# No sanitizer: a sanitizer must be the first library.
def test_after_a_failed_flush_on_a_volume_the_next_leader_copies_the_data():
    with SharedChat(start=0, LEASE_MS="3600000") as chat, chat.client() as client:
        trigger = start_with_failing_flush(chat)
        create_ana_and_geral(client)
        count = publish_one(client, 0)
        trigger.touch()
        with Socket(zmq.REQ, chat.broker.endpoint("CLIENTS_PORT")) as writer:
            writer.socket.send_json({"service": "login", "data": {"user": "rui"}})
            wait_until(lambda: chat.servers[1].events("step_down"), "the end of the epoch")
        assert disk_events(chat.servers[1], "lost")

        os.unlink(chat.path("reign-1", "leader.lock"))  # the next leader need not wait for the lease
        check_reads(client, publish_one(client, count))
        assert chat.lock()["fence"] == 2


def test_a_leader_on_a_full_volume_goes_on_leading_and_serves_reads():
    with SharedChat(servers=2, LEASE_MS="20000") as chat, chat.client() as client:
        create_ana_and_geral(client)
        first = chat.leader()
        leader = chat.servers[first]
        limit_files(leader)
        count = fill_disk(client)

        for _ in range(3):
            check_reads(client, count)
            assert publish(client, count)["message"] == FULL
        assert numbers(chat.data()) == list(range(count))

        lift_limit(leader)
        wait_until(lambda: disk_events(leader, "room"), "room")
        count = publish_one(client, count)
        check_reads(client, count)

        leader.stop()  # it releases the lease for the other server
        count = publish_until(client, count, lambda: chat.primary() not in (None, first))
        count = publish_one(client, count)
        check_reads(client, count)


def test_the_reference_server_gives_no_rank_that_it_cannot_store():
    with Process("reference") as reference, Socket(zmq.REQ, reference.endpoint("REFERENCE_PORT")) as server:
        assert server.ask("rank", user="s1")["rank"] == 1
        limit_files(reference, 5)  # "s1\n", and half a line
        for _ in range(2):
            answer = server.ask("rank", user="server2")
            assert answer["status"] == "erro", answer
            assert "ranks.txt, cannot be read or written: " in answer["description"], answer
            assert server.ask("rank", user="s1")["rank"] == 1

        lift_limit(reference)
        assert server.ask("rank", user="s3")["rank"] == 2
        reference.kill()
        with (
            Process("reference", reference.folder) as again,
            Socket(zmq.REQ, again.endpoint("REFERENCE_PORT")) as asked,
        ):
            assert [asked.ask("rank", user=name)["rank"] for name in ("s3", "s1", "server2")] == [2, 1, 3]


if __name__ == "__main__":
    main(sys.modules[__name__])
