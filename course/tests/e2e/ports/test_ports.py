#!/usr/bin/python3
"""The parts of the ports to Windows and macOS that run on Linux, too. `make test-ports` tests the rest."""

import gettext
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import comparison

from ordem import BUILD, LIMIT, ROOT, environment_without
from tap import main

# Translates texts that each end with a NUL; a second text after a tab is the plural.
TRANSLATOR = r"""
#include "common/base/words.h"
#include <stdio.h>
#include <string.h>
int main(void)
{
    char *text = NULL;
    size_t size = 0;
    words_open();
    while (getdelim(&text, &size, 0, stdin) > 0) {
        char *plural = strchr(text, '\t');
        for (int count = 0; plural != NULL && count <= 2; count++) {
            *plural = 0;
            printf("%s|", ngettext(text, plural + 1, count));
        }
        printf("%s%c", plural == NULL ? gettext(text) : "", 0);
    }
}
"""


def test_the_reader_of_the_catalogue_agrees_with_gettext():
    portuguese = gettext.translation("ordem", f"{BUILD}/locale", ["pt_BR"])
    texts = [key for key in portuguese._catalog if isinstance(key, str) and key and "\t" not in key]
    plurals = [key[0] for key in portuguese._catalog if isinstance(key, tuple)]
    assert len(texts) > 1000 and plurals
    texts.append("a text without a translation")
    question = "".join(f"{text}\0" for text in texts) + "".join(f"{one}\tmany\0" for one in plurals)

    with tempfile.TemporaryDirectory() as folder:
        sources = ["course/engine/system/catalogue/words.c", "course/engine/system/posix.c"]
        sources += [f"common/base/{name}.c" for name in ("buffer", "text", "words_locale")]
        sources += ["common/memory.c", "common/system/file.c", "common/system/path.c", "lab/base/arguments.c"]
        command = ["cc", "-I.", "-D_GNU_SOURCE", "-o", f"{folder}/translate", *sources, "-x", "c", "-"]
        subprocess.run(command, cwd=ROOT, input=TRANSLATOR.encode(), check=True)
        shutil.copytree(f"{BUILD}/locale", f"{folder}/.ordem/locale")

        for locale, language in ("pt_BR.UTF-8", portuguese), ("en_US.UTF-8", gettext.NullTranslations()):
            variables = environment_without("LC_", "LANG") | {"LANG": locale}
            answer = subprocess.check_output([f"{folder}/translate"], input=question.encode(), env=variables)
            expected = [language.gettext(text) for text in texts]
            expected += [
                "".join(f"{language.ngettext(one, 'many', n)}|" for n in range(3)) for one in plurals
            ]
            assert answer.decode().split("\0")[:-1] == expected, locale


def line_after_interrupt(folder, command):
    """Starts a host whose solution opens the pipe `loop` and then loops. Interrupts it as lab.exe does."""
    os.mkfifo(folder / "interrupt")
    os.mkfifo(folder / "loop")
    start = {
        "node": "node1",
        "event": "start",
        "nodes": ["node1"],
        "given": {},
        "restarted": False,
        "disk": {},
    }
    variables = os.environ | {"ORDEM_INTERRUPT": "interrupt"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=folder, env=variables, **pipes) as host:
        try:
            host.stdin.write(json.dumps(start).encode() + b"\n")
            host.stdin.flush()
            subprocess.run(["sh", "-c", "cat loop; : >interrupt"], cwd=folder, timeout=LIMIT, check=True)
            host.wait(LIMIT)
            return json.loads(host.stdout.read())
        finally:
            host.kill()


def test_python_names_the_line_of_a_loop_without_a_signal():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "loop.py").write_text(
            "import io\nwhile io.FileIO('loop', 'w').close() or all(iter(lambda: 1, 0)): pass\n"
        )
        command = [sys.executable, "-B", f"{ROOT}/exercises/lib/python/ordem.py", "loop.py"]
        assert line_after_interrupt(folder, command) == [["stuck", "loop.py:2"]]


def test_an_old_jdk_and_a_missing_python_get_the_command_that_installs_them():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        for tool in "java", "javac":
            (folder / tool).write_text(
                '#!/bin/sh\ncase "$*" in *-version) echo javac 11.0.2 ;; *) exit 1 ;; esac\n'
            )
            (folder / tool).chmod(0o755)
        (folder / "node").symlink_to(os.path.realpath(shutil.which("node")))
        (folder / "Mutex.java").write_text(comparison.JAVA_MISTAKE)
        (folder / "mutex.js").write_text(comparison.JAVASCRIPT_MISTAKE)
        for file, words in (
            (
                "Mutex.java",
                "version 17 or newer; on Debian and Ubuntu: sudo apt install default-jdk-headless",
            ),
            (
                "mutex.js",
                "needs Python, which is not installed; on Debian and Ubuntu: sudo apt install python3",
            ),
        ):
            command = [f"{BUILD}/lab", "try", "mutual-exclusion", file]
            text = comparison.run(command, folder, "C", PATH=name, XDG_CACHE_HOME=name)
            assert text.startswith("status 2") and words in " ".join(text.split()), text


def long_a_handout_has_lab_exe_and_its_script_passes_the_comparison():
    """The hosted workflow runs the same comparison on Windows and macOS."""
    with tempfile.TemporaryDirectory() as folder:
        comparison.prepare(f"{folder}/handout.zip")
        shutil.unpack_archive(f"{folder}/handout.zip", f"{folder}/student")
        student = pathlib.Path(folder, "student")
        assert (student / "lab.exe").read_bytes() == pathlib.Path(ROOT, "build/windows/lab.exe").read_bytes()
        for page in "README.md", "README.pt-BR.md":
            assert r"`.\lab.exe try Mutex.java`" in (student / "docs" / page).read_text()
        differences = comparison.check(f"{folder}/handout.zip", ["sh", "lab"])
        assert not differences, differences


# No sanitizer: these tests build their own programs.
if __name__ == "__main__":
    main(sys.modules[__name__])
