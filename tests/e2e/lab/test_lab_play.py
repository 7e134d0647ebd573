#!/usr/bin/python3
"""Tests `lab play`, and the RabbitMQ that the lab keeps from one run to the next."""

import contextlib
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time

import pika

from files import read, write
from ordem import LIMIT, ROOT, alive, lab, program, scratch_folder, succeeds, wait_until
from ports import hold_port
from pseudo_terminal import PseudoTerminal
from rabbitmq import Broker, shared_broker
from tap import main
from terminal import Terminal


@contextlib.contextmanager
def playing(part, *options, before=(), **settings):
    """A session that has reached its prompt. No process that it started may outlive it."""
    with (
        scratch_folder() as folder,
        subprocess.Popen(
            [*before, program("lab"), "play", part, "--out", folder, *options],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=os.environ | settings,
        ) as process,
    ):
        process.folder, process.lines = folder, []
        reader = threading.Thread(target=lambda: process.lines.extend(process.stdout))
        reader.start()
        try:
            expect(process, None, "is running")
            yield process
        finally:
            process.stdin.close()
            process.wait(LIMIT)
            reader.join()
        wait_until(lambda: not alive(folder), "the end of all members")


def expect(process, line, pattern):
    """Types a line, and waits for new output that matches. Without a line, all output counts."""
    first = len(process.lines) if line else 0
    if line:
        print(line, file=process.stdin, flush=True)
    return wait_until(
        lambda: re.search(pattern, "".join(process.lines[first:])), lambda: (line, process.lines)
    )


# Tier: edit
def test_a_terminal_has_a_prompt_for_each_node_and_ctrl_c_stops_all():
    with (
        scratch_folder() as folder,
        Terminal(80, 24, program("lab"), "play", "parte1", "--out", folder) as terminal,
    ):

        def shows(pattern):
            wait_until(lambda: any(re.search(pattern, line) for line in terminal.screen()), terminal.screen)

        shows("^node1>")
        for line, answer in (
            ("SET x olá", 'node3 +deliver SET x="olá"'),
            ("node3", "^node3>"),
            ("GET x", '^x = "olá"'),
            ("dance", "unknown command"),
        ):
            terminal.tmux("send-keys", line, "Enter")
            shows(answer)
        assert max(map(len, terminal.all())) <= 80, terminal.all()

        terminal.tmux("send-keys", "C-c")
        terminal.wait()
        assert not alive(folder)
        assert lab("compare", folder, "--expect", "no_creation")[0] == 0


def test_compare_fits_on_one_screen_unless_it_is_asked_for_all():
    with (
        scratch_folder() as folder,
        Terminal(80, 24, program("lab"), "play", "parte1", "--out", folder) as terminal,
    ):
        wait_until(lambda: "node1>" in str(terminal.screen()), terminal.screen)
        for line in "hold", "node1 SET x 1", "node2 SET x 2", "let x=2 to node3", "let all", "compare":
            terminal.tmux("send-keys", line, "Enter")
        wait_until(lambda: "Type compare --all" in str(terminal.screen()), terminal.screen)
        assert "✗ total order" in str(terminal.screen()), terminal.screen()
        assert "Keys that end differently" not in str(terminal.all())

        terminal.tmux("send-keys", "compare --all", "Enter")
        wait_until(lambda: "Keys that end differently" in str(terminal.all()), terminal.screen)
        terminal.tmux("send-keys", "C-c")
        terminal.wait()


def test_members_are_killed_paused_and_cut_off_and_mistakes_are_explained():
    with playing("parte3", "--wait", AMQP_URL=shared_broker().url) as play:
        for line, answer in (
            ("kill node9", 'no member "node9"'),
            ("kill", "name a member"),
            ("start node2", "node2 is running"),
            ("heal", "not partitioned"),
            ("kill node2", "kill node2"),
            ("node2 GET x", "node2 is down"),
            ("SET x 1", "node3 +deliver"),
            ("start node2", "node2 +ready"),
            ("node2 GET x", 'node2: x = "1"'),
            ("partition node3", r"side 1: node3\n +side 2: node1 node2 sequencer\n"),
            ("heal", "heal node3"),
            ("pause node3", "pause node3"),
            ("partition ,", "name a member"),
            ("partition node1, node2", "partition node1,node2"),
            ("members", r"(?s)node3 [^\n]* paused.*side 1: node1 node2\n"),
            ("cut node1 node3", "partition node1,node3"),
            ("kill node1 node2", "one member at a time"),
            ("kill sequencer", "kill sequencer"),
            ("SET x 2", "the sequencer is down: type restart sequencer"),
        ):
            expect(play, line, answer)
        assert "settings" not in "".join(play.lines)
    assert play.returncode == 0


