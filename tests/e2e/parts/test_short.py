#!/usr/bin/python3
"""Tests the short programs: their experiments, bad input, and groups of short and full nodes.

`lab compare` judges the mixed groups, so the two forms of a part cannot drift apart."""

import glob
import json
import os
import re
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

from logs import read_log
from ordem import LIMIT, ROOT, lab, program, scratch_folder, wait_until
from rabbitmq import file_broker, shared_broker
from short_group import Group, Process, compile_short, head_of, replacing
from short_tasks import TASKS, Terminals
from tap import main

COMMAND = {"command_type": "SET", "key": "x", "value": [1], "sender_id": "bia", "message_uuid": "u"}


# ---- the experiment at the head of each file ----


def follow_the_head(part):
    """Starts the processes that the head lists, types its two commands, and checks the promised result."""
    head = head_of(part)[1]
    with Group(part) as group:
        members = {}
        for settings, role in re.findall(r"^ \*     ((?:\w+=\w+ )*)\./short ?(\w*)$", head, re.M):
            settings = dict(each.split("=") for each in settings.split())
            name = settings.pop("NODE_ID", role)
            members[name] = group.short(name, *role.split(), **settings)
        ana, bia = members["ana"], members["bia"]

        ana.type("SET x 1")
        bia.type("SET x 2")
        for member in (ana, bia):
            member.wait_for_events("deliver", 1 if "refuses" in head else 2)

        must_agree = "they agree" in head
        assert (ana.get("x") == bia.get("x")) == must_agree, ana.screen() + bia.screen()
        violated = group.judge()["violated"]
        assert violated == (set() if must_agree else {"total_order", "convergence"}), violated
        return ana.screen() + bia.screen()


# Tier: edit
def test_two_typed_commands_disagree_in_parte1():
    follow_the_head("parte1")


# Tier: submission
def long_two_typed_commands_disagree_in_parte2_and_agree_in_parts_3_and_4():
    follow_the_head("parte2")
    assert "it waits for #1" in follow_the_head("parte3")
    assert "Only the leader accepts SET" in follow_the_head("parte4")


def long_the_cc_line_needs_only_the_short_files_and_their_libraries():
    for part in ("parte1", "parte2", "parte3", "parte4", "parte5", "paxos"):
        with scratch_folder() as folder:
            built = compile_short(part, Path(folder), options="-Wall -Wextra -Werror")
            assert "usage:" in subprocess.check_output([built, "--help"], text=True)


# ---- short and full processes in one group ----


def run_mixed(part, *members):
    """Each member is "short ROLE" or "full ROLE". All writers type at once. Returns the judge's outcomes."""
    with Group(part) as group:
        replicas, writers = [], []
        for number, (form, role) in enumerate(map(str.split, members)):
            name = f"{form}{number}"
            member = group.short(name, role, LAG_MS="50") if form == "short" else group.full(name, role)
            replicas += [member] if role != "sequencer" else []
            writers += [member] if role in ("node", "leader") else []

        for i in range(20):
            for writer in writers:
                writer.type(f'SET k{i % 5} ação "{writer.name}" {i}')
        # In parts 1 to 3, a full node also sends its reads to the group.
        readers = [member for member in replicas if member.name.startswith("full") and part != "parte4"]
        for reader in readers:
            reader.type("GET k1\nPRINT")
        for replica in replicas:
            replica.wait_for_commands(20 * len(writers) + 2 * len(readers))
        return group.judge()


RELIABLE = {"delivery", "no_duplicates", "no_creation"}
ORDERED = RELIABLE | {"fifo", "total_order", "convergence", "gap_free_seq"}


def test_short_and_full_nodes_of_parte1_form_one_group():
    assert RELIABLE <= run_mixed("parte1", "short node", "short node", "full node")["holds"]


def test_a_group_is_judged_as_running_after_its_short_node_has_left():
    with Group("parte1") as group:
        group.settings["LAB_GROUP_DIR"] = str(group.folder)
        full = [group.full(name, "node") for name in ("node1", "node2")]
        short = group.short("log")  # its LOG_FILE is the group's log.jsonl, as in a composition
        wait_until(lambda: len(short.events("ready")) == 3, "all nodes")
        short.type("SET x 1")
        short.wait_for_events("deliver", 3)
        short.stop()

        for is_running in (True, False):
            status, out, err = lab("compare", "--json", LAB_GROUP_DIR=str(group.folder))
            assert (status, json.loads(out)["running"]) == (0, is_running), out + err
            for member in full:
                member.stop()


