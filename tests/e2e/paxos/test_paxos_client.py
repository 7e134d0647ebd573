#!/usr/bin/python3
"""Tests the client of Paxos: its prompt, its HTTP service, and its retries."""

import itertools
import json
import os
import pty
import re
import subprocess
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from ordem import LIMIT, Skip, environment_without, program, scratch_folder, succeeds, wait_until
from paxos import Cluster, request
from ports import hold_port, hold_ports
from pseudo_terminal import PseudoTerminal
from tap import main


def prompt(lines, target, *options, **environment):
    """Types lines through a pipe; returns the exit status, the answers and standard error."""
    clean = environment_without("NODE_ID", "PROPOSERS", "ROLE")
    options = options or ("--timeout", str(LIMIT))
    done = subprocess.run(
        [program("paxos"), "client", "--target", target, *options],
        input="".join(line + "\n" for line in lines).encode(),
        capture_output=True,
        timeout=2 * LIMIT,
        env=clean | environment,
    )
    answers = [json.loads(line) for line in done.stdout.decode().splitlines() if line.startswith("{")]
    return done.returncode, answers, done.stderr.decode()


# The errors of a client that stalled, or whose FakeProposer did.
NO_CONNECTION = "no connection to"
NO_ANSWER = "no answer from"


def prompt_until_error(target, seconds, *disturbed):
    """Types a command with a time-out so short that it fails. Repeats it while the error contains one of the
    texts in `disturbed`. Returns the exit status and the answer."""

    def run():
        status, (reply,), _ = prompt(["SET x 1"], target, "--timeout", seconds)
        return None if any(words in reply.get("error", "") for words in disturbed) else (status, reply)

    return wait_until(run, f"a run without {disturbed}")


def addresses(members):
    return ",".join(member.address for member in members)


class FakeProposer:
    """Handles each new command with the next of `acts`, and repeats the last act when they run out.

    An act is (status, reply), (status, reply, headers), "hang up", "wait" or "die". A retry gets the same
    act, because a stall can cause one at any time. With `each_try`, every request takes the next act."""

    def __init__(self, *acts, each_try=False):
        self.acts, self.bodies, self.each_try = list(acts), [], each_try
        fake = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                fake.bodies.append(body)
                number = len(fake.bodies) - 1 if fake.each_try else fake.commands().index(body)
                act = fake.acts[min(number, len(fake.acts) - 1)]
                if act == "die":
                    fake.server.shutdown()
                    fake.server.server_close()
                    act = "hang up"

                if act == "hang up":
                    self.close_connection = True
                    return
                if act == "wait":
                    fake.leaving.wait(LIMIT)
                    self.close_connection = True
                    return

                status, reply, headers = (*act, {})[:3]
                data = reply if isinstance(reply, bytes) else json.dumps(reply).encode()
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)

                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, *_):
                pass

        (self.held,) = hold_ports(1)  # the port stays reserved after the proposer has stopped
        self.server = ThreadingHTTPServer(self.held.getsockname(), Handler)
        self.server.daemon_threads = True
        self.address = f"127.0.0.1:{self.server.server_port}"
        self.leaving = threading.Event()
        threading.Thread(
            target=self.server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True
        ).start()

    def commands(self):
        """Returns the bodies of the requests, without retries."""
        return list(dict.fromkeys(self.bodies))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.leaving.set()
        self.server.shutdown()
        self.server.server_close()
        self.held.close()


DECIDED = (200, {"status": "decided", "instanceId": 9, "proposerId": 1})


held = []  # ports that stay reserved until this process exits


def dead_address():
    """An address that never has a listener."""
    held.extend(hold_ports(1))
    return f"127.0.0.1:{held[-1].getsockname()[1]}"


# ---- the prompt ----


# Tier: edit
def test_the_prompt_runs_commands_from_a_pipe():
    with Cluster(proposers=3, acceptors=3, learners=1) as cluster:
        cluster.start().leader()
        lines = [
            "SET x hello there",
            "get x",
            "",
            "GET y",
            'SET q "quoted"',
            "PRINT",
            "HELP",
            "EXIT",
            "SET x never",
        ]
        status, replies, err = prompt(lines, addresses(cluster.proposers))
        assert status == 0 and err == "", (status, err)
        assert [reply["status"] for reply in replies] == ["decided"] * 5, replies
        assert replies[1]["value"] == "hello there" and replies[2]["value"] is None, replies
        assert replies[4]["snapshot"] == {"x": "hello there", "q": '"quoted"'}, replies
        assert cluster.read("x")["value"] == "hello there"


