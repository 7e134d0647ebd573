#!/usr/bin/python3
"""`lab live` confines the code that a scene brings, or asks before it runs that code."""

import os
import shutil
import sys
from pathlib import Path

from files import read, write
from grading import need_sandbox
from ordem import ROOT, lab, program, scratch_folder, wait_until
from tap import main
from terminal import Terminal

HEAD = "title t\nexercise lamport-clock 2\n"
STEPS = "step s\nkill node1\n"
SKELETON = f"{ROOT}/exercises/mutual-exclusion/skeleton/mutex.py"


def marking(folder: str) -> str:
    """Returns code in Python that leaves a mark, which has_run finds."""
    return f"import os\ntry: os.mkdir({folder + '/mark'!r})\nexcept OSError: pass\n"


def has_run(folder: str) -> bool:
    """True if that code has run without a sandbox since the last call."""
    has_mark = os.path.exists(f"{folder}/mark")
    if has_mark:
        os.rmdir(f"{folder}/mark")
    return has_mark


def play(folder: str, scene: str, *options: str, **environment: str) -> tuple[int, str]:
    shutil.rmtree(f"{folder}/logs", ignore_errors=True)
    arguments = "live", "--play", "--out", "logs", *options, scene
    status, out, errors = lab(
        *arguments, input=b"y\n", cwd=folder, XDG_CACHE_HOME=f"{folder}/cache", **environment
    )
    return status, out + errors


def without_sandbox(folder: str) -> dict[str, str]:
    os.chmod(write(folder, "bin/bwrap", "#!/bin/sh\nexit 1\n"), 0o755)
    return {"PATH": f"{folder}/bin:{os.environ['PATH']}"}


def test_a_contained_program_runs_in_the_sandbox_or_only_with_unsafe() -> None:
    need_sandbox()
    with scratch_folder() as folder:
        code = (
            '#include "ordem.h"',
            "#include <sys/stat.h>",
            f'void on_start(void) {{ mkdir("{folder}/mark", 0700); }}',
        )
        lines = "".join(f"| {line}\n" for line in code)
        scene = write(folder, "run.scene", f"{HEAD}program stamps.c\n{lines}{STEPS}")

        status, text = play(folder, scene)
        assert status == 0 and not has_run(folder), text
        status, text = play(folder, scene, **without_sandbox(folder))
        assert (
            status == 2 and "run.scene: stamps.c" in text and "--unsafe" in text and not has_run(folder)
        ), text
        status, text = play(folder, scene, "--unsafe")
        assert status == 0 and has_run(folder), text


def test_shipped_and_tried_programs_need_no_sandbox_until_a_file_changes() -> None:
    with scratch_folder() as folder:
        environment = without_sandbox(folder)
        status, text = play(folder, "vector-clocks", **environment)
        assert status == 0, text

        exercise = shutil.copytree(f"{ROOT}/exercises/mutual-exclusion", f"{folder}/printer")
        mine = write(folder, "mine.py", "import heapq\n" + read(ROOT, SKELETON))
        assert lab("try", exercise, mine, cwd=folder, XDG_CACHE_HOME=f"{folder}/cache")[0] == 1
        (scene,) = map(str, Path(folder).glob("runs/*/run.scene"))
        status, text = play(folder, scene, **environment)
        assert status == 0, text

        write(os.path.dirname(scene), "program/heapq.py", marking(folder))
        status, text = play(folder, scene, **environment)
        assert status == 2 and "mine.py" in text and not has_run(folder), text


def test_an_exercise_beside_a_scene_is_not_run_without_consent() -> None:
    with scratch_folder() as folder:
        exercise = shutil.copytree(f"{ROOT}/exercises/mutual-exclusion", f"{folder}/printer")
        write(exercise, "check.py", marking(folder))
        shutil.copy(SKELETON, folder)
        for name in "./printer", "printer":
            scene = write(folder, "run.scene", f"title t\nexercise {name}\nprogram mutex.py\n{STEPS}")
            status, text = play(folder, scene)
            assert status == 2 and "/printer/\n" in text and not has_run(folder), text


def test_a_folder_of_rules_is_refused_with_the_names_of_its_files() -> None:
    with scratch_folder() as folder:
        write(folder, "rules/order.c", "/* a student's */")
        status, text = play(folder, write(folder, "run.scene", f"title t\npart parte1\nrule rules\n{STEPS}"))
        assert status == 2 and "rules/order.c\n" in text and "--unsafe" in text, text
        assert not os.path.exists(f"{folder}/logs")


def test_a_rule_runs_only_after_a_yes_at_the_terminal() -> None:
    with scratch_folder() as folder:
        write(folder, "a.py", marking(folder) + read(ROOT, "examples/languages/chain.py"))
        scene = write(folder, "run.scene", f"title t\npart parte1\nrule a.py\n{STEPS}")
        command = program("lab"), "live", "--play", "--out", f"{folder}/logs", scene
        for answer, runs in ("", False), ("y", True):
            with Terminal(80, 24, *command) as terminal:
                wait_until(lambda: "[y/N]" in "".join(terminal.all()), "the question")
                assert any(line.endswith("/a.py") for line in terminal.all()) and not has_run(folder)
                terminal.tmux("send-keys", answer, "Enter")
                terminal.wait()
                assert has_run(folder) == runs, terminal.all()


# No sanitizer: a rule is linked with the ordinary build.
if __name__ == "__main__":
    main(sys.modules[__name__])