def long_short_and_full_nodes_of_parte2_form_one_group():
    assert RELIABLE | {"fifo"} <= run_mixed("parte2", "short node", "short node", "full node")["holds"]


def long_short_and_full_processes_of_parts_3_and_4_keep_every_guarantee():
    for part, *members in (
        ("parte3", "short sequencer", "short node", "short node", "short node"),
        ("parte3", "short sequencer", "short node", "full node", "full node"),
        ("parte3", "full sequencer", "short node", "short node", "full node"),
        ("parte4", "short leader", "short follower", "full follower"),
        ("parte4", "full leader", "short follower", "full follower"),
    ):
        outcomes = run_mixed(part, *members)
        assert ORDERED <= outcomes["holds"] and not outcomes["violated"], (part, members, outcomes)


def warnings_of(member):
    return str([event for event in read_log(member.log) if event["level"] == "warning"])


def long_full_processes_of_parte3_say_that_a_short_sequencer_has_reused_a_number():
    with Group("parte3") as group, group.channel() as channel:
        first, node = group.full("first", "sequencer"), group.full("node1", "node")
        node.type("SET x full\nSET y full\nSET z full")
        node.wait_for_events("deliver", 3)
        duplicate = COMMAND | {key: node.events("deliver")[0][key] for key in ("message_uuid", "seq")}
        channel.basic_publish("kv3_ordered", "", json.dumps(duplicate))
        node.wait_for_events("discard")
        first.stop()
        second = group.full("second", "sequencer")
        second.stop()
        assert "afresh" not in warnings_of(node) + warnings_of(second)

        short = group.short("short", "sequencer")
        group.short("ana").type("SET x short")
        node.wait_for(lambda: "two commands have the number 1" in warnings_of(node), "the warning")
        short.stop()
        assert "To start afresh" in warnings_of(group.full("third", "sequencer"))


def long_a_full_follower_says_why_it_ignores_a_short_leader():
    for form, words in ("full", "has followed a full leader"), ("short", "two commands have the number 1"):
        with Group("parte4") as group:
            follower = group.full("follower", "follower")
            first = getattr(group, form)("first", "leader")
            first.type("SET x first")
            follower.wait_for_commands(1)
            first.stop()
            assert "afresh" not in warnings_of(follower)
            group.short("second", "leader").type("SET x second")
            follower.wait_for(lambda: words in warnings_of(follower), words)


# ---- where a simplification matters, the program says so ----


def long_a_late_node_says_that_it_cannot_catch_up():
    with Group("parte3") as group:
        ana = group.short("ana")
        ana.type("SET x 1")
        ana.wait_for_text("it waits in the queue kv3_to_sequencer")
        group.short("sequencer", "sequencer")
        ana.wait_for_events("deliver")

        late = group.short("late")
        late.type("SET x 2")
        late.wait_for_text("it waits for #1\nThe missing command is overdue")
        assert late.get("x") is None


def long_nodes_say_that_a_restarted_leader_repeats_its_numbers():
    with Group("parte4") as group:
        follower = group.short("follower")
        for name, event in (("first", "deliver"), ("second", "discard")):
            leader = group.short(name, "leader")
            leader.type(f"SET x {name}")
            follower.wait_for_events(event)
            leader.stop()
        follower.wait_for_text("another command has this number")
        assert follower.get("x") == "first"


def long_a_second_sequencer_and_a_wrong_password_get_the_reason_of_the_broker():
    with Group("parte3") as group:
        group.short("sequencer", "sequencer")
        wrong = group.settings["AMQP_URL"].replace(":guest@", ":secret@")
        for settings, words in (({}, "exclusive use"), ({"AMQP_URL": wrong}, "cannot log in")):
            second = Process(group, words.replace(" ", "-"), [program("parte3-short"), "sequencer"], settings)
            assert second.process.wait(LIMIT) == 1
            assert words in second.screen() and "secret" not in second.screen(), second.screen()


def long_a_gap_that_remains_after_a_delivery_is_reported():
    with Group("parte4") as group, group.channel() as channel:
        follower = group.short("follower")
        follower.process.send_signal(signal.SIGSTOP)  # so both commands arrive before the first warning
        for seq in (3, 1):
            channel.basic_publish("kv4_updates", "", json.dumps(COMMAND | {"seq": seq}))
        follower.process.send_signal(signal.SIGCONT)
        follower.wait_for_text("The missing command is overdue")
        assert re.search(r"deliver #1 SET x=\[1\] bia:\S+\nThe missing command", follower.screen())


