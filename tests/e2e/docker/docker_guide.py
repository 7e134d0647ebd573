#!/usr/bin/python3
"""Types `make parteN && docker compose up` at 80 x 24, and pastes each command of its guide, in their order.

It does that in each folder in Portuguese, and with the chat's second file in both languages. docker_lesson.py
does it in each folder in English.
Prints TAP. `make test-docker` runs it; FOLDERS=parte1,paxos selects folders.
It is skipped without Docker and Compose v2.
"""

import contextlib
import os
import sys

from containers import Composition, fresh_clone, main
from teacher import ENGLISH, Teacher

# A folder, its Compose file, and one of its containers.
PROJECTS = [
    ("parte1-multicast", "docker-compose.yml", "kv_node1"),
    ("parte2-multipub", "docker-compose.yml", "kv2_node1"),
    ("parte3-sequencer", "docker-compose.yml", "kv3_node1"),
    ("parte4-leader", "docker-compose.yml", "kv4_leader"),
    ("paxos", "docker-compose.yml", "proposer-1"),
    ("parte5-chat", "docker-compose.yml", "chat_broker"),
    ("parte5-chat", "docker-compose.ha.yml", "chat_broker"),
]
PORTUGUESE = "LANG=pt_BR.UTF-8 PORTS=300 PORT_PREFIX=1"  # these runs also move the ports


def follow_guide(composition, settings):
    compose = "docker compose" + f" -f {composition.file}" * (composition.file != "docker-compose.yml")
    with contextlib.ExitStack() as terminals:
        teacher = Teacher(composition.folder, settings, terminals)
        teacher.follow(teacher.start(f"make {teacher.part} && {compose} up"))
        teacher.stop()


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    with fresh_clone() as clone:
        for folder, file, container in PROJECTS:
            composition = Composition(clone / folder, [container], file)
            for settings in [PORTUGUESE] if file == "docker-compose.yml" else [ENGLISH, PORTUGUESE]:
                if folder.startswith(chosen) and composition.names_are_free():
                    try:
                        follow_guide(composition, settings)
                    finally:
                        composition.remove()


if __name__ == "__main__":
    sys.exit(main(story))
