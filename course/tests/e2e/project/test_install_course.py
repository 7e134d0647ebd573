#!/usr/bin/python3
"""Tests the course of an installed package, run by an ordinary user in an empty folder."""

import os
import re
import shutil
import sys

from tap import main
from test_install import as_user, files, unpacked, user_folder


def check_exercises(programs):
    with user_folder() as folder:
        status, output = as_user(
            folder, f"{programs}/lab", "try", "election", LANG="pt_BR.UTF-8", TRY_RUNS="50"
        )
        assert status == 1 and "o maior lidera" in output, output
        assert " runs/try-election-own.found/" in output, output

        skeleton = f"{programs}/../lib/ordem/exercises/mutual-exclusion/skeleton/mutex.py"
        status, output = as_user(folder, f"{programs}/lab", "try", "mutual-exclusion", skeleton)
        assert status == 1 and "✗" in output, output
        status, output = as_user(folder, f"{programs}/lab", "live", "--play", "bully")
        assert status == 0, output


def check_handout(prefix):
    """An installed lab has what was built for handouts, and says what is missing."""
    command = f"{prefix}/bin/lab", "handout", "mutual-exclusion", "--solution", "none", "--out"
    with user_folder() as folder:
        status, output = as_user(folder, *command, "with")
        written = files(f"{folder}/with/mutual-exclusion")
        assert status == 0 and {"lab.exe", ".ordem/course/engine/system/macos/activity.c"} <= set(
            written
        ), output
        assert "make windows" not in output and ("make page" in output) != (
            "mutual-exclusion.html" in written
        )

        for built in "windows", "page":
            shutil.rmtree(f"{prefix}/lib/ordem/build/{built}", ignore_errors=True)
        status, output = as_user(folder, *command, "without")
        assert status == 0 and "make windows" in output and "make page" in output, output
        with open(
            os.path.join(folder, "without/mutual-exclusion/docs", "README.md"), encoding="utf-8"
        ) as readme:
            assert not re.search(r"lab\.exe|\.html", readme.read())
        _, output = as_user(folder, *command, "in-image", ORDEM_IMAGE="another image")
        assert "docker compose run --rm lab handout" in output and "make " not in output, output


def long_the_debian_package_has_the_course():
    with unpacked() as (_, image):
        os.chmod(image, 0o755)
        check_exercises(f"{image}/usr/bin")
        check_handout(f"{image}/usr")


# No sanitizer: the installed programs are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