def test_the_client_follows_a_redirect_to_the_leader():
    with Cluster(learners=1) as cluster:
        leader = cluster.start().leader()
        for follower in (member for member in cluster.proposers if member is not leader):
            status, (reply,), _ = prompt(["SET x 1"], follower.address)
            decider = cluster.proposers[reply["proposerId"] - 1]
            assert status == 0 and reply["proposer"] == decider.address, reply
            assert reply["tries"] > 1 or decider is follower, "on a busy machine another one may lead by now"


def test_invalid_lines_get_an_error_in_their_turn():
    with FakeProposer(DECIDED) as proposer:
        lines = [
            "SET a 1",
            "frob",
            "GET",
            "SET a",
            "PRINT all",
            "GET a b",
            "SET " + "k" * 2000 + " 1",
            "SET b 2",
        ]
        status, replies, _ = prompt(lines, proposer.address)
        assert status == 1, replies
        assert ["error" in reply for reply in replies] == [False] + [True] * 6 + [False], replies
        assert len(proposer.commands()) == 2

        done = subprocess.run(
            [program("paxos"), "client", "--target", proposer.address],
            input=b"SET a \xff\nSET a " + b"x" * (1 << 21) + b"\nSET b 1",
            capture_output=True,
            timeout=LIMIT,
        )
        replies = [json.loads(line) for line in done.stdout.splitlines()]
        assert done.returncode == 1, replies
        assert ["error" in reply for reply in replies] == [True, True, False], replies


def test_the_refusal_of_a_proposer_is_shown():
    refusals = [
        (400, {"error": "no"}),
        (413, {"error": "too long"}),
        (200, b"<html>"),
        (200, b""),
        (418, {"error": "\x1b[31m"}),
    ]

    with FakeProposer(*refusals, DECIDED) as proposer:
        status, replies, _ = prompt(["SET a 1"] * 6, proposer.address)
        assert status == 1 and len(replies) == 6, replies
        assert [reply["error"] for reply in replies[:2]] == ["no", "too long"], replies
        assert all("answer is invalid" in reply["error"] for reply in replies[2:4]), replies
        assert replies[5]["status"] == "decided", replies


def test_answers_are_text_at_a_terminal_unless_json_is_asked_for():
    def shown(*options):
        screen, output = pty.openpty()
        subprocess.run(
            [
                program("paxos"),
                "client",
                *("--target", cluster.proposers[0].address),
                *("--timeout", str(LIMIT)),
                *options,
            ],
            input=b'SET x "1"\nGET x\nGET y\nPRINT\nSET x\n',
            stdout=output,
            timeout=LIMIT,
        )
        os.write(output, b"end\n")
        with open(screen, encoding="utf-8") as lines, open(output, "wb"):
            return [line.strip() for line in iter(lines.readline, "end\n") if not line.startswith("waiting")]

    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        cluster.start().write("x", 0)
        *answers, error = shown()
        assert answers == ["ok", r'x = "\"1\""', "y = null", r'{"x":"\"1\""}'], answers
        assert error.startswith("error: SET needs"), error
        assert json.loads(shown("--json")[1])["value"] == '"1"'


def test_a_client_that_inherits_the_settings_of_a_running_one_is_a_prompt_or_names_the_option():
    """As under `docker exec client-1 paxos client`."""
    with (
        scratch_folder() as shared,
        Cluster(proposers=1, acceptors=1, learners=1, clients=1, LAB_GROUP_DIR=shared) as cluster,
    ):
        cluster.start().leader()
        entries = Path(f"/proc/{cluster.clients[0].process.pid}/environ").read_text().rstrip("\0").split("\0")
        inherited = dict(entry.split("=", 1) for entry in entries)

        def run(**settings):
            command = [program("paxos"), "client"]
            return subprocess.run(
                command,
                input="SET x 1\n",
                env=inherited | settings,
                capture_output=True,
                text=True,
                timeout=LIMIT,
            )

        beside = run()
        assert beside.returncode == 0 and json.loads(beside.stdout)["status"] == "decided", beside
        outside = run(LAB_GROUP_DIR="")
        assert outside.returncode == 1 and "--target" in outside.stderr, outside


