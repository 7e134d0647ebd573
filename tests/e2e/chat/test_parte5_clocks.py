#!/usr/bin/python3
"""Tests Parte 5 with wrong clocks, which the rounds of the Berkeley algorithm bring together."""

import itertools
import json
import os
import shutil
import subprocess
import sys
import time

import msgpack
import zmq

from chat import Chat, addresses_of
from chat_client import Socket
from chat_process import Process
from chat_steps import create_ana_and_geral, post
from ordem import ROOT, Skip, wait_until
from ports import hold_port
from tap import main

# A long round trip on a busy machine must not make a server count as dead.
PATIENT = {"HEARTBEAT_TIMEOUT_MS": "12000", "REPLICATION_TIMEOUT_MS": "2000", "LOG_LEVEL": "debug"}
YEAR_9999 = 253402300799999


class Clocks(Chat):
    """Starts three servers whose clocks are ahead by these milliseconds."""

    def __init__(self, *drifts, **settings):
        self.drifts = drifts
        super().__init__(len(drifts), **(PATIENT | settings))

    def start(self, role, **settings):
        if role == "server":
            settings["CLOCK_DRIFT_MS"] = str(self.drifts[int(settings["NODE_ID"][-1]) - 1])
        return super().start(role, **settings)

    def clock_events(self, number, state):
        return [event for event in self.servers[number].events("clock") if event["state"] == state]

    def rounds(self):
        """Returns the rounds of all coordinators, each with its corrections by server number."""
        corrections = {}
        for number in self.servers:
            for event in self.clock_events(number, "corrected"):
                corrections.setdefault((event["epoch"], event["round"]), {})[number] = event
        rounds = [event for number in self.servers for event in self.clock_events(number, "round")]
        rounds.sort(key=lambda event: (event["epoch"], event["round"]))
        return [(event, corrections.get((event["epoch"], event["round"]), {})) for event in rounds]

    def full_rounds(self):
        """Returns the rounds in which every server took part."""
        return [
            (event, by_server) for event, by_server in self.rounds() if len(by_server) == len(self.servers)
        ]

    def publish_until(self, client, condition):
        """Publishes until the condition holds. Every tenth message starts a round."""

        def publish_and_check():
            post(client, "x")
            return condition()

        return wait_until(publish_and_check, lambda: self.rounds()[-3:])


def check_bounds(rounds):
    """Servers on one machine share its clock, so their offsets from it can be compared."""
    for event, by_server in rounds:
        after = [correction["after_ms"] for correction in by_server.values()]
        assert max(after) - min(after) <= event["bound_ms"], (event, by_server)
        before = [correction["before_ms"] for correction in by_server.values()]
        assert abs(max(before) - min(before) - event["skew_ms"]) <= event["bound_ms"], (event, by_server)


def test_clocks_that_differ_by_seconds_end_within_the_bound():
    with Clocks(2000, -1500, 0) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.publish_until(client, lambda: len(chat.full_rounds()) >= 3)
        rounds = chat.full_rounds()
        check_bounds(rounds)

        first, by_server = rounds[0]
        # A server that was slow in an earlier round was left out of that round.
        before = {number: chat.clock_events(number, "corrected")[0]["before_ms"] for number in chat.servers}
        assert first["outliers"] == 0 and before == {1: 2000, 2: -1500, 3: 0}
        assert -1500 < by_server[1]["after_ms"] < 2000  # they met in the middle

        for server in chat.servers.values():
            server.stop()
        left = [chat.clock_events(number, "left")[0]["after_ms"] for number in chat.servers]
        assert left == [chat.clock_events(number, "corrected")[-1]["after_ms"] for number in chat.servers]


def test_the_jq_command_of_the_page_shows_the_corrections():
    if not shutil.which("jq"):
        raise Skip("jq is not installed")
    with open(os.path.join(ROOT, "parte5-chat/how-it-works.md"), encoding="utf-8") as file:
        line = next(line for line in file if line.startswith("jq ") and "clock" in line)

    with Clocks(2000, -1500, 0, LOG_LEVEL="info") as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.publish_until(client, chat.full_rounds)
        shown = subprocess.check_output(line.replace("build/", chat.folder + "/"), shell=True)
        rows = [json.loads(row) for row in shown.splitlines()]
        found = {tuple(row[:2]) for row in rows}
        assert found >= {("server1", 2000), ("server2", -1500), ("server3", 0)}, rows
        assert all(before + add == after for _, before, add, after in rows), rows


