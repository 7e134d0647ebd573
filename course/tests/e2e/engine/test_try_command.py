#!/usr/bin/python3
"""`lab try EXERCISE FILE`: the command, its stories, and its messages about bad programs and exercises."""

import contextlib
import html
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import textwrap

from files import write
from ordem import BUILD, LIMIT, ROOT, Skip, lab, program
from tap import main

PORTUGUESE = {"LANG": "pt_BR.UTF-8", "LC_ALL": "pt_BR.UTF-8", "LANGUAGE": "pt_BR"}

SETTINGS = """\
title      Greetings | Saudações
guarantee  once safety: each value arrives once | cada valor chega uma vez
guarantee  all progress: each value arrives | cada valor chega
output     got value
check      check.py
nodes      2 3
client     2 at node1: tell value=$unique
steps      12
work       2

level plain: messages are late | mensagens se atrasam
level twice: messages arrive twice | mensagens chegam duas vezes
network    reorders duplicates
level loss challenge: messages are lost | mensagens se perdem
network    loses
"""

CHECKER = """\
from checker import serve

def check(run):
    got = [body["value"] for _, body in run.of("output")]
    for value in got:
        if got.count(value) > 1:
            yield "once", f"{value} arrives twice", f"{value} chega duas vezes"
    for _, body in run.of("request"):
        if run.ended and body["value"] not in got:
            yield "all", f"{body['value']} never arrives", f"{body['value']} nunca chega"

serve(check)
"""

NAIVE = """\
from ordem import Node

class Greeter(Node):
    def on_start(self):
        self.seen = set()

    def on_request(self, body):
        self.send("node2", body)

    def on_message(self, sender, body):
        self.output({"type": "got", "value": body["value"]})
"""

OUTPUT = 'self.output({"type": "got", "value": body["value"]})'
SEND = 'self.send("node2", body)'
CAREFUL = NAIVE.replace(
    OUTPUT,
    f'if body["value"] not in self.seen:\n            self.seen.add(body["value"])\n            {OUTPUT}',
)


