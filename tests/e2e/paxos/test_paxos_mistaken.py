#!/usr/bin/python3
"""A member of Paxos with another member's id, and the port of one role in place of another's."""

import sys

from ordem import wait_until
from paxos import Cluster, request
from tap import main


def warnings_of(member, words):
    return [event["message"] for event in member.events() if words in event.get("message", "")]


def test_a_member_with_the_id_of_another_says_so_once():
    for role in "proposer", "learner", "store":
        with Cluster(proposers=2, acceptors=1, learners=2, stores=3, USE_CLUSTER_STORE="true") as cluster:
            first, copy = cluster.members[role][:2]
            copy.start(NODE_ID="1")
            cluster.start().write("x", 1)
            wait_until(lambda: warnings_of(copy, "NODE_ID"), cluster.last_output)
            cluster.write("x", 2)

            expected = (
                f"a request for {copy.address}, position 2 in {role.upper()}S, has reached this member, "
                f"whose NODE_ID=1 stands for {first.address}"
            )
            assert warnings_of(copy, "has reached this member") == [expected], copy.screen()


def long_a_leader_with_the_same_id_is_not_taken_for_a_firewall():
    with Cluster(proposers=2, acceptors=1) as cluster:
        first, copy = cluster.proposers
        copy.start(NODE_ID="1")
        cluster.start(*cluster.acceptors).leader()
        first.start()
        wait_until(
            lambda: warnings_of(first, f"the leader at {copy.address} also has NODE_ID=1"), first.screen
        )
        assert "firewall" not in first.screen(), first.screen()


def test_a_member_that_restarts_with_its_own_id_says_nothing():
    with Cluster(proposers=2, acceptors=1, learners=2) as cluster:
        cluster.start().write("x", 1)
        for member in cluster.proposers + cluster.learners:
            member.kill()
            cluster.start().write("x", 2)

        # A person may reach a member through a forwarded port, which the list gives to another.
        first, second = cluster.proposers
        assert request(first.address, "GET", "/status", Host=second.address)[0] == 200
        assert first.stop() == 0 and "NODE_ID" not in "".join(member.screen() for member in cluster.all())


def test_the_port_of_another_role_is_named():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        (proposer,), (learner,) = cluster.proposers, cluster.learners
        cluster.start(learner)
        status, reply, _ = learner.post("/propose", {})
        assert status == 404 and reply["error"] == "this is learner-1: a client needs the port of a proposer"

        proposer.start(ACCEPTORS=learner.address)
        events = wait_until(lambda: proposer.events("discard"), proposer.screen)
        assert events[0]["from"] == learner.address and "not an acceptor" in events[0]["message"], events


if __name__ == "__main__":
    main(sys.modules[__name__])