def test_parte3_says_that_a_command_is_only_queued():
    with playing("parte3", AMQP_URL=shared_broker().url) as play:
        expect(play, "SET x 1", "ok: queued for the sequencer")


def test_paxos_shows_its_phases_and_its_majority_but_no_noise():
    with playing("paxos") as play:
        expect(play, "SET x 1", "learner-. +deliver")
        expect(play, None, r"proposer-. accept +instance=1 ballot=\d+\.\d")
        expect(play, None, r"acceptor-. accepted instance=1 ")
        expect(play, "kill acceptor-2", "Acceptors that answer: 2 of 3. A decision needs 2.")
        expect(play, "cut acceptor-2 learner-3", "0 on side 1, 2 on side 2")

        def is_logged(text):
            return subprocess.run(["grep", "-rqF", "--include=*.jsonl", text, play.folder]).returncode == 0

        wait_until(lambda: is_logged('"circuit":"open"') and is_logged('"fault":"partition"'), "the noise")
        expect(play, "SET x 2", r'deliver #\d+ SET x="2"')
        assert not re.search("circuit|fault", "".join(play.lines)), play.lines
        expect(play, "SET x 3", r'deliver #\d+ SET x="3"')
        ids = set(re.findall(r"SET x=\S+ \S+:(\w+)", "".join(play.lines)))
        assert len(ids) > 1, "the commands of one client must not look like retries"


def test_a_pasted_kill_waits_for_the_lines_before_it():
    block = "login\tana\rcreate sala\rpub sala n\xe3o\rpub sala bom\tdia\rkill\tprimary\r".encode("latin-1")
    with scratch_folder() as folder:
        command = [program("lab"), "play", "parte5", "--out", folder]
        with PseudoTerminal(command, os.environ | {"TERM": "xterm"}) as terminal:
            terminal.read(b"client1> ")
            terminal.type(block)
            before_kill = terminal.read(b"lab: kill server")
            terminal.type(b"exit\r")
            terminal.read(b"To judge this session")
            assert terminal.wait() == 0
    assert re.search(rb'deliver #\d+ epoch=\d+ publish sala="bom\\tdia" ana:', before_kill), before_kill
    assert b"not valid UTF-8" in before_kill and b"type join sala" in before_kill, before_kill


def test_paxos_elects_another_leader():
    with playing("paxos") as play:
        expect(play, "SET x 1", "learner-. +deliver")
        expect(play, "kill leader", r"(?s)kill proposer-\d.* elect ")


def test_two_users_of_the_chat_share_one_prompt():
    with playing("parte5") as play:
        expect(play, "login ana", r"(?m)^OK")
        expect(play, "channels", "no channels yet")
        expect(play, "client2 login bia", "client2: OK")
        expect(play, "msg bia bom dia", r"server\d +deliver.*message")
        expect(play, "client2 history", r"client2: \(private\) ana to bia: bom dia")
        expect(play, "time", r"(?m)^\d{13}$")  # the client's command, not that of a scene


def test_the_chat_shows_the_lamport_clocks_of_a_post():
    with playing("parte5") as play:
        expect(play, "login ana", r"(?m)^OK")
        expect(play, "create sala", r"(?m)^OK")
        expect(play, "pub sala bom dia", 'send +"publication" clock=')
        expect(play, None, 'send +"ack" clock=')
        sends = re.findall(r'server\d +send +"(\w+)" clock=(\d+)', "".join(play.lines))
        first = {step: min(int(clock) for name, clock in sends if name == step) for step, _ in sends}
        assert first["copy"] < first["ack"] < first["answer"] < first["publication"], play.lines
        events = re.findall(r"(server\d) +(?:send|receive) .*clock=(\d+)", "".join(play.lines))
        assert len(events) == len(set(events)), play.lines


