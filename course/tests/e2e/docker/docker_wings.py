#!/usr/bin/python3
"""Parte 3's composition and its judge work in a clone that has neither course/ nor exercises/.

Prints TAP. `make test-docker` and `.ci/run all` run it. It is skipped without Docker and Compose v2.
"""

import shutil
import sys

from container_store import GUARANTEES, Part
from containers import Composition, fresh_clone, main
from docker_parte3 import NODES, ONE_BROKER


def story(composition):
    part = Part("parte3", NODES, "kv3_rabbitmq", composition)
    part.check_terminal_session("kv3_node1")
    part.check_verdicts(*GUARANTEES)


if __name__ == "__main__":
    with fresh_clone() as clone:
        for name in "course", "exercises":
            shutil.rmtree(clone / name)
        sys.exit(main((Composition(clone / "parte3-sequencer", ONE_BROKER.containers), story)))