class Desk:
    """A student's folder, with the exercise ./greetings."""

    def __init__(self, folder):
        self.folder = folder
        self.write("greetings/exercise.txt", SETTINGS)
        self.write("greetings/check.py", CHECKER)

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text, encoding="utf-8", newline="\n"):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        with open(self.path(name), "w", encoding=encoding, newline=newline) as file:
            file.write(text)

    def read(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def run(self, *command, **environment):
        environment = os.environ | {"XDG_CACHE_HOME": self.path("cache")} | environment
        done = subprocess.run(
            command, capture_output=True, timeout=5 * LIMIT, cwd=self.folder, env=environment
        )
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def lab(self, *arguments, **environment):
        return self.run(program("lab"), "try", *arguments, **environment)

    def attempt(self, source, *options, **environment):
        self.write("greeter.py", source)
        return self.lab("./greetings", "greeter.py", *options, **environment)

    def result(self, source, *options):
        _, out, err = self.attempt(source, "--json", *options)
        assert out, err
        return json.loads(out)


@contextlib.contextmanager
def new_desk():
    with tempfile.TemporaryDirectory() as folder:
        yield Desk(folder)


def need(*programs):
    for name in programs:
        if not shutil.which(name):
            raise Skip(f"{name} is not installed")


def steps_of(story):
    return [" ".join(line.split()) for line in story.splitlines() if re.match(r" *\d+  ", line)]


# ---- answers ----


# Tier: edit
def test_the_first_level_that_fails_gives_the_shortest_story():
    with new_desk() as desk:
        status, out, _ = desk.attempt(NAIVE)
    assert status == 1 and re.search(r"✓ plain .*\n  ✗ twice ", out), out
    assert "✗ a arrives twice. Violated: each value arrives once" in out, out
    assert steps_of(out) == [
        "1 node1 is asked: tell value=a",
        "2 node2 gets tell value=a from node1 ⇒ got value=a",
        "3 node2 gets tell value=a from node1 AGAIN ⇒ got value=a",
    ], out


def test_a_solution_passes_without_the_challenge_and_sees_it_as_the_next_step():
    with new_desk() as desk:
        status, out, _ = desk.attempt(CAREFUL)
        assert status == 0 and "no proof" in " ".join(out.split()) and "the challenge loss" in out, out
        assert "Lost: tell value=a, from node1 to node2." in out and "no timer is set" in out, out
        assert "Messages for each request, with 3 nodes: tell 1." in out, out
        assert desk.attempt(CAREFUL, "--level", "loss")[0] == 1


def test_the_answer_is_in_portuguese_and_fits_the_screen():
    with new_desk() as desk:
        _, out, _ = desk.attempt(
            NAIVE.replace(SEND, 'self.send("node2", body | {"x": "é " * 60})'), **PORTUGUESE
        )
    assert "a chega duas vezes. Violado: cada valor chega uma vez" in out and "DE NOVO" in out, out
    assert max(len(line) for line in out.splitlines() if "--again" not in line) <= 80, out


def test_the_suggested_command_repeats_the_run_and_notices_a_repair():
    with new_desk() as desk:
        desk.write("my 'file'.py", NAIVE.replace(SEND, f'print("sending", body["value"]); {SEND}'))
        _, out, _ = desk.lab("./greetings", "my 'file'.py")
        assert "| sending a" in out, out
        command = shlex.split(re.search(r"Every step: (.*)", out)[1])
        status, out, _ = desk.run(*command)
        assert status == 1 and "sends tell value=a to node2" in out and "node2  starts" in out, out
        desk.write("my 'file'.py", CAREFUL)
        status, out, _ = desk.run(*command)
        assert status == 0 and "does not fail any more" in out, out
        desk.write("runs/try-greetings-node/run", "once\ntwice 1 0 0 0\n0 9 9 nonsense\n")
        status, _, err = desk.run(*command)
        assert status == 2 and "has no failing run" in err, err


def test_the_diagram_has_every_message_and_keeps_text_as_text():
    source = NAIVE.replace(SEND, f'self.send("node1", {{"type": "<b>&\\x1b", "value": "x"}}); {SEND}')
    with new_desk() as desk:
        failure = desk.result(source, "--level", "twice")["failure"]
        page = desk.read(failure["diagram"])
    texts = html.unescape(re.sub("<[^>]*>", "", page))
    assert "tell value=a" in texts and "<b>&? value=x" in texts, texts
    assert "\x1b" not in failure["story"]


def test_all_gives_each_guarantee_at_each_level():
    with new_desk() as desk:
        result = desk.result(NAIVE, "--guarantee", "all", "--level", "loss")
    broken = {
        level: [name for name, tally in content["guarantees"].items() if tally["outcome"] == "violated"]
        for level, content in result["levels"].items()
    }
    assert broken == {"plain": [], "twice": ["once"], "loss": ["all"]}, result
    assert (result["failure"]["level"], result["failure"]["guarantee"]) == ("loss", "all"), result


def test_a_fifo_network_may_repeat_a_message_but_keeps_the_first_ones_in_order():
    with new_desk() as desk:
        desk.write("greetings/exercise.txt", SETTINGS.replace("reorders duplicates", "fifo duplicates"))
        assert "AGAIN" in desk.result(NAIVE, "--level", "twice")["failure"]["story"]
        in_order = CAREFUL.replace(OUTPUT, f'assert "a" in self.seen; {OUTPUT}')
        assert desk.result(in_order, "--level", "twice")["outcome"] == "holds"
        assert desk.result(in_order, "--level", "plain")["outcome"] == "violated"


def test_the_seed_decides_the_answer_and_the_processors_do_not():
    one_core = ("taskset", "-c", str(min(os.sched_getaffinity(0))), program("lab"), "try")
    with new_desk() as desk:
        _, out, _ = desk.attempt(CAREFUL, "--json", "--all")
        assert desk.run(*one_core, "./greetings", "greeter.py", "--json", "--all")[1] == out
        assert desk.result(CAREFUL, "--all", "--seed", "2")["steps"] != json.loads(out)["steps"]


# ---- no false alarm ----

PATIENT = CAREFUL.replace(SEND, 'self.seen.add(body["value"]); self.set_timer("again", PERIOD)') + ("""
    def on_timer(self, name):
        for value in sorted(self.seen):
            self.send("node2", {"type": "tell", "value": value})
        self.set_timer("again", PERIOD)
""")


def test_slow_timers_and_nodes_that_never_rest_pass():
    with new_desk() as desk:
        for period in (20, 600_000):
            result = desk.result(PATIENT.replace("PERIOD", str(period)), "--level", "loss")
            assert result["outcome"] == "holds", result


def test_a_story_without_progress_folds_ticks_and_shows_the_timers():
    with new_desk() as desk:
        source = PATIENT.replace("PERIOD", "50").replace("sorted(self.seen)", "[]")
        story = desk.result(source)["failure"]["story"]
    assert "50 ms  node1  timer again: 1240 idle ticks" in story, story
    assert "Still set: the timer again of node1" in story and len(story.splitlines()) < 12, story


# ---- bad programs ----


LONELY_STORE = """
from ordem import Node

class Store(Node):
    def on_start(self):
        self.data = {}

    def on_request(self, body):
        if body["type"] == "write":
            self.data[body["key"]] = body["value"]
        self.output({"type": "answer", "id": body["id"], "value": self.data.get(body["key"])})
"""


def test_a_story_reads_only_the_keys_that_matter():
    with new_desk() as desk:
        desk.write("store.py", LONELY_STORE)
        story = desk.lab("eventual-store", "store.py", "--level", "spreads")[1]
        assert set(re.findall(r"key=(\w+)", story)) == {"colour"}, story
        assert "4–11  read, for each key that no client has used" in story, story
        assert "key=weight" in desk.lab("eventual-store", "store.py", "--again")[1]

        desk.write("store.py", LONELY_STORE.replace("self.data = {}", 'self.data = {"shape": "round"}'))
        story = desk.lab("eventual-store", "store.py", "--level", "at-once")[1]
        assert "key=shape" in story and "value=round" in story, story


def test_each_fault_of_a_node_is_named():
    faults = {
        "1 / 0": "greeter.py:8: ZeroDivisionError",
        "import time; time.sleep(1)": "greeter.py:8: a node must not sleep",
        'self.output({"type": "gott"})': "only these outputs: got",
        'self.output({"type": "got"})': 'without the field "value"',
        'for i in range(40): self.set_timer(f"t{i}", 5)': "limit of 32 timers",
        'for i in range(70): self.save(f"k{i}", 5)': "limit of 64 saved keys",
        f"for i in range(1100): {SEND}": "limit of 1000 actions",
    }
    with new_desk() as desk:
        for code, words in faults.items():
            failure = desk.result(NAIVE.replace(SEND, code))["failure"]
            assert failure["guarantee"] == "no-error" and words in failure["why"], (code, failure)
            assert failure["steps"] == 1, failure
        flood = NAIVE.replace(OUTPUT, f"for i in range(100): {SEND}")
        assert "limit of 2000 messages" in desk.result(flood, "--guarantee", "no-error")["failure"]["why"]


def test_a_wrong_value_of_an_output_is_quoted_as_it_was_written():
    with new_desk() as desk:
        checker = CHECKER.replace("import serve", "import one_of, serve")
        desk.write(
            "greetings/check.py",
            checker.replace('[body["value"] for', '[one_of("", body, "value", ["olá"]) for'),
        )
        _, out, _ = desk.attempt(NAIVE.replace('body["value"]', '"não"'), "--json")
        why = json.loads(out)["failure"]["why"]
        assert 'value="não", but it must be one of "olá"' in why, why


def test_a_program_without_a_verdict_gets_one_message():
    troubles = {
        "def": "greeter.py:8",
        "while True: pass": "greeter.py:8: an endless loop",
        'self.send("node2", body | {"x": "x" * 2_000_000})': "greeter.py:8 sends, saves and prints more",
        "import builtins; builtins.n = getattr(builtins, 'n', 0) + 1; self.send('node2', body | {'n': n})": (
            "does not do the same twice"
        ),
    }
    with new_desk() as desk:
        for code, words in troubles.items():
            status, out, err = desk.attempt(NAIVE.replace(SEND, code), "--json", RULE_PATIENCE_MS="1000")
            assert status == 2 and words in err and err.count("lab: ") == 1, (code, err)
            assert json.loads(out)["cause"] == "solution", out


def test_a_program_in_another_language_speaks_the_protocol_itself():
    programs = {
        "while read -r line; do echo '[]'; done": (1, "a never arrives"),
        "read -r line; echo hello": (2, "no action of a node\nhello"),
        "echo broken >&2; exit 3": (2, "exit status 3, and did not answer\nbroken"),
        "read -r line; printf '%2000000d' 1; read -r line": (2, "1 MiB"),
        "exec sleep 100": (2, "the program waits"),
    }
    with new_desk() as desk:
        for code, (expected, words) in programs.items():
            desk.write("node.sh", f"#!/bin/sh\n{code}\n")
            os.chmod(desk.path("node.sh"), 0o755)
            patience = "300" if "sleep" in code else "5000"
            status, out, err = desk.lab("./greetings", "node.sh", RULE_PATIENCE_MS=patience)
            assert status == expected and words in out + err, (code, out, err)


def test_a_missing_language_is_not_the_fault_of_the_solution():
    with new_desk() as desk:
        desk.write("Greeter.java", "class Greeter extends Node {}")
        status, out, err = desk.lab("./greetings", "Greeter.java", "--json", PATH=desk.folder)
    assert (
        status == 2 and "javac" in err and "apt install" in err and json.loads(out)["cause"] == "machine"
    ), err


# ---- files ----


def test_sources_from_windows_and_their_neighbours_give_the_same_answer():
    source = "# é\nfrom names import TARGET\n" + NAIVE.replace('"node2"', "TARGET")
    with new_desk() as desk:
        expected = desk.result(NAIVE)["failure"]
        for encoding in ("utf-16", "utf-8-sig", "cp1252"):
            desk.write("work/greeter.py", source, encoding, "\r\n")
            desk.write("work/names.py", 'TARGET = "node2"  # ção\n', encoding, "\r\n")
            desk.write("work/ordem.py", "raise SystemExit('a changed copy of the library')")
            for argument in ("work/greeter.py", "work", ".\\work\\greeter.py"):
                _, out, err = desk.lab("./greetings", argument, "--json")
                assert json.loads(out).get("failure") == expected, (encoding, argument, err)
        desk.write("work/other.py", NAIVE)
        assert "both greeter.py and other.py define a node" in desk.lab("./greetings", "work")[2]


def long_java_is_compiled_only_after_a_change():
    need("javac")
    source = """import ordem.*;
        public class Greeter extends Node {
            public void onRequest(Body body) { send(Names.TARGET, body); }
        }"""
    with new_desk() as desk:
        desk.write(
            "bin/javac", f'#!/bin/sh\necho >>"{desk.path("calls")}"\nexec {shutil.which("javac")} "$@"\n'
        )
        os.chmod(desk.path("bin/javac"), 0o755)
        desk.write("Greeter.java", source)
        desk.write("Names.java", 'class Names { static final String TARGET = "node2"; }')
        desk.write("Unrelated.java", "does not compile")

        def attempt():
            status, _, err = desk.lab(
                "./greetings", "Greeter.java", PATH=f"{desk.path('bin')}:{os.environ['PATH']}"
            )
            return status, len(desk.read("calls")), err

        assert attempt() == (1, 2, "")  # the library and the solution
        assert attempt() == (1, 2, "")
        desk.write("Names.java", "class Names {\n  int x = ;\n}")
        status, calls, err = attempt()
        assert (status, calls) == (2, 3) and "does not compile\nNames.java:2: error" in err, err


# ---- exercises ----


def test_a_wrong_exercise_is_reported_as_such():
    with new_desk() as desk:
        desk.write("greetings/exercise.txt", SETTINGS.replace("reorders duplicates", "reorders twice"))
        status, _, err = desk.attempt(NAIVE)
        assert status == 2 and "./greetings/exercise.txt:13: twice is unknown" in err, err
        desk.write("greetings/exercise.txt", SETTINGS, "utf-16", "\r\n")
        for checker, words in {
            CHECKER.replace('"once"', '"onse"'): 'reports "onse"',
            "import nothing": "No module named 'nothing'",
            "print('hello')": "must answer with []",
        }.items():
            desk.write("greetings/check.py", checker)
            status, out, err = desk.attempt(NAIVE, "--json")
            assert status == 2 and words in err and json.loads(out)["cause"] == "exercise", err


def test_wrong_arguments_name_what_is_allowed():
    with new_desk() as desk:
        desk.write("greeter.py", NAIVE)
        for arguments, words in {
            "raft": "lab try raft solution.py",
            "rafting greeter.py": "quorum-store, raft",
            "./nothing greeter.py": "no folder with an exercise.txt",
            "raft missing.py": "missing.py cannot be read",
            "raft greetings/exercise.txt": "use .py, .java, .js or .c",
            "./greetings greeter.py --level hard": "plain, twice, loss",
            "./greetings greeter.py --seed x": "whole number",
        }.items():
            status, _, err = desk.lab(*arguments.split())
            assert status == 2 and words in err, (arguments, err)


def test_one_command_checks_an_exercise_against_its_solutions():
    claims = "right: careful.py\nwrong at twice breaks once: naive.py\nwrong at loss: careful.py\n"
    with new_desk() as desk:
        desk.write("greetings/naive.py", NAIVE)
        desk.write("greetings/careful.py", CAREFUL)
        desk.write("greetings/solutions.txt", claims)
        status, out, _ = desk.lab("./greetings", "--solutions")
        assert status == 0 and "3 of 3" in out, out
        desk.write("list.txt", "right: greetings/naive.py\nwrong: greetings/careful.py\n")
        status, out, _ = desk.lab("./greetings", "--solutions", "list.txt")
        assert status == 1 and "It breaks once at the level twice" in out and "It passes." in out, out
        desk.write("list.txt", "\nwrong at hard: greetings/naive.py\n")
        assert "list.txt:2: " in desk.lab("./greetings", "--solutions", "list.txt")[2]


def test_the_judge_decides_linearizability_without_a_checker():
    settings = """\
        guarantee  atomic safety judge linearizable
        nodes      2
        client     2 at any: write value=$unique, await answer
        client     2 at any: read, await answer
        work       2
        """
    source = """\
        from ordem import Node

        class Register(Node):
            value = None

            def on_request(self, body):
                self.send(OWNER, body)

            def on_message(self, sender, body):
                if body["type"] == "answer":
                    return self.output(body)
                self.value = body.get("value", self.value)
                self.send(sender, {"type": "answer", "value": self.value})
        """
    with new_desk() as desk:
        desk.write("greetings/exercise.txt", textwrap.dedent(settings) + "network fifo\n")
        assert desk.result(textwrap.dedent(source).replace("OWNER", '"node1"'))["outcome"] == "holds"
        failure = desk.result(textwrap.dedent(source).replace("OWNER", "self.id"))["failure"]
        assert re.search(
            "reads null, although [ab] had replaced it.*: node. had (read|written)", failure["why"]
        ), failure

        # A node now answers its two clients in any order.
        desk.write("greetings/exercise.txt", textwrap.dedent(settings) + "network reorders\n")
        assert desk.result(textwrap.dedent(source).replace("OWNER", '"node1"'))["outcome"] == "holds"


def test_a_saved_scene_can_be_moved_together_with_its_exercise():
    with new_desk() as desk:
        assert desk.attempt(NAIVE)[0] == 1
        scene = desk.read("runs/try-greetings-node/run.scene")
        assert "\nexercise ../../greetings/ 2\n" in scene and desk.folder not in scene, scene


# ---- the engine alone ----


def test_json_has_the_outcomes_of_the_full_levels_only_with_all():
    with new_desk() as desk:
        desk.write("idle.py", "from ordem import Node\nclass Idle(Node): pass\n")
        for options, outcome in ([], "unknown"), (["--all"], "violated"):
            result = json.loads(desk.lab("mutual-exclusion", "idle.py", "--json", *options)[1])
            assert result["levels"][result["failure"]["level"]]["gentle"], result
            assert result["levels"]["fifo"]["outcome"] == outcome, result
            assert result["points"] == dict(earned=0, most=100), result


def test_the_ending_of_a_file_may_have_capitals():
    need("cc")
    with new_desk() as desk:
        for ending in "py", "c":
            shutil.copy(
                f"{ROOT}/exercises/mutual-exclusion/skeleton/mutex.{ending}", desk.path(f"m.{ending.upper()}")
            )
            status, out, err = desk.lab("mutual-exclusion", f"m.{ending.upper()}")
            assert status == 1 and "waits forever" in out, (out, err)


def test_a_second_lab_leaves_the_program_of_the_first_in_the_cache():
    """The first lab may still be starting that program."""
    with new_desk() as desk:
        for source in NAIVE, NAIVE + "# edited\n":
            desk.attempt(source)
        copies = {path.read_text() for path in pathlib.Path(desk.path("cache")).rglob("greeter.py")}
    assert copies == {NAIVE, NAIVE + "# edited\n"}, copies


def long_a_handout_builds_with_the_c_library_alone():
    names = subprocess.check_output(["course/engine/sources", "linux"], cwd=ROOT, text=True).split()
    sources = [os.path.join(ROOT, name) for name in names]
    with new_desk() as desk:
        status, headers, err = desk.run("cc", "-M", "-I", ROOT, "-D_GNU_SOURCE", *sources)
        foreign = re.findall(r"\b(?:cJSON|uv|pcre2|zlib|uthash)\.h", headers)
        assert status == 0 and not foreign, (foreign, err)
        status, _, err = desk.run("cc", "-I", ROOT, "-D_GNU_SOURCE", "-o", "lab", *sources, "-lm")
        assert status == 0, err
        expected = desk.attempt(NAIVE, "--json")
        exercises = os.path.join(ROOT, "exercises")
        assert (
            desk.run("./lab", "try", "./greetings", "greeter.py", "--json", ORDEM_EXERCISES=exercises)
            == expected
        )


def long_an_installed_lab_finds_the_exercises_beside_it():
    with new_desk() as desk:
        shutil.copytree(os.path.join(ROOT, "exercises"), desk.path("usr/lib/ordem/exercises"))
        os.mkdir(desk.path("usr/bin"))
        shutil.copy(os.path.join(BUILD, "lab"), desk.path("usr/bin"))
        desk.write("idle.py", "from ordem import Node\nclass Idle(Node): pass\n")
        status, out, err = desk.run("usr/bin/lab", "try", "mutual-exclusion", "idle.py")
    assert status == 1 and "waits forever" in out, (out, err)


MANY_OPEN_REQUESTS = """title      A register
guarantee  linearizable safety judge linearizable: no read returns an old value
output     answer value
nodes      2
steps      12

level many: many requests are open at once
network    fifo
client     exactly 6 at node1: read key=x
"""

ANSWERS_ALL_AT_ONCE = """from ordem import Node


class Register(Node):
    def on_start(self):
        self.open = 0

    def on_request(self, body):
        self.open += 1
        for _ in range(self.open if self.open == 6 else 0):
            self.output({"type": "answer", "value": VALUE})
"""


def test_a_run_whose_order_the_judge_cannot_find_gives_no_verdict():
    """Six answers without ids fit their requests in more ways than the judge tries."""
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "register/exercise.txt", MANY_OPEN_REQUESTS)
        for value, wanted_status, words in ("None", 0, "passes"), ("'never written'", 2, "gave up"):
            node = write(folder, "node.py", ANSWERS_ALL_AT_ONCE.replace("VALUE", value))
            status, out, errors = lab("try", "./register", node, cwd=folder)
            assert status == wanted_status and words in " ".join((out + errors).split()), (out, errors)


if __name__ == "__main__":
    main(sys.modules[__name__])
