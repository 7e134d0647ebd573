"""Runs a Python test program so that a failed assertion shows its values: assert_values.py CACHE PROGRAM.

pytest rewrites the assertions of every module in the folders of the tests. Rewriting is slow, so the folder
CACHE keeps the compiled modules. A process whose modules are cached, and whose assertions hold, never imports
pytest."""

import ast
import contextlib
import hashlib
import importlib
import marshal
import runpy
import sys
from importlib.machinery import FileFinder, SourceFileLoader
from pathlib import Path

REWRITER = "_pytest.assertion.rewrite"
VALUE_LENGTH_MAX = 4000  # pytest's 240 characters would hide most of a screen


class Explainer:
    """Stands in for the module REWRITER, which a rewritten assertion calls only when it has failed."""

    def __getattr__(self, name):
        rewriter = importlib.import_module(REWRITER)
        rewriter.DEFAULT_REPR_MAX_SIZE = VALUE_LENGTH_MAX
        return getattr(rewriter, name)

    def _format_assertmsg(self, message):
        """pytest would shorten a message that is not a string, such as the result of subprocess.run."""
        return self.__getattr__("_format_assertmsg")(str(message))


def rewrite(source, path):
    tree = ast.parse(source, path)
    importlib.import_module(REWRITER).rewrite_asserts(tree, source, path)

    # pytest has added `import REWRITER as ALIAS`.
    for statement in tree.body:
        if isinstance(statement, ast.Import) and statement.names[0].name == REWRITER:
            statement.names[0].name = "assertion_explainer"
    return compile(tree, path, "exec", dont_inherit=True)


class RewritingLoader(SourceFileLoader):
    cache = None

    def get_code(self, name):
        source = self.get_data(self.path)
        key = hashlib.sha256(f"{sys.version} {self.path}".encode()).hexdigest()
        entry = Path(self.cache, f"{name}-{key[:16]}")
        with contextlib.suppress(OSError, EOFError, ValueError):
            cached_source, code = marshal.loads(entry.read_bytes())
            if cached_source == source:
                return code

        code = rewrite(source, self.path)
        self.set_data(str(entry), marshal.dumps((source, code)))  # atomic; ignores a read-only folder
        return code


def main():
    RewritingLoader.cache = sys.argv.pop(1)
    program = Path(sys.argv.pop(1)).absolute()
    sys.modules["assertion_explainer"] = Explainer()

    sys.path[0] = str(program.parent)
    for folder in sys.path:
        if "tests" in Path(folder).parts:
            sys.path_importer_cache[folder] = FileFinder(folder, (RewritingLoader, [".py"]))
    runpy.run_module(program.stem, run_name="__main__", alter_sys=True)


if __name__ == "__main__":
    main()
