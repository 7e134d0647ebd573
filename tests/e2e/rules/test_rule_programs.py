#!/usr/bin/python3
"""Tests rules in other languages: programs that answer lines of JSON."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ordem import ROOT, lab
from rabbitmq import shared_broker
from tap import main

os.environ["TRY_RUNS"] = "200"  # a few schedules are enough for these tests

LANGUAGES = os.path.join(ROOT, "examples/languages")


def try_program(part, command):
    """Returns the exit status and the guarantees, or the text that explains a failure."""
    status, out, _ = lab("try", part, "--program", command, "--json")
    answer = json.loads(out)
    return status, answer.get("guarantees") or answer["details"]


# The rule of Parte 2, with a place for the body of `receive`.
MULTIPUB = """
class Rule(ordem.Rule):
    def submit(self, command):
        return [ordem.send(command)]

    def receive(self, message):
        {}
"""


def write_program(folder, rule):
    """Writes a program that runs the class Rule in `rule`, and returns the command that starts it."""
    path = Path(folder, "rule.py")
    path.write_text(f"import sys\nsys.path.insert(0, {LANGUAGES!r})\nimport ordem\n{rule}\nordem.run(Rule)\n")
    return f"/usr/bin/python3 {path}"


def write_rule(folder, receive):
    return write_program(folder, MULTIPUB.format(receive))


def long_the_sequencers_rule_in_python_keeps_the_promises_of_parte3():
    status, guarantees = try_program("parte3", f"/usr/bin/python3 {LANGUAGES}/sequencer.py")
    assert status == 0, guarantees
    assert guarantees["total_order"]["outcome"] == "holds", guarantees
    assert guarantees["delivery"]["held"] > 200, guarantees


def test_a_wrong_rule_in_python_is_found():
    with tempfile.TemporaryDirectory() as folder:
        status, guarantees = try_program("parte2", write_rule(folder, "return [ordem.deliver(message)] * 2"))
        assert status == 1 and guarantees["no_duplicates"]["outcome"] == "violated", guarantees


def test_an_altered_command_breaks_no_creation():
    with tempfile.TemporaryDirectory() as folder:
        status, guarantees = try_program(
            "parte2", write_rule(folder, "message['value'] = 'other'; return [ordem.deliver(message)]")
        )
        assert status == 1 and guarantees["no_creation"]["outcome"] == "violated", guarantees


def test_a_silent_program_is_waited_for_only_once():
    with tempfile.TemporaryDirectory() as folder:
        program = f"echo >>{folder}/starts; exec sleep 60"
        status, out, _ = lab("try", "parte2", "--program", program, RULE_PATIENCE_MS="3000")
        assert status == 2 and "no answer in time" in out and os.path.getsize(f"{folder}/starts") == 1, out


def test_a_program_that_computes_or_forks_for_ever_gets_no_verdict():
    for program in "while :; do :; done", "while :; do /bin/true; done":
        status, out, _ = lab("try", "parte2", "--program", program, RULE_PATIENCE_MS="500")
        assert status == 2 and "no answer in time" in out, out


# For three seconds, a busy process takes the processor from this script. The busy process is an orphan, so
# the lab does not count it as a part of the program.
STARVED_START = """
cd {folder}
if mkdir started; then
    (taskset -c {core} sh -c 'timeout 3 sh -c "while :; do :; done"; touch ended' >/dev/null &)
    taskset -c {core} chrt --idle 0 sh -c 'until [ -e ended ]; do :; done'
