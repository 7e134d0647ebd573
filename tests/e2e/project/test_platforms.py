#!/usr/bin/python3
"""A run and its verdict depend on neither the processor nor the compiler, and an editor finds the headers."""

import itertools
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from lab_runs import Run
from ordem import HAS_COURSE, ROOT, Skip, scratch_folder
from proposed_bugs import EDITS, READER, broken_source, source_of
from repository_copy import copied_repository, type_in
from tap import main

# A file of each kind, the lab's arguments for it, and a function that each run calls.
STUDENT_FILES = [
    ("parte3-sequencer/order.c", "parte3 --rule", "order_receive"),
    ("paxos/rules/acceptor.c", "paxos --rule", "acceptor_receive"),
    ("parte3-sequencer/short/short.c", "parte3 --short --level order --rule", "submit"),
]
NODE_OF_EXERCISE = ("course/tests/exercises/remote-call/c/account.c", "remote-call", "on_request")


def path_with(folder: str, **scripts: str) -> str:
    """Returns a PATH in which these scripts replace their namesakes."""
    Path(folder, "bin").mkdir()
    for name, line in scripts.items():
        Path(folder, "bin", name).write_text(f"#!/bin/sh\n{line}\n")
        Path(folder, "bin", name).chmod(0o755)
    return f"{folder}/bin:{os.environ['PATH']}"


def write_with(folder: str, source: str, function: str, statements: str) -> str:
    """Copies a source, and lets one of its functions begin with the statements. Returns the copy's name."""
    text, count = re.subn(rf"(?m)^\w.* {function}\([^;{{]*\n{{", rf"\g<0> {statements}", source_of(source))
    assert count == 1, (source, function)
    name = Path(source).name
    Path(folder, name).write_text(text)
    return name


def long_a_char_is_signed_also_where_the_compiler_prefers_unsigned():
    statements = "volatile char none = -1; if (none != -1) __builtin_trap();"
    with copied_repository() as folder:
        path = path_with(folder, cc=f'exec {shutil.which("cc")} -funsigned-char "$@"')
        for source, arguments, function in STUDENT_FILES + [NODE_OF_EXERCISE] * HAS_COURSE:
            line = f"build/lab try {arguments} {write_with(folder, source, function, statements)}"
            status, output = type_in(folder, line, PATH=path, TRY_RUNS="8", XDG_CACHE_HOME=folder)
            assert status == 0, (line, output)


def long_a_division_by_zero_ends_a_program_on_arm64():
    """For 1 / x, the compiler emits a comparison. So, as on arm64, only the added check stops the program."""
    tries = [(source, f"try {arguments}", function) for source, arguments, function in STUDENT_FILES]
    real_run = ("parte1-multicast/short/short.c", "run parte1 --short --writers 1 --ops 3 --rule", "submit")
    with copied_repository() as folder:
        path = path_with(folder, uname="echo aarch64")
        for (source, arguments, function), divisor in itertools.product([*tries, real_run], (0, 1)):
            name = write_with(folder, source, function, f"volatile int x = {divisor}; x = 1 / x;")
            status, output = type_in(folder, f"build/lab {arguments} {name}", PATH=path, TRY_RUNS="8")
            has_crashed = re.search(rf"{name}:\d+", output) is not None
            assert (status != 0) == has_crashed == (divisor == 0), (source, divisor, output)


def long_a_trap_in_a_node_is_not_called_a_division_by_zero_alone():
    if not HAS_COURSE:
        raise Skip("the course is not there")
    source, exercise, function = NODE_OF_EXERCISE
    with copied_repository() as folder:
        name = write_with(folder, source, function, "int raise(int); raise(5);")  # SIGTRAP
        status, output = type_in(folder, f"build/lab try {exercise} {name}", XDG_CACHE_HOME=folder)
        assert status == 1 and "or another trap" in " ".join(output.split()), output


