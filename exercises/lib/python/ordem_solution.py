"""Loads the files of a solution, and finds its subclass of Node."""

from __future__ import annotations

import dis
import os
import sys
from importlib import import_module
from importlib.machinery import FileFinder, PathFinder, SourceFileLoader
from types import CodeType, ModuleType
from typing import Iterator

import ordem_simulated
import ordem_step as step
from ordem import Node
from ordem_forbidden import forbid
from ordem_step import Misuse

_NOT_A_PLAIN_FUNCTION = 0x20 | 0x80 | 0x200  # the flags of a generator, a coroutine, an async generator


class Program:
    """What one run of the files' top level has made."""

    node_class: type[Node]

    def __init__(self) -> None:
        self.modules: dict[str, ModuleType] = {}
        self.marks: dict[str, int] = {}  # of the step, after the top level


class Solution:
    def __init__(self, path: str) -> None:
        self.path = os.path.abspath(path)
        self.folder = os.path.dirname(self.path)
        self.compiled: dict[str, CodeType] = {}
        self.instructions: list[dis.Instruction] = []  # of all its files
        self.late_imports: set[str] = set()
        self.program = Program()  # the one that is in sys.modules

        self.name = os.path.splitext(os.path.basename(self.path))[0]
        is_taken = self.name in sys.builtin_module_names or PathFinder.find_spec(self.name)
        if is_taken or not self.name.isidentifier():
            self.name = "solution"  # a file such as token.py must not replace Python's module
        sys.path.append(self.folder)
        sys.path_hooks.insert(0, self.finder)
        sys.path_importer_cache.pop(self.folder, None)

    def change_to(self, program: Program) -> None:
        for name in self.program.modules:
            sys.modules.pop(name, None)
        sys.modules.update(program.modules)
        self.program = program

    def load(self) -> Program:
        """Runs the top level of the files anew."""
        self.change_to(Program())
        ordem_simulated.chosen_position = None
        module = sys.modules[self.name] = ModuleType(self.name)
        module.__file__ = self.path
        step.is_loading = True
        try:
            self.run(module, self.path)
            while missing := self.late_imports - sys.modules.keys():
                import_module(min(missing))
        finally:
            step.is_loading = False
        self.program.node_class = self.find_class(module)
        self.program.marks = dict(step.marks)
        return self.program

    def finder(self, folder: str) -> FileFinder:
        """Python's hook for imports from a folder. The solution's other files go through run(), too."""
        if not (folder + os.sep).startswith(self.folder + os.sep):
            raise ImportError
        run = self.run

        class Loader(SourceFileLoader):
            def exec_module(self, module: ModuleType) -> None:
                run(module, self.path)

        return FileFinder(folder, (Loader, [".py"]))

    def run(self, module: ModuleType, path: str) -> None:
        name = module.__name__
        while name:  # with its packages, which may have no file
            self.program.modules[name] = sys.modules[name]
            name = name.rpartition(".")[0]
        if path not in self.compiled:
            self.compile(path)
        exec(self.compiled[path], vars(module))

    def compile(self, path: str) -> None:
        step.files[path] = os.path.relpath(path, self.folder).replace(os.sep, "/")
        with open(path, encoding="utf-8-sig") as file:
            self.compiled[path] = compile(file.read(), path, "exec", dont_inherit=True)
        instructions = list(_instructions(self.compiled[path]))
        self.instructions += instructions
        imported = {each.argval for each in instructions if each.opname == "IMPORT_NAME"}
        packages = {name.partition(".")[0] for name in imported}
        ordem_simulated.simulate(packages)
        forbid(packages | {"builtins"})
        # A file that only a function imports is loaded at once, too: its variables must be known.
        self.late_imports |= {name for name in imported if self.has_file(name)}

    def has_file(self, module: str) -> bool:
        return os.path.isfile(os.path.join(self.folder, *module.split(".")) + ".py")

    def find_class(self, main: ModuleType) -> type[Node]:
        """The subclass of Node in the main file that is not the base of another one."""
        file = os.path.basename(self.path)
        found = [each for each in vars(main).values() if isinstance(each, type) and issubclass(each, Node)]
        bases = {Node, *(base for each in found for base in each.__mro__[1:])}
        leaves = [each for each in dict.fromkeys(found) if each not in bases]
        leaves = [each for each in leaves if each.__module__ == main.__name__] or leaves
        if not leaves:
            raise Misuse(
                f"{file} has no subclass of Node. Write: class Solution(Node)",
                f"{file} não tem uma subclasse de Node. Escreva: class Solution(Node)",
            )
        if len(leaves) > 1:
            names = ", ".join(self.describe(each) for each in leaves)
            raise Misuse(
                f"{file} has several subclasses of Node: {names}. All nodes run one class: keep it, and move "
                "the others to files of their own",
                f"{file} tem várias subclasses de Node: {names}. Todos os nós executam uma só classe: "
                "mantenha-a e mova as outras para arquivos próprios",
            )
        for method in ("on_start", "on_request", "on_message", "on_timer"):
            code = getattr(getattr(leaves[0], method), "__code__", None)
            if code and code.co_flags & _NOT_A_PLAIN_FUNCTION:
                where = f"{step.files.get(code.co_filename, file)}:{code.co_firstlineno}"
                raise Misuse(
                    f"{where}: {method} must be a plain method, without async or yield",
                    f"{where}: {method} deve ser um método comum, sem async nem yield",
                )
        return leaves[0]

    def describe(self, kind: type) -> str:
        """Returns "Ring (ring.py:12)"."""
        for path, code in self.compiled.items():
            for body in code.co_consts:
                if isinstance(body, CodeType) and body.co_name == kind.__name__:
                    return f"{kind.__name__} ({step.files[path]}:{body.co_firstlineno})"
        return kind.__name__


def _instructions(code: CodeType) -> Iterator[dis.Instruction]:
    """The bytecode of a file, with that of its classes and functions."""
    yield from dis.get_instructions(code)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _instructions(constant)
