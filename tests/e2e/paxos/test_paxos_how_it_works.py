#!/usr/bin/python3
"""Each edit in paxos/how-it-works.md breaks the check that the page names."""

import re
import sys
from pathlib import Path

from clone import lab_of_clone
from edits import apply_edits
from ordem import scratch_folder
from proposed_bugs import source_of
from released import lab_in
from tap import main


def edits_of(page):
    """Returns the name of the check, the path and the edited source, for each edit on the page."""
    text = source_of(page)
    edits = []
    for check, path, diff in re.findall(r"\*([^*]+)\*:\n\n```diff\n--- (\S+)\n([^`]*)```", text):
        old = "".join(re.findall(r"^[ -](.*\n)", diff, re.M))
        new = "".join(re.findall(r"^[ +](.*\n)", diff, re.M))
        edits.append((check, path, apply_edits(source_of(path), [(old, new)])))
    assert len(edits) == text.count("```diff") > 0
    return edits


def test_both_languages_have_the_same_edits_and_these_fit_the_rules():
    english, portuguese = edits_of("paxos/how-it-works.md"), edits_of("paxos/how-it-works.pt-BR.md")
    assert [edit[1:] for edit in english] == [edit[1:] for edit in portuguese]


def long_each_edit_breaks_its_check():
    with scratch_folder() as folder:
        lab = lab_of_clone(folder)
        for check, path, source in edits_of("paxos/how-it-works.md"):
            rule = Path(folder, Path(path).name)
            rule.write_text(source, encoding="utf-8")
            done = lab_in(folder, "try", "paxos", "--rule", rule, path=lab, TRY_MAKE="true")
            assert done.returncode == 1 and f"✗ {check} " in done.stdout, (path, check, done)


# No sanitizer: it finds nothing in a rule that is wrong on purpose.
if __name__ == "__main__":
    main(sys.modules[__name__])