def long_a_follower_and_a_leader_end_with_the_cause_when_the_broker_dies():
    with Group("parte4") as group:
        members = [group.short(role, role) for role in ("follower", "leader")]
        file_broker().kill()
        try:
            assert [member.process.wait(LIMIT) for member in members] == [1, 1]
        finally:
            file_broker().restart()
        for member in members:
            assert "the connection to the broker is lost" in member.screen(), member.screen()


def long_a_node_prints_the_reason_of_a_broker_that_stops_cleanly():
    with Group("parte2") as group:
        ana = group.short("ana")
        file_broker().control("stop_app")
        try:
            assert ana.process.wait(LIMIT) == 1
        finally:
            file_broker().control("start_app")
        assert "CONNECTION_FORCED" in ana.screen(), ana.screen()


def long_ctrl_c_stops_a_node_that_the_broker_blocks():
    with Group("parte3") as group:
        ana = group.short("ana")
        file_broker().evaluate("rabbit_alarm:set_alarm({{resource_limit, memory, node()}, []})")
        try:

            def is_blocked():
                ana.type("SET x 1")
                states = "[rabbit_reader:info(Each, [state]) || Each <- rabbit_networking:connections()]"
                return "blocked" in file_broker().evaluate(states)

            wait_until(is_blocked, "the broker to block ana")
            ana.type("SET x 2")  # its call gets no answer
            ana.process.send_signal(signal.SIGINT)
            assert ana.process.wait(LIMIT) == 1
        finally:
            file_broker().evaluate("rabbit_alarm:clear_alarm({resource_limit, memory, node()})")
        assert "A call to the broker is blocked" in ana.screen(), ana.screen()


# ---- beside other programs, and after a student's edit ----


def long_a_node_uses_exchanges_and_queues_that_have_other_properties():
    """The original Python nodes declare nothing durable, and a cluster has quorum queues."""
    for part, exchange in (("parte2", "kv_commands"), ("parte3", "kv3_ordered"), ("parte4", "kv4_updates")):
        with Group(part) as group, group.channel() as channel:
            channel.exchange_declare(exchange, "fanout")
            channel.queue_declare("kv3_to_sequencer", durable=True, arguments={"x-queue-type": "quorum"})
            if part == "parte3":
                group.short("sequencer", "sequencer")
            ana = group.short("ana", *(["leader"] if part == "parte4" else []))
            ana.type("SET x 1")
            ana.wait_for_events("deliver")

        with Group(part) as group, group.channel() as channel:
            group.short("ana", AMQP_DURABLE="no")
            channel.exchange_declare(exchange, "fanout")  # fails if the exchange is durable


def long_one_process_can_subscribe_and_consume():
    also = 'broker_subscribe(receive); broker_consume("recovery", submit);'
    with Group("parte2") as group, group.channel() as channel:
        built = compile_short("parte2", group.folder, replacing("broker_subscribe(receive);", also))
        ana = group.add("ana", [built])
        channel.basic_publish("", "recovery", json.dumps(COMMAND))
        ana.wait_for_text("deliver SET x=[1] bia:")
        assert re.search(r"send    SET x=\[1\] bia:\S+\n\S+ ana deliver ", ana.screen()), ana.screen()


# ---- what a repair needs ----

# Each node asks at its start. The others answer with all their commands, and a node delivers each once.
ASKING = """
static cJSON *known;

static void receive_once(cJSON *command)
{
    if (!cJSON_HasObjectItem(known, command_string(command, "message_uuid"))) {
        cJSON_AddItemToObject(known, command_string(command, "message_uuid"), cJSON_Duplicate(command, true));
        receive(command);
    }
}

static void on_control(cJSON *message)
{
    if (control_is(message, "hello")) {
        for (cJSON *command = known->child; command != NULL; command = command->next) {
            multicast_send(command);
        }
    }
}

static void join(void)
{
    known = cJSON_CreateObject();
    multicast_join(receive_once);
    control_listen(on_control);
    multicast_send(control_new("hello"));
    multicast_send(control_new("hello")); /* the screens show it once */
}

int main("""


