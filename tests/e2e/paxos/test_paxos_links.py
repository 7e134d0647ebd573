#!/usr/bin/python3
"""Links that are slow, or work in one direction only."""

import sys

from ordem import wait_until
from paxos import Cluster, ballot_of, leading
from slow_link import links_to
from tap import main

CONNECTIONS = 8  # to each peer
LARGE = "v" * 100_000
PATIENT = {"TIMEOUT_MS": 2000}  # a loaded machine must cause no election


def wait_for_line(member, words):
    wait_until(lambda: words in member.screen(), lambda: f"{words!r}; {member.cluster.last_output()}")


def test_a_follower_behind_a_firewall_does_not_displace_the_leader():
    with Cluster(proposers=2, learners=1, **PATIENT) as cluster, links_to(cluster, "proposer") as links:
        leader, follower = cluster.proposers
        links[1].firewall = True
        cluster.start(*cluster.acceptors, *cluster.learners, leader).write("x", 1)
        cluster.start()

        wait_for_line(follower, f"the leader cannot reach this proposer at {links[1].address}")
        assert follower.events("prepare") == []
        assert follower.status()["leaderId"] == leader.number


def test_a_leader_behind_a_firewall_gives_way_although_old_connections_work():
    with Cluster(proposers=2, learners=1) as cluster, links_to(cluster, "proposer") as links:
        hidden, other = cluster.proposers
        cluster.start(*cluster.acceptors, *cluster.learners, hidden).write("x", 1)
        other.start(TIMEOUT_MS="2000").wait_healthy()
        wait_until(lambda: links[0].carried > 0, "a first probe")
        links[0].firewall = True

        wait_for_line(other, f"proposer-1 sends heartbeats, but cannot be reached at {links[0].address}")
        wait_until(lambda: ballot_of(other) and hidden.status()["leaderId"] == other.number, "a new leader")
        assert cluster.read("x")["value"] == 1


def test_other_members_behind_a_firewall_count_as_crashed():
    with (
        Cluster(proposers=1, learners=2, stores=2, USE_CLUSTER_STORE="true") as cluster,
        links_to(cluster, "acceptor") as acceptors,
        links_to(cluster, "learner") as learners,
        links_to(cluster, "store") as stores,
    ):
        cluster.start().write("x", 1)
        blocked = acceptors[1], learners[1], stores[1]
        for link, member in zip(blocked, (cluster.acceptors[1], cluster.learners[1], cluster.stores[1])):
            link.firewall = True
            member.kill()  # this ends its old connections
        cluster.start().write("x", 2)
        assert [cluster.read("x")["value"] for _ in range(4)] == [2] * 4

        def disconnected():
            events = cluster.proposers[0].events("disconnect") + cluster.learners[0].events("disconnect")
            return {event.get("address") for event in events}

        wait_until(lambda: {link.address for link in blocked} <= disconnected(), "the three addresses")


def test_repeats_do_not_pile_up_on_a_link_with_a_long_round_trip():
    with (
        Cluster(proposers=1, learners=1, HEARTBEAT_MS=20, **PATIENT) as cluster,
        links_to(cluster, "acceptor") as acceptors,
        links_to(cluster, "learner") as learners,
    ):
        cluster.start().write("x", 0)
        for link in acceptors + learners:
            link.delay = 0.3

        for value in range(1, 4):
            cluster.write("x", value)
            for peer in cluster.proposers[0].status()["peers"]:
                unanswered = peer["sent"] - peer["answered"] - peer["failed"]
                assert unanswered <= 2 * CONNECTIONS, peer
        assert cluster.read("x")["value"] == 3


def write_large(cluster, count):
    """Returns the last instance."""
    return [cluster.write(f"key{i}", LARGE)["instanceId"] for i in range(count)][-1]


def test_a_learner_catches_up_over_a_slow_link_without_an_election():
    with Cluster(proposers=1, learners=2, **PATIENT) as cluster, links_to(cluster, "learner") as links:
        late = cluster.learners[1]
        cluster.start(*cluster.acceptors, cluster.learners[0], *cluster.proposers)
        last = write_large(cluster, 20)
        before = leading(cluster)

        links[1].rate = 1_000_000
        cluster.start()
        wait_until(lambda: late.status()["applied"] >= last, "the learner to catch up")
        assert leading(cluster) == before
        assert links[1].carried < 2 * len(cluster.acceptors) * 20 * len(LARGE), "the values came repeatedly"


def test_a_learner_that_finds_too_few_votes_installs_a_snapshot_without_an_election():
    with Cluster(proposers=1, learners=2, HEARTBEAT_MS=500, **PATIENT) as cluster:
        first, late = cluster.learners
        cluster.start(*cluster.acceptors, first, *cluster.proposers).write("x", 1)
        cluster.acceptors[2].kill()
        last = cluster.write("x", 2)["instanceId"]
        wait_until(lambda: first.status()["checkpoint"] >= last, "a checkpoint")
        cluster.start(cluster.acceptors[2])
        cluster.acceptors[0].kill()  # now only acceptor 2 has a vote for that write
        cluster.write("y", 3)
        before = leading(cluster)

        cluster.start(late)
        wait_until(lambda: late.status()["applied"] > last, "the learner to catch up")
        assert leading(cluster) == before


def test_a_new_leader_skips_the_instances_in_a_learners_checkpoint():
    with Cluster(proposers=2, learners=2) as cluster:
        old, new = cluster.proposers
        learner = cluster.learners[0]  # the acceptors keep every value for the other one
        cluster.start(*cluster.acceptors, learner, old)
        last = write_large(cluster, 5)
        for acceptor in cluster.acceptors:
            wait_until(
                lambda: acceptor.post("/members", {"proposerId": 1})[1]["applied"] >= last, "a checkpoint"
            )
        old.kill()

        cluster.start(new).write("x", 1)
        assert new.events("prepare")[0]["from_instance"] > last


def test_phase_1_finishes_although_the_promises_outlast_every_timeout():
    with Cluster(proposers=3, learners=1) as cluster, links_to(cluster, "acceptor") as links:
        old, *rivals = cluster.proposers
        cluster.start(*cluster.acceptors, old)
        write_large(cluster, 40)
        old.kill()

        for link in links:
            link.rate = 1_000_000  # a promise takes four seconds
        cluster.start(*rivals).write("x", 1)
        assert cluster.start(*cluster.learners).read("key39")["value"] == LARGE


if __name__ == "__main__":
    main(sys.modules[__name__])
