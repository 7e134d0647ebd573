#!/usr/bin/python3
"""Kills random processes of the chat with SIGKILL. Every acknowledged write must survive and take effect
once, and all servers must end with the same data.

    chat_kills.py [FIRST [LAST]]          default: schedules 1 to 10, of 10 kills each

A number always gives the same schedule of victims and pauses. Prints TAP, with the failure of each schedule.
`make test-seeds` runs it; it takes two minutes."""

import os
import random
import sys
import threading
import time
import traceback

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))

from chat import Chat
from chat_steps import posts_in
from ordem import LIMIT, wait_until

WRITERS = 4
VICTIMS = ["primary"] * 5 + ["server1", "server2", "server3"] * 2 + ["broker", "proxy", "reference"]


def schedule(number, kills):
    """Returns a list of (seconds until the kill, victim)."""
    draw = random.Random(number)
    return [(draw.uniform(0, 0.5), draw.choice(VICTIMS)) for _ in range(kills)]


class Writer(threading.Thread):
    """Publishes one message after the other, and notes which of them were acknowledged."""

    def __init__(self, chat, name):
        super().__init__(daemon=True)
        self.chat, self.name = chat, name
        self.stopping = threading.Event()
        self.acknowledged, self.refused = [], []

    def run(self):
        with self.chat.client() as client:
            while not self.stopping.is_set():
                text = f"{self.name} {len(self.acknowledged)}"
                answer = client.ask("publish", user=self.name, channel="geral", message=text)
                if answer["status"] != "OK":
                    self.refused.append(answer)
                    return
                self.acknowledged.append(text)

    def stop(self):
        self.stopping.set()
        self.join(LIMIT)
        assert not self.is_alive(), f"{self.name} gets no answer"
        assert not self.refused, self.refused


def kill_and_restart(chat, victim):
    if victim in ("broker", "proxy", "reference"):
        chat.restart(victim)
        return
    if victim == "primary":
        number = chat.primary() or 1
    else:
        number = int(victim.removeprefix("server"))
    chat.servers[number].kill()
    chat.start_server(number)


def wait_for_progress(writers):
    """Waits until every writer has got two more answers, which proves that the chat works again."""

    def counts():
        return [len(writer.acknowledged) for writer in writers]

    for writer, before in zip(writers, counts()):
        wait_until(lambda: len(writer.acknowledged) >= before + 2 or writer.refused, counts)


def check(chat, writers):
    """Checks that each acknowledged write is on all servers, once and in its writer's order, without gaps."""
    changes = chat.same_data()
    assert [change["seq"] for change in changes] == list(range(1, len(changes) + 1)), "the sequence has gaps"
    posts = posts_in(changes)
    assert len(posts) == len(set(posts)), "a message was stored twice"
    for writer in writers:
        assert [text for text in posts if text.split()[0] == writer.name] == writer.acknowledged, writer.name


def run(number, kills):
    """Returns the number of acknowledged writes. Killed servers restart before the long time-outs expire."""
    with Chat(HEARTBEAT_TIMEOUT_MS="20000", REPLICATION_TIMEOUT_MS="10000") as chat, chat.client() as client:
        assert client.ask("channel", channel="geral")["status"] == "sucesso"
        writers = [Writer(chat, f"w{i}") for i in range(WRITERS)]
        for writer in writers:
            assert client.ask("login", user=writer.name)["status"] == "sucesso"

        with chat.subscriber("geral") as subscriber:
            for writer in writers:
                writer.start()
            for pause, victim in schedule(number, kills):
                time.sleep(pause)
                kill_and_restart(chat, victim)
                wait_for_progress(writers)

            while subscriber.socket.poll(0):
                subscriber.socket.recv_multipart()
            assert subscriber.socket.poll(LIMIT * 1000), "nothing is published any more"

        for writer in writers:
            writer.stop()
        check(chat, writers)
        return sum(len(writer.acknowledged) for writer in writers)


def main(first=1, last=10, kills=10):
    numbers = range(int(first), int(last) + 1)
    print(f"1..{len(numbers)}")
    failed = 0
    for place, number in enumerate(numbers, 1):
        try:
            count = run(number, kills)
            result = f"{kills} kills, and all of {count} acknowledged messages are there"
            print(f"ok {place} - schedule {number}: {result}", flush=True)
        except Exception:
            failed += 1
            print(
                f"not ok {place} - schedule {number} (tests/e2e/chat/chat_kills.py {number} {number})",
                flush=True,
            )
            for line in traceback.format_exc().splitlines():
                print(f"# {line}", flush=True)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