def test_the_chat_asks_for_passwords_and_never_shows_them():
    with (
        scratch_folder() as folder,
        Terminal(
            80, 24, program("lab"), "play", "parte5-ha", "--out", folder, ACCOUNTS="passwords"
        ) as terminal,
    ):
        for line, answer in (
            ("", "client1>"),
            ("register Ana Lu", "type only the name"),
            ('register "Ana Lu"', r"password:\s*\Z"),
            ("kill the lights", r"again:\s*\Z"),
            ("kill the lights", r"\nOK"),
            ('client2 login "Ana Lu"', r"password:\s*\Z"),
            ("kill the lights", "client2: OK"),
        ):
            if line:
                terminal.tmux("send-keys", line, "Enter")
            wait_until(lambda: re.search(answer, "\n".join(terminal.all())), terminal.screen)

        terminal.tmux("send-keys", "C-c")
        terminal.wait()
        assert "lights" not in "".join(terminal.all())
        assert subprocess.run(["grep", "-r", "lights", folder]).returncode == 1


def test_nohup_protects_the_lab():
    with playing("parte1", before=["nohup"]) as play:
        play.send_signal(signal.SIGHUP)
        for value in "12":
            expect(play, f"SET x {value}", f'deliver .*SET x="{value}"')


# ---- the experiments of the greeting, and the words of a scene ----


def type_experiment(part, **settings):
    """Pastes the greeting's lines, with their remarks. Returns the output after the greeting."""
    with playing(part, **settings) as play:
        greeting = expect(play, None, r"type:\n(  .*\n)*  (compare|history).*\n")
        for step in greeting[0].splitlines()[1:]:
            print(step, file=play.stdin)
    assert play.returncode == 0 and all(len(line) <= 80 for line in greeting[0].splitlines()), play.lines
    return "".join(play.lines)[greeting.end() :]


def assert_in_order(output, *patterns):
    assert re.search(".*".join(patterns), output, re.DOTALL), output


def assert_disagreement(output):
    listed = r"set x = 1 from node1 to node1 node2 node3\n  set x = 2 from node2 to node1 node2\n"
    assert_in_order(output, listed, "✗ total order", r'x +"2" +"2" +"1"')


# Tier: edit
def test_the_experiment_of_parte1_makes_the_replicas_disagree():
    output = type_experiment("parte1")
    assert_disagreement(output)
    assert_in_order(output, r"\(✓\) delivery .*\(not promised\)", "To test them:", "run parte1 --loss")


def long_the_experiment_of_parte2_makes_the_replicas_disagree():
    assert_disagreement(type_experiment("parte2", AMQP_URL=shared_broker().url))


def long_the_experiment_of_parte3_shows_a_command_that_is_held_back():
    output = type_experiment("parte3", AMQP_URL=shared_broker().url)
    steps = ('node3 +hold +#2 SET x="2"', 'node3 +deliver #1 SET x="1"', 'node3 +deliver #2 SET x="2"')
    assert_in_order(output, *steps, r"\(✓\) total order", "3 replicas end with the same data")


def long_the_experiment_of_parte4_reads_a_stale_value():
    output = type_experiment("parte4", AMQP_URL=shared_broker().url)
    assert_in_order(output, "ok, seq 2", 'node2: x = "1"', r"\(✓\) total order", "✗ linearizable reads")


def long_the_experiment_of_paxos_is_a_duel():
    output = type_experiment("paxos", TIMEOUT_MS="2000")
    duel, end = output[output.index("In transit") :].rsplit("In transit", 1)
    assert len(set(re.findall(r"(proposer-\d) elect", duel))) == 2 and "deliver" not in duel, output
    assert_in_order(
        duel, 'prepare "tries to lead" ballot=', "promised ballot=", r'elect +"leads: [^\n]*ballot='
    )
    assert_in_order(end, 'refuse +"a ballot below')
    assert_in_order(end, 'deliver #1 SET x="1"', r"\(✓\) total order")
    assert "✗" not in end, output


