"""The bugs that the "To break it" comments and the design pages propose.

A comment describes its change in words, and break_it.txt has the same change as code, under the path of its
rule. An experiment on a page has three blocks: a diff with its function between "@@", commands, and lines of
their output. A page whose experiments all have the same command omits the second block."""

import collections
import os
import re
from pathlib import Path

from edits import apply_edits, read_edits
from ordem import ROOT

EDITS = read_edits(os.path.join(ROOT, "tests/e2e/support/break_it.txt"))
PAXOS_RULES = [path for path in EDITS if path.startswith("paxos/")]
READER = "parte5-chat/rules/reader.c"  # the clients' rule, which the simulation of the servers does not run
CHAT_RULES = [path for path in EDITS if path.startswith("parte5-chat/") and path != READER]

BLOCKS = re.compile(
    r"```diff\n--- (\S+)\n(?:@@ (\w+) @@\n)?([^`]*)```\n\n(?:```sh\n([^`]*)```\n\n)?```text\n([^`]*)```"
)

# `source` is the edited text of the file at `path`.
Experiment = collections.namedtuple("Experiment", "path source commands lines")


def source_of(path):
    return Path(ROOT, path).read_text(encoding="utf-8")


def broken_source(path):
    """Returns the source of this rule with its proposed bug."""
    return apply_edits(source_of(path), EDITS[path])


def edited_source(path, function, diff):
    source = scope = source_of(path)
    if function:
        (scope,) = re.findall(rf"^\w[^\n]*\b{function}\([^;{{]*\n{{\n.*?^}}\n", source, re.M | re.S)
    old = "".join(re.findall(r"^[ -](.*\n)", diff, re.M))
    new = "".join(re.findall(r"^[ +](.*\n)", diff, re.M))
    return source.replace(scope, apply_edits(scope, [(old, new)]))


def experiments_of(page_path):
    page = source_of(page_path)
    found = BLOCKS.findall(page)
    assert len(found) == page.count("```diff") > 0
    return [
        Experiment(path, edited_source(path, function, diff), commands, output.splitlines())
        for path, function, diff, commands, output in found
    ]


def comparable(text):
    """Counts vary between runs, and with them the places where a line is wrapped."""
    return " ".join(re.sub(r"\d+", "0", text).split())


def first_missing_line(experiment, output):
    """Returns None if the output has the page's lines, in their order."""
    rest = comparable(output)
    for line in experiment.lines:
        if line.strip() != "…":
            _, found, rest = rest.partition(comparable(line))
            if not found:
                return line
    return None


def assert_same_experiments(page_path):
    """The Portuguese page has the edits and commands of the English one."""
    english, portuguese = experiments_of(page_path), experiments_of(page_path.replace(".md", ".pt-BR.md"))
    assert [each[:3] for each in english] == [each[:3] for each in portuguese]