def commands_with_failures(folder: str) -> Iterator[str]:
    """Yields commands for each simulation. Only a failing run shows its steps, so the rules have bugs."""
    for path in EDITS.keys() - {READER}:
        Path(folder, "bugs", path).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, "bugs", path).write_text(broken_source(path))
        yield f"{re.split('[-/]', path)[0]} --rule bugs/{path}"
    for part in "parte1", "parte2", "parte3", "parte4", "parte5", "paxos":
        yield f"{part} --short"
    if HAS_COURSE:
        yield from ("election", "causal-order", "paxos-acceptor")
        for name in "remote-call/cheats/plain_call.py", "raft/cheats/own_term.py", "raft/c/raft.c":
            yield f"{name.partition('/')[0]} course/tests/exercises/{name}"


def results_of(folder: str, **environment: str) -> dict[str, object]:
    """Returns the JSON of each command."""
    results: dict[str, object] = {}
    for arguments in commands_with_failures(folder):
        line = f"build/lab try {arguments} --json 2>/dev/null"
        status, output = type_in(folder, line, TRY_RUNS="100", XDG_CACHE_HOME=folder, **environment)
        assert status in (0, 1), (line, output)
        results[arguments] = json.loads(output.replace(folder, ""))
    return results


def long_a_lab_that_clang_has_built_finds_the_same_runs():
    """clang evaluates arguments from left to right, as gcc does on arm64, and not on x86-64."""
    if shutil.which("clang-22") is None:
        raise Skip("needs clang-22")
    with copied_repository() as folder:
        usual = results_of(folder)
    with copied_repository() as folder:
        shutil.rmtree(f"{folder}/build")
        path = path_with(folder, cc='exec clang-22 -funsigned-char "$@"')
        status, output = type_in(folder, "make prebuilt lab", PATH=path, CFLAGS="-O0")
        assert status == 0, output
        for arguments, result in results_of(folder, PATH=path, CFLAGS="-O0").items():
            assert result == usual[arguments], arguments


def long_the_minute_for_a_start_counts_only_while_the_nodes_can_run():
    stop = 'if (system("(sleep 62; kill -CONT $PPID) & kill -STOP $PPID") != 0) return 1;'
    with scratch_folder() as folder:
        source = Path(folder, write_with(folder, "parte1-multicast/short/short.c", "main", stop))
        source.write_text("#include <stdlib.h>\n" + source.read_text())
        with Run("parte1", "--short", "--rule", str(source), "--ops", "3") as run:
            assert len(run.events("node1", "deliver")) >= 3


def test_no_source_discards_a_result_that_ubuntus_compiler_demands():
    """With its default _FORTIFY_SOURCE, gcc warns despite a cast to void."""
    calls = r"\(void\) ?(fscanf|fgets|fread|read|write|chdir|ftruncate|system|symlink)\("
    folders = "common lab parte*-* paxos tests/unit tests/sim tests/tools"
    assert type_in(ROOT, f"grep -rnE --include='*.c' '{calls}' {folders}") == (1, "")


def test_the_settings_for_editors_find_the_headers_of_a_students_files():
    flags = source_of("compile_flags.txt").split()
    patterns = "p*/short/short.c", "parte*/order.c", "examples/languages/*.c", "exercises/*/skeleton/*.c"
    sources = [path for pattern in patterns for path in Path(ROOT).glob(pattern)]
    subprocess.run(["cc", *flags, "-MM", *sources], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)

    (vs_code,) = json.loads(source_of(".vscode/c_cpp_properties.json"))["configurations"]
    folders = [os.path.normpath(path.replace("${workspaceFolder}", ".")) for path in vs_code["includePath"]]
    assert [f"-I{folder}" for folder in folders] == [flag for flag in flags if flag.startswith("-I")]


def test_clangd_marks_no_error_in_a_program_that_compiles():
    if shutil.which("clangd-22") is None:
        raise Skip("clangd-22 is not installed")
    with copied_repository() as folder:
        Path(folder, "compile_commands.json").unlink(missing_ok=True)
        unbraced = write_with(
            folder, "parte1-multicast/short/short.c", "submit", "if (command == NULL) return;"
        )
        for name in unbraced, "common/net/http/http_server.c":
            status, output = type_in(folder, f"clangd-22 --check={name} --check-lines=1")
            assert status == 0, output


# No sanitizer: these tests build the ordinary programs.
if __name__ == "__main__":
    main(sys.modules[__name__])