# No sanitizer: it compiles its own program
def test_a_control_message_is_not_logged_and_exit_waits_only_for_new_commands():
    def edit(source):
        return replacing("\nint main(", ASKING)(replacing("multicast_join(receive);", "join();")(source))

    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, edit)
        unedited = group.short("eva")
        ana, bia = group.add("ana", [built]), group.add("bia", [built])
        ana.type("SET x 1")
        bia.wait_for_events("deliver")
        unedited.wait_for_text("The control message hello was ignored", 2)
        assert ana.screen().count("control  hello") == 1 and len(unedited.events("deliver")) >= 1
        assert all("key" in event for event in ana.events("send") + unedited.events("deliver"))

        ana.kill()
        again = Process(group, "again", ["env", "NODE_ID=ana", built], {})
        again.wait_for_text('deliver SET x="1" ana:')
        group.add("leo", [built])
        again.wait_for_text('send    SET x="1" ana:')  # it sends its old command again
        again.type("EXIT")
        assert again.process.wait(LIMIT) == 0 and "also called" not in again.screen(), again.screen()


def long_a_command_of_an_earlier_life_does_not_stand_in_for_a_new_one():
    with Group("parte3") as group, group.channel() as channel:
        ana = group.short("ana")
        for _ in range(2):
            channel.basic_publish("kv3_ordered", "", json.dumps(COMMAND | {"sender_id": "ana", "seq": 1}))
        ana.wait_for_text("this node already has it")
        ana.type("SET x 2\nEXIT")
        assert ana.process.wait(LIMIT) == 1 and "never delivered: 1" in ana.screen(), ana.screen()


def test_a_discard_gets_only_a_reason_that_the_node_has_observed():
    rule = """node_report_discard(command);
    command_set_number(command, "seq", 5);
    node_report_discard(command);
    node_deliver(command);
    node_report_discard(command);
    command_set_number(command, "seq", -1);
    node_report_discard(command);"""
    with Group("parte1") as group:
        ana = group.add(
            "ana", [compile_short("parte1", group.folder, replacing("node_deliver(command);", rule))]
        )
        ana.type("SET x 1")
        ana.wait_for_text("it has no number")
        reasons = re.findall(r"^\S+ ana discard .*\n( {9}.*)?", ana.screen(), re.M)
        assert [reason.strip()[:16] for reason in reasons] == [
            "",
            "",
            "this node alread",
            "it has no number",
        ], reasons


def test_two_nodes_with_one_name_get_a_warning():
    with Group("parte1") as group:
        ana = group.short("ana")
        twin = group.add("twin", ["env", "NODE_ID=ana", program("parte1-short")])
        twin.type("SET x 1\nSET x 2")
        for node in (ana, twin):
            node.wait_for_events("deliver", 2)
        assert [node.screen().count("Another node is also called ana") for node in (ana, twin)] == [1, 0]


def test_a_node_reads_text_from_slides_and_lines_that_end_with_cr():
    with Group("parte1") as group:
        ana = group.short("ana")
        ana.type("SET\u00a0à\u00a0bom\u00a0dia\r\u2003SET y\u202f 2\rPRINT\u00a0")
        ana.wait_for_events("deliver", 2)
        assert (ana.get("à"), ana.get("y")) == ("bom\u00a0dia", "2")
        assert ana.screen().count("Type SET") == 1, ana.screen()


# ---- a network that refuses a datagram ----


def test_a_node_survives_a_lost_route_and_a_full_send_buffer():
    with Group("parte1") as group:

        def run(line):
            subprocess.run([*group.enter, *line.split()], check=True)

        run("ip link add near type veth peer name far")
        run("ip address add 10.9.0.1/24 dev near")
        run("ip link set far up")
        run("ip link set near up")
        ana = group.short("ana", MULTICAST_INTERFACE="near")

        run("ip link set near down")
        ana.type("SET x lost")
        ana.wait_for_text("it is lost, because this node cannot send")
        run("ip link set near up")

        run("tc qdisc add dev near root tbf rate 6mbit burst 10kb limit 10mb")
        ana.type("\n".join(f"SET x {i} {'v' * 1000}" for i in range(300)))
        ana.wait_for_events("send", 301)
        ana.wait_for(lambda: ana.get("x").startswith("299 "), "the last command")


# ---- the end of the input ----


