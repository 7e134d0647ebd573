#!/usr/bin/python3
"""`lab run EXERCISE --program`: programs that do their own communication."""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import uuid

from real_runs import PATIENT, run, with_outcome

from node_solutions import read
from ordem import LIMIT, ROOT, alive, lab
from tap import main

BARRIER = f"{ROOT}/course/examples/barrier"
PROGRAMS = f"{ROOT}/course/tests/exercises/programs"

PROLOGUE = """
import json, os, socket, subprocess, sys, threading, time
me = os.environ["NODE_ID"]
peers = {name: ("127.0.0.1", int(address.split(":")[1]))
         for name, address in (peer.split("=") for peer in os.environ["PEERS"].split(","))}
def listen():
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("127.0.0.1", int(os.environ["PORT"])))
    return udp
def output(**body):
    print(json.dumps(body), flush=True)
"""


def run_source(exercise, source, *options):
    """Also checks that no process of the program is left."""
    marker = str(uuid.uuid4())
    result = run(
        exercise, "--program", f"python3 -S -E -c {shlex.quote(PROLOGUE + source)}", *options, MARKER=marker
    )
    assert alive(marker) == [], result
    return result


def problems(result):
    return " ".join(result["problems"])


def write_exercise(folder, settings, check):
    with open(f"{folder}/exercise.txt", "w", encoding="utf-8") as file:
        file.write(f"title T\ncheck check.py\nnodes 2\n{settings}\nlevel one: one\nnetwork reorders\n")
    with open(f"{folder}/check.py", "w", encoding="utf-8") as file:
        file.write(f"from checker import serve\n{check}\nserve(check)\n")


def test_datagrams_lead_through_the_lab():
    command = f"python3 -S {ROOT}/course/examples/barrier_udp.py"
    result = run(BARRIER, "--program", command, "--duplicate", "1", "--level", "duplicates", *PATIENT)
    assert (result["status"], result["problems"]) == (0, []), result
    assert result["traffic"] == {"messages": 6, "bytes": 30}, result


def test_an_order_that_the_lab_cannot_know_refutes_nothing():
    """node1 hands over a token three times, and prints that only when node2 has long taken it."""
    settings = "guarantee order safety: o\noutput gives\noutput takes\n"
    settings += "client exactly 3 at node1: pass, await gives"
    check = """
def check(run):
    held = 0
    for _, body in run.outputs():
        held += 1 if body["type"] == "gives" else -1
        if held < 0:
            yield "order", "node2 takes a token that node1 has not given"
"""
    source = """
udp = listen()
while me == "node2":
    _, sender = udp.recvfrom(9)
    for _ in range(TAKES):
        output(type="takes")
    udp.sendto(b"ok", sender)
for line in sys.stdin:
    with socket.socket(type=socket.SOCK_DGRAM) as unbound:
        unbound.sendto(b"token", peers["node2"])
        unbound.recv(9)
    output(type="gives")
"""
    with tempfile.TemporaryDirectory() as folder:
        write_exercise(folder, settings, check)
        late = run_source(folder, source.replace("TAKES", "1"), "--delay", "20ms", *PATIENT)
        assert not with_outcome(late, "violated"), late
        assert all("another order" in why for why in with_outcome(late, "unknown").values()), late
        wrong = run_source(folder, source.replace("TAKES", "2"), *PATIENT)
        assert list(with_outcome(wrong, "violated")) == ["order"], wrong


def python(file, *arguments):
    return "--program", shlex.join(["python3", "-S", f"{PROGRAMS}/{file}", *arguments])


def test_an_answer_to_a_port_from_inside_a_message_is_noticed():
    inside = run("mutual-exclusion", *python("udp_lock.py", "inside"), "--ops", "6", *PATIENT)
    assert re.search(r"node[23] sent the number of its PORT to node1", problems(inside)), inside
    source = run("mutual-exclusion", *python("udp_lock.py", "source"), "--ops", "6", *PATIENT)
    assert (source["status"], source["problems"], source["commands"]) == (0, [], 6), source
    assert "Only messages to the addresses in PEERS" in source["page"]


def long_the_lab_waits_for_a_program_that_sleeps_and_says_so():
    with tempfile.TemporaryDirectory() as folder:
        status, out, err = lab("run", "election", *python("late_takeover.py"), "--out", folder, *PATIENT)
    assert status == 2 and re.search(r"takes node[12] as the leader", " ".join(out.split())), out + err
    assert "waiting for the nodes' answers" in err, err


def long_a_line_that_is_almost_an_output_is_quoted():
    """Such a run lasts until its time-out. A busy machine needs a longer one to start the nodes."""
    for habit, line in (("prompt", 'command> {"type": "enter"}'), ("repr", "{'type': 'enter'}")):
        results = (run("mutual-exclusion", *python("lock.py", habit), "--timeout", f"{s}s") for s in (8, 60))
        result = next(each for each in results if line in problems(each))
        assert result["status"] == 2 and len(result["problems"]) == 1, result


def long_only_a_program_that_gets_messages_must_listen_where_the_lab_connects():
    result = run("mutual-exclusion", *python("lock.py", "client-only"), *PATIENT)
    assert (result["status"], result["problems"]) == (0, []), result

    source = """
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.1.1", int(os.environ["PORT"])))
sys.stdin.readline()
"""
    result = run_source(BARRIER, source, *PATIENT)
    assert "listens only on the address 127.0.1.1" in problems(result), result
    if os.path.exists("/proc/net/if_inet6") and "0" * 31 + "1" in read("/proc/net/if_inet6"):
        result = run("mutual-exclusion", *python("lock.py", "ipv6"), *PATIENT)
        assert result["status"] == 2 and "listens only on the address ::1" in problems(result), result


