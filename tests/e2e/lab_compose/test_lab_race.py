#!/usr/bin/python3
"""The Compose services demo, prompt and compare, against real processes without Docker."""

import hashlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time

from chat import Chat
from chat_volume import SharedChat
from group_folder import NODES, Folder, addresses_of, multicast, start_nodes, start_sequencer, stop_all
from ordem import LIMIT, ROOT, environment_without, lab, program, wait_until
from parte1_group import Group
from paxos import Cluster
from rabbitmq import shared_broker
from race_screen import RaceScreen
from replica_group import Store
from repository_copy import copied_repository, type_in
from tap import main
from terminal import Terminal

SERVERS = ["server1", "server2", "server3"]
IN_IMAGE = {"LAB_SOURCES": "list", "ORDEM_IMAGE": "large lab"}
FAULT_LINES_MAX = 25  # of one demo in parts 1 to 4; each takes up to three rows in the terminal of `up`


def check_as_first(screen, first):
    """After any restart, a demo must give the verdicts of the first one."""
    assert screen.verdicts == first.verdicts and screen.status == first.status, (first, screen)
    assert first.verdicts and "?" not in first.verdicts.values(), first


def check_against_stores(screen, stores):
    """The screen is made from logs. It must show what the nodes answer."""
    assert screen.winners == [store["demo1"] for store in stores], screen


# Tier: edit
def test_the_nodes_of_parte1_disagree_each_time_and_the_network_is_restored():
    with multicast(NET_DELAY_MS="0-1") as group:
        for language in ("C.UTF-8", "C.UTF-8", "pt_BR.UTF-8"):
            screen = group.race(LC_ALL=language)
            assert screen.status == 0 and screen.fits() and screen.winners == ["B", "B", "A"], screen
            assert screen.shows_lesson("parte1") or "as réplicas divergem" in screen.text, screen
            assert "short.c: cd short && docker compose up\n" in screen.text, screen
            assert "FIFO" not in screen.text, "a guarantee that held by luck is shown"

        def delays(node):
            return [event["delay_range_ms"] for event in node.events("fault") if event["fault"] == "settings"]

        expected = ["0-1"] + ["0-0", "0-0", "0-0", "0-1"] * 3
        wait_until(lambda: all(delays(node) == expected for node in group.nodes), "the restored network")

        stores = [{key: value for _, key, value in node.delivered()} for node in group.nodes]
        check_against_stores(screen, stores)
        assert [store.get("demo2") for store in stores] == ["C", "C", None]
        assert "<html" in (group.folder.path / "report/report.html").read_text()


def test_the_steps_of_five_nodes_are_not_cut():
    names = [*NODES, "node4", "node5"]
    with Folder() as folder, Group(**folder.settings, MEMBERS=",".join(names)) as group:
        for name in names:
            group.start(name, PROMPT_FIFO=f"{folder.name}/{name}.fifo")
        for language, lost in ("C.UTF-8", "lost C"), ("pt_BR.UTF-8", "C se perde"):
            screen = folder.race("parte1", [], LC_ALL=language)
            assert len(screen.winners) == 5 and lost in screen.words and "…" not in screen.text, screen


def test_the_nodes_of_parte2_disagree():
    with Folder() as folder, Store("parte2", shared_broker(), **folder.settings) as store:
        nodes, targets = start_nodes(store)
        assert "docker compose run --rm demo" in lab("compare", **folder.settings)[1]
        screen = folder.race("parte2", NODES, targets, **IN_IMAGE)
        assert screen.shows_lesson("parte2") and screen.verdicts["delivery"] == "✓", screen
        assert "large lab" not in screen.text and len(folder.events("fault")) <= FAULT_LINES_MAX, screen
        out = lab("compare", **folder.settings, **IN_IMAGE)[1]
        assert "(not promised)" in out and "large lab" not in out, out
        check_against_stores(screen, [node.store() for node in nodes])


def test_the_nodes_of_parte2_disagree_although_one_gets_the_writes_late():
    """On a busy machine a node may find all writes in its queue, in the same order as the others."""
    with Folder() as folder, Store("parte2", shared_broker(), **folder.settings) as store:
        nodes, targets = start_nodes(store)
        command = [program("lab"), *folder.arguments("parte2", NODES, targets)]
        with subprocess.Popen(command, env=os.environ | folder.settings, stdout=subprocess.PIPE) as demo:
            wait_until(lambda: folder.events("send"), "the first write")
            nodes[2].process.send_signal(signal.SIGSTOP)
            time.sleep(1)  # part of the scenario: longer than the whole race needs
            nodes[2].process.send_signal(signal.SIGCONT)
            text = demo.communicate(timeout=LIMIT)[0].decode()
        assert RaceScreen(demo.returncode, text).shows_lesson("parte2"), text


