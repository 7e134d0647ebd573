#!/usr/bin/python3
"""Students' ordinary code in Python, JavaScript and C: clocks, random numbers, values, variables and prints.

Most tests speak to a library through its protocol. The last ones run `lab try`."""

import os
import sys
import textwrap

from tap import main
from test_libraries import TWO_NODES_AND_A_RESTART, answers, counter, counts, request, start, timer, written
from test_try_command import CAREFUL, NAIVE, OUTPUT, SEND, new_desk

NOW = 1_767_268_800_125
FIRST_NUMBER = 0xE220A8397B1DCDAF  # of SplitMix64 with the seed 0


def python(top, on_request, more=""):
    body = textwrap.indent(textwrap.dedent(on_request), " " * 8)
    methods = textwrap.indent(textwrap.dedent(more), " " * 4)
    head = f"from ordem import Node\n{textwrap.dedent(top)}\nclass A(Node):\n"
    return written("a.py", f"{head}    def on_request(self, body):\n{body}\n{methods}\n")


def javascript(top, on_request, more=""):
    return written(
        "a.js",
        f"{top}\nmodule.exports = class A extends Node {{\nonRequest(body) {{ {on_request} }}\n{more} }};\n",
    )


def c(top, on_request):
    headers = "".join(f"#include <{name}.h>\n" for name in ("stdlib", "sys/time", "time", "unistd"))
    return written(
        "a.c", f'#include "ordem.h"\n{headers}{top}\nvoid on_request(const char *b) {{ {on_request} }}\n'
    )


def outputs(answer):
    return [action[1] for action in answer if action[0] == "output"]


def reaction(file, **members):
    return answers(file, start(), request(**members))[1]


# ---- clocks and random numbers ----

PYTHON_CLOCKS = """
    times = [self.now(), time.time() * 1000, time.monotonic_ns() / 1e6, perf_counter() * 1000]
    times += [datetime.now().timestamp() * 1000, datetime.today().timestamp() * 1000]
    self.output({"type": "t", "all": times, "text": time.strftime("%Y %M", time.gmtime())})
"""
JAVASCRIPT_CLOCKS = """
    const all = [this.now(), Date.now(), +new Date(), performance.now()];
    all.push(Number(process.hrtime.bigint()) / 1e6);
    this.output({ type: "t", all });
"""
C_CLOCKS = """
    struct timespec s; struct timeval v; long long now = now();
    clock_gettime(CLOCK_MONOTONIC, &s); gettimeofday(&v, NULL);
    output("{'type':'t','all':[%lld,%ld,%ld,%ld]}", now, time(NULL) * 1000 + 125,
           s.tv_sec * 1000 + s.tv_nsec / 1000000, v.tv_sec * 1000 + v.tv_usec / 1000);
"""


def long_each_clock_shows_the_time_of_the_event():
    imports = "import time\nfrom time import perf_counter\nfrom datetime import datetime"
    for file in python(imports, PYTHON_CLOCKS), javascript("", JAVASCRIPT_CLOCKS), c("", C_CLOCKS):
        started, (output, mark) = answers(file, start(now=5), request(now=NOW))
        assert started == [] and mark == ["clock"], (file, started, output, mark)
        assert {round(each) for each in output[1]["all"]} == {NOW}, (file, output)


PYTHON_DRAWS = """
    drawn = [self.random(), random.random(), randint(0, 10**9), random.Random().random(), random.gauss(0, 1)]
    drawn += [str(uuid.uuid4()), secrets.token_hex(), os.urandom(9).hex(), random.sample(range(999), 9)]
    self.output({"type": "r", "all": drawn + [str(uuid.uuid1())]})
"""
JAVASCRIPT_DRAWS = """
    const { randomBytes, randomInt, randomUUID } = require("node:crypto");
    const all = [this.random(), Math.random(), crypto.randomUUID(), randomUUID(), randomInt(1e9)];
    this.output({ type: "r", all: [...all, randomBytes(9).toString("hex")] });
"""
C_DRAWS = (
    """double first = drand48(); output("{'type':'r','all':[%.17g,%ld,%d]}", first, random(), rand());"""
)