def deliver_a_long_pipe(group, count):
    ana = group.short("ana")
    ana.type("\n".join(f"SET x {i}" for i in range(count)))
    ana.keyboard.stdin.close()
    assert ana.process.wait(4 * LIMIT) == 0, ana.screen()[-300:]
    assert ana.screen().count("deliver ") == count


def test_a_node_delivers_a_whole_pipe_before_it_exits():
    with Group("parte1") as group:
        deliver_a_long_pipe(group, 3000)


def long_a_node_of_parte3_delivers_a_whole_pipe_before_it_exits():
    with Group("parte3") as group:
        group.short("sequencer", "sequencer", LAG_MS="2000")  # longer than a node waits for others' commands
        deliver_a_long_pipe(group, 1000)


def long_a_node_fails_if_it_exits_without_delivering_its_commands():
    with Group("parte3") as group:
        ana = group.short("ana")
        ana.type("SET x 1\nSET x 2\nEXIT")
        assert ana.process.wait(LIMIT) == 1
        assert "typed here and never delivered: 2" in ana.screen(), ana.screen()


# ---- bad input ----


def test_a_bad_line_gets_a_message_and_changes_nothing():
    with Group("parte1") as group:
        ana = group.short("ana")
        for line, words in (
            ("SET x", "Type SET key value"),
            ("GET x y", "Type SET key value"),
            ("DELETE x", "Type SET key value"),
            ("SET x café".encode("latin-1"), "not valid UTF-8"),
            ("SET x 1".encode("utf-16-le"), "must be UTF-8 text"),
            ("SET x " + "v" * 100000, "at most 4000 bytes"),
            ("SET " + "k" * 257 + " 1", "a key must have 1 to 256 bytes"),
            ("SET \x07 1", "a key must have 1 to 256 bytes, and no control characters"),
            ("SET x 1\x1b[D2", "The arrow keys do not work here"),
        ):
            before = ana.screen().count(words)
            ana.type(line)
            ana.wait_for(lambda: ana.screen().count(words) > before, words)

        ana.type('\ufeff  set\tx  two "words", é \r')
        ana.wait_for_events("deliver")
        assert ana.get("x") == 'two "words", é' and len(ana.events("send")) == 1

        ana.keyboard.stdin.close()
        assert ana.process.wait(LIMIT) == 0 and ana.events("stop")


def test_a_bad_message_is_ignored():
    good = COMMAND
    bad = [b"", b"{", b"[1]", b"null", b"[" * 60000, json.dumps(good).encode().replace(b"x", b"\xff")]
    bad += [json.dumps({name: good[name] for name in good if name != lacking}).encode() for lacking in good]
    bad += [
        json.dumps(good | change).encode()
        for change in ({"key": 1}, {"key": "\x9b2J"}, {"sender_id": "\x1b[2J"})
    ]
    controls = [{"control": "x"}, *({"control": kind, "sender_id": "bia"} for kind in ("", 1, "\x1b[2J"))]
    bad += [json.dumps(each).encode() for each in controls]
    with Group("parte1") as group:
        ana = group.short("ana")
        group.send_datagrams(*bad, json.dumps(good).encode())
        ana.wait_for_events("deliver")
        assert ana.get("x") == [1] and len(ana.events("deliver")) == 1
        assert ana.screen().count("A message was ignored") == len(bad), ana.screen()


def test_a_value_shows_its_control_characters_as_escapes():
    value = "a\x1b\x7f\x80\x9b2J\x9f\xa0é"
    with Group("parte1") as group:
        ana = group.short("ana")
        group.send_datagrams(json.dumps(COMMAND | {"value": {value: value}}).encode())
        ana.wait_for_events("deliver")
        assert ana.get("x") == {value: value} == ana.events("deliver")[0]["value"]
        ana.type("PRINT")
        ana.wait_for_text('{"x":')
        for text in ana.screen(), ana.log.read_text():
            assert r"\u009b2J" in text and not re.search("[\x1b\x7f-\x9f]", text), text


