"""Tries a student's files, and has correct rules for Parte 2 in many habits. The first file is the rule."""

import json
from pathlib import Path

from clone import try_in_clone
from ordem import ROOT, scratch_folder

CHAIN = Path(ROOT, "examples/languages/chain.py").read_text()
LIBRARY = Path(ROOT, "examples/languages/ordem.py").read_text()


def write_files(folder, files):
    """Returns the path of the first file, which is the rule."""
    for name, source in files.items():
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(source if isinstance(source, bytes) else source.encode())
    return f"{folder}/{next(iter(files))}"


def try_files(files, expected="delivery", part="parte2", runs=20, **settings):
    with scratch_folder() as folder:
        options = "--rule", write_files(folder, files), "--expect", expected, "--json"
        status, out, _ = try_in_clone(part, *options, TRY_RUNS=str(runs), **settings)
    return status, json.loads(out)


def expect_holds(files, expected, **settings):
    status, answer = try_files(files, expected, **settings)
    assert status == 0, answer


def expect_refusal(name, source, line, words, **settings):
    number = source[: source.index(line)].count("\n") + 1
    status, answer = try_files({name: source}, **settings)
    assert status == 2 and "guarantees" not in answer, answer
    assert answer["error"].startswith(f"{name}:{number}: ") and words in answer["error"], (line, answer)


def python_rule(body, top=""):
    return f"import ordem\n{top}\nclass Rule(ordem.Rule):\n{body}\nordem.run(Rule)\n"


# ---- Python ----

# It numbers its messages for each id, so it drops some if two nodes have one id.
WITH_ID = """
    def init(self, node_id, members):
        self.count, self.seen = 0, set()

    def submit(self, command):
        self.count += 1
        yield ordem.send(dict(command, stamp=f"{ME} {self.count}"))

    def receive(self, message):
        if message["stamp"] not in self.seen:
            self.seen.add(message["stamp"])
            yield ordem.deliver(message)
"""

BATCHES = """
    batch = []

    def submit(self, command):
        self.batch.append(command)
        if len(self.batch) == 3:
            yield from self.tick()

    def tick(self, now=None):
        while self.batch:
            yield ordem.send(self.batch.pop(0))

    def receive(self, message):
        yield ordem.deliver(message)
"""

OWN_LOOP = """import json, sys
print("starting", flush=True)
ordem = {"submit": "send", "receive": "deliver"}
for event in map(json.loads, sys.stdin):
    action = ordem.get(event["event"])
    print(json.dumps([{"action": action, "message": event["message"]}] if action else []), flush=True)
"""

SLEEPER = """import os, threading, time
def leave_later():
    time.sleep(3600)
    os._exit(1)
threading.Thread(target=leave_later, daemon=True).start()
"""

OWN_FOLDER_FIRST = "import os, sys\nsys.path.insert(0, os.path.dirname(__file__))\n"
STARTS_ANEW = "from lib import state\nassert not state.used\nstate.used = True\nprint('starting')\n"
REOPENS_STDOUT = """import logging, os, sys
logging.basicConfig(filename="/dev/stdout")
logging.error("starting")
os.write(1, b"[]\\n")
sys.stdout = os.fdopen(sys.stdout.fileno(), "w", 1, encoding="utf-8")
print("olá")
"""

IN_PYTHON = {
    "uuid": {"order.py": python_rule(WITH_ID, "import random, uuid\nrandom.seed(7)\nME = uuid.uuid4()")},
    "tick": {"order.py": python_rule(BATCHES)},
    "loop": {"order.py": "import os, subprocess, ordem\nos.system('id')\nsubprocess.run('id')\n" + OWN_LOOP},
    "stdout": {"order.py": REOPENS_STDOUT + CHAIN},
    "stdout of a loop": {"order.py": "import ordem\n" + REOPENS_STDOUT + OWN_LOOP},
    "thread": {"order.py": SLEEPER + CHAIN},
    "lib": {
        "order.py": STARTS_ANEW + CHAIN.replace("import ordem", "from lib import ordem"),
        "lib/ordem.py": LIBRARY,
        "lib/state.py": "used = False",
    },
    "extended": {
        "order.py": OWN_FOLDER_FIRST + CHAIN.replace("ordem.deliver", "ordem.apply"),
        "ordem.py": LIBRARY + "apply = deliver\n",
    },
}

# ---- Java ----


def java_chain(fields="", start=""):
    return f"""import java.util.*;
    import java.util.logging.*;
    public class Order extends Ordem.Rule {{
        {fields}
        Object head, backup;
        public void init(String me, List<Object> members) {{
            int next = members.indexOf(me) + 1;
            head = members.get(0);
            backup = next < members.size() ? members.get(next) : null;
        }}
        public void submit(Map<String, Object> command) {{ send(command, head); }}
        public void receive(Map<String, Object> message) {{
            deliver(message);
            if (backup != null) send(message, backup.toString());
        }}
        public static void main(String[] arguments) throws Exception {{
            {start}
            Ordem.run(Order::new);
        }}
    }}"""


IN_JAVA = {
    "backup": {
        "Order.java": java_chain().replace("get(0)", "get(Ring.HEAD)"),
        "Ring.java": "class Ring { static final int HEAD = 0; }",
        "backup/Ring.java": "class Ring { static final int HEAD = 1; }",
    },
    "logger": {
        "Order.java": java_chain(
            'static final Logger LOG = Logger.getLogger("chain");',
            "LOG.addHandler(new ConsoleHandler()); if (LOG.getHandlers().length > 1) throw new Error();",
        )
    },
    "id": {
        "Order.java": java_chain("static UUID id = UUID.randomUUID();").replace(
            "{ send(command", '{ command.put("stamp", id.toString()); send(command'
        )
    },
    "timer": {
        "Order.java": java_chain(
            "static int starts;",
            "new Timer(true).schedule(new TimerTask() { "
            "public void run() { } }, 3600000); if (++starts > 1) throw new Error();",
        )
    },
}