def long_random_numbers_depend_only_on_the_seed_of_the_event():
    imports = "import os, random, secrets, uuid\nfrom random import randint"
    for file in python(imports, PYTHON_DRAWS), javascript("", JAVASCRIPT_DRAWS), c("", C_DRAWS):
        started, *got = answers(file, start(), request(seed=0), request(seed=1), request(seed=0))
        first, other, again = (outputs(answer)[0]["all"] for answer in got)
        assert started == [] and all(["random"] in answer for answer in got), (file, got)
        assert first == again and all(a != b for a, b in zip(first, other)), (file, first, other, again)
        assert first[0] == (FIRST_NUMBER >> 11) / 2**53, (file, first)


def long_a_seed_that_a_node_chooses_is_its_own():
    for file in [
        python("import random\nrandom.seed(7)", 'self.output({"type": "n", "count": random.random()})'),
        c("void on_start(void) { srand(7); }", """output("{'type':'n','count':%d}", rand());"""),
    ]:
        events = [event | {"seed": seed} for seed, event in enumerate(TWO_NODES_AND_A_RESTART)]
        got = counts(file, *events)
        assert [got.index(each) for each in got] == [0, 1, 0, 3, 0, 1], (file, got)


def long_the_top_level_reads_the_clock_and_draws_for_each_start():
    for file in [
        python(
            "import random, time\nAT = [time.time() * 1000, random.random()]",
            'self.output({"type": "t", "at": AT})',
        ),
        javascript("const AT = [Date.now(), Math.random()];", 'this.output({ type: "t", at: AT });'),
    ]:
        starts = start(now=1000, seed=1), start("node2", now=2000, seed=2), start("node3", now=1000, seed=1)
        got = answers(file, *starts, request(), request("node2"), request("node3"))
        assert got[:3] == [[["clock"], ["random"]]] * 3, (file, got)
        first, second, third = (outputs(answer)[0]["at"] for answer in got[3:])
        assert first == third and (first[0], second[0]) == (1000, 2000) and first[1] != second[1], (file, got)


def long_a_node_may_have_its_own_now_and_random():
    for file in [
        python(
            "",
            'self.now = 1\nself.output({"type": "n", "count": self.now + self.random()})',
            "def random(self): return 2",
        ),
        javascript(
            "",
            'this.now = 1; this.output({ type: "n", count: this.now + this.random() });',
            "random() { return 2; }",
        ),
        c("static int now = 1;", """output("{'type':'n','count':%d}", now + 2);"""),
    ]:
        assert reaction(file) == [["output", {"type": "n", "count": 3}]], file


# ---- values ----


def travelled(file):
    """Gives node1's message to node2, and its disk to a restart. Returns the outputs of both."""
    save, send = reaction(file)
    message = {"node": "node2", "event": "message", "sender": "node1", "body": send[2]}
    *_, got, restarted = answers(file, start("node2"), message, start(restarted=True, disk={"k": save[2]}))
    assert outputs(got) and outputs(restarted), (got, restarted)
    return outputs(got) + outputs(restarted)


PYTHON_TYPES = """
    import collections as c, dataclasses, datetime, enum, typing, uuid
    class Role(enum.Enum): UP = 1
    class Ballot(typing.NamedTuple): round: int
    class Clock(dict): pass
    @dataclasses.dataclass(frozen=True)
    class Entry:
        __slots__ = ("stamp",)
        stamp: tuple
    EXACT = [Role.UP, Ballot(1), Clock(a=1), Entry((1, "a")), {(1, 2), (3, 4)}]
    EXACT += [c.Counter("aab"), c.deque([1], 2)]
    EXACT += [float("inf"), b"x", uuid.UUID(int=5), datetime.datetime(2026, 1, 2), c.defaultdict(list, a=[1])]
    def sent(): return [EXACT, (2, "a"), {1: "a", (2, 3): None}, {"$": "set"}, c.defaultdict(lambda: 7)]
    def check(node, got):
        exact, pair, keys, _, sevens = got
        wrong = [repr(b) for a, b in zip(EXACT, exact) if a != b or type(a) is not type(b)]
        assert got == sent() and sevens["new"] == 7 and pair in {(2, "a")} and (1, "b") < pair < (2, "b")
        assert pair == [2, "a"] and pair + [1] == [2, "a", 1]  # as plain JSON gives it
        assert keys[1] == "a" and "1" not in keys
        node.output({"type": "checked", "wrong": wrong})
"""
PYTHON_CHECKS = """
    def on_message(self, sender, body): check(self, body["v"])
    def on_start(self): self.restarted and check(self, self.load("k"))
"""
JAVASCRIPT_TYPES = """
    class Entry { constructor(term) { this.term = term; } }
    class Message { type = "m"; v = sent(); }
    function sent() {
        const map = new Map([[1, [undefined]]]);
        return [new Entry(new Set([1])), map, Infinity, 5n, new Date(9), { $: "Set" }];
    }
    function check(node, got) {
        require("assert").deepStrictEqual(got, sent());
        node.output({ type: "checked", wrong: [] });
    }
"""
JAVASCRIPT_CHECKS = """
    onMessage(sender, body) { check(this, body instanceof Message && body.v); }
    onStart() { this.restarted && check(this, this.load("k")); }
"""