def test_a_bad_start_names_its_cause():
    for command, settings, words in (
        ("parte1-short", {"LAG_MS": "3s"}, "LAG_MS must be a whole number"),
        ("parte1-short", {"NODE_ID": "a b"}, "NODE_ID: it must have"),
        ("parte1-short", {"MULTICAST_GROUP": "10.0.0.1"}, "cannot join MULTICAST_GROUP"),
        ("parte1-short", {"BIND_HOST": "0.0.0.0"}, "unset BIND_HOST"),
        ("parte1-short", {"BIND_HOST": "192.0.2.1"}, "BIND_HOST: no active interface"),
        ("parte1-short", {"MULTICAST_INTERFACE": "eth9"}, "MULTICAST_INTERFACE: no active interface"),
        ("parte1-short", {"LOG_FILE": "/no/folder"}, "/no/folder: No such file"),
        ("parte2-short", {"AMQP_URL": "localhost"}, "AMQP_URL: it must be"),
        ("parte2-short", {}, "No broker answers at 127.0.0.1:5672"),
        ("parte2-short", {"LC_ALL": "pt_BR.UTF-8"}, "Nenhum broker responde em 127.0.0.1:5672"),
        ("parte2-short", {"AMQP_DURABLE": "0"}, "AMQP_DURABLE: it must be yes or no"),
        ("paxos-short", {}, "paxos-short node3"),
        ("parte5-short server4", {}, "parte5-short server3"),
        ("parte3-short leader", {}, "parte3-short sequencer"),
    ):
        with Group("parte1") as group:  # no broker listens in its network
            name, *arguments = command.split()
            process = group.run([program(name), *arguments], group.folder / "screen", **settings)
            assert process.wait(LIMIT) != 0
            assert words in (group.folder / "screen").read_text(), (command, settings)


# ---- the pages ----


def read(*path):
    return Path(ROOT, *path).read_text(encoding="utf-8")


def rows_of_the_table(language):
    """Returns the short file, and the arguments of `lab run`."""
    row = r"^\| \[.*\]\((.*)\) \| \[`\w+`\]\(.*?\) \| (?:`(.*)`|.*) \|$"
    found = re.findall(row, read(f"docs/simplifications{language}.md"), re.M)
    return [(os.path.normpath(f"docs/{short}"), arguments) for short, arguments in found]


def test_each_simplification_is_a_task_or_a_row_of_the_table():
    files = glob.glob("p*/short/short.c", root_dir=ROOT) + glob.glob("common/short/*.c", root_dir=ROOT)
    marks = sorted(name for name in files for _ in range(read(name).count("Simplified:")))
    repaired = [os.path.relpath(head_of(part)[0], ROOT) for part, level in TASKS if level != "both"]
    rows = rows_of_the_table("")
    assert sorted(repaired + [short for short, _ in rows]) == marks and rows == rows_of_the_table(".pt-BR")

    for language in ("", ".pt-BR"):
        page = read(f"docs/tasks{language}.md")
        levels = re.findall(r"`docker compose run --rm core try --level ([\w-]+)`", page)
        assert levels == [level for _, level in TASKS]  # the next test checks each task's folder
        page = read(f"docs/simplifications{language}.md")
        for function, path in re.findall(r"\[`(\w+)`\]\((.*?)\)", page):
            assert re.search(rf"^\w.*\b{function}\(", read("docs", path), re.M), (function, path)


def test_each_task_names_its_folder_and_the_services_of_its_compose_file():
    process = r"\b(?:node\d|follower\d|server\d|ana|bia|caio)\b|(?<=`)(?:leader|sequencer)(?=`)"
    for language in ("", ".pt-BR"):
        tasks = re.findall(r"^### \d+\. .*?(?=^##)", read(f"docs/tasks{language}.md"), re.M | re.S)
        for (part, _), task in zip(TASKS, tasks, strict=True):
            folder = re.search(rf"`({part}[\w-]*/short)`", task)[1]
            services = re.findall(r"^  (\w+):", read(folder, "docker-compose.yml"), re.M)
            named = set(re.findall(process, task))
            assert named and named <= set(services), task


def long_each_failure_of_the_tasks_shows_by_hand():
    for (part, level), cause_failure in TASKS.items():
        with Terminals(part, program(part + "-short")) as group:
            observe, unedited, _ = cause_failure(group)
            wait_until(lambda: observe() == unedited, f"{unedited} at {part} {level}")


def test_the_pages_quote_the_real_code():
    new = read("parte3-sequencer/short/short.c")
    for language in ("", ".pt-BR"):
        functions = re.findall(r"^static void .*?^}\n", read(f"docs/short{language}.md"), re.M | re.S)
        assert len(functions) == 4
        assert all(each in read("parte1-multicast/short/short.c") + new for each in functions)

        adoption = re.search(r"^if \(promise.*?^}\n", read(f"docs/short-paxos{language}.md"), re.M | re.S)[0]
        assert textwrap.indent(adoption, "    ") in read("paxos/short/short.c")