fi 2>/dev/null
exec {rule}
"""


def test_the_wait_for_a_processor_is_no_time_out():
    with tempfile.TemporaryDirectory() as folder:
        rule = write_rule(folder, "return [ordem.deliver(message)]")
        program = STARVED_START.format(folder=folder, core=min(os.sched_getaffinity(0)), rule=rule)
        status, out, _ = lab("try", "parte2", "--program", program, RULE_PATIENCE_MS="2000")
        assert status == 0 and Path(folder, "ended").exists(), out


def test_a_later_answer_may_also_wait_for_a_processor_in_a_simulation():
    with tempfile.TemporaryDirectory() as folder:
        starve = STARVED_START.format(folder=folder, core=min(os.sched_getaffinity(0)), rule="true")
        waits = f"if not os.path.exists('{folder}/started'): os.system({starve!r})"
        receive = f"{waits}\n        return [ordem.deliver(message)]"
        program = write_program(folder, "import os" + MULTIPUB.format(receive))
        status, out, _ = lab("try", "parte2", "--program", program, RULE_PATIENCE_MS="1000")
        assert status == 0 and Path(folder, "ended").exists(), out


def long_a_real_node_lets_its_program_wait_for_a_processor():
    with tempfile.TemporaryDirectory() as folder:
        starve = STARVED_START.format(folder=folder, core=min(os.sched_getaffinity(0)), rule="true")
        waits = f"if not os.path.exists('{folder}/started'): os.system({starve!r})"
        receive = f"{waits}\n        return [ordem.deliver(message)]"
        program = write_program(folder, "import os" + MULTIPUB.format(receive))
        run = "run parte1 --ops 18 --rate 1 --expect delivery".split()
        status, out, err = lab(*run, "--program", program, "--out", f"{folder}/out", RULE_PATIENCE_MS="1000")
        assert status == 0 and Path(folder, "ended").exists(), out + err


def long_real_nodes_that_share_a_processor_report_an_endless_loop():
    loops = "while read -r event; do case $event in *submit*) while :; do :; done;; esac; echo []; done"
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "rule.sh").write_text(loops)
        program = f"exec taskset -c {min(os.sched_getaffinity(0))} sh {folder}/rule.sh"
        workload = "--nodes 4 --writers 4 --ops 8 --reads 0".split()
        status, _, err = lab("run", "parte1", "--program", program, *workload, "--out", f"{folder}/out")
        assert status == 2 and "no answer in time" in err and "was killed" not in err, err


def test_an_invalid_answer_is_quoted_with_a_valid_one():
    with tempfile.TemporaryDirectory() as folder:
        for body, words in (
            ("return [{'action': 'eat'}]", '"eat" is not an action: use send, deliver'),
            ("return [ordem.deliver(None)]", "deliver without a message"),
            ("return 1 // 0", "ZeroDivisionError"),
        ):
            status, out = try_program("parte2", write_rule(folder, body))
            assert status == 2 and words in out, out

    status, out = try_program("parte2", "cat")
    assert status == 2 and "Expected: one line" in out, out
    assert '{"event":"init","node_id":"node1","members":["node1","node2","node3"]}' in out, out


def long_real_nodes_take_rules_in_python_and_java():
    python = f"/usr/bin/python3 {LANGUAGES}/sequencer.py"
    with tempfile.TemporaryDirectory() as folder:
        programs = ["--program", python]
        if shutil.which("javac"):
            subprocess.run(
                ["javac", "-d", folder, f"{LANGUAGES}/Ordem.java", f"{LANGUAGES}/Sequencer.java"], check=True
            )
            programs += ["--program", f"node3=java -cp {folder} Sequencer"]

        out = os.path.join(folder, "run")
        status, text, err = lab(
            "run",
            "parte3",
            *programs,
            *"--delay 0-20ms --reorder 0.1 --kill node2@300ms --restart-after 300ms --ops 120".split(),
            *("--expect", "delivery,total,convergence"),
            *("--out", out),
            "--json",
            AMQP_URL=shared_broker().url,
        )
        assert status == 0, text + err
        assert json.loads(text)["verdicts"]["total_order"]["outcome"] == "holds", text

        status, text, err = lab("run", "--again", out)
        assert status == 2, "the lab must not run a command from run.json"
        assert "--program, which must be given again" in err, "the lab must not run a command from run.json"


VECTOR_CLOCKS = """
import java.util.*;

public class Clocks extends Ordem.Rule {
    List<Object> members;
    int self, sent;
    int[] delivered;
    List<Map<String, Object>> held = new ArrayList<>();

    public void init(String nodeId, List<Object> members) {
        this.members = members;
        self = members.indexOf(nodeId);
        delivered = new int[members.size()];
    }

    public void submit(Map<String, Object> command) {
        int[] stamp = delivered.clone();
        stamp[self] = ++sent;
        command.put("stamp", stamp);
        send(command);
    }

    public void receive(Map<String, Object> message) {
        held.add(message);
        for (int i = 0; i < held.size(); i++) {
            int sender = members.indexOf(held.get(i).get("sender_id"));
            int[] stamp = (int[]) held.get(i).get("stamp");
            boolean isNext = true;
            for (int k = 0; k < stamp.length; k++) {
                isNext &= k == sender ? stamp[k] == delivered[k] + 1 : stamp[k] <= delivered[k];
            }
            if (isNext) {
                delivered[sender]++;
                deliver(held.remove(i));
                i = -1; // an earlier message may be next now
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        Ordem.run(Clocks::new);
    }
}
"""


def long_a_rule_in_java_may_stamp_with_an_array():
    with tempfile.TemporaryDirectory() as folder:
        rule = os.path.join(folder, "Clocks.java")
        with open(rule, "w", encoding="utf-8") as file:
            file.write(VECTOR_CLOCKS)
        subprocess.run(["javac", "-d", folder, f"{LANGUAGES}/Ordem.java", rule], check=True)
        status, guarantees = try_program("causal-order", f"java -cp {folder} Clocks")
        assert status == 0 and guarantees["causal_order"]["outcome"] == "holds", guarantees


SENDS_ITS_OWN_MESSAGES = """
class Rule(ordem.Rule):
    def init(self, node_id, members):
        self.me = node_id
        assert members == ["node1", "node2", "node3"], members

    def submit(self, command):
        command["stamp"] = [1, 2]
        own_message = {"command_type": "RULE", "sender_id": self.me, "stamp": {"a": 1}}
        return [ordem.send(command), ordem.send(own_message)]

    def receive(self, message):
        if message["command_type"] != "RULE":
            assert message["stamp"] == [1, 2]
            return [ordem.deliver(message)]
        assert message["stamp"] == {"a": 1}
"""


def long_rules_may_talk_to_each_other():
    """Stamps and a rule's own messages reach the other rules, but never a store."""
    for part in ("parte1", "parte2"):
        with tempfile.TemporaryDirectory() as folder:
            program = write_program(folder, SENDS_ITS_OWN_MESSAGES)
            status, guarantees = try_program(part, program)
            assert status == 0 and guarantees["delivery"]["held"] > 0, guarantees

            status, text, err = lab(
                "run",
                part,
                *("--program", program),
                *"--ops 60 --expect delivery,fifo".split(),
                *("--out", os.path.join(folder, "run")),
                AMQP_URL=shared_broker().url,
            )
            assert status == 0, text + err


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
