#!/usr/bin/python3
"""The data of two clusters never mixes, and data without a cluster id still joins its own cluster."""

import contextlib
import shutil
import sys
from pathlib import Path

from ordem import LIMIT, wait_until
from paxos import Cluster, ballot_of, request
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
    assert message.startswith(f"{member.folder} holds the data of another cluster: correct DATA_DIR"), message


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


def test_members_that_slept_while_the_others_started_afresh_exit():
    with used_cluster("old", 3) as cluster:
        forgotten = [cluster.proposers[1], cluster.learners[1], cluster.stores[1]]
        others = [member for member in cluster.all() if member not in forgotten]
        for member in forgotten:
            member.pause()
        for member in others:
            member.kill()
            shutil.rmtree(member.folder)
        cluster.start(*others)
        wait_until(lambda: ballot_of(cluster.proposers[0]), "a leader of the new cluster")
        for member in forgotten:
            member.resume()
            expect_refusal(member)
        cluster.write("x", "new")
        assert cluster.read("x")["value"] == "new"


def test_a_new_store_copies_nothing_before_it_knows_its_cluster():
    with used_cluster("old", 3) as cluster:
        store, old_id = cluster.stores[0], wait_for_ids(cluster)
        for member in (*cluster.acceptors, store):
            member.kill()
        shutil.rmtree(store.folder)
        cluster.start(store)
        wait_until(lambda: sum(peer["answered"] for peer in store.status()["peers"]) >= 6, "its attempts")
        assert store.status()["resources"] == 0
        write = {"number": 1, "resource": "x", "data": "old"}
        assert request(store.address, "POST", "/prepare", write, **{"ordem-cluster": str(old_id)})[0] == 503
        warning = f"reports the cluster id: {cluster.environment()['ACCEPTORS']}"
        wait_until(lambda: warning in str(store.events("recover")), "a warning that names the acceptors")

        cluster.start()
        wait_until(lambda: store.get("/resource/x")[1].get("data") == "old", "the copy")


def test_no_new_cluster_starts_beside_a_running_learner_of_the_old_one():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        acceptor, proposer = cluster.acceptors[0], cluster.proposers[0]
        cluster.start().write("x", 1)
        cluster.read("x")
        for member in acceptor, proposer:
            member.kill()
            shutil.rmtree(member.folder)
        cluster.start(acceptor)
        wait_until(lambda: acceptor.post("/members", {"proposerId": 1})[1]["applied"], "a checkpoint")
        cluster.start(proposer)
        wait_until(lambda: "or give up all writes" in proposer.screen(), "the remedy")
        assert ballot_of(proposer) is None


def start_afresh_beside(cluster, kept):
    """Moves the folders of all other members away, and starts all. Returns when the proposer has refused."""
    stop(cluster)
    for member in cluster.all():
        if member is not kept:
            shutil.move(member.folder, member.folder + "-away")
    cluster.start(*cluster.acceptors, *cluster.learners, *cluster.stores)
    for acceptor in cluster.acceptors:
        wait_until(lambda: acceptor.post("/members", {"proposerId": 1})[1]["applied"], "a sign of the data")
    proposer = cluster.start().proposers[0]
    wait_until(
        lambda: "the acceptors with their newest folders; or give up" in proposer.screen(), "the advice"
    )
    assert ballot_of(proposer) is None and kept.is_up()


def check_data_is_kept_at(role):
    with used_cluster("kept", 1) as cluster:
        start_afresh_beside(cluster, cluster.members[role][1])
        for acceptor in cluster.acceptors:
            acceptor.stop()
            shutil.rmtree(acceptor.folder)
            shutil.move(acceptor.folder + "-away", acceptor.folder)
        assert cluster.start().read("x")["value"] == "kept"


def test_no_new_cluster_starts_beside_a_learner_that_starts_with_data():
    check_data_is_kept_at("learner")


def long_no_new_cluster_starts_beside_a_store_that_starts_with_data():
    check_data_is_kept_at("store")


def test_a_new_cluster_starts_once_that_learner_has_a_new_folder():
    with used_cluster("old", 1) as cluster:
        learner = cluster.learners[0]
        start_afresh_beside(cluster, learner)
        learner.stop()
        learner.start(DATA_DIR=learner.folder + "-new")
        cluster.write("y", "new")
        assert cluster.propose({"operation": "PRINT"})[1]["snapshot"] == {"y": "new"}


def test_a_start_with_a_wrong_node_id_does_not_claim_an_acceptors_new_folder():
    with Cluster(proposers=1, learners=1) as cluster:
        cluster.acceptors[2].start(NODE_ID="1").wait_healthy().stop()
        cluster.start().write("x", 1)


def test_a_restarted_minority_answers_only_stale_reads():
    with used_cluster("kept", 2) as cluster:
        stop(cluster)
        learner = cluster.learners[1]
        cluster.start(cluster.acceptors[2], learner, cluster.stores[1], cluster.proposers[1])
        _, reply = cluster.propose({"operation": "GET", "resource": "x"}, "?stale=true")
        assert (reply["status"], reply["value"]) == ("stale", "kept"), reply
        assert learner.post("/read", {"instanceId": 0, "reads": [{"resource": "x"}]})[0] == 503


def test_a_learner_exits_if_the_acceptors_have_older_copies_of_their_folders():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        acceptor, learner = cluster.acceptors[0], cluster.learners[0]
        cluster.start().write("x", 1)
        wait_for_ids(cluster)
        stop(cluster)
        copy = shutil.copytree(acceptor.folder, f"{cluster.folder}/copy")
        cluster.start().write("x", 2)
        cluster.read("x")
        stop(cluster)

        shutil.rmtree(acceptor.folder)
        shutil.move(copy, acceptor.folder)
        cluster.start(acceptor)
        assert learner.start().process.wait(LIMIT) == 1
        assert "has writes that most acceptors lack" in learner.events("stop")[-1]["message"]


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