def long_a_program_that_floods_gets_the_limit_named():
    connect = 'door = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))\n'
    connect += 'peer = socket.create_connection(peers["node1"])\n'
    for source, words in (
        (
            "udp = listen()\nwhile me == 'node1': print('x' * 10**6)",
            "node1 printed more than the limit of 64 MiB",
        ),
        (
            "udp = listen()\nwhile me == 'node1': os.write(2, b'x' * 10**6)",
            "node1 printed more than the limit",
        ),
        (connect + "while me == 'node2': peer.sendall(bytes(10**6))", "node2 sent so much"),
    ):
        result = run_source(BARRIER, source + "\nsys.stdin.read()", *PATIENT)
        assert result["status"] == 2 and words in problems(result) and len(result["problems"]) == 1, result


def long_programs_in_the_manner_of_students_get_their_verdicts():
    """A real run may miss a mistake, so a wrong program has several runs."""
    claims = [line.split() for line in read(PROGRAMS, "verdicts.txt").splitlines() if line[0] != "#"]
    with tempfile.TemporaryDirectory() as folder:
        java = "-XX:TieredStopAtLevel=1"
        subprocess.run(["javac", f"-J{java}", "-d", folder, f"{PROGRAMS}/TravaCentral.java"], check=True)
        for exercise, file, verdict, *options in claims:
            name, ending = file.split(".")
            start = {"py": "python3 -S", "js": "node"}.get(ending)
            command = f"{start} {PROGRAMS}/{file}" if start else f"java {java} -cp {folder} {name}"
            options += ["--program", command, "--timeout", f"{LIMIT}s"]
            results = (run(exercise, *options, "--seed", str(seed)) for seed in range(1, 21))
            if verdict == "holds":
                result = next(results)
                assert result["status"] == 0 and "did not listen" not in problems(result), (file, result)
            else:
                found = next(filter(None, (with_outcome(each, "violated") for each in results)), {})
                assert list(found) == [verdict], (file, found)


def long_a_program_that_does_not_flush_is_told_so():
    source = "udp = listen()\nfor line in sys.stdin:\n    print(json.dumps({'type': 'leave'}))"
    result = run_source(BARRIER, source, "--timeout", "2s")
    assert result["status"] == 2 and "flush" in problems(result), result


def long_a_program_that_does_not_listen_is_told_so():
    result = run_source(BARRIER, "sys.stdin.read()", "--timeout", "200ms")
    assert result["status"] == 2 and "did not listen on its PORT" in problems(result), result
    assert "only crashes and pauses were tried" in problems(result) and result["traffic"] is None, result


def long_children_are_ended_and_named():
    daemon = "subprocess.Popen(['sleep', '1000'], start_new_session=True)\n"
    result = run_source(BARRIER, daemon + read("course/examples/barrier_udp.py"), *PATIENT)
    assert result["status"] == 0 and "left child processes behind" in problems(result), result

    result = run_source(BARRIER, "subprocess.Popen(['sleep', '1000'])", *PATIENT)
    assert result["status"] == 2 and "left child processes behind" in problems(result), result


def long_a_program_that_ends_is_quoted():
    result = run(BARRIER, "--program", "no-such-program", *PATIENT)
    assert result["status"] == 2 and not with_outcome(result, "holds"), result
    assert re.search(r"status 127.*no-such-program", problems(result)), result


def long_a_log_may_have_any_bytes():
    noise = r"""
sys.stdout.buffer.write(b'\xff\x1b[2J\n{"type":"x","n":NaN}\n{"type":"\\ud800"}\n' + b'[' * 9999 + b'\n')
"""
    result = run_source(BARRIER, noise + read("course/examples/barrier_udp.py"), *PATIENT)
    assert result["status"] == 0 and "count as the log" in problems(result), result


def long_a_killed_program_restarts_with_its_folder():
    """node1 outputs `back` when node2 answers that it has found its file again."""
    settings = "guarantee back progress: b\noutput back\ncrashes 1 restart\nclient exactly 1 at node1: go"
    check = "def check(run):\n    if not run.outputs():\n        yield 'back', 'never'"
    source = """
mark = os.path.join(os.environ["DATA_DIR"], "mark")
life = b"second" if os.path.exists(mark) else b"first"
open(mark, "w").close()
server = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
while me == "node2":
    with server.accept()[0] as peer:
        peer.sendall(life)
answer = b""
while answer != b"second":
    try:
        with socket.create_connection(peers["node2"], 5) as peer:
            answer = peer.recv(9)
    except OSError:
        pass
    time.sleep(0.05)
output(type="back")
sys.stdin.read()
"""
    with tempfile.TemporaryDirectory() as folder:
        write_exercise(folder, settings, check)
        result = run_source(folder, source, "--kill", "node2@200ms", "--restart-after", "1s", *PATIENT)
    assert result["status"] == 0 and result["lives"] == {"node1": 1, "node2": 2}, result


def long_the_examples_of_the_page_work():
    lines = re.findall(r"```sh\n(.*?)```", read("course/docs/real.md"), re.S)[-1].splitlines()
    results = []
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(ROOT)
        for words in (shlex.split(line.replace("build/barrier", folder)) for line in lines):
            if words[0] == "javac":
                subprocess.run([words[0], "-J-XX:TieredStopAtLevel=1", *words[1:]], check=True)
            else:
                results.append(run(*words[2:], *PATIENT))
    _, tcp, rmi = results
    assert [result["status"] for result in results] == [0, 0, 0], results
    assert tcp["traffic"] == {"messages": 6, "bytes": 36} and tcp["problems"] == [], tcp
    assert rmi["traffic"] is None and "only crashes and pauses were tried" in problems(rmi), rmi


if __name__ == "__main__":
    main(sys.modules[__name__])
