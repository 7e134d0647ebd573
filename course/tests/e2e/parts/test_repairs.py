#!/usr/bin/python3
"""Tests the repairs of the short programs: the models in course/repairs/, and course/tests/repairs/.

The name of a patch is PART.LEVEL, for a model, or PART.LEVEL.right-WHAT or PART.LEVEL.wrong-WHAT. A patch
whose first line begins with "After the model" applies to the result of that task's model."""

import subprocess
import sys
from pathlib import Path

from ordem import ROOT, scratch_folder, wait_until
from short_group import compile_short, head_of
from short_tasks import TASKS, Terminals
from tap import main

MODELS = sorted(Path(ROOT, "course/repairs").glob("*.patch"))
OTHERS = sorted(Path(ROOT, "course/tests/repairs").glob("*.patch"))


def task_of(patch):
    return tuple(patch.name.split(".")[:2])


def model_of(part, level):
    return Path(ROOT, f"course/repairs/{part}.{level}.patch")


def patched(patch):
    """Returns the text of the part's short.c after the patch."""
    part, level = task_of(patch)
    original = Path(head_of(part)[0])
    patches = [model_of(part, level), patch] if patch.read_text().startswith("After the model") else [patch]
    with scratch_folder() as folder:
        copy = Path(folder, original.relative_to(ROOT))
        copy.parent.mkdir()
        copy.write_text(original.read_text())
        for each in patches:
            done = subprocess.run(["git", "apply", each], cwd=folder, capture_output=True, text=True)
            assert done.returncode == 0, (each.name, done.stderr)
        assert copy.read_text() != original.read_text(), patch.name
        return copy.read_text()


# No sanitizer: it runs only the compiler
def test_each_patch_applies_and_compiles_without_warnings():
    assert sorted(map(task_of, MODELS)) == sorted(TASKS)
    for patch in MODELS + OTHERS:
        line = ["cc", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", f"-I{ROOT}", "-xc", "-"]
        done = subprocess.run(line, input=patched(patch), capture_output=True, text=True)
        assert done.returncode == 0, (patch.name, done.stderr)


def long_each_model_survives_the_failure_that_the_page_causes_by_hand():
    for (part, level), cause_failure in TASKS.items():
        with scratch_folder() as folder:
            built = compile_short(part, Path(folder), lambda _: patched(model_of(part, level)))
            with Terminals(part, built) as group:
                observe, _, repaired = cause_failure(group)
                wait_until(lambda: observe() == repaired, f"{repaired} at {part} {level}")
                for member in group.members:
                    for accusation in ("another command has this number", "also called", "Restart"):
                        assert accusation not in member.screen(), (part, level, member.screen())


if __name__ == "__main__":
    main(sys.modules[__name__])
