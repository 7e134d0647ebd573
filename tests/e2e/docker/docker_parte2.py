#!/usr/bin/python3
"""The composition of Parte 2: a session at a terminal, then kill -9 of the broker and of a node under load.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import sys

from container_store import Load, Part
from containers import Composition, check, main

NODES = {"kv2_node1": 50051, "kv2_node2": 50052, "kv2_node3": 50053}
COMPOSITION = Composition("parte2-multipub", ["kv2_rabbitmq", *NODES])
PART = Part("parte2", NODES, "kv2_rabbitmq", COMPOSITION)


def node_dies():
    others = ["kv2_node1", "kv2_node3"]
    with Load(PART, "node", *((node, node) for node in others)) as load:
        PART.kill("kv2_node2")
        with Load(PART, "queued", ("kv2_node1", "kv2_node1")) as queued:
            check("the other nodes accept writes while kv2_node2 is down", load.goes_on(), load.progress())
        PART.start("kv2_node2")
        check("they accept writes after its restart, too", load.goes_on(), load.progress())
    PART.check_keys(
        "the other nodes have every acknowledged write", others, load.acknowledged() | queued.acknowledged()
    )
    PART.check_keys("kv2_node2 applies the commands in its queue", ["kv2_node2"], queued.acknowledged())

    lost = PART.store("kv2_node2") or {}
    check("kv2_node2 has lost its earlier keys, as the README says", "nome" not in lost, list(lost)[:10])


def story(_):
    PART.check_readme(COMPOSITION)
    PART.check_setup()
    PART.check_terminal_session("kv2_node1")
    PART.check_verdicts("delivery", "convergence")
    PART.broker_dies([(node, node) for node in NODES])
    node_dies()
    PART.check_shutdown()


if __name__ == "__main__":
    sys.exit(main((COMPOSITION, story)))
