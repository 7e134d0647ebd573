#!/usr/bin/python3
"""Tests LAG_MS and long values of NET_DELAY_MS: a delay must show each part's rule, and not its recovery."""

import itertools
import re
import sys

from ordem import lab, program, scratch_folder
from rabbitmq import shared_broker
from replica_group import Store, delivered_seqs
from short_group import Group
from tap import main

DELAYS = ("LAG_MS", "NET_DELAY_MS")


def delivered_values(member):
    return [event["value"] for event in member.events("deliver")]


def wait_for_seq(member, seq):
    member.wait_for(None, where=lambda event: is_applied(event, seq))


def is_applied(event, seq):
    return event.get("installed_seq") == seq or (event["event"] == "deliver" and event["seq"] == seq)


def requests_after_joining(follower):
    """Returns the follower's requests for a store, since it installed the first one."""
    events = itertools.dropwhile(lambda event: "installed_seq" not in event, follower.events("recover"))
    return [event for event in events if "from_seq" in event]


def test_a_lagging_node_of_parte3_holds_its_own_command_back():
    with Store("parte3", shared_broker()) as store:
        node1, node2 = (store.start(name, LAG_MS="3000") for name in ("node1", "node2"))
        node1.set("x", "1")
        node2.set("x", "2")
        store.start("sequencer", "sequencer")  # numbers both at once, however slow the clients were

        for node in (node1, node2):
            wait_for_seq(node, 2)
            assert delivered_values(node) == ["1", "2"], node.screen()
        assert [event["seq"] for event in node2.events("hold")] == [2]


def test_a_follower_of_parte4_waits_for_a_delayed_update():
    """A joining follower asks for the store twice, and the second answer may already have update 1."""
    with Store("parte4", shared_broker()) as store:
        leader = store.start("leader", "leader")
        followers = [store.start(name.lower(), "follower", **{name: "3000"}) for name in DELAYS]
        for follower in followers:
            follower.store()  # it has the leader's epoch

        for seq in (1, 2):
            leader.set("x", seq)
            for follower in followers:
                wait_for_seq(follower, seq)

        for follower in followers:
            assert 2 in delivered_seqs(follower), follower.screen()
            assert requests_after_joining(follower) == [], follower.screen()


def test_a_late_node_of_parte3_recovers_although_its_network_is_slow():
    with Store("parte3", shared_broker()) as store:
        store.start("sequencer", "sequencer")
        store.start("node1").set("x", "1", wait=True)
        wait_for_seq(store.start("node2", NET_DELAY_MS="60000", LAG_MS="60000"), 1)


def test_a_program_that_ignores_a_delay_says_so():
    with Group("parte1") as group:
        screen = group.short("ana", NET_DELAY_MS="0-30", LAG_MS="10").screen()
        assert "NET_DELAY_MS has no effect" in screen and "LAG_MS has no effect" not in screen, screen
    with Group("paxos") as group:
        acceptor = group.add("1", [program("paxos"), "acceptor"], LAG_MS="3000")
        acceptor.wait_for_text("LAG_MS has no effect")


def test_a_short_program_names_only_the_ignored_settings_of_its_own_full_program():
    settings = {
        "NET_LOSS": "0.1",
        "ROLE": "leader",
        "UPDATES_EXCHANGE": "mine",
        "PROXY": "of another program",
    }
    with Group("parte4") as group:
        for role, ignored in ("leader", set()), ("follower", {"ROLE"}):
            screen = group.short(role, role, **settings).screen()
            named = set(re.findall(r"(\w+) has no effect", screen))
            assert named == ignored | {"NET_LOSS", "UPDATES_EXCHANGE"}, screen


def test_the_lab_does_not_pass_a_lag_on():
    with scratch_folder() as folder:
        status, out, errors = lab(
            "run", "parte1", "--writers", "1", "--ops", "4", "--out", folder, LAG_MS="60000"
        )
    assert status == 0 and "LAG_MS has no effect on lab run" in errors, out + errors


if __name__ == "__main__":
    main(sys.modules[__name__])
