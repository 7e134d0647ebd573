"""A clone of the sources for tests that must not share build/ with other tests.

`lab try` keeps the program and the findings of a rule below build/, in one place for each task. Test files
run side by side, so only one file for each task may use the real build/.
"""

import shutil
from pathlib import Path

from ordem import BUILD, ROOT, program


def lab_of_clone(folder):
    """Makes folder/clone of links to the sources and the built libraries, and returns its copy of lab.

    Run that lab with TRY_MAKE=true: the libraries are built, and make would write through the links."""
    clone = Path(folder, "clone")
    (clone / "build").mkdir(parents=True)
    for source in (*Path(ROOT).glob("*"), *Path(BUILD).glob("*.a"), Path(BUILD, "include")):
        if source.name != "build":
            (clone / source.relative_to(ROOT)).symlink_to(source)
    return shutil.copy(program("lab"), clone / "build")
