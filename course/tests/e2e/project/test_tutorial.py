#!/usr/bin/python3
"""The tutorial and the course's front page show the real output (tests/e2e/project/test_outputs.py)."""

import sys

from tap import main
from test_outputs import LANGUAGES, check_page


def long_the_tutorial_shows_the_real_output():
    for language in LANGUAGES:
        check_page("course/docs/tutorial", language, 3)


# Tier: submission
def long_the_readme_shows_the_real_output():
    for language in LANGUAGES:
        check_page("course/README", language, 1)


# No sanitizer: the pages show the ordinary build.
if __name__ == "__main__":
    main(sys.modules[__name__])
