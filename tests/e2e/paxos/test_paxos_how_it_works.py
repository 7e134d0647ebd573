#!/usr/bin/python3
"""Each edit in paxos/how-it-works.md gives the run that the page shows."""

import sys
from pathlib import Path

from clone import lab_of_clone
from ordem import scratch_folder
from proposed_bugs import assert_same_experiments, experiments_of, first_missing_line
from released import lab_in
from tap import main

PAGE = "paxos/how-it-works.md"


def test_both_languages_have_the_same_edits_and_these_fit_the_rules():
    assert_same_experiments(PAGE)


def long_each_edit_breaks_its_check():
    with scratch_folder() as folder:
        lab = lab_of_clone(folder)
        for experiment in experiments_of(PAGE):
            rule = Path(folder, Path(experiment.path).name)
            rule.write_text(experiment.source, encoding="utf-8")
            done = lab_in(folder, "try", "paxos", "--rule", rule, path=lab, TRY_MAKE="true")
            missing = first_missing_line(experiment, done.stdout)
            assert done.returncode == 1 and missing is None, (experiment.path, missing, done)


# No sanitizer: it finds nothing in a rule that is wrong on purpose.
if __name__ == "__main__":
    main(sys.modules[__name__])
