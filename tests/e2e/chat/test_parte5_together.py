#!/usr/bin/python3
"""Tests that concurrent requests to the chat share messages between servers, and are each answered and
stored."""

import sys
import time
import uuid

import msgpack
import zmq

from chat import Chat
from chat_client import Socket
from chat_steps import create_ana_and_geral, post
from ordem import LIMIT, TimeOut
from tap import main

COUNT = 300


class Crowd(Socket):
    """A DEALER socket, which can send a request before the previous answer has arrived."""

    def ask_all(self, service, questions):
        """Retries with the same request ids while there is no leader."""
        answers, deadline = {}, time.monotonic() + LIMIT
        while questions:
            for question in questions:
                message = {
                    "service": service,
                    "data": {"timestamp": int(time.time() * 1000), "clock": 1} | question,
                }
                self.socket.send_multipart([b"", msgpack.packb(message)])
            for _ in questions:
                answer = msgpack.unpackb(self.socket.recv_multipart()[-1])["data"]
                answers[answer["request_id"]] = answer
            questions = [
                question
                for question in questions
                if "no primary" in answers.get(question["request_id"], {}).get("message", "")
            ]
            if time.monotonic() > deadline:
                raise TimeOut(f"waited in vain: a primary for {questions}")
        return answers


def count_notes(server):
    """Returns how often the server has sent changes to a backup."""
    services = ("replicate_publish", "replicate_changes")
    return sum(event["event"] == "send" and event.get("service") in services for event in server.events())


def wait_for_subscription(client, subscriber):
    """Publishes until the subscriber receives a message, which proves that its subscription has arrived."""
    while not subscriber.socket.poll(200):
        post(client, "begin")


def next_publication(subscriber):
    """Returns the next publication, skipping those of wait_for_subscription()."""
    while True:
        data = msgpack.unpackb(subscriber.socket.recv_multipart()[1])["data"]
        if data["message"] != "begin":
            return data


def test_concurrent_writes_are_replicated_in_batches_and_none_is_lost():
    patient = {"HEARTBEAT_TIMEOUT_MS": "15000", "REPLICATION_TIMEOUT_MS": "10000", "LOG_LEVEL": "debug"}
    with Chat(**patient) as chat, chat.client() as client, chat.subscriber("geral") as subscriber:
        create_ana_and_geral(client)
        wait_for_subscription(client, subscriber)
        primary = chat.servers[chat.leader()]
        before = count_notes(primary)
        ids = [str(uuid.uuid4()) for _ in range(COUNT)]

        with Crowd(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as crowd:
            answers = crowd.ask_all(
                "publish",
                [
                    {"request_id": request_id, "user": "ana", "channel": "geral", "message": str(i)}
                    for i, request_id in enumerate(ids)
                ],
            )
        assert set(answers) == set(ids)
        assert all(answer["status"] == "OK" for answer in answers.values()), answers

        posts = [
            change for change in chat.same_data() if change["type"] == "publish" and change["body"] != "begin"
        ]
        assert sorted(int(change["body"]) for change in posts) == list(range(COUNT))
        assert [change["seq"] for change in chat.data(1)] == list(range(1, len(chat.data(1)) + 1))
        assert count_notes(primary) - before < 2 * COUNT, "the primary sent each change in a note of its own"

        found = [next_publication(subscriber)["seq"] for _ in range(COUNT)]
        assert found == [change["seq"] for change in posts]


if __name__ == "__main__":
    main(sys.modules[__name__])
