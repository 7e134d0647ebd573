#!/usr/bin/python3
"""Crosses the limits that the pages of Paxos state."""

import sys
from concurrent.futures import ThreadPoolExecutor

from ordem import wait_until
from paxos import Cluster
from tap import main

MIB = 2**20
LARGE = "v" * 250_000


def long_a_print_above_63_mib_is_refused_and_other_reads_are_not():
    fitting = 63 * MIB // len(LARGE)
    for stores in 0, 1:
        settings = {"USE_CLUSTER_STORE": "true" if stores else "false", "TIMEOUT_MS": 5000}
        with Cluster(proposers=1, acceptors=1, learners=1, stores=stores, **settings) as cluster:
            cluster.start()
            for i in range(fitting):
                cluster.write(f"key{i}", LARGE)
            assert len(cluster.propose({"operation": "PRINT"})[1]["snapshot"]) == fitting

            cluster.write("last", LARGE)
            commands = [{"operation": "PRINT"}, {"operation": "GET", "resource": "last"}] * 8
            with ThreadPoolExecutor(len(commands)) as pool:
                answers = list(pool.map(cluster.propose, commands))
            assert [status for status, _ in answers] == [413, 200] * 8
            assert "too large for PRINT, which shows at most 63 MiB" in answers[0][1]["error"]


def long_without_learners_reads_fail_and_writes_wait_after_48_mib():
    with Cluster(proposers=1, acceptors=1, learners=1, TIMEOUT_MS=5000) as cluster:
        (acceptor,), (proposer,) = cluster.acceptors, cluster.proposers
        cluster.start(acceptor, proposer)
        for i in range(48 * MIB // len(LARGE)):
            cluster.write(f"key{i}", LARGE)

        def status_of(**fields):
            return proposer.post("/propose?wait=decided", cluster.command(**fields))[0]

        assert status_of(operation="GET", resource="key0") == 503
        assert status_of(operation="SET", resource="last", data=LARGE) == 504

        cluster.start()
        wait_until(lambda: cluster.read("last")["value"] == LARGE, "the waiting write")
        assert cluster.read("key0")["value"] == LARGE


if __name__ == "__main__":
    main(sys.modules[__name__])
