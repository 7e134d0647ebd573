#!/usr/bin/python3
"""GCC and Clang stop the same mistakes in a student's file, and accept the same correct code."""

import os
import re
import shutil
import sys
from pathlib import Path

from ordem import ROOT, Skip, lab, scratch_folder
from tap import main

# Each case is a line of C, and the words with which the lab stops it; None for correct code.
# `four` is 4, and `kept` is a pointer, but the compiler knows neither value.
PREAMBLE = """#include <stdlib.h>
#include <string.h>
static volatile int four = 4;
static void *volatile kept;
struct ending { int count; int items[4]; };
struct open_ending { int count; int items[1]; };
struct large { long words[40]; };
"""
INDEX = "outside its array"
FREED = "Freed memory"
CORRECT = (
    "static int all[4]; kept = &all[four]; kept = all + four;"
    " struct open_ending *open = kept = calloc(1, 64); open->items[four] = 1;"
    ' static struct { char id[8]; int n; } named; strcpy(named.id, &"12345678901"[four]); kept = &named;'
    " memcpy(open, (char *)open + 64, four - 4); free(open);"
)
OF_BOTH = [
    (CORRECT, None),
    ("static int all[4]; all[four] = 1; kept = all;", INDEX),
    ("struct ending *last = kept = calloc(1, 64); last->items[four] = 1;", INDEX),
]
OF_SHORT = [
    (
        'static struct { char id[8]; int n; } named; strcpy(named.id, &"123456789012"[four]); kept = &named;',
        "buffer overflow",
    ),
    ("for (int n = four; n != 1; n = n % 2 ? n : n + 2) {}", "endless loop"),
]
OF_RULE = [
    ("kept = malloc(8); free(kept); four = *(int *)kept;", FREED),
    (
        "static struct large copy; kept = malloc(sizeof copy); free(kept);"
        " copy = *(struct large *)kept; kept = &copy;",
        FREED,
    ),
    ("kept = malloc(8); free(kept); memset(kept, 0, four);", FREED),
    ("kept = malloc(4); ((char *)kept)[four] = 0;", "outside an allocated block"),
]


def check(source, function, arguments, cases):
    gcc, clang = shutil.which("gcc-16") or shutil.which("cc"), shutil.which("clang-22")
    if clang is None:
        raise Skip("needs clang-22")
    text = Path(ROOT, source).read_text()
    for compiler in gcc, clang:
        with scratch_folder() as folder:
            Path(folder, "cc").write_text(f'#!/bin/sh\nexec {compiler} "$@"\n')
            Path(folder, "cc").chmod(0o755)
            for number, (line, cause) in enumerate(cases):
                code, count = re.subn(rf"(?m)^\w.* {function}\(.*\n{{", rf"\g<0>\n{line}\n", PREAMBLE + text)
                assert count == 1
                file = Path(folder, f"{Path(compiler).name}-{number}.c")
                file.write_text(code)
                path = f"{folder}:{os.environ['PATH']}"
                status, out, err = lab(
                    "try", *arguments, "--rule", file, PATH=path, TRY_RUNS="2", TRY_MAKE="true"
                )
                if cause is None:
                    assert status == 0, (compiler, out, err)
                else:
                    assert status != 0 and cause in " ".join(out.split()), (compiler, line, out, err)


def long_both_compilers_stop_the_same_mistakes_in_a_short_program():
    arguments = "parte3", "--short", "--level", "order"
    check("parte3-sequencer/short/short.c", "submit", arguments, OF_BOTH + OF_SHORT)


def long_both_compilers_stop_the_same_mistakes_in_a_rule():
    check("parte2-multipub/order.c", "order_receive", ["parte2"], OF_BOTH + OF_RULE)


# No sanitizer: a student's file is compiled without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
