"""The bugs that the "To break it" comments propose. A comment describes its change in words, and break_it.txt
has the same change as code, under the path of its rule."""

import os
from pathlib import Path

from edits import apply_edits, read_edits
from ordem import ROOT

EDITS = read_edits(os.path.join(ROOT, "tests/e2e/support/break_it.txt"))
PAXOS_RULES = [path for path in EDITS if path.startswith("paxos/")]
READER = "parte5-chat/rules/reader.c"  # the clients' rule, which the simulation of the servers does not run
CHAT_RULES = [path for path in EDITS if path.startswith("parte5-chat/") and path != READER]


def source_of(path):
    return Path(ROOT, path).read_text(encoding="utf-8")


def broken_source(path):
    """Returns the source of this rule with its proposed bug."""
    return apply_edits(source_of(path), EDITS[path])
