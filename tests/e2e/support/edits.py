"""Reads files that describe small changes of source code, with which tests put a bug into right code.

    a head line, which the caller interprets
    -the old text, which must occur exactly once, and may have several lines
    +the new text

A change may have several edits. An empty line ends it.
"""

import re

EDIT = re.compile(r"((?:^-.*\n)+)((?:^\+.*\n)+)", re.MULTILINE)


def without_signs(lines):
    return "\n".join(line[1:] for line in lines.splitlines())


def read_edits(path):
    """Returns the edits of each change by its head line. An edit is a pair of the old and the new text."""
    with open(path, encoding="utf-8") as file:
        blocks = file.read().strip("\n").split("\n\n")

    changes = {}
    for block in blocks:
        head, _, body = block.partition("\n")
        assert head not in changes, (path, head)
        changes[head] = [(without_signs(old), without_signs(new)) for old, new in EDIT.findall(body + "\n")]
    return changes


def apply_edits(source, edits):
    for old, new in edits:
        assert source.count(old) == 1, f"this text occurs {source.count(old)} times, not once:\n{old}"
        source = source.replace(old, new)
    return source
