#!/usr/bin/python3
"""Tests lists of members: a proposer with a partial list decides nothing, a cluster can move, and members can
be replaced while all are stopped. tests/unit/paxos/rules/ and the simulation test the rules."""

import shutil
import subprocess
import sys

from ordem import LIMIT, program, wait_until
from paxos import Cluster
from released import unpack
from tap import main


def change_members(cluster, before, after):
    """Runs `paxos members` on the folders of these acceptors."""

    def folders(numbers):
        return ",".join(cluster.acceptors[number - 1].folder for number in numbers)

    return subprocess.run(
        [program("paxos"), "members", "--from", folders(before), "--to", folders(after)],
        capture_output=True,
        text=True,
        timeout=LIMIT,
    )


def list_acceptors(cluster, count):
    """Lists the first `count` acceptors in the settings of all members."""
    cluster.settings["ACCEPTORS"] = ",".join(member.address for member in cluster.acceptors[:count])


def start(cluster, count):
    list_acceptors(cluster, count)
    cluster.start(*cluster.acceptors[:count], *cluster.learners, *cluster.proposers)


def stop(cluster):
    for member in cluster.all():
        if member.is_up():
            member.stop()


def test_a_proposer_with_a_partial_list_of_acceptors_decides_nothing():
    with Cluster(proposers=1, acceptors=3, learners=1) as cluster:
        cluster.start().write("x", 1)
        stop(cluster)

        # The cluster may move: an acceptor and the learner swap their addresses.
        acceptor, learner = cluster.acceptors[0], cluster.learners[0]
        acceptor.port, learner.port = learner.port, acceptor.port
        acceptor.address, learner.address = learner.address, acceptor.address
        cluster.start()
        assert cluster.read("x")["value"] == 1

        stop(cluster)
        list_acceptors(cluster, 1)
        cluster.start()

        def refused():
            status, reply, _ = cluster.proposers[0].post(
                "/propose?wait=decided", cluster.command(operation="SET", resource="x", data=2)
            )
            assert status == 503, reply
            return str(acceptor.status()["members"]) in reply["error"] and "ACCEPTORS names" in reply["error"]

        wait_until(refused, "both lists in one sentence")
        cluster.proposers[0].stop()
        cluster.start(*cluster.acceptors)
        all_acceptors = ",".join(member.address for member in cluster.acceptors)
        cluster.proposers[0].start(ACCEPTORS=all_acceptors).wait_healthy()

        cluster.write("x", 3)
        wait_until(
            lambda: "but ACCEPTORS lists 1" in cluster.learners[0].screen(),
            "a learner to report other members",
        )
        assert cluster.learners[0].get("/resource/x?stale=true")[1]["data"] == 1


def test_members_can_be_changed_while_all_are_stopped():
    with Cluster(proposers=1, acceptors=5, learners=1) as cluster:
        written = {}
        start(cluster, 1)
        for before, after in ((1, 3), (3, 5), (5, 1), (1, 3)):
            written[f"with-{before}-{len(written)}"] = before
            cluster.write(list(written)[-1], before)
            old, new = range(1, before + 1), range(1, after + 1)
            assert "another process has it open" in change_members(cluster, old, new).stderr

            stop(cluster)
            done = change_members(cluster, old, new)
            assert done.returncode == 0, done.stderr
            assert done.stdout.count("DATA_DIR=") == after, done.stdout

            start(cluster, after)
            assert cluster.propose({"operation": "PRINT"})[1]["snapshot"] == written

        stop(cluster)
        few = change_members(cluster, [1], [1])
        assert few.returncode == 1 and "majority of the old members" in few.stderr, few.stderr

        placed = change_members(cluster, [1, 2, 3], [2, 1, 3])
        assert placed.returncode == 1 and "is the folder of acceptor 2" in placed.stderr, placed.stderr


def test_a_disk_that_was_lost_is_replaced():
    with Cluster(proposers=1, acceptors=3, learners=1) as cluster:
        cluster.start().write("x", 1)
        lost = cluster.acceptors[1]
        lost.kill()
        shutil.rmtree(lost.folder)
        cluster.start().write("x", 2)
        assert lost.status()["members"] is None, "an acceptor that lost its disk must not be a member"
        wait_until(
            lambda: "acceptor-2 is not counted" in cluster.proposers[0].screen(), "the leader's message"
        )

        stop(cluster)
        done = change_members(cluster, [1, 3], [1, 2, 3])
        assert done.returncode == 0, done.stderr

        cluster.start(*cluster.acceptors[:2], *cluster.learners, *cluster.proposers)
        assert cluster.read("x")["value"] == 2


def test_data_of_a_release_does_not_admit_an_acceptor_with_an_empty_disk():
    with Cluster(proposers=1, acceptors=3, learners=1) as cluster:
        unpack("paxos", cluster.folder, "c1e9455")
        shutil.rmtree(cluster.acceptors[1].folder)
        # The acceptors first, or the others would go on without a late one.
        cluster.start(*cluster.acceptors).start()

        def refused():
            status, reply, _ = cluster.proposers[0].post(
                "/propose?wait=decided", cluster.command(operation="GET", resource="x")
            )
            return status == 503 and "the disk of acceptor-2 is new: see paxos members" in reply["error"]

        wait_until(refused, "the empty disk to be named")
        stop(cluster)
        done = change_members(cluster, [1, 3], [1, 2, 3])
        assert done.returncode == 0, done.stderr

        cluster.start()
        assert cluster.read("x")["value"] == "2"


if __name__ == "__main__":
    main(sys.modules[__name__])
