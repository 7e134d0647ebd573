#!/usr/bin/python3
"""Tests --short of `lab run`, `play` and `demo`, and the notices that say which program runs."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, Skip, expect_usage_error, lab, program, scratch_folder, succeeds, wait_until
from rabbitmq import shared_broker
from repository_copy import copied_repository, type_in
from short_edits import SOURCES, edited_copy, short
from tap import main
from test_lab_compare_screen import at_terminal
from test_lab_short_edits import with_edit

HOLD_BACK = "    if (seq < next_seq || held[seq] != NULL) {"
WITHOUT_HOLD_BACK = (HOLD_BACK, "    node_deliver(command);\n    return;\n" + HOLD_BACK)


def violated(out):
    return {name for name, verdict in json.loads(out)["verdicts"].items() if verdict["outcome"] == "violated"}


def replace_file(path, text):
    """The copy of the repository consists of hard links."""
    Path(path).unlink()
    Path(path).write_text(text)


# ---- running a short program ----


# Tier: edit
def test_the_judge_gets_the_edited_program():
    with scratch_folder() as folder:
        status, out, err = short("run", folder, "parte3", "--reorder", "0.3", "--ops", "90", "--json")
        assert status == 0 and json.loads(out)["commands"] == 90, out + err

        rule = edited_copy(folder, "parte3", WITHOUT_HOLD_BACK)
        status, out, err = short("run", folder, "parte3", "--reorder", "0.3", "--ops", "90", "--rule", rule)
        assert status == 1 and "✗ total order" in out and "parte3, mine.c: 3 nodes" in out, out + err
        assert "must be given again" in lab("run", "--again", f"{folder}/out")[2]


def test_each_part_keeps_its_promises_and_breaks_the_others():
    for part, faults, expected in (
        ("parte1", ["--race", "--loss", "0.3"], {"delivery", "total_order"}),
        ("parte2", ["--race", "--loss", "0.1"], {"total_order"}),
        ("parte4", ["--race", "--reorder", "0.3"], set()),
        ("paxos", ["--delay", "0-5ms"], set()),
    ):
        with scratch_folder() as folder:
            status, out, err = short("run", folder, part, "--ops", "12", "--json", *faults)
            assert status == (1 if expected else 0), (part, out + err)
            assert violated(out) & {"delivery", "total_order"} == expected, (part, out)


def test_the_demo_shows_each_step_between_the_short_programs():
    for parts, results in (
        (["parte1", "parte2"], [("differ", "undelivered", 3), ("differ", "agree", 4)]),
        (["parte3", "parte4"], [("agree", "agree", 6), ("agree", "refused", 3)]),
    ):
        with scratch_folder() as folder:
            status, out, err = short("demo", folder, *parts, "--json")
            assert status == 0, out + err
            sides = json.loads(out)["parts"]
            found = [
                (side["race"], side["third_write"], side["price"]["messages_per_command"]) for side in sides
            ]
            assert found == results and all(side["short"] for side in sides), out


# No sanitizer: the copy is built without sanitizers.
def test_the_demo_and_its_saved_logs_show_what_happens_if_each_node_numbers_its_writes():
    with copied_repository() as clone:
        edit = "sed -i 's/keyboard_open(submit)/keyboard_open(sequence)/' parte3-sequencer/short/short.c"
        demo = "build/lab demo parte3 --short --out build/runs/edit"
        status, printed = type_in(clone, f"{edit} && {demo}", AMQP_URL=shared_broker().url)
        race = "  discard #1 x = 2   discard #1 x = 1\n  x is 1             x is 2\n  ✗ the replicas differ\n"
        assert status == 1 and race in printed and "?" not in printed, printed
        assert len(printed.splitlines()) <= 23 and not re.search("sequenc|promises", printed), printed

        screen = at_terminal("compare", f"{clone}/build/runs/edit/parte3-race")  # a pipe gets other lines
        assert "  ✗ delivery (3 of 6 deliveries are missing)" in screen, screen
        assert "  ✗ convergence (the replicas differ on 1 of 1 key)" in screen, screen


def test_play_prints_the_lines_of_all_processes_in_their_order():
    with scratch_folder() as folder:
        typed = b"hold\nnode2 SET x 1\nlet all\nflow\nkill node3\nrestart node3\nnode3 GET x\ncompare\n"
        status, out, err = short("play", folder, "parte3", input=typed)
        order = (
            r"node2 +send +SET x.*sequencer +send +#1.*node3 +deliver +#1.*node3 +x = null.*parte3, short.c: "
        )
        assert status == 0 and re.search(order, out, re.S), out + err


# Alone: the short chat has fixed ports.
def test_the_short_chat_plays_and_gets_no_verdict():
    with scratch_folder() as folder:
        status, out, err = short("play", folder, "parte5", input=b"compare\nhold\ncut server1\nserver2 CUT\n")
        assert status == 0 and "server1 is the primary" in out and "client2 is ready" in out, out + err
        assert "gets no verdict" in out and "hold does not work" in out and "lab compare" not in out, out


def test_a_faulty_file_gets_its_line():
    delivery = "    node_deliver(command);"
    line = SOURCES["parte1"].read_text().splitlines().index(delivery) + 1
    for statement, words in (
        ("node_deliver(comand);", f"mine.c:{line}:"),
        ("cJSON_GetArrayItem(command, 99)->type = 0;", f"has crashed (signal 11): mine.c:{line}: receive()"),
        ("for (;;) {}", f"hangs in a loop or a call: mine.c:{line}: receive()"),
        ("for (;;) { uv_sleep(1000); }", f"hangs in a loop or a call: mine.c:{line}: receive()"),
        ('die("disk", "it is full");', 'has exited (status 1): its last line is "disk: it is full"'),
        ("multicast_send(command);", "node1 does not become quiet"),
    ):
        with scratch_folder() as folder:
            rule = edited_copy(folder, "parte1", (delivery, statement))
            status, out, err = short("run", folder, "parte1", "--rule", rule, "--nodes", "1", "--ops", "1")
            assert status == 2 and words in err and out == "", (statement, out + err)


def expect_hang_at_last(*lines):
    """On a busy machine, the lab stops a node before its loop has used up its CPU time. The node then sets
    an alarm, as these lines do."""
    with_alarm = ('multicast.h"', 'multicast.h"\n#include <unistd.h>')
    with scratch_folder() as folder:
        rule = edited_copy(folder, "parte1", with_alarm, ("    node_deliver(command);", "\n".join(lines)))
        line = Path(rule).read_text().splitlines().index(lines[-1]) + 1
        status, out, err = short("run", folder, "parte1", "--rule", rule, "--nodes", "1", "--ops", "1")
        assert status == 2 and f"hangs in a loop or a call: mine.c:{line}: receive()" in err, out + err


def test_a_loop_that_the_alarm_ends_gets_its_line():
    expect_hang_at_last("alarm(1);", "for (;;) {}")


def test_the_alarm_does_not_interrupt_the_report_of_a_loop():
    expect_hang_at_last("ualarm(1000, 0); raise(SIGPROF);")


def test_what_a_short_program_cannot_do_is_refused_by_name():
    for arguments, words in (
        ("run parte3 --wait", "--wait does not work"),
        ("run parte2 --duplicate 0.1", "--duplicate does not work"),
        ("run parte2 --reads 0.5", "--reads does not work"),
        ("run parte2 --kill broker@1s", "--kill broker does not work"),
        ("run paxos --acceptors 5", "--acceptors does not work"),
        ("run paxos --nodes 5", "--nodes does not work"),
        ("play parte5 --loss 0.1", "--loss does not work"),
        ("run parte5", "gets no verdict"),
        ("demo parte4 paxos", "shows parts 1 to 4"),
        ("demo", "needs one or two parts"),
    ):
        expect_usage_error([*arguments.split(), "--short"], words)


def test_only_a_command_that_died_with_the_sequencer_is_excused():
    """The sequencer receives z, a and b, and is killed. It never receives c."""

    def judge(folder, program, numbered):
        def line(seconds, node, event, command=None, **fields):
            if command is not None:
                fields |= {"message_uuid": command, "sender_id": "node1", "command_type": "SET"}
                fields |= {"key": command, "value": 1}
            return json.dumps({"ts": 1700000000 + seconds, "node": node, "event": event} | fields) + "\n"

        start = {"part": "parte3", "program": program}
        lines = [line(0, "node1", "start", role="node", **start), line(0.1, "node1", "ready")]
        lines += [line(0.2, "sequencer", "start", role="sequencer", **start)]
        for number, command in enumerate("za", 1):
            lines += [
                line(number, "node1", "send", command),
                line(number + 0.1, "sequencer", "receive", command),
            ]
            if command in numbered:
                lines += [line(number + 0.2, "sequencer", "send", command, seq=number)]
                lines += [line(number + 0.3, "node1", "deliver", command, seq=number, ordem_local=number)]
        lines += [line(3, "node1", "send", "b"), line(3.1, "sequencer", "receive", "b")]
        lines += [line(3.2, "node1", "send", "c"), line(3.3, "lab", "kill", target="sequencer")]
        lines += [line(4, "sequencer", "start", role="sequencer", **start)]
        lines += [line(9, "node1", "stop"), line(9, "sequencer", "stop")]
        Path(folder, "log.jsonl").write_text("".join(lines))
        return lab("compare", f"{folder}/log.jsonl")[1]

    with scratch_folder() as folder:
        assert re.search("✓ delivery .* 2 commands died with the sequencer", judge(folder, "short", "za"))
        assert re.search("✗ delivery +1 of", judge(folder, "short", "z")), "the sequencer has dropped a"
        assert re.search("✗ delivery +2 of", judge(folder, "full", "za"))


# ---- the notices ----


def test_the_lab_knows_the_original_of_each_short_program():
    table = Path(ROOT, "lab/plan/short_program.c").read_text()
    for part, path in SOURCES.items():
        fnv = 0xCBF29CE484222325
        for byte in path.read_bytes():
            fnv = (fnv ^ byte) * 0x100000001B3 % 2**64
        assert f'{{"{part}", 0x{fnv:016x}}}' in table, f"enter the new hash of {path}"


def notices(clone, command, words):
    """Returns the output, which must have a notice before the run and another after its result."""
    printed = type_in(
        clone, f"printf 'SET x 1\\ncompare\\n' | build/lab {command}", TRY_RUNS="2", AMQP_URL=""
    )[1]
    pieces = printed.split(words)
    assert len(pieces) == 3 and "✓" not in pieces[0] and re.search("[✓✗]", pieces[1]), printed
    return printed


def test_compare_begins_with_the_part_the_program_and_the_time():
    with scratch_folder() as folder:
        for options, title in ([], "full program"), (["--short"], "short.c"):
            run = Path(folder, title)
            lab("run", "parte1", "--writers", "1", "--ops", "3", "--out", str(run), *options)
            heading = rf"\s*parte1, {title}, started at \d{{4}}-\d\d-\d\d \d\d:\d\d:\d\d UTC\n"
            assert re.match(heading, lab("compare", str(run))[1]), title
            (run / "run.json").unlink()
            assert re.match(heading, lab("compare", str(run))[1]), title


# No sanitizer: the copy is built without sanitizers.
def test_each_command_says_that_it_does_not_run_an_edited_short_program():
    with copied_repository() as clone:
        source = Path(clone, "parte1-multicast/short/short.c")
        original = source.read_text()
        replace_file(source, original + "/* an edit */\n")
        os.utime(source, (1, 1))  # as if the edit had come before the first build
        for command in "run parte1 --ops 3", "play parte1", "demo parte1", "try parte1":
            notices(
                clone,
                command,
                f"parte1-multicast/short/short.c. For that:\n     build/lab {command} --short\n",
            )
        notices(clone, "run parte1 --ops 3 --reads 0", "build/lab play parte1 --short\n")

        replace_file(source, original)
        Path(clone, "build/parte1-short").unlink(missing_ok=True)
        Path(clone, "build/parte1-short").touch()  # as after `make short`
        printed = type_in(clone, "build/lab run parte1 --ops 3")[1]
        assert "short" not in printed and "parte1, full program: " in printed, printed


# No sanitizer: the copy is built without sanitizers.
def test_each_command_names_the_make_that_renews_an_old_program():
    with copied_repository() as clone:
        for name, target in ("common/kv_store.c", "parts"), ("parte1-multicast/order.c", "parte1"):
            replace_file(Path(clone, name), Path(ROOT, name).read_text())
            notice = f"the program is older than {name}. To renew it: make {target}\n"
            for command in "run parte1 --ops 3", "play parte1", "demo parte1":
                notices(clone, command, notice)


# ---- a screen that fails shows why ----

SANITIZER = "make short SANITIZE=address,undefined"
DELIVER = "    node_deliver(command);"
JOIN = "    multicast_join(receive);"

# The nodes agree in the demo's race, because x = 2 waits for x = 1.
HOLDS_BY_VALUE = (
    DELIVER,
    """static cJSON *held;
    static bool has_delivered;
    if (!has_delivered && *command_string(command, "value") == '2') {
        command_replace(&held, command);
        return;
    }
    node_deliver(command);
    if (!has_delivered && held != NULL) {
        node_deliver(held);
    }
    has_delivered = true;""",
)


def run_parte1(*replacements):
    with scratch_folder() as folder:
        rule = edited_copy(folder, "parte1", *replacements)
        arguments = "--short", "--rule", rule, "--nodes", "1", "--ops", "1", "--out", f"{folder}/out"
        status, _, err = lab("run", "parte1", *arguments)
    return status, err


def test_a_crash_gets_its_line_or_the_command_that_finds_it():
    status, said = run_parte1((DELIVER, "command->child = (cJSON *)8;"))
    assert status == 2 and "crashed (signal 11)" in said and "mine.c:" not in said and SANITIZER in said, said
    assert "cJSON_Duplicate" not in said, said

    _, said = run_parte1((DELIVER, "*(volatile int *)command->prev = 1;"))
    assert re.search(r"crashed \(signal 11\): mine.c:\d+: receive\(\)$", said), said


def test_a_main_that_reads_the_keyboard_gets_its_line():
    headers = 'multicast.h"', 'multicast.h"\n#include <stdio.h>'
    status, said = run_parte1(headers, (JOIN, 'int count; scanf("%d", &count);' + JOIN))
    assert status == 2 and re.search(r"node1 hangs in a loop or a call: mine.c:\d+: main", said), said

    status, said = run_parte1((JOIN, "uv_sleep(500);" + JOIN))
    assert "hangs" not in said, said


def test_zeromqs_own_threads_do_not_keep_a_reading_chat_alive():
    login = '    ask("login", NULL);'
    with scratch_folder() as folder:
        rule = edited_copy(folder, "parte5", (login, 'int count; scanf("%d", &count);' + login))
        _, out, err = short("play", folder, "parte5", "--rule", rule)
    assert re.search(r"mine.c:\d+: start_client", out + err) and "keeps waiting" not in err, out + err


# libuv 1.45 to 1.48 makes this call for each loop. The kernel then adds a thread to the process.
START_RING = """
    struct io_uring_params ring = {.flags = IORING_SETUP_SQPOLL};
    if (syscall(SYS_io_uring_setup, 64, &ring) < 0) {
        die("io_uring", "is forbidden");
    }