def long_the_experiment_of_the_chat_survives_the_primary():
    for part in ("parte5", "parte5-ha"):
        output = type_experiment(part)
        assert_in_order(output, "kill server", "elect")
        assert re.findall(r"(?m)^\[sala\] ana: (.*)", output) == ["bom dia", "de novo"], output


def long_the_pages_of_the_short_programs_show_the_real_experiments():
    for page, part in (("short", "parte1"), ("short-chat", "parte5")):
        for language, locale in (("", "C.UTF-8"), (".pt-BR", "pt_BR.UTF-8")):
            text = read(ROOT, f"docs/{page}{language}.md")
            shown = re.search(r"```text\n(.*?)```", text, re.S)[1]
            assert re.search(rf"^cd {part}-\w+/short\ndocker compose run --rm core play$", text, re.M)
            with scratch_folder() as folder:
                output = subprocess.check_output(
                    [program("lab"), "play", part, "--short", "--out", folder],
                    input="",
                    timeout=LIMIT,
                    text=True,
                    env=os.environ | {"LC_ALL": locale},
                )
            assert shown in output, output


def section_of(page, title):
    return read(ROOT, f"docs/{page}.md").split(f"\n## {title}")[1].split("\n## ")[0]


def expect_the_last_screen(play, section):
    """A page quotes some of the lines, without their times and ids."""
    lines = re.findall(r"```text\n(.*?)```", section, re.S)[-1].splitlines()
    patterns = [" +".join(map(re.escape, line.split())) for line in lines]
    expect(play, None, "(?s)" + ".*".join(patterns))


def type_suggestion(play):
    suggestion = expect(play, None, r"type:\n((  .*\n)*  (compare|flow).*\n)")[1]
    print(suggestion, file=play.stdin, flush=True)


def type_from(section, play, *lines):
    for line in lines:
        assert f"`{line}`" in section, line
        print(line, file=play.stdin, flush=True)


def long_the_short_programs_do_what_their_page_says():
    broker = {"AMQP_URL": shared_broker().url}
    for part in "parte1", "parte2":
        with playing(part, "--short", **broker) as play:
            type_suggestion(play)
            expect_the_last_screen(play, section_of("short", "1."))

    with playing("parte3", "--short", **broker) as play:
        section = section_of("short", "3.")
        type_suggestion(play)
        expect_the_last_screen(play, section)
        type_from(section, play, "flow", "kill node3", "restart node3", "node1 SET y 3")
        expect(play, None, r"node3 hold +#3")

    with playing("parte4", "--short", **broker) as play:
        type_suggestion(play)
        type_from(section_of("short", "4."), play, "node2 SET x 3")
        expect(play, None, r'(?s)node2 +x = "1".*Only the leader accepts SET')


def long_the_short_paxos_adopts_a_vote_as_its_page_says():
    section = section_of("short-paxos", "The line that makes it safe")
    with playing("paxos", "--short") as play:
        type_from(section, play, "kill node1", "node3 SET x 1")
        expect(play, None, "node2 deliver #1")
        type_from(section, play, "restart node1", "node1 SET x 2")
        expect(play, None, r'(?s)I adopt the vote.*node1 deliver #1 SET x="1".*node1 deliver #2 SET x="2"')


