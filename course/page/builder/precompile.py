"""Runs in Pyodide when the page is built, and copies Pyodide's library to /tmp/library.zip.

That library has only sources, and compiling them is most of Python's start. So the copy has bytecode for the
modules that Pyodide, the page and common solutions import.
"""

import importlib.util
import marshal
import sys
import zipfile

USED = """abc bisect collections copy dataclasses datetime dis enum functools heapq inspect itertools json
    logging pickle pkgutil queue random re runpy secrets signal threading typing uuid encodings.utf_8_sig
    __future__"""
UNCHECKED = importlib.util.MAGIC_NUMBER + bytes([1]) + bytes(11)  # the header of a .pyc without a source

for name in USED.split():
    importlib.import_module(name)
loaded = {getattr(module, "__file__", None) for module in list(sys.modules.values())}
library = next(path for path in sys.path if path.endswith(".zip"))

# The page compresses the whole file. An entry without a date makes the build repeatable.
with zipfile.ZipFile(library) as old, zipfile.ZipFile("/tmp/library.zip", "w") as new:
    for name in old.namelist():
        if f"{library}/{name}" in loaded:
            code = compile(old.read(name), f"{library}/{name}", "exec", dont_inherit=True)
            new.writestr(zipfile.ZipInfo(f"{name}c"), UNCHECKED + marshal.dumps(code))
        else:
            new.writestr(zipfile.ZipInfo(name), old.read(name))