def test_the_nodes_of_parte3_agree_and_nothing_arrives_without_the_sequencer():
    with Folder() as folder, Store("parte3", shared_broker(), **folder.settings) as store:
        sequencer = start_sequencer(store)
        nodes, targets = start_nodes(store)
        screen = folder.race("parte3", NODES, targets)
        assert screen.shows_lesson("parte3") and len(folder.events("fault")) <= FAULT_LINES_MAX, screen
        assert screen.words.endswith(
            "docker compose kill sequencer The next part: cd ../parte4-leader"
        ), screen
        assert folder.events("hold"), "no command came before its turn"
        assert "promised" not in screen.text and "run before" not in lab("compare", **folder.settings)[1]
        check_against_stores(screen, [node.store() for node in nodes])

        stop_all([sequencer, *nodes])
        sequencer = start_sequencer(store)
        nodes, targets = start_nodes(store)
        second = folder.race("parte3", NODES, targets)
        check_as_first(second, screen)
        numbers = [str(event["seq"]) for event in folder.events("send") if event["node"] == "sequencer"]
        assert set(re.findall(r"#(\d+)", second.text)) == set(numbers[-2:]) != {"1", "2"}, second
        status, out, _ = lab("compare", **folder.settings)
        assert status == 2 and "has run before" in out and out.endswith("docker compose down -v\n\n"), out

        sequencer.kill()
        folder.list_members()
        screen = folder.race("parte3", NODES, targets, is_served=False)
        assert screen.status == 2 and "2 of 2 writes did not reach" in screen.words, screen
        assert screen.winners == [] and "not judged: sequencer." in screen.words, screen
        assert screen.fits() and "docker compose start sequencer" in screen.text, screen
        assert "run --rm compare --killed sequencer" in lab("compare", **folder.settings)[1]


def test_the_demo_names_a_paused_member():
    with Folder() as folder, Store("parte3", shared_broker(), **folder.settings) as store:
        sequencer = start_sequencer(store)
        nodes, targets = start_nodes(store)
        folder.list_members()
        for name, member in ("node3", nodes[2]), ("sequencer", sequencer):
            member.process.send_signal(signal.SIGSTOP)
            try:
                screen = folder.race("parte3", NODES, targets, is_served=False)
            finally:
                member.process.send_signal(signal.SIGCONT)
            assert screen.status == 2 and f"no answer from {name}." in screen.words, screen
            assert "ps -a" in screen.text and "✗" not in screen.text and not folder.events("send"), screen


def long_the_demo_names_a_paused_learner():
    with Folder() as folder, Cluster(learners=2, **folder.settings) as cluster:
        cluster.start().leader()
        folder.list_members()
        proposers = cluster.environment()["PROPOSERS"]
        cluster.learners[1].process.send_signal(signal.SIGSTOP)
        try:
            screen = folder.race("paxos", ["learner-1", "learner-2"], is_served=False, PROPOSERS=proposers)
        finally:
            cluster.learners[1].process.send_signal(signal.SIGCONT)
        assert screen.status == 2 and "no answer from learner-2." in screen.words, screen


def test_the_demo_says_that_a_chat_with_passwords_refuses_its_login():
    with Folder() as folder, Chat(ACCOUNTS="passwords", JWT_SECRET="s" * 32, **folder.settings) as chat:
        screen = folder.race("parte5", SERVERS, is_served=False, **chat.addresses())
        assert screen.status == 2 and "run --rm -e ACCOUNTS=passwords demo" in screen.words, screen
        screen = folder.race("parte5", SERVERS, ACCOUNTS="passwords", **chat.addresses())
        assert screen.shows_lesson("parte5"), screen


def test_the_demo_names_only_the_cause_that_it_saw_when_its_login_fails():
    with Folder() as folder, SharedChat(1, **folder.settings) as chat, socket.socket() as closed:

        def error_of(**settings):
            settings = chat.addresses() | {"LAB_COMPOSE": "compose -f ha"} | settings
            screen = folder.race("parte5-ha", ["server1"], is_served=False, **settings)
            assert screen.status == 2, screen
            return screen.words

        folder.list_members()
        for language in "C.UTF-8", "pt_BR.UTF-8":
            words = error_of(ACCOUNTS="passwords", LC_ALL=language)
            assert words.endswith("compose -f ha run --rm -e ACCOUNTS=none demo"), words

        closed.bind(("127.0.0.1", 0))
        words = error_of(BROKER=f"127.0.0.1:{closed.getsockname()[1]}", REQUEST_TIMEOUT_MS="50")
        assert re.search("no broker at .* could not log in", words) and "ACCOUNTS" not in words, words

        chat.broker.kill()
        assert error_of().endswith("broker is down. To start it again: compose -f ha start broker")