def long_messages_are_lost_and_duplicated_and_wrong_orders_are_explained():
    with playing("parte1") as play:
        for line, answer in (
            ("let all", "type hold first"),
            ("hold sets", "not a kind of message"),
            ("hold", "Nothing is in transit"),
            ("SET x 1", "set x = 1 from node1 to node1 node2 node3"),
            ("let x=7", r"no such message is in transit\nIn transit"),
            ("let to node9", 'no process "node9"'),
            ("lose to node2", r"to node1 node3\n"),
            ("pause node3", "pause node3"),
            ("let to node3", "type resume node3"),
            ("resume node3", "resume node3"),
            ("cut node3", "side 2"),
            ("let to node3", "cannot cross the partition"),
            ("heal", "heal node3"),
            ("duplicate to node3", "node3 +deliver"),
            ("let to node3", r"to node1\n"),
            ("kill node3", "kill node3"),
            ("restart node3", "node3 +ready"),
            ("SET y 1", r"y = 1 from node1 to node1 node2 node3\n"),
            ("SET y 2", r"y = 2 from node1 to node1 node2 node3\n"),  # the last order was for the old node3
            ("transit", "In transit"),
            ("flow", "messages are flowing again"),
            ("compare", "✗ no duplicates"),
        ):
            expect(play, line, answer)


def test_a_read_in_transit_is_named_once_and_can_be_chosen_by_its_words():
    with playing("parte3", AMQP_URL=shared_broker().url) as play:
        for line, answer in (
            ("hold", "Nothing is in transit"),
            ("GET x", r"\n  get x from node1 to sequencer\n"),
            ("let get " + "x" * 200, "is too long"),
            ("let get x from node1 to sequencer", r"\n  get x #\d+ from sequencer to node1"),
            ("flow", "messages are flowing again"),
        ):
            expect(play, line, answer)


def long_a_command_that_is_lost_on_its_way_to_the_sequencer_is_missing():
    with playing("parte3") as play:
        for line, answer in (
            ("hold", "Nothing is in transit"),
            ("SET x 1", "from node1 to sequencer"),
            ("lose", "Nothing is in transit"),
            ("flow", "messages are flowing again"),
            ("compare", r"✗ delivery +3 of 3 deliveries are missing"),
        ):
            expect(play, line, answer)


def test_leader_names_the_place_for_writes_as_in_a_scene():
    with playing("parte4", AMQP_URL=shared_broker().url) as play:
        expect(play, "node2\nleader SET x 1", 'node3 +deliver #1 SET x="1"')
    with playing("paxos") as play:
        expect(play, "leader SET x 1", 'learner-3 +deliver #1 SET x="1"')
    with playing("parte1") as play:
        expect(play, "leader SET x 1", "parte1 has no leader")


def test_followers_have_the_names_of_the_compose_file():
    with playing("parte4", AMQP_URL=shared_broker().url) as play:
        expect(play, "follower2 SET x 1", "node3: error")
        expect(play, "kill follower1", "lab: kill node2")
        expect(play, "kill follower3", 'there is no member "follower3"')


def long_a_follower_names_the_way_to_the_leader():
    with playing("parte4", AMQP_URL=shared_broker().url) as play:
        address = expect(play, "members", r"(?m)^node1 +(\S+:\d+) +leader$")[1]
        expect(play, "node2 SET x 1", "type leader SET x 1")

        def names_address():  # the follower may not have heard the leader's announcement yet
            expect(play, "node2 SET x 1", "node2: error.*")
            return any(f"--target {address}" in line for line in play.lines)

        wait_until(names_address, lambda: play.lines)


def long_the_delay_of_the_pages_makes_typed_commands_disagree():
    """The delays are seeded. They decide the order of two commands that are up to five seconds apart."""
    with playing("parte1", "--delay", "0-10000ms", "--seed", "0") as play:
        expect(play, "SET x 1\nnode2 SET x 2", 'send +SET x="2"')
        delays = {}
        for node in ("node1", "node2"):
            for value in "12":
                found = expect(play, None, rf'{node} +fault +delay SET x="{value}".* delay_ms=(\d+)')
                delays[node, value] = int(found[1])
        play.terminate()
    assert delays["node1", "1"] > delays["node1", "2"] + 5000 and delays["node2", "1"] < delays["node2", "2"]


# ---- the kept broker ----


@contextlib.contextmanager
def own_cache(**more):
    """Yields a cache folder, and settings under which the lab keeps its broker there."""
    with scratch_folder() as cache:
        settings = {"CI": "", "AMQP_URL": "", "XDG_CACHE_HOME": cache, "LAB_BROKER_IDLE": ""} | more
        try:
            yield cache, settings
        finally:
            lab("broker", "--stop", **settings)