"""


def test_the_kernels_thread_for_libuv_does_not_keep_a_reading_main_alive():
    includes = "".join(f"\n#include <{name}.h>" for name in ("linux/io_uring", "sys/syscall", "unistd"))
    reads = "char key; (void)!read(0, &key, 1);"
    _, said = run_parte1(('multicast.h"', 'multicast.h"' + includes), (JOIN, START_RING + reads + JOIN))
    if "is forbidden" in said:
        raise Skip("no right to use io_uring")
    assert re.search(r"mine.c:\d+: main", said) and "keeps waiting" not in said, said


def test_a_member_that_fails_on_a_full_disk_gets_that_fact():
    fills_disk = 'FILE *file = fopen("filler", "w"); while (fputc(0, file) != EOF) {}'
    headers = 'multicast.h"', 'multicast.h"\n#include <stdio.h>'
    with scratch_folder() as folder, scratch_folder() as disk:
        if not succeeds("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", disk):
            raise Skip("no right to mount a file system")
        try:
            for before in "", fills_disk:
                rule = edited_copy(folder, "parte1", headers, (JOIN, before + 'die("a", "b");' + JOIN))
                status, _, err = short("run", disk, "parte1", "--rule", rule, "--nodes", "1")
                assert status == 2 and "node1 has exited (status 1)" in err, err
                assert ("no disk space left" in err) == (before == fills_disk), err
        finally:
            subprocess.run(["umount", disk], check=True)


HEADERS = (
    'multicast.h"',
    'multicast.h"\n#include <pthread.h>\n#include <stdlib.h>\n#include <sys/prctl.h>\n#include <unistd.h>',
)
READER_NOTICE = "node1 is not ready yet, and its main thread reads the keyboard"

FORK = "if (fork() == 0) { prctl(PR_SET_PDEATHSIG, SIGKILL); network(NULL); }"

# The second thread, or process, starts the node once the test has seen the notice, and has created GATE.
NETWORK = """
static void *network(void *unused)
{
    while (access(getenv("GATE"), F_OK) != 0) {
        uv_sleep(10);
    }
    multicast_join(receive);
    exit(node_run());
    return unused;
}

