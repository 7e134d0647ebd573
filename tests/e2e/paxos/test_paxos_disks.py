#!/usr/bin/python3
"""Disks that fill up or are lost: the cluster recovers, or tells its clients why it cannot."""

import json
import os
import resource
import shutil
import sqlite3
import subprocess
import sys

from ordem import LIMIT, program, wait_until
from paxos import Cluster
from tap import main


def type_at_prompt(cluster, lines):
    """The client's answer to each line."""
    command = [program("paxos"), "client", "--target", cluster.environment()["PROPOSERS"], "--timeout", "5"]
    done = subprocess.run(command, input=lines, capture_output=True, text=True, timeout=LIMIT)
    return [json.loads(line) for line in done.stdout.splitlines()]


def limit_files(cluster, size):
    for acceptor in cluster.acceptors:
        acceptor.limit_files(size)


def test_full_disks_are_named_to_clients():
    with Cluster(proposers=2, acceptors=3, learners=1) as cluster:
        cluster.start().write("x", 1)
        limit_files(cluster, 0)

        def named():
            answers = type_at_prompt(cluster, "SET x 2\nGET x\n")
            return all("the disk of acceptor-1 is full" in answer.get("error", "") for answer in answers)

        wait_until(named, "both answers to name a full disk")
        limit_files(cluster, resource.RLIM_INFINITY)
        cluster.write("x", 3)
        assert cluster.read("x")["value"] == 3


def lose_learners(cluster, instance):
    """Moves the data of all learners away, after the acceptors have forgotten everything up to `instance`."""
    wait_until(
        lambda: all(acceptor.status()["forgotten"] >= instance for acceptor in cluster.acceptors),
        "acceptors forget",
    )
    cluster.write("last", "only at the acceptors")
    for learner in cluster.learners:
        learner.kill()
        os.rename(learner.folder, learner.folder + ".lost")


def test_learners_without_data_recover_from_a_store():
    with Cluster(proposers=1, acceptors=3, learners=2, stores=2, USE_CLUSTER_STORE="true") as cluster:
        first = {"operation": "SET", "resource": "x", "data": "old", "timestamp": 0}
        large = {f"large{i}": str(i) * 200000 for i in range(4)}  # several pages
        cluster.start().propose(first)
        wait_until(lambda: all(store.status()["backup"] for store in cluster.stores), "a first backup")

        for key, value in (large | {"x": "new"}).items():
            instance = cluster.write(key, value)["instanceId"]
        wait_until(
            lambda: all(store.status()["backup"] >= instance for store in cluster.stores), "an updated backup"
        )

        lose_learners(cluster, instance)
        for store in cluster.stores:
            store.kill()
        cluster.start().propose(first)  # a retry, which must have no effect
        cluster.write("y", 1)
        answer = cluster.propose({"operation": "PRINT"})
        assert answer[1]["snapshot"] == large | {"x": "new", "last": "only at the acceptors", "y": 1}
        assert cluster.read("y")["version"] == 8
        wait_until(
            lambda: all(learner.status()["writes"] == 8 for learner in cluster.learners),
            "both learners catch up",
        )
        assert [member.stop() for member in cluster.learners + cluster.stores] == [0] * 4


def test_a_learner_and_a_store_that_lose_their_disks_catch_up_from_the_others():
    with Cluster(proposers=1, acceptors=1, learners=2, stores=2, USE_CLUSTER_STORE="true") as cluster:
        instance = cluster.start().write("x", 1)["instanceId"]
        wait_until(lambda: cluster.acceptors[0].status()["forgotten"] >= instance, "the acceptor forgets")
        for member in cluster.learners[1], cluster.stores[1]:
            member.kill()
            shutil.rmtree(member.folder)
            cluster.start()
            assert [cluster.read("x")["value"] for _ in range(4)] == [1] * 4
            wait_until(lambda: member.get("/resource/x?stale=true")[1].get("data") == 1, member.name)


def test_a_store_names_a_damaged_backup_and_replaces_a_removed_one():
    with Cluster(proposers=1, acceptors=1, learners=1, stores=1, USE_CLUSTER_STORE="true") as cluster:
        instance, store = cluster.start().write("x", 1)["instanceId"], cluster.stores[0]
        wait_until(lambda: store.status()["backup"] >= instance, "a backup")
        assert store.stop() == 0

        database = sqlite3.connect(f"{store.folder}/backup/learner.db")
        database.executescript("DELETE FROM sessions")
        database.close()
        store.start()
        wait_until(lambda: not store.is_up(), "the store refuses to start")
        assert "DATA_DIR/backup" in store.screen()

        os.rename(f"{store.folder}/backup", f"{store.folder}/damaged")
        cluster.start()
        wait_until(lambda: store.status()["backup"] >= instance, "a new backup")


def test_acceptors_do_not_wait_for_a_dead_store_for_ever():
    with Cluster(
        proposers=1, acceptors=1, learners=1, stores=1, USE_CLUSTER_STORE="true", HEARTBEAT_MS=10
    ) as cluster:
        cluster.start(*cluster.acceptors, *cluster.learners, *cluster.proposers).write("x", 1)
        wait_until(lambda: cluster.acceptors[0].status()["forgotten"] > 0, "the acceptor forgets")


def test_writes_stop_while_no_learner_can_catch_up():
    with Cluster(proposers=1, acceptors=3, learners=2) as cluster:
        lose_learners(cluster, cluster.start().write("x", 1)["instanceId"])
        cluster.start()
        for learner in cluster.learners:
            why = wait_until(lambda: learner.status().get("stranded"), "the reason in /status")
            assert "have forgotten instances 1 to" in why
            wait_until(
                lambda: any("cannot catch up" in event.get("message", "") for event in learner.events()),
                "the log",
            )
            assert learner.get("/resource/x?stale=true")[0] == 503

        def is_refused(operation):
            status, answer, _ = cluster.proposers[0].post(
                "/propose?wait=decided", cluster.command(operation=operation, resource="y", data=2)
            )
            return status == 503 and "the learners cannot catch up" in answer["error"]

        wait_until(lambda: is_refused("GET") and is_refused("SET"), "refusals with the reason")

        def is_refused_at_the_prompt():
            (answer,) = type_at_prompt(cluster, "SET y 2\n")
            return "503: this attempt had no effect (the learners" in answer.get("error", "")

        wait_until(is_refused_at_the_prompt, "the reason at the prompt, as plain text")

        # One learner gets its old data back.
        learner = cluster.learners[1]
        learner.kill()
        learner.start(DATA_DIR=learner.folder + ".lost")
        cluster.write("y", 3)
        assert cluster.read("x")["value"] == 1
        wait_until(lambda: "stranded" not in cluster.learners[0].status(), "the other learner catches up")


if __name__ == "__main__":
    main(sys.modules[__name__])