def url_of(play):
    """Returns the AMQP_URL of a session's members."""
    with open(f"/proc/{alive(play.folder)[0]}/environ", encoding="utf-8") as file:
        return re.search("AMQP_URL=([^\0]+)", file.read())[1]


def accepts(url):
    try:
        pika.BlockingConnection(pika.URLParameters(url)).close()
        return True
    except (pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException):
        return False


def test_runs_share_a_kept_broker_but_not_a_virtual_host():
    with own_cache() as (cache, settings):
        options = ["--ops", "9", "--expect", "delivery", "--out", f"{cache}/run"]
        assert lab("run", "parte2", *options, **settings)[0] == 0
        (kept,) = glob.glob(f"{cache}/ordem/broker-*")
        status, _, err = lab(
            "run", "parte2", "--out", f"{cache}/run", **settings, LAB_RABBITMQ=shutil.which("false")
        )
        assert status == 2 and "ended before it answered" in err, "another LAB_RABBITMQ needs its own broker"

        with (
            playing("parte2", "--nodes", "1", **settings) as first,
            playing("parte2", "--nodes", "1", **settings) as second,
        ):
            one, other = url_of(first), url_of(second)
            assert one != other and os.path.dirname(one) == os.path.dirname(other) and "@127.0.0.1:" in one
            assert glob.glob(f"{cache}/ordem/*") == [kept]
            wait_until(lambda: accepts(one), "a connection")

            first.kill()
            wait_until(lambda: not accepts(one), "the removal of the killed run's virtual host")
            expect(second, "SET x 1", "deliver")

            # Another machine that shares the home folder must not stop this broker.
            if succeeds("unshare", "--net", "true"):
                stop = ["unshare", "--net", program("lab"), "broker", "--stop"]
                assert b"No RabbitMQ" in subprocess.check_output(stop, env=os.environ | settings)
            assert "has stopped" in lab("broker", "--stop", **settings)[1] and not os.path.exists(kept)
            assert second.wait(LIMIT) == 2
        wait_until(lambda: not alive(cache), "the end of the daemon and of RabbitMQ")
        assert lab("broker", "--stop", **settings) == (0, "No RabbitMQ is running in the background.\n", "")


def test_a_kept_broker_that_does_not_start_is_explained():
    with own_cache(LAB_RABBITMQ=shutil.which("false")) as (cache, settings):
        status, _, err = lab("run", "parte2", "--out", f"{cache}/run", **settings | {"CI": "true"})
        assert status == 2 and not os.path.exists(f"{cache}/ordem"), "CI keeps no broker"
        status, _, err = lab("run", "parte2", "--out", f"{cache}/run", **settings)
        assert status == 2 and "ended before it answered" in err and os.listdir(f"{cache}/ordem") == [], err


def long_an_idle_broker_stops():
    with own_cache(LAB_BROKER_IDLE="1") as (cache, settings):
        options = ["--rate", "30", "--expect", "delivery", "--out", f"{cache}/run"]
        assert lab("run", "parte2", *options, **settings)[0] == 0
        wait_until(lambda: not alive(cache), "the end of the daemon and of RabbitMQ")
        assert os.listdir(f"{cache}/ordem") == []


def long_a_broker_for_other_machines_has_a_password():
    with hold_port() as held:
        port = held.getsockname()[1]
        with Broker(command=[program("lab"), "broker", "--host", "127.0.0.9", "--port", str(port)]) as broker:
            assert re.fullmatch(rf"amqp://ordem:\w{{12}}@127.0.0.9:{port}", broker.url)
            assert accepts(broker.url) and not accepts(f"amqp://guest:guest@127.0.0.9:{port}")