def test_the_lessons_stand_side_by_side_only_if_no_line_is_cut():
    longest = "/* A command has arrived. Hold it back until all lower numbers are delivered."
    for columns, mark in (("80", "+"), ("165", "| ")):
        printed = subprocess.check_output(
            [os.path.join(ROOT, "tools/lessons")], env=os.environ | {"COLUMNS": columns}, text=True
        )
        assert (printed.count("/short.c ===="), printed.count("/order.c ====")) == (5, 3)
        assert mark + longest in printed, printed


def test_the_lessons_of_paxos_and_the_chat_quote_each_function_that_they_name():
    for part, path, count in (
        ("paxos", "paxos/short/short.c", 3),
        ("parte5", "parte5-chat/short/short.c", 4),
    ):
        printed = subprocess.check_output(
            [os.path.join(ROOT, "tools/lessons")], env=os.environ | {"PART": part}, text=True
        )
        functions = re.findall(r"^static .*?^}\n", printed, re.M | re.S)
        assert len(functions) == count and all(each in read(path) for each in functions), printed


def long_each_run_of_the_table_breaks_only_what_the_page_says():
    runs = sorted({arguments for _, arguments in rows_of_the_table("") if arguments})
    for arguments in runs:
        broker = {} if "broker@" in arguments else {"AMQP_URL": shared_broker().url}
        with scratch_folder() as folder:
            _, out, err = lab("run", *arguments.split(), "--json", "--out", folder + "/run", **broker)
        assert out, (arguments, err)
        verdicts = json.loads(out)["verdicts"]
        violated = {name for name, verdict in verdicts.items() if verdict["outcome"] == "violated"}
        if arguments.startswith(("parte3", "parte4")):
            assert violated <= {"linearizable_reads"}, (arguments, violated)
        if arguments.startswith(("paxos", "parte5")) and "--partition" not in arguments:
            assert not violated, (arguments, violated)
        if "--keys 100" in arguments:
            assert verdicts["convergence"]["outcome"] == "holds", arguments  # the node has recovered


# ---- commands and fields of one's own ----

COMMANDS = r"""
#include <stdio.h>
#include <stdlib.h>
static const char *incr(const char *value, const char *argument)
{
    static char sum[32];
    snprintf(sum, sizeof sum, "%ld", atol(value) + (argument[0] != '\0' ? atol(argument) : 1));
    return sum;
}
static const char *del(const char *value, const char *argument) { (void)value; (void)argument; return NULL; }
static const char *half(const char *value, const char *argument)
{ (void)value; (void)argument; return "\xC3"; }
"""
DEFINES = 'command_define("INCR", incr); command_define("del", del); command_define("HALF", half);'


def with_commands(source: str) -> str:
    start = "    node_start(argc, argv, roles);"
    return source.replace("/* ---- the rule ---- */", COMMANDS).replace(start, DEFINES + start)


def test_own_commands_and_fields_appear_in_the_help_the_store_and_both_logs():
    def edit(source: str) -> str:
        stamps = (
            'command_set_number(command, "clock", 7); node_report_hold(command, 0); multicast_send(command);'
        )
        return with_commands(source).replace("multicast_send(command);", stamps)

    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, edit)
        ana, bia = group.add("ana", [built]), group.add("bia", [built])
        unedited = group.short("caio")
        for line in "incr n", "INCR n 5", "HALF n", "SET m 1", "DEL m":
            ana.type(line)
        bia.wait_for_commands(5)
        assert (bia.get("n"), bia.get("m")) == ("6", None)
        assert [line.get("stored", "omitted") for line in bia.events("deliver")] == [
            "1",
            "6",
            "6",
            "omitted",
            None,
        ]
        assert "DEL key [argument]" in bia.screen() and "not UTF-8" in bia.screen()
        assert 'local=2 stored="6" stamp={"clock":7}\n' in bia.screen()
        assert " hold " in ana.screen() and "waits for" not in ana.screen()
        unedited.wait_for_text("has no command_define", 4)

        ana.wait_for_commands(5)
        for node in ana, bia:
            node.stop()
        for logs in (ana.log, bia.log), (ana.screen_path, bia.screen_path):
            status, out, _ = lab("compare", *map(str, logs))
            assert status == 0 and "✓ convergence" in out, out


