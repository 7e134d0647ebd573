"""Copies the built repository, so that a test can change files without disturbing other tests.

The copy consists of hard links and includes the object files, so make compiles only what the test changes.
Remove a file of the copy before you write it: otherwise the write changes the original, too."""

import contextlib
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from ordem import BUILD, LIMIT, ROOT, environment_without

BUILT = "obj include locale course tests lab paxos parte1 parte2 parte3 parte4 parte5".split()

# Other tests create and remove files in these folders while the copy is made.
CHANGING = ("__pycache__", "runs")


def link_tree(source, target, is_wanted):
    """Links the wanted files and folders of `source` into `target`."""

    def left_out(folder, names):
        if folder == source:
            return [name for name in names if name in CHANGING or not is_wanted(name)]
        return [name for name in names if name in CHANGING]

    shutil.copytree(source, target, symlinks=True, ignore=left_out, copy_function=os.link, dirs_exist_ok=True)


@contextlib.contextmanager
def copied_repository():
    with tempfile.TemporaryDirectory(dir=BUILD, prefix="copy-") as folder:
        link_tree(ROOT, folder, lambda name: name not in ("build", ".git"))
        link_tree(BUILD, f"{folder}/build", lambda name: name in BUILT or name.endswith((".a", ".o")))
        yield folder


def type_in(folder, line, **environment):
    """Runs a command line as a user would, without make's variables. Returns its status and output."""
    done = subprocess.run(
        line,
        shell=True,
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=5 * LIMIT,
        env=environment_without("MAKE") | environment,
    )
    return done.returncode, done.stdout


def add_del(folder):
    """Takes the first steps of the recipe for DEL in docs/extending.md, in a copy."""
    traits = re.search(r'`(\{"DEL".*?\})`', Path(ROOT, "docs/extending.md").read_text())[1]
    additions = {
        "common/message.h": ("    COMMAND_RULE,", "COMMAND_DEL,"),
        "common/message.c": (
            "    case COMMAND_GET:",
            f"case COMMAND_DEL: return (struct command_traits){traits};",
        ),
        "common/kv_store.c": ("    case COMMAND_GET:", "case COMMAND_DEL:"),
    }
    for name, (place, addition) in additions.items():
        path = Path(folder, name)
        text = path.read_text().replace(place, addition + place, 1)
        path.unlink()
        path.write_text(text)
