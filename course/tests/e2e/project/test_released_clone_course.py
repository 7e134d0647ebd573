#!/usr/bin/python3
"""A teacher upgrades an installed lab, and keeps a clone of a release. The lab then copies its files.

No sanitizer: rules are linked with the libraries of the plain build.
"""

import sys
import zipfile

from files import read, write
from grading import column, need_sandbox, table
from ordem import scratch_folder
from released import CLONES, build_old_clone, for_each_release, installed_lab_in
from tap import main

LIBRARIES = "build/librules-paxos.a", "build/libcore.a"
ACCEPTOR = "course/tests/exercises/paxos-acceptor/textbook.c"


@for_each_release(CLONES)
def long_an_installed_lab_grades_in_an_old_clone(commit: str) -> None:
    need_sandbox()
    clone = build_old_clone(commit, *LIBRARIES)
    with scratch_folder() as folder:
        write(folder, "class/correct.c", read(clone, ACCEPTOR))
        done = installed_lab_in(clone, "grade", "paxos-acceptor", f"{folder}/class", "--out", f"{folder}/out")
        assert done.returncode == 0 and column(table(folder), "points") == {"correct": "4"}, done


@for_each_release(CLONES)
def long_a_handout_from_an_old_clone_has_the_sources_of_its_grader(commit: str) -> None:
    clone = build_old_clone(commit, *LIBRARIES)
    with scratch_folder() as folder:
        done = installed_lab_in(clone, "handout", "paxos-acceptor", "--out", folder)
        assert done.returncode == 0, done
        with zipfile.ZipFile(f"{folder}/paxos-acceptor.zip") as handout:
            names = handout.namelist()
    sources = [path.name for path in clone.glob("course/*.c")]
    assert sources and all(f"paxos-acceptor/.ordem/course/{name}" in names for name in sources), sources


if __name__ == "__main__":
    main(sys.modules[__name__])