int main("""


def test_a_main_that_reads_the_keyboard_lives_while_another_thread_can_go_on():
    starts = "pthread_t thread; pthread_create(&thread, NULL, network, NULL);", FORK
    for start in starts:
        main_reads = start + "for (char key; read(0, &key, 1) > 0;) {}"
        with scratch_folder() as folder:
            rule = edited_copy(folder, "parte1", HEADERS, (JOIN, main_reads), ("\nint main(", NETWORK))
            gate, screen = Path(folder, "gate"), Path(folder, "screen")
            command = "play", "parte1", "--short", "--rule", rule, "--nodes", "1", "--out", f"{folder}/out"
            with (
                open(screen, "w") as output,
                subprocess.Popen(
                    [program("lab"), *command],
                    stdin=subprocess.PIPE,
                    stdout=output,
                    stderr=output,
                    env=os.environ | {"GATE": str(gate)},
                ),
            ):
                wait_until(lambda: READER_NOTICE in screen.read_text(), screen.read_text)
                gate.touch()
                wait_until(lambda: "is running" in screen.read_text(), screen.read_text)
            assert "hangs" not in screen.read_text(), screen.read_text()


def long_a_demo_that_fails_says_why():
    send = "    broker_send(INBOX, command);"
    status, said = with_edit("demo parte3", (send, send + send))
    assert status == 1 and re.search(
        r'✗ parte3 promises "no duplicates", but node\d delivered SET x', said
    ), said

    status, said = with_edit("demo parte3")
    assert status == 0 and "✗" not in said and "exit status" not in said, said

    status, said = with_edit("demo parte2", HOLDS_BY_VALUE)
    assert status == 1 and "✗" not in said and "The exit status is 1, because" in said, said


def long_a_main_that_never_returns_gets_its_line():
    status, said = run_parte1((JOIN, "for (;;) { uv_sleep(100); }" + JOIN))
    assert status == 2 and re.search(r"node1 hangs in a loop or a call: mine.c:\d+: main", said), said


if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