def long_what_is_sent_or_saved_arrives_with_its_types():
    for file in [
        python(
            PYTHON_TYPES,
            'self.save("k", sent())\nself.send("node2", {"type": "m", "v": sent()})',
            PYTHON_CHECKS,
        ),
        javascript(
            JAVASCRIPT_TYPES, 'this.save("k", sent()); this.send("node2", new Message());', JAVASCRIPT_CHECKS
        ),
    ]:
        assert travelled(file) == [{"type": "checked", "wrong": []}] * 2, file


PYTHON_AS_JSON = """
    import collections as c, pickle
    Stamp = c.namedtuple("Stamp", "time node")
    KINDS = [dict, c.Counter, c.OrderedDict, lambda items: c.defaultdict(int, items)]
    def sent(): return [Stamp(2, "a"), *(kind({0: 5, 1: 6}) for kind in KINDS)]
    def check(node, got):
        stamp, *clocks = pickle.loads(pickle.dumps(got))  # as the library keeps a state
        assert [1, "b"] < stamp < [2, "b"] and stamp == [2, "a"] and [0] + stamp + [1] == [0, 2, "a", 1]
        assert type(stamp) is Stamp and stamp in {(2, "a")} and stamp + (1,) == (2, "a", 1)
        for clock, original in zip(clocks, sent()[1:]):
            assert type(clock) is type(original) and clock == original
        node.save("again", clocks)
        node.output({"type": "checked", "wrong": [node.load("again")[-1][2]]})
"""
JAVASCRIPT_AS_JSON = """
    class Entry { term = 1; #cache; cached() { return this.#cache; } }
    function sent() { return new Entry(); }
    function check(node, got) {
        require("assert").deepStrictEqual(got, { term: 1 });
        node.output({ type: "checked", wrong: [0] });
    }
"""


def test_a_value_may_also_be_used_as_plain_json_gives_it():
    for file in [
        python(
            PYTHON_AS_JSON,
            'self.save("k", sent())\nself.send("node2", {"type": "m", "v": sent()})',
            PYTHON_CHECKS,
        ),
        javascript(
            JAVASCRIPT_AS_JSON,
            'this.save("k", sent()); this.send("node2", { type: "m", v: sent() });',
            JAVASCRIPT_CHECKS.replace("body instanceof Message && ", ""),
        ),
    ]:
        assert travelled(file) == [{"type": "checked", "wrong": [0]}] * 2, file


JAVA_TALKS = """public class A extends Node {
    public void onRequest(Body body) { for (;;) System.out.print("x".repeat(100000) + END); }
}"""


def long_a_step_ends_at_its_limit_of_bytes():
    for file, line in [
        (python("", 'self.send("node2", {"type": "a", "pad": "x" * 2_000_000})'), "a.py:5"),
        (python("", 'while True: print("x" * 100_000)'), "a.py:5"),
        (python("", 'while True: print("x" * 100_000, end="")'), "a.py:5"),
        (javascript("", 'for (;;) console.log("x".repeat(100000));'), "a.js:3"),
        (c("#include <stdio.h>", 'for (;;) printf("%100000d\\n", 1);'), "a.c:7"),
        (c("#include <stdio.h>", 'for (;;) printf("%100000d", 1);'), "a.c:7"),
        (written("A.java", JAVA_TALKS.replace("END", '"\\n"')), "A.java:2"),
        (written("A.java", JAVA_TALKS.replace("END", '""')), "A.java:2"),
    ]:
        *before, last = reaction(file)
        assert last == ["forbidden", "more than 1 MiB in one step", line], (file, last)
        assert len(before) <= 10, file


