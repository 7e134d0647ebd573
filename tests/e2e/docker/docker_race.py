#!/usr/bin/python3
"""`docker compose up` ends with the lesson of each full program, at 80 x 24, at every start.

Prints TAP. `make test-docker` runs it. FOLDERS=parte1,paxos selects folders, and STARTS=2 fewer starts.
It is skipped without Docker and Compose v2.
"""

import os
import re
import sys

from containers import Composition, break_parte3, check, comment, fresh_clone, main
from host_shell import LAST_LINE, Shell

# For each folder: a container's name, the sign of its lesson, and whether it keeps data.
FOLDERS = {
    "parte1-multicast": ("kv_node1", "✗", False),
    "parte2-multipub": ("kv2_node1", "✗", False),
    "parte3-sequencer": ("kv3_node1", "✓", True),
    "parte4-leader": ("kv4_leader", "✓", True),
    "paxos": ("proposer-1", "✓", True),
}
LANGUAGES = ["C.UTF-8", "pt_BR.UTF-8"]
STARTS = int(os.environ.get("STARTS", 10))


def last_screen(composition, language):
    """Starts the group, and stops it after the guide's last line."""
    with Shell(composition.folder, f"LANG={language} docker compose up") as up:
        up.shows(LAST_LINE)
        screen = up.text()
        up.interrupt()
    return screen


def shows_lesson(screen, sign):
    commands = re.findall(r"^guide-1 +\|   ((?:docker|curl|cd) .*)", screen, re.M)
    has_first_step = commands and re.search("run --rm prompt|curl", commands[0])
    has_ways_on = {"docker compose exec guide cat steps", "cd short && docker compose up"} <= set(commands)
    is_whole = re.search(r"^guide-1 +\| -----", screen, re.M)
    return is_whole and has_first_step and has_ways_on and re.search(rf"\|   {sign} .*\Z", screen)


def use_folder(composition):
    name = composition.folder.name
    _, sign, keeps_data = FOLDERS[name]

    for start in range(STARTS):
        screen = last_screen(composition, LANGUAGES[start % 2])
        names_old_data = "docker compose down -v" in screen
        is_right = shows_lesson(screen, sign) and names_old_data == (keeps_data and start > 0)
        check(f"{name}, start {start + 1}: the screen ends with {sign}", is_right, screen)
        if is_right and start in (0, STARTS - 1):
            comment(screen)

    if name == "parte3-sequencer":
        break_parte3(composition.folder.parent)
        screen = last_screen(composition, LANGUAGES[0])
        check(f"{name}: after an edit of order.c, it ends with ✗", shows_lesson(screen, "✗"), screen)


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    with fresh_clone() as clone:
        for folder, (container, _, _) in FOLDERS.items():
            composition = Composition(clone / folder, [container])
            if folder.startswith(chosen) and composition.names_are_free():
                try:
                    use_folder(composition)
                finally:
                    composition.remove()


if __name__ == "__main__":
    sys.exit(main(story))