def test_command_define_refuses_a_name_that_cannot_be_typed_or_is_taken():
    with scratch_folder() as folder:
        defines = 'command_define("INCR", incr); command_define(getenv("NAME"), del); return 0;'
        built = compile_short(
            "parte1", Path(folder), lambda source: with_commands(source).replace(DEFINES, defines)
        )
        for name, status in ("MY_DEL2", 0), ("get", 1), ("incr", 1), ("MY DEL", 1), ("", 1), ("A" * 16, 1):
            done = subprocess.run([built], env={"NAME": name}, capture_output=True, text=True, timeout=LIMIT)
            assert done.returncode == status and ("command_define" in done.stderr) == bool(status), (
                name,
                done,
            )


# ---- commands that change several keys, and commands inside control messages ----

RULE = "/* ---- the rule ---- */"
START = "    node_start(argc, argv, roles);"

SEVERAL_KEYS = r"""
#include "common/short/store.h"
#include <stdio.h>
#include <string.h>

/* SWAP a b exchanges two values. */
static const char *swap(const char *value, const char *argument)
{
    const char *other = store_get(argument);

    store_set(argument, value[0] != '\0' ? value : NULL);
    store_set(store_own_key(), "the result wins");
    return other[0] != '\0' ? other : NULL;
}

static const char *sign(const char *value, const char *argument)
{
    store_set(argument, node_name());
    return value;
}
"""


def with_several_keys(source):
    defines = 'command_define("SWAP", swap); command_define("SIGN", sign);'
    return source.replace(RULE, SEVERAL_KEYS).replace(START, defines + START)


def test_each_changed_key_reaches_the_store_both_logs_and_the_judge():
    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, with_several_keys)
        nodes = ana, bia = group.add("ana", [built]), group.add("bia", [built])
        for line in "SET a 1", "SET b 2", "SWAP a b", "SWAP c b", "SWAP a a", "SWAP d":
            ana.type(line)
        bia.wait_for_commands(6)
        assert [bia.get(key) for key in "abcd"] == ["2", None, "1", None]
        others = [line.get("also_stored") for line in bia.events("deliver")]
        assert others == [None, None, {"b": "1"}, {"b": None}, None, None], others
        assert "store_set has changed nothing: a key must have" in bia.screen()

        ana.type("SIGN a é")  # only the other key differs
        for node in nodes:
            node.wait_for_commands(7)
            node.stop()
        for logs in (ana.log, bia.log), (ana.screen_path, bia.screen_path):
            status, out, _ = lab("compare", *map(str, logs))
            assert status == 1 and 'é ends as "ana" at ana and as "bia" at bia' in out, out
            assert 'also_stored={"é":"bia"}' in out, out
            found = json.loads(lab("compare", "--json", *map(str, logs))[1])
            assert found["differences"] == {"é": {"ana": "ana", "bia": "bia"}}, found


def test_a_program_without_store_h_may_use_its_names():
    own = "int store_get(void) { return 3; } int store_set, store_own_key;"
    with scratch_folder() as folder:
        built = compile_short(
            "parte1",
            Path(folder),
            lambda source: source.replace(RULE, own).replace(START, "return store_get();"),
        )
        assert subprocess.run([built], timeout=LIMIT).returncode == 3


def test_control_messages_show_their_commands_once_and_themselves_at_debug():
    wrap = """
    static void send_wrapped(const cJSON *command)
    {
        cJSON *message = control_new("log");

        cJSON_AddItemToArray(cJSON_AddArrayToObject(message, "entries"), cJSON_Duplicate(command, true));
        multicast_send(message);
        multicast_send(message);
        cJSON_Delete(message);
    }
    """

    def edit(source):
        return source.replace("multicast_send(command);", "send_wrapped(command);").replace(RULE, wrap)

    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, edit)
        for name, settings, lines in ("ana", {}, 1), ("bia", {"LOG_LEVEL": "debug"}, 4):
            node = group.add(name, [built], **settings)
            node.type("SET x 1")
            node.type("SET x 2")
            node.get("x")
            assert node.screen().count("control  log\n") == lines, node.screen()
            assert [line["value"] for line in node.events("send")] == ["1", "2"]
            times = [line["ts"] for line in node.events("start") + node.events("send")]
            assert all(re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:]{8}\.\d{6}Z", time) for time in times), times


if __name__ == "__main__":
    main(sys.modules[__name__])