def test_python_frees_the_data_of_a_step_that_fails():
    """A search repeats such a step thousands of times."""
    code = """
        print(len(alive))
        data = set()
        alive[id(data)] = data
        raise ValueError
    """
    file = python(
        "import sys, weakref; alive = vars(sys).setdefault('alive', weakref.WeakValueDictionary())", code
    )
    assert answers(file, start(), request(), start(), request())[3][0] == ["print", "0"]


def long_an_error_names_what_cannot_travel():
    for file, words, line in [
        (python("", 'self.save("k", [self])'), "type A", "a.py:5"),
        (python("", 'body["me"] = body; self.send("node2", body)'), "contains itself", "a.py:5"),
        (python("", 'self.output({"type": "a", "v": {1}})'), "(set)", "a.py:5"),
        (
            javascript("class B { #x; x() { return this.#x; } }", 'this.save("k", new B());'),
            "private",
            "a.js:3",
        ),
        (javascript("", 'body.me = body; this.send("node2", body);'), "contains itself", "a.js:3"),
        (javascript("", 'this.output({ type: "a", v: new Set() });'), "Set", "a.js:3"),
    ]:
        ((kind, text, where, _),) = reaction(file)
        assert kind == "error" and words in text and where == line, (file, text, where)


# ---- variables ----

CLOSURE = """
def make():
    n = 0
    def bump():
        nonlocal n
        n += 1
        return n
    return bump
"""
FROZEN = "@dataclasses.dataclass(frozen=True)\nclass Frozen:\n    __slots__ = ('a',)\n    a: int"
DECORATOR = "def counted(f):\n    calls = []\n    return lambda: f(calls)\n@counted\n"


def long_python_keeps_apart_closures_counters_and_queues():
    for file, has_numbers in [
        (counter(CLOSURE + "bump = make()", count="bump()"), True),
        (counter(CLOSURE + "bumps = {'a': make()}", count="bumps['a']()"), True),
        (counter(CLOSURE, "self.bump = make()", "self.bump()"), True),
        (counter(DECORATOR + "def bump(calls): return calls.append(1) or len(calls)", count="bump()"), True),
        (counter("import itertools\nids = itertools.count(1)", count="next(ids)"), True),
        (counter("import itertools\nbump = itertools.count(1).__next__", count="bump()"), True),
        (counter("import queue\nq = queue.Queue()", count="q.put(1) or q.qsize()"), True),
        (counter(FROZEN, "self.seen = [Frozen(1)]", "self.seen.append([{1}]) or len(self.seen) - 1"), False),
        (counter("ids = (n for n in range(1, 9))", count="next(ids)"), False),
    ]:
        back = [request(state=2)] if has_numbers else []  # to the state after the start of node2
        assert counts(file, *TWO_NODES_AND_A_RESTART, *back) == [1, 2, 1, 3, 1, 2] + [1] * len(back), file


def long_javascript_keeps_apart_all_that_is_outside_this():
    for top, count in [
        ("n = 0;", "++n"),
        ('function bump() { n = typeof n === "undefined" ? 1 : n + 1; return n; }', "bump()"),
        ("", '(globalThis["n"] = (globalThis["n"] ?? 0) + 1)'),
        ("let n = 0;", "++n"),
        ("const all = { seen: new Map() };", "all.seen.set({}).size"),
        ("const bump = (() => { let n = 0; return () => ++n; })();", "bump()"),
        ("class B { static n = 0; }", "++B.n"),
        ("const ids = (function* () { for (let n = 1; ; ) yield n++; })();", "ids.next().value"),
    ]:
        file = javascript(top, f'this.output({{ type: "n", count: {count} }});')
        assert counts(file, *TWO_NODES_AND_A_RESTART) == [1, 2, 1, 3, 1, 2], top