def test_the_judge_finds_the_commands_of_all_clients_in_the_logs():
    """As in the composition, where the prompt of `docker exec` appends to the log of its container."""
    with Cluster(proposers=1, acceptors=1, learners=2, clients=1) as cluster:
        cluster.start().leader()
        client = cluster.clients[0]
        assert client.post("/operation", {"operation": "SET", "resource": "x", "data": 1})[0] == 200

        cluster.acceptors[0].pause()
        client.post("/start", {"operations": 20, "rate": 2000})
        wait_until(lambda: len(client.events("invoke")) == 21, "20 operations at once")
        cluster.acceptors[0].resume()
        senders = {event["sender_id"] for event in client.events("invoke")}
        assert len(senders) == 21, "each concurrent operation must have its own client id"
        wait_until(lambda: client.status()["inFlight"] == 0, "the end of the load")

        subprocess.run(
            [program("paxos"), "client", "--target", cluster.proposers[0].address],
            check=True,
            timeout=LIMIT,
            input=b"GET y\nGET x\nSET x 2\nGET x\nPRINT\n",
            capture_output=True,
            env=os.environ | {"PROMPT_LOG_FILE": client.screen_path},
        )

        def judged():
            logs = "".join(
                f"{member.name}  | {line}\n"
                for member in cluster.all()
                for line in member.screen().splitlines()
            )
            return subprocess.run(
                [program("lab"), "compare", "-"], input=logs, capture_output=True, text=True
            ).stdout

        wait_until(lambda: len(re.findall(r' complete |"complete"', client.screen())) == 25, client.screen)
        wait_until(
            lambda: len({member.status()["writes"] for member in cluster.learners}) == 1, "equal learners"
        )

        for member in reversed(cluster.all()):
            member.stop()
        verdicts = judged()
        assert "✓ linearizable" in verdicts and not re.search(r"^ *[✗?] ", verdicts, re.M), verdicts


def test_answers_end_with_a_newline():
    with Cluster(proposers=1, acceptors=1, learners=1, stores=1, clients=1) as cluster:
        for member in cluster.start().all():
            for path in ("/health", "/status", "/stats", "/logs/important"):
                with urllib.request.urlopen(f"http://{member.address}{path}", timeout=LIMIT) as answer:
                    assert answer.read().endswith(b"}\n"), (member.name, path)


def test_a_waiting_client_says_that_it_waits_for_the_leader():
    screen, output = pty.openpty()
    with (
        open(screen, encoding="utf-8") as lines,
        open(output, "wb"),
        subprocess.Popen(
            [program("paxos"), "client", "--target", dead_address(), "--timeout", str(LIMIT)],
            stdin=subprocess.PIPE,
            stdout=output,
        ) as client,
    ):
        os.write(client.stdin.fileno(), b"GET x\n")
        assert lines.readline().startswith("waiting for the leader")
        client.terminate()


def test_the_prompt_on_a_terminal_has_editing_and_history():
    with FakeProposer((200, {"status": "decided", "instanceId": 1, "value": "hello"})) as proposer:
        command = [program("paxos"), "client", "--target", proposer.address]
        with PseudoTerminal(command, os.environ | {"TERM": "xterm"}) as terminal:
            terminal.read(b"type HELP for the commands")
            terminal.type(b"GET xx\x7f\n")
            terminal.read(b'x = "hello"')
            terminal.type(b"\x1b[A\n")  # arrow up repeats the command
            terminal.read(b'x = "hello"')

            terminal.type(b"nonsense\n")
            terminal.read(b"type HELP")
            terminal.type(b"help\n")
            terminal.read(b"read the latest value")
            terminal.type(b"exit\n")
            assert terminal.wait() == 0

        first, second = map(json.loads, proposer.commands())
        assert first["resource"] == second["resource"] == "x", (first, second)
        assert first["clientId"] == second["clientId"], (first, second)
        assert first["timestamp"] < second["timestamp"], (first, second)


