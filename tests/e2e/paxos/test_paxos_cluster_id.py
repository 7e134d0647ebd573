#!/usr/bin/python3
"""The data of two clusters never mixes, and data without a cluster id still joins its own cluster."""

import contextlib
import shutil
import sys
from pathlib import Path

from ordem import LIMIT, wait_until
from paxos import Cluster
from released import unpack
from tap import main


def id_file(member):
    return Path(member.folder, f"{member.role}.cluster")


def wait_for_ids(cluster):
    """Returns the id, once all members show it."""
    (found,) = {wait_until(lambda: member.status().get("cluster"), member.name) for member in cluster.all()}
    return found


def stop(cluster):
    assert {member.stop() for member in reversed(cluster.all())} == {0}


@contextlib.contextmanager
def used_cluster(value, writes):
    """Yields a running cluster of which every member knows that x has this value."""
    with Cluster(proposers=2, learners=2, stores=2, USE_CLUSTER_STORE="true") as cluster:
        cluster.start()
        last = [cluster.write("x", value)["instanceId"] for _ in range(writes)][-1]
        for role, key in ("proposer", "firstUndecided"), ("learner", "checkpoint"), ("store", "backup"):
            for member in cluster.members[role]:
                wait_until(lambda: member.status()[key] >= last, f"{key} at {member.name}")
        wait_for_ids(cluster)
        yield cluster


def copy_folder(member, source):
    shutil.rmtree(member.folder)
    shutil.copytree(Path(source.folder, member.name), member.folder)


def expect_refusal(member):
    assert member.process.wait(LIMIT) == 1, member.name
    message = member.events("stop")[-1]["message"]
    assert message.startswith(f"{member.folder} holds the data of another cluster: to start afresh"), message


def test_members_with_the_data_of_another_cluster_exit_and_spread_none_of_it():
    with used_cluster("ana", 8) as ours, used_cluster("bia", 3) as theirs:
        stop(ours)
        stop(theirs)
        strangers = [ours.acceptors[2], ours.learners[1], ours.stores[1], ours.proposers[1]]
        for member in strangers:
            copy_folder(member, theirs)

        # Without a majority of the acceptors, an empty store cannot tell whose data is right.
        shutil.rmtree(ours.stores[0].folder)
        ours.start(*strangers, ours.stores[0])
        wait_until(lambda: "waiting for a majority of ACCEPTORS" in ours.learners[1].screen(), "a warning")
        assert ours.stores[0].status()["resources"] == 0

        ours.start(*ours.acceptors[:2], ours.learners[0], ours.proposers[0])
        for member in strangers:
            expect_refusal(member)
        assert ours.read("x")["value"] == "ana"

        for member in strangers:
            shutil.rmtree(member.folder)
        ours.start()
        for member in ours.learners + ours.stores:
            wait_until(lambda: member.get("/resource/x?stale=true")[1].get("data") == "ana", member.name)


def test_a_running_member_of_another_cluster_is_not_used():
    with used_cluster("ana", 3) as ours, used_cluster("bia", 3) as theirs:
        stop(ours)
        ours.settings["LEARNERS"] = f"{ours.learners[0].address},{theirs.learners[1].address}"
        ours.start(*ours.acceptors, ours.learners[0], *ours.stores, ours.proposers[0])
        assert [ours.read("x")["value"] for _ in range(4)] == ["ana"] * 4

        ours.write("x", "ana again")
        wait_until(lambda: "it belongs to another cluster" in ours.proposers[0].screen(), "a warning")
        assert [theirs.read("x")["value"] for _ in range(4)] == ["bia"] * 4


def test_data_without_an_id_is_refused_if_it_is_ahead_of_the_acceptors():
    with used_cluster("ana", 2) as ours, used_cluster("bia", 20) as theirs:
        stop(theirs)
        learner = ours.learners[1]
        learner.stop()
        copy_folder(learner, theirs)
        id_file(learner).unlink()
        expect_refusal(learner.start())


def test_data_of_a_release_gets_an_id_and_keeps_it():
    for commit in "c1e9455", "40c9d556":
        with Cluster(proposers=1, learners=1) as cluster:
            unpack("paxos", cluster.folder, commit)
            value = cluster.start(*cluster.acceptors).start().read("x")["value"]
            first = wait_for_ids(cluster)
            assert id_file(cluster.learners[0]).read_text() == f"{first}\n"

            stop(cluster)
            assert value is not None and cluster.start().read("x")["value"] == value
            assert wait_for_ids(cluster) == first


def test_a_damaged_id_is_named():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        cluster.start().write("x", 1)
        cluster.read("x")
        stop(cluster)
        learner = cluster.learners[0]
        for content in "", "seven", "1" * 100:
            id_file(learner).write_text(content)
            assert learner.start().process.wait(LIMIT) == 1
        assert learner.screen().count(f"cannot read a cluster id from {id_file(learner)}") == 3


if __name__ == "__main__":
    main(sys.modules[__name__])
