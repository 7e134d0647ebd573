#!/usr/bin/python3
"""A handout's ./lab compiles for macOS. zig has clang and the headers of macOS. The result is not run."""

import os
import pathlib
import sys
import tempfile

import comparison

from ordem import ROOT
from tap import main

ZIG = os.path.join(ROOT, "build/ports/zig/bin/zig")
WARNINGS = "-Wall -Wextra -Wno-missing-field-initializers -Werror"
MACH_O = b"\xcf\xfa\xed\xfe"


def script(path, line):
    path.write_text(f"#!/bin/sh\n{line}\n")
    path.chmod(0o755)


def test_the_script_builds_a_program_for_both_kinds_of_processor():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        _, handout = comparison.hand_out(folder)
        variables = {
            "PATH": f"{folder}:{os.environ['PATH']}",
            "ZIG_GLOBAL_CACHE_DIR": f"{ROOT}/build/ports/cache",
        }
        script(folder / "uname", "echo Darwin")

        script(folder / "cc", "exit 1")  # as without Apple's command line tools
        assert "xcode-select --install" in comparison.run(["sh", "lab", "build"], handout, "C", **variables)

        for processor in "aarch64", "x86_64":
            script(folder / "cc", f'exec {ZIG} cc -target {processor}-macos {WARNINGS} "$@" -O0')
            engine = folder / processor / "lab"
            text = comparison.run(["sh", "lab", "build"], handout, "C", ORDEM_ENGINE=str(engine), **variables)
            assert text.startswith("status 0") and engine.read_bytes().startswith(MACH_O), text


if __name__ == "__main__":
    main(sys.modules[__name__])