# No sanitizer: a rule is linked with the ordinary build.
def test_the_standard_error_of_a_member_is_shown_without_its_log():
    source = read(ROOT, "parte1-multicast/short/short.c").replace(
        "node_deliver(", 'fputs("got it", stderr); node_deliver('
    )
    rule = read(ROOT, "examples/languages/chain.py").replace(
        "yield ordem.deliver", 'print("got it"); yield ordem.deliver'
    )
    with scratch_folder() as folder:
        short = "--rule", write(folder, "mine.c", "#include <stdio.h>\n" + source)
        full = "--program", f"python3 {write(folder, 'mine.py', rule)}"
        for options in short, full:
            with playing("parte1", *options, PYTHONPATH=f"{ROOT}/examples/languages") as session:
                expect(session, "SET x 1", "node3 +got it")
            screen = "".join(session.lines)
            assert "machine=" not in screen and "total order is violated" not in screen, screen


def test_messages_that_are_held_when_the_user_leaves_are_no_loss():
    with playing("parte1") as session:
        expect(session, "hold", "Nothing is in transit")
        expect(session, "SET x 1", "to node1 node2 node3")
        session.send_signal(signal.SIGINT)
        session.wait(LIMIT)
        status, out, _ = lab("compare", session.folder)
    assert status == 0 and "all 3 deliveries" in out, out


def long_a_write_that_a_node_never_sends_breaks_delivery():
    source = read(ROOT, "parte1-multicast/short/short.c")
    source = source.replace("multicast_send(", "static int count; if (count++ == 0) multicast_send(")
    with scratch_folder() as folder, playing("parte1", "--rule", write(folder, "mine.c", source)) as session:
        expect(session, "SET x 1", "node3 +deliver")
        expect(session, "SET x 2\nGET x", 'x = "1"')
        time.sleep(11)  # part of the scenario: longer than the judge's wait
        expect(session, "compare", 'node1 took SET x="2" and never sent it')


# ---- the lines of a level's file ----


def play_script(part, lines, *options):
    """Returns the exit status, the lab's own lines, and the whole screen."""
    with scratch_folder() as folder:
        done = subprocess.run(
            [program("lab"), "play", part, "--out", folder, *options],
            input=lines.encode(),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=2 * LIMIT,
        )
    screen = done.stdout.decode()
    said = [line[5:] for line in screen.splitlines() if line.startswith("lab: ") and "waiting" not in line]
    return done.returncode, said, screen


def test_a_file_as_a_teacher_saves_it_runs_on_real_processes():
    level = """\ufeff# A comment.
        NODE1\tSET name "Ana Maria"
        Expect name=Bia or name='Ana Maria' x=
        kill node3
        node2 SET x 1
        expect x=1
        restart node1
        restart node2
        restart node3
        expect x=
    """
    status, said, screen = play_script("parte1", level.replace("\n", "\r\n"), "--short")
    assert said == [
        '✓ all living nodes have name="Ana Maria" x=',
        "kill node3",
        "✓ all living nodes have x=1",
        *("kill node1", "restart node1", "kill node2", "restart node2", "restart node3"),
        "✓ all living nodes have x=",
    ], screen
    assert status == 0 and "x = null" not in screen, screen


def test_a_script_ends_at_a_line_that_the_lab_refuses():
    for options, line, words in (
        (["--short"], "expect x = 1", "write it as in"),
        ([], "expect x=1", "need --short"),
    ):
        status, said, screen = play_script("parte1", f"{line}\nkill node1\n", *options)
        assert status == 2 and len(said) == 1 and words in said[0], screen


def long_nodes_with_different_alternatives_fail_and_end_the_script():
    level = "node1 SET x 1\nrestart node2\nexpect x=1 or x=\nkill node1\n"
    status, said, screen = play_script("parte1", level, "--short")
    assert status == 1 and said[-1].endswith("have not agreed on x=1 or x="), screen
    assert "  node1     x=1\n  node2     x=\n  node3     x=1\n" in screen, screen


def long_an_unreliable_network_loses_and_duplicates():
    level = "network unreliable\n" + "node1 SET x 1\n" * 30
    with scratch_folder() as folder:
        play_script("parte1", level, "--short", "--out", folder)
        logs = "".join(read(folder, f"node{number}.jsonl") for number in (1, 2, 3))
    assert '"fault":"loss"' in logs and '"fault":"duplicate"' in logs, logs


if __name__ == "__main__":
    main(sys.modules[__name__])