# No sanitizer: the copy is built without sanitizers.
def test_the_demo_shows_a_broken_rule():
    """The README's experiment: the nodes of Parte 3 deliver early commands at once."""
    with copied_repository() as clone, Folder() as folder:
        source = pathlib.Path(clone, "parte3-sequencer/order.c")
        rule = source.read_text()
        source.unlink()  # it is a link to the original
        source.write_text(re.sub(r"bool is_next = .*;", "bool is_next = true;", rule))
        status, printed = type_in(source.parent, "make")
        assert status == 0, printed

        with Store("parte3", shared_broker(), **folder.settings) as store:
            start_sequencer(store)  # it keeps the group's log through all edits

            def race_with(program):
                store.part = program
                nodes, targets = start_nodes(store)
                screen = folder.race("parte3", NODES, targets)
                stop_all(nodes)
                return screen

            first = race_with("parte3")
            broken = race_with(f"{clone}/build/parte3")
            check_as_first(race_with("parte3"), first)
            numbers = [event["seq"] for event in folder.events("send") if event["node"] == "sequencer"]
            assert numbers == list(range(1, 7)), "the broken rule has made the sequencer skip numbers"

    assert broken.status == 1 and broken.fits() and "?" not in broken.verdicts.values(), broken
    assert "✗ total order: " in broken.words and 'promises "total order"' in broken.words, broken
    assert broken.verdicts["convergence"] == "✗" and broken.winners == ["B", "B", "A"], broken
    assert "docker compose kill" not in broken.text, broken


def test_the_nodes_of_parte4_agree_and_a_follower_refuses_a_write():
    names = ["leader", "follower1", "follower2"]
    with Folder() as folder, Store("parte4", shared_broker(), **folder.settings) as store:
        nodes = [store.start(name, name.rstrip("12")) for name in names]
        screen = folder.race("parte4", names, addresses_of(nodes))
        assert screen.shows_lesson("parte4") and all("demo2" not in node.store() for node in nodes), screen
        check_against_stores(screen, [node.store() for node in nodes])

        stop_all(nodes)
        nodes = [store.start(name, name.rstrip("12")) for name in names]
        check_as_first(folder.race("parte4", names, addresses_of(nodes)), screen)

        service = re.search(r"docker compose kill (\S+)\nThe next part: cd ../paxos\n$", screen.text)[1]
        assert f"\n  {service}:\n" in pathlib.Path(ROOT, "parte4-leader/docker-compose.yml").read_text()
        nodes[0].kill()
        screen = folder.race("parte4", names, addresses_of(nodes), is_served=False)
        assert screen.status == 2 and screen.fits() and f"compose start {service}\n" in screen.text, screen


def test_the_learners_of_paxos_agree_across_a_failover():
    with Folder() as folder, Cluster(learners=2, **folder.settings) as cluster:
        cluster.start().leader()
        folder.list_members()
        proposers = cluster.environment()["PROPOSERS"]
        screen = folder.race("paxos", ["learner-1", "learner-2"], PROPOSERS=proposers)
        assert screen.shows_lesson("paxos") and "cd short && docker compose up" in screen.text, screen
        assert len(folder.events("invoke")) >= 3  # the prompts log into the group, too

        stop_all(cluster.all())
        cluster.start().leader()
        folder.list_members()
        check_as_first(folder.race("paxos", ["learner-1", "learner-2"], PROPOSERS=proposers), screen)


def test_the_demo_says_that_paxos_lacks_a_majority():
    with Folder() as folder, Cluster(learners=2, **folder.settings) as cluster:
        cluster.start().leader()
        folder.list_members()
        for acceptor in cluster.acceptors[1:]:
            acceptor.kill()
        proposers = cluster.environment()["PROPOSERS"]
        screen = folder.race("paxos", ["learner-1", "learner-2"], is_served=False, PROPOSERS=proposers)
        assert screen.status == 2 and screen.fits() and "Without a majority" in screen.words, screen
        assert "compose start acceptor-2" in screen.words and "the rule" not in screen.words, screen


