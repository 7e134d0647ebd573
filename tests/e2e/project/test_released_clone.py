#!/usr/bin/python3
"""A user upgrades an installed lab, and keeps a clone of a release. The lab then builds with its scripts.

No sanitizer: rules are linked with the libraries of the plain build.
"""

import sys

from released import CLONES, build_old_clone, for_each_release, installed_lab_in
from tap import main

LIBRARIES = "librules-paxos.a librules-parte5.a libtry-parte3.a libshort-engine.a short-network.o"
COMMANDS = [
    "try paxos",
    "try parte5",
    "try parte5 --rule parte5-chat/rules/berkeley.c",
    "try parte3",
    "try parte3 --rule examples/languages/sequencer.py",
    "try parte3 --short --level order",
    "run parte1 --short --writers 1 --ops 3",
]


@for_each_release(CLONES)
def long_an_installed_lab_tests_the_rules_of_an_old_clone(commit: str) -> None:
    clone = build_old_clone(commit, *(f"build/{name}" for name in LIBRARIES.split()))
    for command in COMMANDS:
        done = installed_lab_in(clone, *command.split())
        assert done.returncode == 0 and "✓" in done.stdout, done


if __name__ == "__main__":
    main(sys.modules[__name__])
