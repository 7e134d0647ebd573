#!/usr/bin/python3
"""Tests the cost that `lab demo PART` measures, for the parts' rules and for students' own."""

import json
import sys
from pathlib import Path

from logs import read_log
from ordem import ROOT, expect_usage_error, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

# These rules have the messages of well-known algorithms, but do not order commands.
RULES = """
import collections, sys
from ordem import Rule, deliver, run, send

class Base(Rule):
    def init(self, node_id, members):
        self.me, self.size = node_id, len(members)
        self.commands, self.heard = {}, collections.Counter()

    def submit(self, command):
        yield send(command)

    def tell(self, *stamp):
        return send({"command_type": "RULE", "sender_id": self.me, "stamp": stamp})

class WaitsForAcks(Base):
    def receive(self, message):
        uuid = message.get("message_uuid") or message["stamp"][0]
        if message["command_type"] != "RULE":
            self.commands[uuid] = message
            yield self.tell(uuid)
        self.heard[uuid] += 1
        if self.heard[uuid] == 1 + self.size:
            yield deliver(self.commands[uuid])

class IgnoresAcks(Base):
    def receive(self, message):
        if message["command_type"] != "RULE":
            yield from (self.tell(), deliver(message))

class Relays(Base):
    copies = 1

    def receive(self, message):
        uuid = message["message_uuid"]
        self.heard[uuid] += 1
        if self.heard[uuid] == 1 and message["sender_id"] != self.me:
            yield send(message)
        if self.heard[uuid] == self.copies:
            yield deliver(message)

class WaitsForRelays(Relays):
    copies = 2

class AsksFirst(Base):
    def submit(self, command):
        self.commands[command["message_uuid"]] = command
        yield self.tell("ask", command["message_uuid"])

    def receive(self, message):
        step, uuid = message.get("stamp", ("command", None))
        if step == "command":
            yield deliver(message)
        elif step == "ask" and self.me == "node1":
            yield self.tell("grant", uuid)
        elif step == "grant" and uuid in self.commands:
            yield send(self.commands.pop(uuid))

class DeliversOnTimer(Base):
    def receive(self, message):
        self.commands[message["message_uuid"]] = message

    def tick(self, now_ms):
        yield from map(deliver, self.commands.values())
        self.commands.clear()

run(globals()[sys.argv[1]])
"""


def demo(rule, *arguments):
    """Returns the output of a demo whose first part has this rule."""
    broker = {"AMQP_URL": shared_broker().url} if "parte2" in arguments else {}
    with scratch_folder() as folder:
        Path(folder, "rules.py").write_text(RULES)
        program = f"env PYTHONPATH={ROOT}/examples/languages {sys.executable} -B {folder}/rules.py {rule}"
        _, out, err = lab("demo", *arguments, "--program", program, "--out", f"{folder}/demo", **broker)
    assert out, err
    return out


def costs_in(out):
    prices = [price for part in json.loads(out)["parts"] for price in part["prices"]]
    return [(price["messages_per_command"], price["hops"]) for price in prices]


def test_acknowledgements_count_as_messages_and_as_a_hop():
    screen = demo("WaitsForAcks", "parte2")
    assert (
        "2 × (node → MQ → nodes)\n  4 to the broker + 12 from it\n  16 messages, 4 delays\n" in screen
    ), screen


def long_each_size_has_its_cost():
    words = " ".join(demo("WaitsForAcks", "parte2", "parte3", "--nodes", "3,5,7").split())
    for nodes, own, sequencer in (3, 16, 6), (5, 36, 8), (7, 64, 10):
        row = f"{nodes} nodes: {own} messages, 4 delays │ {nodes} nodes: {sequencer} messages, 4 delays"
        assert row in words, words


def long_the_hops_are_those_that_a_delivery_waited_for():
    expected = {"IgnoresAcks": (12, 1), "Relays": (9, 1), "WaitsForRelays": (9, 2), "AsksFirst": (9, 3)}
    for rule, cost in expected.items():
        out = demo(rule, "parte1", "--json")
        assert costs_in(out) == [cost], (rule, out)


def test_a_rule_with_a_timer_gets_no_cost():
    screen = demo("DeliversOnTimer", "parte1")
    assert "? messages, ? delays" in screen and "on a timer" in screen, screen


def long_the_cost_of_paxos_is_what_its_network_carries():
    with scratch_folder() as folder:
        _, out, _ = lab("demo", "paxos", "--nodes", "3,5", "--json", "--out", folder)
        assert costs_in(out) == [(15, 2), (35, 2)], out
        lab("run", "--again", f"{folder}/paxos-pace", "--out", f"{folder}/traced", NET_TRACE="yes")
        lines = [line for log in Path(folder, "traced").glob("*.jsonl") for line in read_log(log)]
    ways = {(e["kind"], e["node"], e["peer"]) for e in lines if e.get("fault") == "pass"}
    ways = {(kind, "leader" if "proposer" in node else node, peer) for kind, node, peer in ways}
    assert sum(kind in ("accept", "accepted", "learn") for kind, _, _ in ways) == 15, ways


def test_wrong_sizes_are_refused():
    for sizes in "", "0", "3,,5", "3,x", "51", "5,3", "3,3", "1,2,3,4,5,6":
        expect_usage_error(["demo", "parte1", "--nodes", sizes], "--nodes")
    expect_usage_error(["demo", "paxos", "--nodes", "3,32"], "at most 31")
    expect_usage_error(["demo", "--nodes", "3,5"], "needs one or two parts")
    expect_usage_error(["demo", "paxos", "parte1", "--program", "true"], "--program")


if __name__ == "__main__":
    main(sys.modules[__name__])
