#!/usr/bin/python3
"""The libraries in exercises/lib, through their protocol: events in, actions out. The lab is not involved."""

import atexit
import functools
import glob
import json
import os
import shutil
import subprocess
import sys
import tempfile

from ordem import LIMIT, ROOT, wait_until
from tap import main

LIBRARIES = os.path.join(ROOT, "exercises/lib")
PROBES = os.path.join(ROOT, "course/tests/exercises/libraries")
LANGUAGES = ["python", "java", "javascript", "c"]
NODES = ["node1", "node2", "node3"]
JAVA_FLAGS = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
CC = ["cc", "-std=gnu11", "-O1", "-g", f"-I{LIBRARIES}/c"]

scratch = tempfile.mkdtemp(prefix="ordem-test-")
atexit.register(shutil.rmtree, scratch)


def sources(folder, pattern):
    return sorted(glob.glob(os.path.join(folder, "**", pattern), recursive=True))


def javac(classes, *arguments):
    flags = ["-J" + flag for flag in JAVA_FLAGS]
    subprocess.run(["javac", *flags, "-encoding", "UTF-8", "-d", classes, *arguments], check=True)
    return classes


@functools.cache
def java_library():
    return javac(os.path.join(scratch, "library"), *sources(f"{LIBRARIES}/java", "*.java"))


@functools.cache
def c_library():
    folder = tempfile.mkdtemp(dir=scratch)
    files = glob.glob(f"{LIBRARIES}/c/*.c")  # real/ is another program
    subprocess.run([*CC, "-c", *files], cwd=folder, check=True)
    return sources(folder, "*.o")


@functools.cache
def command(file):
    """Builds a solution from all files in its folder, and returns the command that hosts it."""
    folder, ending = os.path.dirname(file), os.path.splitext(file)[1]
    built = os.path.join(tempfile.mkdtemp(dir=scratch), "built")
    if ending == ".py":
        return ["python3", "-S", "-B", f"{LIBRARIES}/python/ordem.py", file]
    if ending in (".js", ".mjs"):
        return ["node", f"{LIBRARIES}/javascript/ordem.js", file]
    if ending == ".java":
        javac(built, "-cp", java_library(), *sources(folder, "*.java"))
        return ["java", *JAVA_FLAGS, "-cp", java_library(), "ordem.Host", built, file]
    files = sources(folder, "*.c") + c_library()
    subprocess.run([*CC, "-o", built, *files], check=True)
    return [built]


def probe(language):
    return sources(os.path.join(PROBES, language), "[Pp]robe.*")[0]


