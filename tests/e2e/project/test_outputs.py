#!/usr/bin/python3
"""Follows a page as a student does, and compares the output with the page.

After a change to the lab's output, this command writes the new output into the pages:

    REWRITE=yes make test-long ONLY=real_output

Then read the text below each block that changed, because it refers to the lines of the output."""

import os
import re
import sys
from pathlib import Path

from ordem import ROOT
from repository_copy import copied_repository, type_in
from tap import main

# A fenced block, and the output that follows it directly, if there is one.
STEP = re.compile(
    r"^```(?P<kind>\w+)\n(?P<body>(?s:.*?))^```\n(\n```text\n(?P<output>(?s:.*?))^```\n)?", re.M
)

EXCERPT = "…\n"  # an output that begins so shows only the failing run
PAGES_WITH_NEW_CODE = ("extending", "node", "writing-short")  # they show C that the reader adds
LANGUAGES = {"": "C.UTF-8", ".pt-BR": "pt_BR.UTF-8"}


def failing_run(output):
    """The verdict that the lab explains, and the steps of its run."""
    paragraphs = output.split("\n\n")
    (steps,) = (i for i, text in enumerate(paragraphs) if re.search(r"^ +(1|→) +node\d", text, re.M))
    return "\n\n".join(paragraphs[steps - 1 : steps + 1]) + "\n"


def as_on_the_page(output, shown):
    output = re.sub(r" +$", "", output, flags=re.M).strip("\n") + "\n"
    return EXCERPT + failing_run(output) if shown.startswith(EXCERPT) else output


def without_counts(output):
    """The number of runs that the search makes is no part of the lesson, and moves the line breaks."""
    return re.sub(r"\d{4,}", "N", output).split()


def apply_diff(folder, diff):
    name, old, new = re.fullmatch(r"--- (.*)\n-(.*)\n\+(.*)\n", diff).groups()
    text = Path(folder, name).read_text(encoding="utf-8")
    assert text.count(old) == 1, old
    Path(folder, name).write_text(text.replace(old, new), encoding="utf-8")


def type_step(step, language, folder):
    """Returns the real output of a step's command, in the form in which the page would show it."""
    settings = {"LANG": LANGUAGES[language], "LC_ALL": "", "LC_MESSAGES": "", "LANGUAGE": ""}
    status, output = type_in(folder, step["body"], **settings)
    assert status in (0, 1), (step["body"], output)
    return as_on_the_page(output, step["output"])


def check_step(step, language, folder):
    output = type_step(step, language, folder)
    assert without_counts(output) == without_counts(step["output"]), f"{step['body']}{output}\n{__doc__}"


def follow(page, folder):
    """Saves and edits the files as the page says. Yields each step that shows an output."""
    for step in STEP.finditer(page):
        if step["kind"] == "python":
            Path(folder, "mutex.py").write_text(step["body"], encoding="utf-8")
        elif step["kind"] == "diff" and step["body"].startswith("--- "):  # it names a file to edit
            apply_diff(folder, step["body"])
        elif step["body"].startswith("cp "):
            assert type_in(folder, step["body"]) == (0, "")
        elif step["output"] is not None:
            yield step


def check_page(name, language, output_count):
    path = Path(ROOT, f"{name}{language}.md")
    page = path.read_text(encoding="utf-8")
    assert sum(step["output"] is not None for step in STEP.finditer(page)) == output_count

    with copied_repository() as folder:
        if not os.environ.get("REWRITE"):
            for step in follow(page, folder):
                check_step(step, language, folder)
            return
        outputs = [(step, type_step(step, language, folder)) for step in follow(page, folder)]

    for step, output in reversed(outputs):
        page = page[: step.start("output")] + output + page[step.end("output") :]
    path.write_text(page, encoding="utf-8")


# Tier: submission
def long_step_4_shows_the_real_output():
    for language in LANGUAGES:
        check_page("docs/break", language, 1)


def test_step_4_quotes_the_real_rule():
    for language in LANGUAGES:
        page = Path(ROOT, f"docs/break{language}.md").read_text(encoding="utf-8")
        (quote,) = [step["body"] for step in STEP.finditer(page) if step["kind"] == "c"]
        assert quote in Path(ROOT, "parte3-sequencer/order.c").read_text(encoding="utf-8")


def without_indentation(code):
    return re.sub(r"^ +", "", code, flags=re.M)


def test_every_quote_in_c_is_in_a_program():
    programs = [path for top in ("parte*-*", "paxos") for path in Path(ROOT).glob(f"{top}/**/*.c")]
    code = without_indentation("".join(path.read_text(encoding="utf-8") for path in programs))
    patterns = ("*.md", "docs/*.md", "p*/*.md", "course/*.md", "course/docs/*.md")
    quotes = [
        (page.name, step["body"])
        for pattern in patterns
        for page in Path(ROOT).glob(pattern)
        for step in STEP.finditer(page.read_text(encoding="utf-8"))
        if step["kind"] == "c" and page.name.partition(".")[0] not in PAGES_WITH_NEW_CODE
    ]
    assert len(quotes) >= 10, quotes
    for name, quote in quotes:
        for function in re.split(r"(?<=\n}\n)\n", quote):  # a quote may omit what lies between two functions
            assert without_indentation(function) in code, f"{name}:\n{function}"


# No sanitizer: the pages show the ordinary build.
if __name__ == "__main__":
    main(sys.modules[__name__])
