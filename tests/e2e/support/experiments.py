"""Reads the experiments on a design page. Each has three blocks: an edit, commands, and lines of their output.

    --- parte3-sequencer/order.c
    @@ order_receive @@
    -the old line
    +the new line

A page whose experiments all have the same command omits the second block.
"""

import collections
import re

from edits import apply_edits
from proposed_bugs import source_of

BLOCKS = re.compile(
    r"```diff\n--- (\S+)\n(?:@@ (\w+) @@\n)?([^`]*)```\n\n(?:```sh\n([^`]*)```\n\n)?```text\n([^`]*)```"
)

# `source` is the edited text of the file at `path`.
Experiment = collections.namedtuple("Experiment", "path source commands lines")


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
