#!/usr/bin/python3
"""Tests a rule in one file: its column in `lab demo`, its errors, and its messages to one node."""

import json
import sys
from pathlib import Path

from ordem import ROOT, expect_usage_error, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

EXAMPLES = Path(ROOT, "examples/languages")
CHAIN = (EXAMPLES / "chain.py").read_text()
FIRST_NODE = (EXAMPLES / "first_node.c").read_text()
JAVA_CHAIN = """import java.util.*;
class Links extends Ordem.Rule { // cabeça primeiro
    List<Object> members;
    int next;
    public void init(String id, List<Object> all) { members = all; next = all.indexOf(id) + 1; }
    public void submit(Map<String, Object> command) { send(command, members.get(0)); }
    public void receive(Map<String, Object> message) {
        deliver(message);
        if (next < members.size()) send(message, members.get(next));
    }
    public static void main(String[] arguments) throws Exception { Ordem.run(Links::new); }
}
"""
DELIVERY = "yield ordem.deliver(message)"


def lab_with_files(files, *arguments, encoding="utf-8", **environment):
    """Writes the files into a folder with a space in its name. Their names in `arguments` become paths."""
    with scratch_folder() as top:
        folder = Path(top, "my rules")
        folder.mkdir()
        for name, source in files.items():
            (folder / name).write_text(source, encoding=encoding, newline="\r\n")
        words = [str(folder / word) if word in files else word for word in arguments]
        return lab(*words, "--out", f"{folder}/out", AMQP_URL=shared_broker().url, **environment)


def run(part, name, source, *options, **settings):
    return lab_with_files({name: source}, "run", part, "--rule", name, "--ops", "30", *options, **settings)


def check_order(name, source, encoding):
    options = "--delay", "0-30ms", "--expect", "delivery,fifo,total"
    status, out, err = run("parte2", name, source, *options, encoding=encoding)
    assert status == 0 and "--rule" in out, out + err


def check_errors(name, source, line, mistakes):
    number = source[: source.index(line)].count("\n") + 1
    for mistake in mistakes:
        status, _, err = run("parte1", name, source.replace(line, mistake))
        assert status == 2 and f"lab: {name}:{number}:" in err.splitlines()[-1], (mistake, err)


def test_forwarded_commands_keep_their_order():
    check_order("token.py", CHAIN.replace("import ordem", "import tokenize, ordem"), "utf-16")
    check_order("first.c", FIRST_NODE, "utf-8-sig")


def test_a_datagram_for_one_node_reaches_only_its_rule():
    status, out, err = run("parte1", "chain.py", CHAIN, "--expect", "delivery,no_duplicates")
    assert status == 0, out + err


def test_a_rule_that_fails_gets_its_line():
    check_errors("a.py", CHAIN, DELIVERY, ["yield yield", "yield message['absent']"])
    check_errors("a.c", FIRST_NODE, "last_number++;", ["absent++;", "*(volatile int *)order->own = 1;"])


def long_a_rule_that_hangs_gets_its_line():
    check_errors("a.py", CHAIN, DELIVERY, ["while True: pass", "import time; time.sleep(99)"])
    check_errors("a.c", FIRST_NODE, "last_number++;", ["for (;;) {}", "int pause(void); pause();"])


def long_a_rule_in_java_sends_to_one_node_and_gets_its_lines():
    check_order("chain.java", JAVA_CHAIN, "cp1252")
    mistakes = ["absent();", "members.get(9);", "while (next > 0) Thread.yield();"]
    check_errors("A.java", JAVA_CHAIN, "deliver(message);", mistakes)


def test_an_unknown_receiver_is_an_error():
    status, _, err = run("parte1", "a.py", CHAIN.replace("to=self.head", "to=0"))
    assert status == 2 and 'sends to "0", which is not a member' in err, err


# Alone: the flood fills all cores, and other tests would time out.
def test_a_flood_of_messages_ends_the_run():
    status, _, err = run("parte1", "a.py", CHAIN.replace(", to=self.later[0]", ""), "--ops", "3")
    assert status == 2 and "does not become quiet" in err, err


def long_a_failed_rule_leaves_the_other_columns():
    files = {
        "chain.py": CHAIN,
        "chain.c": FIRST_NODE,
        "crash.py": CHAIN.replace(DELIVERY, "1 / 0"),
        "silent.py": CHAIN.replace("yield ordem.send(command", "ordem.send(command"),
    }
    status, out, _ = lab_with_files(files, "demo", *files, "--quick", "--nodes", "3,5", "--json")
    rows = {row["part"]: row for row in json.loads(out)["rows"]}
    assert status == 2 and list(rows) == ["chain", "chain-2", "crash", "silent"], out
    assert "ZeroDivisionError" in rows["crash"]["error"] and "yield" in rows["silent"]["error"], out
    for name, messages in ("chain", [6, 10]), ("chain-2", [6, 8]):
        assert rows[name]["cells"]["total_order"]["outcome"] == "holds", out
        assert [price["messages_per_command"] for price in rows[name]["prices"]] == messages, out


def long_five_columns_fit_a_screen_and_a_rules_violations_keep_the_status():
    files = {f"a_rule_with_name_{n}.py": CHAIN.replace(DELIVERY, f"{DELIVERY}; {DELIVERY}") for n in range(4)}
    options = "--quick", "--seeds", "1", "--nodes", "2,3,4"
    status, out, _ = lab_with_files(files, "demo", *files, "parte1", *options, LANG="pt_BR.UTF-8", LC_ALL="")
    lines = out.splitlines()
    assert status == 0 and len(lines) <= 23 and "mensagens" in out and "name_3" in out, out
    assert all(len(line) <= 80 for line in lines if "my rules" not in line), out


def test_wrong_arguments_are_refused():
    chain = f"{EXAMPLES}/chain.py"
    expect_usage_error(["demo", "absent.py"], "absent.py cannot be read")
    expect_usage_error(["demo", f"parte3={chain}"], "on parte1 or on parte2")
    expect_usage_error(["demo", "parte5", chain], "no column")
    expect_usage_error(["demo", *13 * [chain]], "12 columns")
    expect_usage_error(["demo", "parte2", "--rule", chain], "as an argument")
    expect_usage_error(["run", "paxos", "--rule", chain], "--rule is for")
    expect_usage_error(["try", "parte2", "--expect", "linearizable"], "does not test")
    expect_usage_error(["try", "parte2", "--expect", "speed"], "gap_free_seq")
    expect_usage_error(["demo", "parte2", "parte3", "--rule", "absent.c"], "absent.c cannot be read")


if __name__ == "__main__":
    main(sys.modules[__name__])
