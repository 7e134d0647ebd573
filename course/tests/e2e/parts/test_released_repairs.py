#!/usr/bin/python3
"""The runs that version 1.7.0 saved for a repaired short program keep their verdicts."""

import json
import sys
from pathlib import Path

from released import saved_short_runs
from tap import main


# No sanitizer: short programs are linked with the libraries of the plain build.
def long_a_repair_of_1_7_keeps_its_verdicts_and_its_saved_runs():
    with saved_short_runs() as (folder, try_short):
        repair = ("parte3", "parte3_hello.c")
        done = try_short(*repair, "--again", "restart")
        assert done.returncode == 1 and "Delivery 1 is" in done.stdout, done
        for option in ("--again", "--level"):
            done = try_short(*repair, option, "catch-up")
            assert done.returncode == 0, done

        done = try_short(*repair, "--level", "restart", "--json")
        old, new = json.loads(Path(folder, "restart.json").read_text(encoding="utf-8")), json.loads(
            done.stdout
        )
        assert done.returncode == 1 and old.keys() <= new.keys(), done
        assert old["guarantees"]["restart"].keys() <= new["guarantees"]["restart"].keys(), done


# No sanitizer: short programs are linked with the libraries of the plain build.
def long_a_saved_run_keeps_its_two_nodes_and_does_not_fail_a_program_for_three():
    with saved_short_runs() as (folder, try_short):
        start = "node_start(argc, argv, roles);"
        source = Path(folder, "parte3_hello.c").read_text(encoding="utf-8")
        for_three = source.replace(start, start + "if (node_member(2) == NULL) { return 7; }")
        Path(folder, "three.c").write_text(for_three, encoding="utf-8")

        done = try_short("parte3", "three.c", "--again", "catch-up")
        assert "with the nodes ana,bia)" in done.stdout and "exits with status 7" in done.stdout, done
        done = try_short("parte3", "three.c", "--level", "catch-up")
        assert done.returncode == 0, done


def long_a_search_begins_with_the_run_that_an_earlier_release_has_saved():
    with saved_short_runs() as (_, try_short):
        done = try_short("parte3", "parte3_hello.c", "--level", "restart", TRY_RUNS="0")
        assert done.returncode == 1 and "Delivery 1 is" in done.stdout and " ana" not in done.stdout, done


if __name__ == "__main__":
    main(sys.modules[__name__])
