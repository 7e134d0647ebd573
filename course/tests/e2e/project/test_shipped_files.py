#!/usr/bin/python3
"""A handout and an installation have every source that the clone has (tools/sources.txt)."""

import re
import subprocess
import sys
import zipfile

from ordem import ROOT, environment_without, lab, scratch_folder
from tap import main

# Pages, Docker's files, the shortcuts for make in a part's folder, and the tools of the lesson's page.
NOT_SHIPPED = re.compile(r"(\.md|\.yml|Dockerfile|/Makefile)$|^lab/lesson/.*\.(json|ts)$")


def words_of(*command):
    return set(
        subprocess.check_output(command, cwd=ROOT, env=environment_without("MAKEFLAGS"), text=True).split()
    )


def sources_in(*folders):
    return {path for path in words_of("git", "ls-files", *folders) if not NOT_SHIPPED.search(path)}


def installed(variable):
    return words_of("make", "--silent", "--eval", f"show: ; @$(info $({variable}))", "show")


def test_an_installed_lab_has_every_source_but_does_not_look_like_a_clone():
    sources = sources_in("common", "lab", "parte*", "paxos")
    assert sources - installed("try_files") == {path for path in sources if path.endswith(".mk")}


def test_a_handout_has_every_source_and_an_installation_can_supply_them():
    with scratch_folder() as folder:
        status, _, errors = lab("handout", "parte3", "--out", f"{folder}/out", TRY_RUNS="20")
        assert status == 0, errors
        with zipfile.ZipFile(f"{folder}/out/parte3.zip") as archive:
            shipped = {name.partition("/.ordem/")[2] for name in archive.namelist()} & sources_in(".")

    assert sources_in("common", "lab", "parte3-sequencer", "parte5-chat") - shipped == set()
    assert shipped - installed("handout_sources") == set()
    assert [path for path in shipped if re.match("course/(tests|repairs|scenes)/|parte4", path)] == []


# No sanitizer: these tests compare lists of files.
if __name__ == "__main__":
    main(sys.modules[__name__])