def long_copies_of_a_node_share_nothing_and_idle_timers_tick_on():
    for file in [
        python(
            "n = 0",
            'global n; n += 1; self.output({"type": "n", "count": n})',
            "def on_timer(self, name):\n    global n; n += 1\n"
            "    self.set_timer(name, 10) if n < 4 else self.save(name, n)",
        ),
        javascript(
            "let n = 0;",
            'this.output({ type: "n", count: ++n });',
            "onTimer(name) { ++n < 4 ? this.setTimer(name, 10) : this.save(name, n); }",
        ),
        c(
            "int n; void on_timer(const char *t) "
            '{ if (++n < 4) set_timer(t, 10, 10); else save(t, "%d", n); }',
            """output("{'type':'n','count':%d}", ++n);""",
        ),
    ]:
        events = start(copy=1), start(copy=200), request(copy=1), request(copy=1), request(copy=200)
        assert counts(file, *events) == [1, 2, 1], file
        tick = ["timer", "t", 10, 10]
        got = answers(file, start(), timer("t") | {"ticks": 2}, timer("t") | {"ticks": 9}, more=2)
        assert got[1:] == [[tick, ["more"]], [tick], [tick, ["more"]], [["save", "t", 4]]], (file, got)


# ---- refusals, and other habits ----


def long_a_refusal_ends_the_step_although_it_is_caught():
    swallowed = "print(1)\ntry: {}\nexcept: pass\nprint(2)"
    caught = "console.log(1); try {{ {} }} catch (e) {{}} console.log(2);"
    for file, kind, line in [
        (python("import time", swallowed.format("time.sleep(1)")), "forbidden", "a.py:6"),
        (python("", swallowed.format("exit()")), "forbidden", "a.py:6"),
        (python("", swallowed.format("self.send('node9', body)")), "error", "a.py:6"),
        (javascript("", caught.format("setTimeout(() => {}, 1)")), "forbidden", "a.js:3"),
        (javascript("", caught.format("this.send('node9', body)")), "error", "a.js:3"),
    ]:
        printed, refusal = reaction(file)
        assert printed == ["print", "1"] and (refusal[0], refusal[2]) == (kind, line), (file, refusal)


def long_two_nodes_in_one_file_are_both_named():
    for file, names in [
        (python("class B(Node): pass", "pass"), "B (a.py:2), A (a.py:3)"),
        (
            written("a.js", "class B extends Node {}\nclass A extends Node {}\nmodule.exports = { B, A };"),
            "B (a.js:1), A (a.js:2)",
        ),
    ]:
        (((kind, text, *_),),) = answers(file, start())
        assert kind == "error" and names in text, text


def long_a_time_in_seconds_has_its_line_and_a_long_time_is_allowed():
    for file, action in [
        (python("", 'self.set_timer("t", 0.5)'), [0.5, 0.5, "a.py:5"]),
        (javascript("", 'this.setTimer("t", 1.5, 3);'), [1.5, 3, "a.js:3"]),
        (c("", 'set_timer("t", 1, 2);'), [1, 2, "a.c:7"]),
        (python("", 'self.set_timer("t", 2**2000)'), [2**30, 2**30]),
        (javascript("", 'this.setTimer("t", 2 ** 2000);'), [2**30, 2**30]),
    ]:
        assert reaction(file) == [["timer", "t", *action]], file


def long_promises_take_effect_in_the_step_that_resolves_them():
    file = javascript(
        "",
        "Promise.resolve().then(() => this.go());",
        'async onStart() { await new Promise((go) => (this.go = go));\nthis.output({ type: "a" }); null.x; }',
    )
    started, (output, error) = answers(file, start(), request())
    assert started == [] and output == ["output", {"type": "a"}] and error[::2] == ["error", "a.js:5"], error


MODULE = """import {
    Node,
} from "ordem";
import twice, { START as first } from "./b.mjs"; import * as all from "./b.mjs";
export const NAME = "a";
export default class A extends Node {
    onRequest() { this.output({ type: NAME, count: twice(first) + all.bump() }); }
    onTimer() { undeclared = 1; }
}
"""
IMPORTED = """let n = 0;
const START = 0;
export function bump() { return ++n; }
export { START };
export default (x) => 2 * x;
"""


