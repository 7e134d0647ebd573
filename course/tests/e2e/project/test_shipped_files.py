#!/usr/bin/python3
"""A handout and an installation have every source that the clone has (tools/sources.txt).

Docker cannot read that list, so the images have their own. These tests check them without Docker."""

import re
import subprocess
import sys
import zipfile
from pathlib import Path

from ordem import ROOT, environment_without, lab, scratch_folder
from tap import main

# Pages, Docker's files, the shortcuts for make in a part's folder, and the tools of the lesson's page.
NOT_SHIPPED = re.compile(r"(\.md|\.yml|Dockerfile|/Makefile)$|^lab/lesson/.*\.(json|ts)$")

# A container reads these from the mounted clone, or does not need them.
NOT_IN_IMAGES = re.compile(r"(/compile|\.py|\.java|^common/part\.mk)$|^lab/(lesson|show/live/old_rules)/")


def words_of(*command):
    return set(
        subprocess.check_output(command, cwd=ROOT, env=environment_without("MAKEFLAGS"), text=True).split()
    )


def sources_in(*folders):
    return {path for path in words_of("git", "ls-files", *folders) if not NOT_SHIPPED.search(path)}


def make_variable(variable):
    return words_of("make", "--silent", "--eval", f"show: ; @$(info $({variable}))", "show")


def test_an_installed_lab_has_every_source_but_does_not_look_like_a_clone():
    sources = sources_in("common", "lab", "parte*", "paxos")
    assert sources - make_variable("try_files") == {path for path in sources if path.endswith(".mk")}


def test_a_handout_has_every_source_and_an_installation_can_supply_them():
    with scratch_folder() as folder:
        status, _, errors = lab("handout", "parte3", "--out", f"{folder}/out", TRY_RUNS="20")
        assert status == 0, errors
        with zipfile.ZipFile(f"{folder}/out/parte3.zip") as archive:
            shipped = {name.partition("/.ordem/")[2] for name in archive.namelist()} & sources_in(".")

    assert sources_in("common", "lab", "parte3-sequencer", "parte5-chat") - shipped == set()
    assert shipped - make_variable("handout_sources") == set()
    assert [path for path in shipped if re.match("course/(tests|repairs|scenes)/|parte4", path)] == []


def docker_context(paths):
    """Applies .dockerignore. The last pattern that matches a path, or one of its folders, decides."""
    wildcards = {"**/": "(.*/)?", "**": ".*", "*": "[^/]*", ".": r"\."}
    admitted = set(paths)
    for negation, pattern in re.findall(r"(?m)^(!?)([^#\n]+)", Path(ROOT, ".dockerignore").read_text()):
        expression = re.sub(r"\*\*/?|\*|\.", lambda found: wildcards[found[0]], pattern)
        matching = {path for path in paths if re.fullmatch(f"{expression}(/.*)?", path)}
        admitted = admitted | matching if negation else admitted - matching
    return admitted


def test_docker_gets_every_source_that_an_image_compiles():
    sources = sources_in("common", "lab", "parte*", "paxos")
    ignored = sources - docker_context(sources)
    assert ignored and [path for path in ignored if not NOT_IN_IMAGES.search(path)] == []


def test_the_image_of_a_part_gets_its_sources_and_those_of_no_other_part():
    def sorted_files(folder, kind):
        return {str(path.relative_to(top)) for top in Path(folder).glob(kind) for path in top.rglob("*")}

    with scratch_folder() as folder:
        subprocess.run(["sh", "tools/sort-sources", folder, "paxos"], cwd=ROOT, check=True)
        assert make_variable("group_sources") - sorted_files(folder, "shared") == set()
        full_program = sources_in("paxos") - sources_in("paxos/short")  # the short one has its own image
        assert sources_in("parte*", "paxos") & sorted_files(folder, "*/") == full_program


# No sanitizer: these tests compare lists of files.
if __name__ == "__main__":
    main(sys.modules[__name__])
