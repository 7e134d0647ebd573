"""A clone of the sources for tests that must not share build/ with other tests.

`lab try` keeps the program and the findings of a rule below build/, in one place for each task. Test files
run side by side, so only one file for each task may use the real build/. Otherwise a search would repeat the
runs that another file has saved, and might show one of those.
"""

import atexit
import functools
import shutil
import tempfile
from pathlib import Path

from ordem import BUILD, ROOT, lab, program


def lab_of_clone(folder):
    """Makes folder/clone of links to the sources and the built libraries, and returns its copy of lab.

    Run that lab with TRY_MAKE=true: the libraries are built, and make would write through the links."""
    clone = Path(folder, "clone")
    (clone / "build").mkdir(parents=True)
    built = *Path(BUILD).glob("*.a"), Path(BUILD, "include"), Path(BUILD, "locale")
    for source in (*Path(ROOT).glob("*"), *built):
        if source.name != "build":
            (clone / source.relative_to(ROOT)).symlink_to(source)
    return shutil.copy(program("lab"), clone / "build")


@functools.cache
def file_clone():
    """Returns the top folder of one clone for all tests of a file."""
    folder = tempfile.mkdtemp(prefix="ordem-test-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return Path(lab_of_clone(folder)).parents[1]


def try_in_clone(*arguments, **environment):
    """Runs `lab try` in the file's clone; returns its exit status, standard output and standard error."""
    return lab("try", *arguments, cwd=file_clone(), path="build/lab", TRY_MAKE="true", **environment)