def long_javascript_may_use_import_and_export():
    file = written("a.mjs", MODULE)
    with open(os.path.join(os.path.dirname(file), "b.mjs"), "w", encoding="utf-8") as imported:
        imported.write(IMPORTED)
    assert counts(file, *TWO_NODES_AND_A_RESTART) == [1, 2, 1, 3, 1, 2]
    assert answers(file, start(), timer("t"))[1][0][2] == "a.mjs:8"


def long_each_way_to_print_reaches_the_story():
    wrapped = "import io, sys\nsys.stdout = io.TextIOWrapper(sys.stdout.buffer, encoding='utf-8')"
    for file in [
        python("import sys\nsys.stdout.reconfigure(encoding='utf-8')", "print('ação')"),
        python(wrapped, "print('ação')"),
        python(wrapped.replace("stdout", "stderr"), "print('ação', file=sys.stderr)"),
        javascript("", "console.table([{ a: 'ação' }]);"),
        javascript("", "console.group(); console.dir('ação'); console.time();"),
    ]:
        got = reaction(file)
        assert all(action[0] == "print" for action in got) and sum("ação" in a[1] for a in got) == 1, got


def long_each_node_has_its_own_logging_handlers():
    add = "h = logging.StreamHandler(); h.setFormatter(logging.Formatter(FORM % self.id)); log.addHandler(h)"
    top = "import logging\nlog = logging.getLogger('a')\nFORM = '%s %%(message)s'"
    for on_start in [
        add,
        f"log.handlers or exec({add!r})",
        "logging.basicConfig(format=FORM % self.id); log.addHandler(logging.FileHandler('/none/a'))",
    ]:
        file = python(top, "log.warning('hi')", f"def on_start(self): {on_start}")
        got = answers(file, start(), start("node2"), start(), request(), request("node2"))
        assert got[3:] == [[["print", "node1 hi"]], [["print", "node2 hi"]]], (on_start, got)


# ---- lab try ----

STAMPED = "import time\n" + CAREFUL.replace(SEND, f"print(time.time()); {SEND}")
SPEAKER = """#!/usr/bin/env python3
import json, sys
for event in map(json.loads, sys.stdin):
    value = event.get("body", {}).get("value") if IS_RIGHT else "wrong"
    actions = MARKS + [["output", {"type": "got", "value": value}]]
    print(json.dumps(actions if event["event"] == "request" else []), flush=True)
"""


def long_a_time_stamp_in_a_print_changes_nothing_in_the_search():
    with new_desk() as desk:
        assert desk.result(STAMPED, "--level", "twice") == desk.result(CAREFUL, "--level", "twice")


def long_a_clock_that_decides_is_noticed_also_in_a_step_that_prints():
    twice_later = f"print(); [{SEND} for _ in range(1 + (self.now() != self.seen))]"
    with new_desk() as desk:
        result = desk.result(
            NAIVE.replace("set()", "self.now()").replace(SEND, twice_later), "--level", "plain"
        )
        assert result["failure"]["guarantee"] == "once", result


def long_a_program_without_a_library_gets_the_time_only_after_it_asks():
    with new_desk() as desk:
        for marks, is_right in ("[]", '"now" not in event'), ('[["clock"]]', '"now" in event'):
            desk.write("speaker", SPEAKER.replace("MARKS", marks).replace("IS_RIGHT", is_right))
            os.chmod(desk.path("speaker"), 0o755)
            status, out, err = desk.lab("./greetings", "speaker", "--level", "plain")
            assert status == 0, (marks, out, err)


def long_an_endless_loop_is_blamed_on_its_own_event():
    with new_desk() as desk:
        status, _, err = desk.attempt(NAIVE.replace(OUTPUT, "while True: pass"), RULE_PATIENCE_MS="700")
        assert status == 2 and "greeter.py:11: an endless loop" in err and "node2 gets tell" in err, err


def long_a_program_whose_children_compute_does_not_wait():
    with new_desk() as desk:
        desk.write(
            "node.sh", "#!/bin/sh\nwhile :; do sh -c 'i=0; while [ $i -lt 999 ]; do i=$((i+1)); done'; done\n"
        )
        os.chmod(desk.path("node.sh"), 0o755)
        status, _, err = desk.lab("./greetings", "node.sh", RULE_PATIENCE_MS="300")
        assert status == 2 and "an endless loop" in err, err


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