def written(name, source):
    path = os.path.join(tempfile.mkdtemp(dir=scratch), name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(source)
    return path


def lines(events):
    return "".join(json.dumps(event, separators=(",", ":")) + "\n" for event in events).encode()


def answers(file, *events, more=0):
    """The actions for each event, and for `more` ticks, without state numbers."""
    got = full_answers(file, *events, more=more)
    return [[action for action in answer if action[0] != "state"] for answer in got]


def full_answers(file, *events, more=0):
    done = subprocess.run(command(file), input=lines(events), capture_output=True, timeout=LIMIT)
    assert done.returncode == 0 and done.stdout.count(b"\n") == len(events) + more, (file, done)
    return [json.loads(line) for line in done.stdout.splitlines()]


def start(node="node1", **more):
    return {
        "node": node,
        "event": "start",
        "nodes": NODES,
        "restarted": False,
        "given": {},
        "disk": {},
    } | more


def request(node="node1", **more):
    return {"node": node, "event": "request", "body": {"type": "count"}} | more


def timer(name):
    return {"node": "node1", "event": "timer", "name": name}


def marked_line(language, mark):
    """The place of the line whose comment is `mark`, as "probe.py:12"."""
    for path in sources(os.path.join(PROBES, language), "*.*"):
        with open(path, encoding="utf-8") as file:
            for number, line in enumerate(file, 1):
                if line.rstrip().endswith((f"# {mark}", f"// {mark}", f"/* {mark} */")):
                    return f"{os.path.basename(path)}:{number}"
    raise AssertionError((language, mark))


def test_all_languages_give_the_same_actions():
    text = 'it\'s "ação" \\ \t'
    entries = [{"term": -1, "value": text}, {"term": 1 << 40, "value": None}]
    body = {"type": "echo", "text": text, "flag": True, "matrix": [[1, 2], [], [3]], "entries": entries}
    started = {"type": "started", "id": "node2", "others": ["node1", "node3"], "given": {"vote": "no"}}
    for language in LANGUAGES:
        got = answers(
            probe(language),
            start("node2", given={"vote": "no"}),
            {"node": "node2", "event": "message", "sender": "node3", "body": body},
            start("node2", given={"vote": "no"}, restarted=True, disk={"saved": entries}),
        )
        got[1] = [action[:4] for action in got[1]]  # without the line of a short timer
        assert got == [
            [["output", started | {"restarted": False, "saved": []}]],
            [
                ["save", "saved", entries],
                ["send", "node3", body],
                ["timer", "once", 5, 5],
                ["timer", "random", 5, 10],
                ["cancel", "once"],
                ["print", "olá " + text],
                ["print", "no newline"],
            ],
            [["output", started | {"restarted": True, "saved": entries}]],
        ], (language, got)


def counts(file, *events):
    outputs = [action[1] for answer in answers(file, *events) for action in answer]
    return [output["count"] for output in outputs if "count" in output]


TWO_NODES_AND_A_RESTART = [start(), start("node2"), request(), request(), request("node2"), request()]
TWO_NODES_AND_A_RESTART += [start(restarted=True), request(), request("node2")]


def test_each_node_has_its_own_global_variables_until_it_restarts():
    for language in LANGUAGES:
        assert counts(probe(language), *TWO_NODES_AND_A_RESTART) == [1, 2, 1, 3, 1, 2], language


def test_each_mistake_is_reported_with_its_line():
    forbidden = ["sleep", "thread", "exit"]
    misuses = {"no-node": "9", "no-type": "hello", "no-json": "", "bad-time": "ms", "flood": "1000"}
    marks = ["exception", *forbidden, *misuses]
    for language in LANGUAGES:
        got = answers(probe(language), *(event for mark in marks for event in (start(), timer(mark))))
        for mark, answer in zip(marks, got[1::2]):
            kind, text, where, *portuguese = answer[-1]
            assert where == marked_line(language, mark), (language, mark, answer[-1])
            assert kind == ("forbidden" if mark in forbidden else "error"), (language, answer[-1])
            assert text == mark or mark not in forbidden, (language, answer[-1])
            if mark in misuses:
                assert misuses[mark] in text and misuses[mark] in portuguese[0], (language, answer[-1])
                assert portuguese[0] != text and len(answer) <= 1000, (language, answer[-1])


def processor_ticks(process):
    with open(f"/proc/{process.pid}/stat", encoding="ascii") as file:
        return int(file.read().rpartition(")")[2].split()[11])


def test_an_endless_loop_is_reported_with_its_line():
    for language in LANGUAGES:
        with open(probe(language), encoding="utf-8") as file:
            first = next(number for number, line in enumerate(file, 1) if '"stuck"' in line)
        loop = [f"{os.path.basename(probe(language))}:{number}" for number in (first, first + 1)]
        with subprocess.Popen(
            command(probe(language)), stdin=subprocess.PIPE, stdout=subprocess.PIPE
        ) as host:
            try:
                for event in (start(), timer("stuck")):
                    host.stdin.write(lines([event]))
                    host.stdin.flush()
                    if event["event"] == "start":
                        host.stdout.readline()
                if language != "javascript":  # which watches itself
                    before = processor_ticks(host)
                    wait_until(lambda: processor_ticks(host) > before + 30, "the loop runs")
                    host.terminate()
                ((kind, where),) = json.loads(host.stdout.readline())
                assert kind == "stuck" and where in loop, (language, kind, where)
            finally:
                host.kill()


def test_a_file_that_cannot_be_loaded_is_reported():
    for name, source, words, place in [
        ("a.py", "from ordem import Node\nclass A(Node)\n", "SyntaxError", "a.py:2"),
        ("a.py", "import ordem\n\nimport missing\n", "ModuleNotFoundError", "a.py:3"),
        ("a.py", "class A:\n    pass\n", "no subclass of Node", ""),
        ("a.py", "import ordem\nclass A(ordem.Node):\n    async def on_start(self): pass\n", "a.py:3", ""),
        ("a.js", "// first\nlet x = (;\n", "SyntaxError", "a.js:2"),
        ("a.js", 'import { Node } from "ordem";\nlet x = (;\n', "SyntaxError", "a.js:2"),
        ("a.js", "class A extends Node {}\n", "exports no subclass of Node", ""),
    ]:
        for ((kind, text, where, *_),) in answers(written(name, source), start(), start("node2")):
            assert kind == "error" and words in text and where == place, (source, text, where)


def counter(top="", on_start="pass", count="0"):
    """A node in Python that outputs the expression `count` for each request."""
    return written(
        "token.py",  # also the name of one of Python's modules
        f"import collections, dataclasses\nfrom ordem import Node\n{top}\n"
        f"class Counter(Node):\n    shared = []\n    total = 0\n    def on_start(self):\n        {on_start}\n"
        f"    def on_request(self, body):\n        self.output({{'type': 'count', 'count': {count}}})\n",
    )


COUNT_IN_CLASS = "def bump():\n    Counter.total += 1\n    return Counter.total"
COUNT_IN_NEW_GLOBAL = "def bump():\n    global n\n    n = globals().get('n', 0) + 1\n    return n"
COUNT_IN_DEFAULT = "def bump(seen=[]):\n    seen.append(1)\n    return len(seen)"
COUNT_BY_IDENTITY = "UP = 'going up'\ndef bump(self):\n    self.n += self.way is UP\n    return self.n"


def test_python_keeps_apart_the_state_outside_self():
    for file in [
        counter(count="self.shared.append(1) or len(self.shared)"),
        counter(COUNT_IN_CLASS, count="bump()"),
        counter(COUNT_IN_NEW_GLOBAL, count="bump()"),
        counter(COUNT_IN_DEFAULT, count="bump()"),
        counter(COUNT_BY_IDENTITY, "self.way, self.n = UP, 0", "bump(self)"),
        counter("seen = []", "self.alias = seen", "self.alias.append(1) or len(seen)"),
        counter("seen = collections.defaultdict(lambda: [])", count="seen[0].append(1) or len(seen[0])"),
    ]:
        assert counts(file, *TWO_NODES_AND_A_RESTART) == [1, 2, 1, 3, 1, 2], file


def test_python_keeps_apart_a_file_that_only_a_function_imports():
    file = counter(
        "def bump():\n    import tally\n    tally.count += 1\n    return tally.count", count="bump()"
    )
    shutil.copy(os.path.join(PROBES, "python/tally.py"), os.path.dirname(file))
    assert counts(file, *TWO_NODES_AND_A_RESTART) == [1, 2, 1, 3, 1, 2]


def test_python_returns_to_a_numbered_state_also_with_a_cycle():
    file = counter("seen = []", "self.me = self", "seen.append(1) or len(seen)")
    got = full_answers(file, start(), request(), request(), request(state=2), start())
    assert [answer[-1] for answer in got] == [["state", number] for number in (1, 2, 3, 3, 1)], got
    assert got[3][0][1]["count"] == 2, got


def test_python_allows_a_seeded_generator_and_logging():
    file = counter("import logging, random", "logging.warning('up')", "random.Random(1).randint(5, 5)")
    got = answers(file, start(), request())
    assert got == [[["print", "WARNING:root:up"]], [["output", {"type": "count", "count": 5}]]], got


JAVA_VALUES = """
import java.util.*;

public class Values extends Node {
    enum Role { LEADER }
    static class Plain { int number; Set<String> names = new TreeSet<>(); }
    record Nested(Role role, List<Plain> plains, Map<Integer, long[]> clocks, char letter, double share) {}
    static final List<String> CONSTANT = List.of("a");

    public void onStart() {
        Plain plain = new Plain();
        plain.number = 7;
        plain.names.add("x");
        Nested sent = new Nested(Role.LEADER, List.of(plain), Map.of(1, new long[] {2}), 'c', 0.5);
        save("nested", sent);
        Nested got = load("nested", Nested.class, null);
        long sum = got.plains().get(0).number + got.clocks().get(1)[0];
        save("set", Set.of("y", "x", "w", "v"));
        Set<String> set = load("set", new LinkedHashSet<String>());
        Nested untravelled = body("local", "nested", sent).get("nested", Nested.class);
        output(body("values", "got", got, "sum", sum, "set", set, "same", untravelled == sent));
    }

    public void onRequest(Body body) { body.number("type"); }
    public void onTimer(String name) { given.text("vote"); }
}
"""


def test_java_takes_records_classes_enums_and_collections():
    started, wrong_type, missing = answers(
        written("Values.java", JAVA_VALUES), start(), request(), timer("t")
    )
    nested = {"role": "LEADER", "plains": [{"number": 7, "names": ["x"]}], "clocks": {"1": [2]}}
    nested |= {"letter": "c", "share": 0.5}
    assert started[-1] == [
        "output",
        {"type": "values", "got": nested, "sum": 9, "set": list("vwxy"), "same": True},
    ]
    assert wrong_type[0][:3] == ["error", '"type" has "count", which is no int', "Values.java:24"], wrong_type
    assert missing[0][:3] == ["error", '{} has no field "vote"', "Values.java:25"], missing


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