def test_a_clock_that_is_an_hour_off_is_left_out_of_the_average_and_corrected():
    with Clocks(0, 40, 3600000) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.publish_until(client, lambda: len(chat.full_rounds()) >= 2)
        rounds = chat.full_rounds()
        check_bounds(rounds)

        # The first round that includes server 3.
        first, by_server = next((event, by_server) for event, by_server in chat.rounds() if 3 in by_server)
        assert first["outliers"] == 1 and by_server[3]["before_ms"] == 3600000
        for event in by_server.values():
            assert -first["bound_ms"] <= event["after_ms"] <= 40 + first["bound_ms"], by_server
        assert rounds[1][0]["outliers"] == 0


def forged_clock_messages(epoch, number):
    """Yields the frames of messages for this round, with impossible times and from every kind of sender."""
    values = (float("nan"), YEAR_9999, -1, 2**63, "noon", None)
    senders = (0, 2, 3, 63)  # servers are not authenticated: see operating.md
    forms = ((b"answer", "clock", "time"), (b"", "correct", "add"), (b"", "clock", "time"))
    for value, sender, (kind, service, field) in itertools.product(values, senders, forms):
        data = {"timestamp": 1, "clock": 1, "from": sender, "epoch": epoch, "round": number, field: value}
        yield [kind, msgpack.packb({"service": service, "data": data})]


def test_invalid_clock_messages_move_no_clock():
    with Clocks(0, 0, 0) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.publish_until(client, chat.full_rounds)
        assert chat.primary() == 1

        epoch, number = chat.rounds()[-1][0]["epoch"], chat.rounds()[-1][0]["round"]
        for port in chat.ports:
            with Socket(zmq.DEALER, f"tcp://127.0.0.1:{port}") as stranger:
                for frames in forged_clock_messages(epoch, number):
                    stranger.socket.send_multipart(frames)
                stranger.socket.send_multipart([b"", msgpack.packb({"service": "election", "data": {}})])
                # The server has processed the earlier notes.
                while b"election" not in stranger.socket.recv_multipart()[-1]:
                    pass

        count = len(chat.full_rounds())
        chat.publish_until(client, lambda: len(chat.full_rounds()) >= count + 3)
        check_bounds(chat.full_rounds())

        for _, by_server in chat.rounds():
            for event in by_server.values():
                assert abs(event["after_ms"]) < 60000, event
        assert all(server.process.poll() is None for server in chat.servers.values())


def test_clients_get_the_time_of_the_servers_clock():
    with Clocks(3600000) as chat, chat.client() as client:
        create_ana_and_geral(client)
        before = int(time.time() * 1000)
        answer = client.ask("time")
        client.ask("publish", user="ana", channel="geral", message="x")
        stored = client.ask("history", channel="geral")["messages"][-1]
        after = int(time.time() * 1000)
        for shown in (answer["time"], answer["timestamp"], stored["timestamp"]):
            assert before <= shown - 3600000 <= after


def test_invalid_settings_of_the_clock_are_refused():
    with hold_port() as holder:
        address = {"NODE_ID": "server1", "SERVERS": addresses_of([holder])}
        for name, value in (
            ("CLOCK_DRIFT_MS", "soon"),
            ("CLOCK_DRIFT_MS", str(10**15)),
            ("CLOCK_DRIFT_PPM", "500001"),
        ):
            Process("server", **address, **{name: value}).expect_refusal(name)


def long_the_screens_show_one_line_for_each_round_after_the_first():
    """This level logs only rounds with a notable skew. The delays give later rounds such a skew."""
    settings = {"LOG_LEVEL": "info", "LOG_FORMAT": "text", "NET_DELAY_MS": "0-80"}
    with Clocks(0, 2000, -2000, **settings) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.publish_until(client, lambda: any(event["round"] > 1 for event, _ in chat.rounds()))
        later = next(f" round={event['round']} " for event, _ in chat.rounds() if event["round"] > 1)

        def states(of_round):
            lines = [line for server in chat.servers.values() for line in server.screen if of_round in line]
            return sorted({line.split("state=")[1].split()[0] for line in lines})

        wait_until(lambda: "round" in states(later), "the summary of the later round")
        assert states(later) == ["round"] and "measured" in states(" round=1 ")


if __name__ == "__main__":
    main(sys.modules[__name__])