def test_the_demo_says_that_the_broker_is_gone():
    with Folder() as folder, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"amqp://127.0.0.1:{closed.getsockname()[1]}"
        settings = {"NODE_ID": "node1", "RPC_PORT": "0", "AMQP_URL": url}
        environment = os.environ | folder.settings | settings
        with subprocess.Popen([program("parte2")], env=environment, stderr=subprocess.DEVNULL) as node:
            try:
                wait_until((folder.path / "node1.lock").exists, "the node's start")
                screen = folder.race("parte2", ["node1"], is_served=False)
            finally:
                node.kill()
    assert screen.status == 2 and screen.fits() and "no member can reach RabbitMQ" in screen.words, screen


def long_paxos_survives_the_kill_that_its_demo_proposes():
    learners = ["learner-1", "learner-2"]
    with Folder() as folder, Cluster(learners=2, **folder.settings) as cluster:
        cluster.start().leader()
        folder.list_members()
        addresses = cluster.environment()["PROPOSERS"]
        screen = folder.race("paxos", learners, PROPOSERS=addresses)
        leader = re.search(r"docker compose kill (\S+)\n", screen.text)[1]
        assert screen.fits() and leader in [event["node"] for event in folder.events("elect")], screen

        (pid,) = (event["pid"] for event in folder.events("start") if event["node"] == leader)
        next(member for member in cluster.all() if member.process.pid == pid).kill()
        screen = folder.race("paxos", learners, PROPOSERS=addresses)
        assert screen.fits() and screen.shows_agreement() and "partition" not in screen.text, screen
        assert screen.words.endswith(f"compose start {leader} The next part: cd ../parte5-chat"), screen


def test_the_chat_survives_the_kill_that_its_demo_proposes():
    with Folder() as folder, Chat(**folder.settings) as chat:

        def race(**settings):
            return folder.race("parte5", SERVERS, **chat.addresses(), **settings)

        screen = race()
        assert screen.shows_lesson("parte5") and "✓ identical data" in screen.text, screen
        primary = int(re.search(r"server(\d) \(primary\)", screen.text)[1])
        assert screen.words.endswith(f"docker compose kill server{primary}"), screen

        chat.kill(primary)
        screen = race(LAB_COMPOSE="compose -f other")  # the users and the channel exist
        assert screen.fits() and screen.shows_agreement() and "(primary)" in screen.text, screen
        assert screen.words.endswith(f"compose -f other start server{primary}"), screen

        chat.start_server(primary)
        chat.wait_until_in_sync()
        screen = race()
        assert screen.shows_lesson("parte5"), screen


def test_a_node_that_is_down_is_named_and_counts_again_after_its_restart():
    with multicast() as group:
        first = group.race()
        group.nodes[1].kill()
        screen = group.race()
        assert screen.status == 0 and screen.winners == ["B", "A"] and screen.fits(), screen
        assert "Down, and not judged: node2." in screen.words and "Down" not in first.words, screen

        group.start("node2")
        screen = group.race()
        assert screen.shows_lesson("parte1") and screen.verdicts == first.verdicts, screen


def test_the_demo_warns_if_a_source_differs_from_that_of_the_image():
    rule = "parte1-multicast/order.c"
    with multicast() as group:
        for content, is_edited in ((pathlib.Path(ROOT, rule).read_bytes(), False), (b"earlier", True)):
            (group.folder.path / "sources").write_text(f"{hashlib.sha256(content).hexdigest()}  {rule}\n")
            screen = group.race()
            assert (f"{rule} has changed" in screen.words) == is_edited, screen


def test_the_prompt_of_parte1_shows_answers_and_leaves_the_node_running():
    with multicast() as group:
        settings = {"LAB_GROUP_DIR": group.folder.name}
        for last_key in (["EXIT", "Enter"], ["C-c"], ["C-d"]):
            with Terminal(80, 24, program("lab"), "prompt", "node2", **settings) as terminal:

                def shows(pattern):
                    wait_until(
                        lambda: re.search(pattern, "\n".join(terminal.screen()), re.M), terminal.screen
                    )

                shows("^node2>")
                for line, answer in (
                    ("SET x olá", 'node2 +deliver SET x="olá"'),
                    ("GET x", '^x = "olá"'),
                    ("dance", "unknown command"),
                ):
                    terminal.tmux("send-keys", line, "Enter")
                    shows(answer)
                terminal.tmux("send-keys", *last_key)
                terminal.wait()
        assert group.nodes[1].process.poll() is None

        status, _, err = lab("prompt", "node9", **settings)
        assert status == 2 and "node9 is not running" in err, err


