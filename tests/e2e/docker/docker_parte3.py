#!/usr/bin/python3
"""The compositions of Parte 3: a terminal session; kill -9 of the sequencer, a node and a broker under load.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import sys

from container_store import GUARANTEES, Part, takes_writes
from containers import Composition, check, eventually, main

NODES = {"kv3_node1": 50081, "kv3_node2": 50082, "kv3_node3": 50083}
ONE_BROKER = Composition("parte3-sequencer", ["kv3_rabbitmq", "kv3_sequencer", *NODES])
CLUSTER = Composition(
    "parte3-sequencer",
    ["kv3_rabbitmq", "kv3_rabbitmq2", "kv3_rabbitmq3", "kv3_sequencer", *NODES],
    "docker-compose.cluster.yml",
)
EVERYWHERE = [(node, node) for node in NODES]


def others_take_writes(load):
    counted = len(load.writers[0].acknowledged)
    check(
        "meanwhile the other nodes take writes",
        eventually(lambda: len(load.writers[0].acknowledged) > counted + 25),
        load.progress(),
    )


def with_one_broker(composition):
    part = Part("parte3", NODES, "kv3_rabbitmq", composition)
    part.check_readme(ONE_BROKER, CLUSTER)
    part.check_setup()
    part.check_terminal_session("kv3_node1")

    part.survives("kv3_sequencer", EVERYWHERE, takes_writes)  # its queue stores the writes meanwhile
    part.survives(
        "kv3_node2",
        [("kv3_node1", "kv3_node1"), ("kv3_node2", "kv3_node3")],
        others_take_writes,
        {"nome": "João"},
    )
    part.broker_dies(EVERYWHERE)
    part.check_verdicts(*GUARANTEES)
    part.check_shutdown()


def with_three_brokers(composition):
    part = Part("parte3", NODES, "kv3_rabbitmq2", composition)  # this broker stays alive
    part.first_broker_dies("node1_ordered", EVERYWHERE)
    part.check_verdicts(*GUARANTEES)
    part.check_shutdown()


def cluster_and_single_broker_take_turns(_):
    """The single broker has run, and its volume passes from one kind of group to the other."""

    def delivers(part):
        return part.ask("kv3_node1", "SET turn 1")[0].get("status") == "ok" and eventually(
            lambda: part.store("kv3_node2") == {"turn": "1"}, 0.5
        )

    try:
        for composition in CLUSTER, ONE_BROKER, CLUSTER:
            CLUSTER.compose("stop")
            part = Part("parte3", NODES, "kv3_rabbitmq", composition)
            check(f"{composition.file} works after the other file", composition.starts() and delivers(part))
        CLUSTER.down("--volumes")
        CLUSTER.remove_nameless_volumes()  # Docker keeps the one that has passed to a new container
        CLUSTER.leaves_nothing()
    finally:
        CLUSTER.remove()


if __name__ == "__main__":
    sys.exit(
        main(
            (ONE_BROKER, with_one_broker),
            (CLUSTER, with_three_brokers),
            (ONE_BROKER, cluster_and_single_broker_take_turns),
        )
    )