def test_invalid_arguments_are_refused():
    def run(*arguments, **environment):
        clean = environment_without("NODE_ID", "PROPOSERS", "ROLE")
        done = subprocess.run(
            [program("paxos"), "client", *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=LIMIT,
            env=clean | environment,
        )
        return done.returncode, done.stderr.decode()

    assert "no proposer given" in run()[1]
    for arguments in (("--target",), ("--target", "x:1", "more"), ("--frob", "1")):
        assert run(*arguments)[0] == 2 and "usage" in run(*arguments)[1], arguments

    for target in (
        "",
        "x",
        "x:",
        "x:0",
        "x:65536",
        "x:1,",
        ",x:1",
        "a:1,,b:2",
        "::1:80",
        "x:1," * 40 + "x:1",
        "h" * 300 + ":1",
    ):
        status, err = run("--target", target)
        assert status == 2 and "--target" in err and len(err) < 1000, (target, err)
    assert run(PROPOSERS="x:y")[0] == 2 and "PROPOSERS" in run(PROPOSERS="x:y")[1]
    for seconds in ("0", "-1", "nan", "1e9", "1s", ""):
        assert "--timeout takes" in run("--target", "x:1", "--timeout", seconds)[1], seconds
    assert "standard input holds no commands" in run("--target", "x:1")[1]
    assert run("--help")[0] == 0


# ---- retries ----


def test_the_client_waits_for_a_leader():
    with FakeProposer((503, {"error": "no leader"})) as idle, Cluster(learners=1) as cluster:
        cluster.start(*cluster.acceptors, *cluster.learners)
        target = f"{idle.address},{addresses(cluster.proposers)}"
        process = subprocess.Popen(
            [program("paxos"), "client", "--target", target, "--timeout", str(LIMIT)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        process.stdin.write(b"SET x 1\n")
        process.stdin.flush()
        wait_until(lambda: idle.bodies, "a failed request")

        cluster.start()
        reply = json.loads(process.communicate(timeout=LIMIT)[0])
        assert process.returncode == 0 and reply["status"] == "decided" and reply["tries"] > 1, reply


def test_a_retry_has_the_same_client_id_and_timestamp():
    acts = (
        "hang up",
        (500, {"error": "?"}),
        (503, {"error": "no leader"}, {"Retry-After": "1"}),
        (504, {}),
        DECIDED,
    )

    with FakeProposer(*acts, each_try=True) as proposer:
        status, (reply,), _ = prompt(["SET x 1"], proposer.address)
        assert status == 0 and reply["tries"] >= 5, reply  # more if a process was suspended
        assert len(proposer.commands()) == 1 and len(proposer.bodies) >= 5, proposer.bodies
        fields = set(json.loads(proposer.bodies[0]))
        assert fields == {"clientId", "timestamp", "operation", "resource", "data"}


def test_the_client_tries_the_next_proposer_and_remembers_the_leader():
    with FakeProposer((503, {"error": "no leader"})) as idle, FakeProposer(DECIDED) as leader:
        target = f"{dead_address()},{idle.address},{leader.address}"

        def is_asked_first():
            status, replies, _ = prompt(["SET x 1", "SET x 2"], target)
            assert status == 0 and [reply["proposer"] for reply in replies] == [leader.address] * 2, replies
            return replies[1]["tries"] == 1

        wait_until(is_asked_first, "a second command that goes to the leader first")


def test_invalid_and_circular_redirects_end():
    with FakeProposer(DECIDED) as leader:
        for location in (
            "",
            "http://",
            "ftp://x",
            "/propose",
            f"http://{dead_address()}/propose",
            "http://" + "h" * 400 + ":1/",
            "http://x:99999/",
        ):
            with FakeProposer((307, {}, {"Location": location})) as lost:
                status, (reply,), _ = prompt(["SET x 1"], f"{lost.address},{leader.address}")
                assert status == 0 and reply["proposer"] == leader.address, (location, reply)

    with FakeProposer((200, {})) as one:
        one.acts = [(307, {}, {"Location": f"http://{one.address}/propose"})]
        status, reply = prompt_until_error(one.address, "1", NO_CONNECTION, NO_ANSWER)
        assert status == 1 and "it was not executed" in reply["error"] and reply["tries"] < 200, reply


def test_an_error_says_whether_the_command_may_have_been_executed():
    status, (reply,), _ = prompt(["SET x 1"], f"{dead_address()},{dead_address()}", "--timeout", "0.5")
    assert status == 1 and "it was not executed: " in reply["error"], reply
    # The second error occurs if the machine stalls.
    assert "refused" in reply["error"] or "no connection" in reply["error"], reply

    with FakeProposer((503, {"error": "no leader is known"})) as proposer:
        status, reply = prompt_until_error(proposer.address, "0.5", NO_CONNECTION, NO_ANSWER)
        assert "it was not executed" in reply["error"] and "no leader is known" in reply["error"], reply

    for act in ("wait", "hang up", (504, {"error": "unknown"}), (500, {})):
        with FakeProposer(act) as proposer:
            status, reply = prompt_until_error(proposer.address, "0.5", NO_CONNECTION)
            assert status == 1 and "may or may not have been executed" in reply["error"], (act, reply)


def test_a_proposer_that_dies_with_a_command_may_have_done_it():
    # Long enough for a retry of the first command.
    with FakeProposer(DECIDED, "die") as proposer:
        status, replies, _ = prompt(["SET x 1", "SET x 2"], proposer.address, "--timeout", "6")
        assert status == 1 and replies[0]["status"] == "decided", (replies, proposer.bodies)
        assert len(proposer.commands()) == 2, (replies, proposer.bodies)
        assert "may or may not have been executed" in replies[1]["error"], replies


def test_the_client_reports_errors_in_portuguese():
    status, (reply,), _ = prompt(
        ["SET x 1"], dead_address(), "--timeout", "0.3", LANG="pt_BR.UTF-8", LC_ALL="pt_BR.UTF-8"
    )
    assert "não foi executado" in reply["error"], reply


def test_the_prompt_translates_the_refusal_of_an_instance_that_was_decided_twice():
    refusal = (
        "a learner has applied another value in this instance, so the command may have no effect: does an "
        "acceptor run on an old copy of its folder?"
    )
    with FakeProposer((504, {"error": refusal})) as proposer:
        command = [program("paxos"), "client", "--target", proposer.address, "--timeout", "2"]
        settings = {"TERM": "xterm", "LANG": "pt_BR.UTF-8", "LC_ALL": "pt_BR.UTF-8"}
        with PseudoTerminal(command, os.environ | settings) as terminal:
            terminal.read(b"HELP")
            terminal.type(b"SET x 1\n")
            terminal.read("cópia antiga".encode())


# ---- the service ----


def test_one_client_reads_the_writes_of_another():
    with Cluster(proposers=3, acceptors=3, learners=2, clients=2) as cluster:
        one, two = cluster.clients
        for client in cluster.clients:
            client.start("--timeout", str(LIMIT))  # an election may take this long
        cluster.start().leader()
        for client in cluster.clients:
            client.wait_healthy()

        for data in ("text", 7, None, {"a": [1, {"b": "ç"}]}, "<script>alert(1)</script>"):
            status, reply, _ = one.post("/operation", {"operation": "SET", "resource": "x", "data": data})
            assert status == 200 and reply["status"] == "decided" and reply["latencyUs"] > 0, reply
            status, reply, _ = two.post("/operation", {"operation": "get", "resource": "x"})
            assert status == 200 and reply["value"] == data, (data, reply)

        status, reply, _ = two.post("/operation", {"operation": "GET", "resource": "x", "stale": True})
        assert status == 200 and reply["status"] == "stale" and reply["ageMs"] >= 0, reply
        status, reply, _ = two.post("/operation", {"operation": "PRINT"})
        assert reply["snapshot"] == {"x": "<script>alert(1)</script>"}, reply

        asked = one.get("/history")[1]["operations"]["items"]
        assert [item["operation"] for item in asked] == ["SET"] * 5, asked
        assert asked[-1]["data"] == "<script>alert(1)</script>", asked

        notifications = wait_until(
            lambda: one.get("/history")[1]["notifications"]["items"], "a learner's notification"
        )
        assert isinstance(notifications[0], dict), notifications
        assert one.stop() == 0


def wait_for_status(client, condition):
    """Waits until the client's status meets the condition, and returns that status."""

    def matching():
        status = client.status()
        return status if condition(status) else None

    return wait_until(matching, client.status)


def test_a_load_runs_to_its_end_and_survives_a_killed_leader():
    with Cluster(proposers=3, acceptors=3, learners=1, clients=1) as cluster:
        client = cluster.clients[0]
        client.start("--timeout", str(LIMIT))  # an election may take this long
        cluster.start().leader()
        client.wait_healthy()

        load = {"rate": 500, "operations": 200, "keys": 3, "readShare": 0.5, "size": 100}
        assert client.post("/start", load)[0] == 200
        ended = wait_for_status(client, lambda status: status["done"] + status["failed"] == 200)
        assert ended["failed"] == 0 and not ended["running"] and 0 < ended["p50Us"] <= ended["p99Us"], ended

        writes = [len(cluster.read(f"key{i}")["value"] or "") for i in range(3)]
        assert set(writes) <= {0, 100} and 100 in writes, writes
        assert client.post("/start", {"rate": 100})[0] == 200

        status, reply, _ = client.post("/start", {"rate": 100})
        assert status == 409 and "running" in reply["error"], reply
        wait_until(lambda: client.status()["done"] > 20, "the first operations")
        cluster.leader().kill()
        before = client.status()["done"]
        wait_until(lambda: client.status()["done"] > before + 100, "operations under another leader")

        stopped = client.post("/stop", {})[1]
        assert not stopped["running"], stopped
        ended = wait_for_status(client, lambda status: status["inFlight"] == 0)
        assert ended["done"] + ended["failed"] == ended["sent"] and ended["failed"] == 0, ended
        assert client.post("/stop", {})[0] == 200, "a second stop must do no harm"
        assert client.get("/history")[1]["notifications"]["items"] == [], "a load causes no notifications"

        kinds = [e["message"] for e in client.events("load")]
        assert len(kinds) == 4, kinds


def test_the_service_refuses_invalid_requests():
    with FakeProposer(DECIDED) as proposer, Cluster(0, 0, clients=1, PROPOSERS=proposer.address) as cluster:
        client = cluster.start().clients[0]
        for body, word in (
            ("", "JSON"),
            ("{", "JSON"),
            ("[]", "JSON"),
            ("{}", "operation"),
            ({"operation": 1}, "operation"),
            ({"operation": None}, "operation"),
            ({"operation": "GET", "stale": "yes"}, "stale"),
        ):
            status, reply, _ = client.post("/operation", body)
            assert status == 400 and word in reply["error"], (body, reply)
        assert proposer.bodies == [], "an invalid command reached the proposer"

        for body, word in (
            ({"rate": 0}, "rate"),
            ({"rate": -1}, "rate"),
            ({"rate": 1.5}, "rate"),
            ({"rate": "9"}, "rate"),
            ({"rate": 1e30}, "rate"),
            ('{"rate": 99999999999999999999999999999999999999999}', "rate"),
            ({"operations": -1}, "operations"),
            ({"keys": 0}, "keys"),
            ({"keys": None}, "keys"),
            ({"size": 65537}, "size"),
            ({"readShare": 1.1}, "readShare"),
            ({"readShare": "half"}, "readShare"),
            ({"readShare": -0.1}, "readShare"),
            ("{]", "JSON"),
        ):
            status, reply, _ = client.post("/start", body)
            assert status == 400 and word in reply["error"] and len(reply["error"]) < 300, (body, reply)
        assert not client.status()["running"]
        assert client.post("/notification", "nonsense")[0] == 400
        assert client.post("/notification", {"x": "y" * 5000})[0] == 413
        assert client.post("/operation", b"x" * (2 << 20))[0] == 413
        for path in (
            "/history?after=x",
            "/history?count=100000",
            "/cluster?lines=-1",
            "/cluster?operations=1e9",
        ):
            assert client.get(path)[0] == 400, path
        for path in (
            "/nothing",
            "/members",
            "/members/client-1",
            "/members//status",
            "/members/client-1/propose",
            "/members/client-1/status/x",
            "/members/client-2/status",
            "/members/proposer-1%2f..%2fclient-1/status",
            "/page.js/",
            "/../page.js",
        ):
            assert client.get(path)[0] == 404, path

        for method, path, allowed in (
            ("GET", "/operation", "POST"),
            ("DELETE", "/", "GET"),
            ("POST", "/cluster", "GET"),
            ("POST", "/members/client-1/status", "GET"),
        ):
            status, reply, headers = request(client.address, method, path)
            assert status == 405 and headers["Allow"] == allowed, (method, path, headers)


def test_the_client_polls_the_members_for_its_page():
    with Cluster(proposers=3, acceptors=3, learners=1, clients=1, DEBUG="true") as cluster:
        cluster.start().leader()
        client = cluster.clients[0]

        def answer_to(path):  # retries after 503, which means that the member answered late
            status, reply = wait_until(
                lambda: (answer := client.get(path))[0] != 503 and answer, f"{path} is answered"
            )
            assert status == 200, (status, reply)
            return reply

        assert answer_to("/members/acceptor-1/status")["role"] == "acceptor"
        assert answer_to("/members/learner-1/health") == {"status": "healthy"}
        assert answer_to("/members/proposer-2/logs")["logs"][0]["node"] == "proposer-2"
        assert answer_to("/members/client-1/logs/important")["logs"][0]["event"] == "start"
        assert answer_to("/members/acceptor-1/stats")["requests"] > 0

        def complete_view():
            view = client.get("/cluster")[1]
            return (
                view if all(m["state"] == "up" for m in view["members"]) and view["lines"]["items"] else None
            )

        view = wait_until(complete_view, "all members are up, and have logged")
        names = [f"{role}-{i}" for role in ("proposer", "acceptor") for i in (1, 2, 3)] + [
            "learner-1",
            "client-1",
        ]
        assert [member["name"] for member in view["members"]] == names
        assert all("peers" not in m["status"] for m in view["members"])
        wait_until(
            lambda: {f"acceptor-{i}" for i in (1, 2, 3)}
            <= {line["node"] for line in client.get("/cluster")[1]["lines"]["items"]},
            "log lines of all acceptors",
        )

        lines = client.get("/cluster")[1]["lines"]
        assert len({json.dumps(line) for line in lines["items"]}) == len(lines["items"]), "a line is repeated"
        known = lines["items"]

        def nothing_is_new():  # retries, because members may have logged more lines
            nonlocal known, lines
            lines = client.get(f"/cluster?lines={lines['next']}")[1]["lines"]
            assert not any(line in known for line in lines["items"]), "a known line was sent again"
            known = known + lines["items"]
            return lines["items"] == []

        wait_until(nothing_is_new, "all log lines are served")

        def requests_sent():
            """Counts the client's requests to one member, which it polls about twice a second."""
            return next(peer["sent"] for peer in client.status()["peers"] if peer["name"] == "acceptor-1")

        before = requests_sent()
        for _ in range(200):  # many viewers at once
            client.get("/cluster")
        assert requests_sent() - before < 200, "viewers must share the results of one poll"
        cluster.acceptors[1].kill()

        def dead_one():  # retries, because a slow member also counts as down until it answers
            dead = [m for m in client.get("/cluster")[1]["members"] if m["state"] == "down"]
            return dead[0] if [m["name"] for m in dead] == ["acceptor-2"] else None

        dead = wait_until(dead_one, "acceptor-2 to be shown as down")
        assert dead["error"] != "" and dead["status"]["role"] == "acceptor", dead
        status, reply = client.get("/members/acceptor-2/status")
        assert status == 503 and "error" in reply, reply
        cluster.acceptors[1].start().wait_healthy()
        wait_until(
            lambda: all(m["state"] == "up" for m in client.get("/cluster")[1]["members"]),
            "acceptor-2 to be shown as up",
        )


def test_members_are_not_polled_without_an_open_page():
    with Cluster(proposers=0, acceptors=1, clients=1, PROPOSERS=dead_address()) as cluster:
        client = cluster.start().clients[0]

        def count_requests():
            """Asks through the client, so the answer also shows that the client's event loop has run."""
            return wait_until(lambda: client.get("/members/acceptor-1/stats")[1].get("requests"), "the count")

        def is_polled():
            before = count_requests()
            client.get("/cluster")
            return count_requests() > before + 1

        def is_quiet():
            before = count_requests()
            time.sleep(2.5)  # longer than the interval between two polls
            count_requests()  # a poll that is overdue leaves now
            return count_requests() == before + 2

        wait_until(is_polled, "a poll for the open page")
        wait_until(is_quiet, "the client to stop polling")


def test_a_stopping_service_answers_its_waiting_requests():
    with Cluster(0, 0, clients=1, PROPOSERS=dead_address()) as cluster:
        client = cluster.start().clients[0]

        def requests():
            return client.get("/stats")[1]["requests"]

        answers, before, own_requests = [], requests(), itertools.count(1)
        asking = [
            threading.Thread(
                target=lambda: answers.append(
                    client.post("/operation", {"operation": "GET", "resource": "x"})
                )
            )
            for _ in range(5)
        ]

        for thread in asking:
            thread.start()
        # Each request for the statistics counts as a request, too.
        wait_until(lambda: requests() - next(own_requests) == before + 5, "the five operations to arrive")

        client.post("/start", {"rate": 100})
        wait_until(lambda: client.status()["inFlight"] > 10, "the load is under way")
        assert client.stop() == 0

        for thread in asking:
            thread.join(LIMIT)
        assert len(answers) == 5, answers
        for status, reply, _ in answers:
            assert status == 503 and "was not executed" in reply["error"], answers


def test_the_service_has_a_prompt_too():
    with FakeProposer(DECIDED) as proposer, Cluster(0, 0, clients=1, PROPOSERS=proposer.address) as cluster:
        member = cluster.clients[0]
        environment = (
            cluster.environment()
            | cluster.settings
            | {"NODE_ID": "1", "PORT": str(member.port), "DATA_DIR": member.folder}
        )

        def start():
            process = subprocess.Popen(
                [program("paxos"), "client"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                env=environment,
            )
            process.stdin.write(b"SET x 1\n")
            process.stdin.flush()
            assert json.loads(process.stdout.readline())["status"] == "decided"
            return process

        process = start()
        process.stdin.close()  # the service keeps running after its input ends
        asked = wait_until(
            lambda: member.get("/history")[1]["operations"]["items"], "the entry in the history"
        )
        assert asked[0]["from"] == "prompt" and asked[0]["resource"] == "x", asked

        process.terminate()
        assert process.wait(LIMIT) == 0
        process.stdout.close()
        process = start()
        assert process.communicate(b"EXIT\n", timeout=LIMIT) == (b"", None) and process.returncode == 0


def test_the_page_is_served_at_both_ports():
    with Cluster(0, 0, clients=1, PROPOSERS=dead_address()) as cluster:
        client = cluster.start().clients[0]
        page = f"127.0.0.1:{client.status()['pagePort']}"
        assert page != client.address and request(page, "GET", "/health")[1] == {"status": "healthy"}

        for path, kind in (("/", "text/html"), ("/page.css", "text/css"), ("/page.js", "text/javascript")):
            bodies = []
            for address in (page, client.address):
                done = subprocess.run(
                    ["curl", "-s", "-i", f"http://{address}{path}"], capture_output=True, timeout=LIMIT
                )
                head, _, body = done.stdout.decode().partition("\r\n\r\n")
                assert f"Content-Type: {kind}; charset=utf-8" in head and "default-src 'none'" in head, head
                assert "unsafe" not in head and "nosniff" in head, head
                bodies.append(body)
            assert bodies[0] == bodies[1] != ""
            foreign_url = re.search(r"https?://(?!www\.w3\.org/2000/svg)", bodies[0])
            assert foreign_url is None, "the page must use no other server"

        for address in (page, client.address):
            status, reply, _ = request(address, "POST", "/stop", {}, Origin="http://elsewhere.invalid")
            assert status == 403 and "another site" in reply["error"], reply
            assert request(address, "POST", "/stop", {}, Origin=f"http://{address}")[0] == 200


def test_invalid_settings_of_the_service_are_refused():
    def run(**environment):
        with Cluster(0, 0, clients=1, PROPOSERS=dead_address()) as cluster:
            own = {"NODE_ID": "1", "PORT": "0", "DATA_DIR": cluster.folder}
            done = subprocess.run(
                [program("paxos"), "client"],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=LIMIT,
                env=cluster.environment() | cluster.settings | own | environment,
            )
            return done.returncode, done.stderr.decode()

    for name, value in (
        ("PAGE_PORT", "x"),
        ("PAGE_PORT", "65536"),
        ("NODE_ID", "0"),
        ("NODE_ID", "32"),
        ("PORT", "-1"),
        ("PROPOSERS", "x"),
        ("ACCEPTORS", "a:1,"),
        ("CLIENTS", "a"),
    ):
        status, err = run(**{name: value})
        assert status != 0 and name in err, (name, value, err)


def test_a_prompt_in_a_container_logs_text_lines_like_its_main_process():
    if not succeeds("unshare", "--pid", "--fork", "--mount-proc", "true"):
        raise Skip("a PID namespace needs root")
    with hold_port() as held:
        client = f"{program('paxos')} client --target 127.0.0.1:{held.getsockname()[1]} --timeout 0.1"
        done = subprocess.run(
            ["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", f"echo SET x 1 | {client}"],
            env=os.environ | {"PROMPT_LOG_FILE": "/proc/1/fd/2"},
            capture_output=True,
            text=True,
            timeout=LIMIT,
        )
    assert re.findall(r"^[-+:.T\d]+ client\S+ (\w+)", done.stderr, re.M) == ["invoke", "complete"], done


if __name__ == "__main__":
    main(sys.modules[__name__])