def test_the_prompt_of_a_part_with_a_client_reaches_the_named_node():
    with Folder() as folder, Store("parte2", shared_broker(), **folder.settings) as store:
        nodes, targets = start_nodes(store)
        folder.name_targets(NODES, targets)

        def prompt(*arguments):
            return lab("client", "parte2", *arguments, input=b"SET x 1\n", **folder.settings)

        for arguments, node in ([], "node1"), (["--wait"], "node1"), (["node3", "--wait"], "node3"):
            status, out, err = prompt(*arguments)
            assert status == 0 and json.loads(out)["node"] == node, out + err

        nodes[1].kill()
        for argument, words in (
            ("node2", "is not running"),
            ("node9", "node1, node2, node3"),
            ("--no", "usage"),
        ):
            status, _, err = prompt(argument)
            assert status == 2 and words in err, err


def test_a_signal_restores_the_network_and_a_second_demo_is_refused():
    with multicast() as group:
        folder = group.folder
        group.nodes[0].process.send_signal(signal.SIGSTOP)  # the demo then waits for this node
        command = [program("lab"), *folder.arguments("parte1", [])]
        with subprocess.Popen(command, env=os.environ | folder.settings, stdout=subprocess.DEVNULL) as demo:
            wait_until(folder.faults.exists, "the bad network")
            demo.send_signal(signal.SIGSTOP)
            status, _, err = lab(*command[1:], **folder.settings)
            demo.send_signal(signal.SIGTERM)
            demo.send_signal(signal.SIGCONT)
            assert demo.wait(LIMIT) == 130 and not folder.faults.exists()
        assert status == 2 and "another demo is running" in err, err


def test_without_a_group_the_commands_say_how_to_start_one():
    with Folder() as folder:
        screen = folder.race("parte3", NODES)
        assert screen.status == 2 and "docker compose up" in screen.text, screen
        status, _, err = lab("compare", **folder.settings)
        assert status == 2 and "docker compose up" in err, err
    assert "LAB_GROUP_DIR is not set" in lab("race", "parte3", "node1", "--out", "nowhere")[2]

    for arguments in (
        ["race"],
        ["race", "parte9", "node1", "--out", "nowhere"],
        ["guide", "parte9"],
        ["client", "parte1"],
    ):
        status, _, err = lab(*arguments)
        assert status == 2 and "usage" in err, (arguments, err)


def test_compare_judges_the_group_since_its_start_whatever_the_log_level():
    def commands():
        status, out, err = lab("compare", "--json", **folder.settings)
        assert status in (0, 2), out + err
        return json.loads(out)["commands"]

    with Folder() as folder, Group(**folder.settings) as group:
        first, second = group.start_many(2)
        first.type("SET x 1")
        wait_until(lambda: len(folder.events("deliver")) == 2, "both deliveries")
        twin = group.start("node1", LOG_FILE=f"{group.folder}/twin.jsonl", ready=False)  # as by docker exec
        assert twin.wait() == 0 and len(folder.events("start")) == 2
        assert first.wait() == second.wait() == 0
        assert commands() == 1  # also after the group has stopped

        folder.faults.write_text('{"NET_LOSS": 1}')  # left by a demo that was killed
        quiet = group.start("node3", LOG_LEVEL="error", ready=False)
        quiet.type("SET y 1", "SET y 2")
        assert quiet.wait() == 0 and quiet.screen() == ""
        assert commands() == 2 and len(folder.events("deliver")) == 2


def test_a_prompt_fifo_must_be_a_pipe():
    with Folder() as folder, Group() as group:
        folder.faults.write_text("SET x 1\n")
        node = group.start("node1", PROMPT_FIFO=str(folder.faults), ready=False)
        assert node.wait() == 1 and "is not a named pipe" in node.screen()


def test_make_in_a_parts_folder_builds_its_program():
    environment = environment_without("MAKE", "SANITIZE")
    for folder in [*pathlib.Path(ROOT).glob("parte*-*"), pathlib.Path(ROOT, "paxos")]:
        name = folder.name.split("-")[0]
        for goals in ([], [name]):
            command = ["make", "--dry-run", "--always-make", "V=1", *goals]
            plan = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
            assert plan.returncode == 0 and f" -o build/{name} " in plan.stdout, (folder, plan.stderr)


def test_the_original_proposer_needs_no_role():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        proposer = cluster.proposers[0]
        settings = {"NODE_ID": "1", "PORT": str(proposer.port), "DATA_DIR": proposer.folder}
        proposer.process = subprocess.Popen(
            [program("paxos")], env=cluster.environment() | settings, stderr=subprocess.DEVNULL
        )
        pathlib.Path(proposer.screen_path).touch()
        proposer.wait_healthy()
        assert os.path.exists(f"{proposer.folder}/logs/proposer-1_important.log")


if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
