#!/usr/bin/python3
"""Follows "Adding a command" of docs/extending.md, in the programs that keep their data on disk."""

import sys
from unittest import mock

import ordem
from paxos import Cluster
from rabbitmq import shared_broker
from replica_group import Store
from repository_copy import add_del, copied_repository, type_in
from tap import main


# No sanitizer: it builds the ordinary programs.
def long_parte4_and_paxos_refuse_a_write_that_their_disks_cannot_store():
    broker = shared_broker()
    with copied_repository() as folder:
        add_del(folder)
        status, output = type_in(folder, "make build/parte4 build/paxos")
        assert status == 0, output

        with mock.patch.object(ordem, "BUILD", f"{folder}/build"):
            with Store("parte4", broker) as store:
                leader = store.start("leader", "leader")
                leader.set("x", 1)
                reply = leader.call("Del", key="x")
                assert reply["status"] == "error" and "recovery/update_log.c" in reply["message"], reply
                assert leader.get("x") == 1

            with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
                cluster.start().write("x", 1)
                status, reply, _ = cluster.proposers[0].post(
                    "/propose", cluster.command(operation="DEL", resource="x")
                )
                assert status == 400 and "rules/learner_state.c" in reply["error"], reply
                assert cluster.read("x")["value"] == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
