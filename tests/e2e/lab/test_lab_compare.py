#!/usr/bin/python3
"""`lab compare` judges logs from any source, and says what it cannot decide."""

import json
import os
import random
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, lab, program, scratch_folder
from parte1_group import Group
from tap import main
from test_lab import run


def good_logs(folder):
    run(folder, "--writers", "1", "--ops", "30")
    return [f"{folder}/node{number}.jsonl" for number in (1, 2, 3)]


# Tier: edit
def test_compare_takes_files_folders_patterns_and_standard_input():
    with scratch_folder() as folder:
        logs = good_logs(folder)
        joined = b"".join(Path(log).read_bytes() for log in logs)
        for arguments, given in [
            (logs, None),
            ([folder], None),
            ([f"{folder}/*.jsonl"], None),
            (["-"], joined),
            ([logs[0], "-"], b"".join(Path(log).read_bytes() for log in logs[1:])),
        ]:
            status, out, err = lab("compare", "--json", *arguments, input=given)
            assert status == 0 and json.loads(out)["deliveries"] == 90, (arguments, out, err)


def test_compare_reads_screens_and_the_output_of_docker_compose_logs():
    with scratch_folder() as folder:
        good_logs(folder)
        screens = {n: Path(f"{folder}/node{n}.screen.txt").read_bytes().splitlines() for n in (1, 2, 3)}
        containers = [[b"kv_node%d  | %s" % (n, line) for line in screens[n]] for n in (1, 2, 3)]
        text = [line for container in containers for line in container]

        # `docker compose logs` mixes the lines of the containers. Each container's lines stay in order.
        mixed = [line for turn in zip(*containers) for line in turn]
        coloured = [
            b"\x1b[33mkv_node1  |\x1b[0m \r\x1b[K" + line.split(b"| ")[1] + b"\x1b[0m\r" for line in text
        ]
        foreign = [b"rabbitmq  | 2026-11-21 [info] <0.9.0> something else", b"", b"kv_node1> SET x 1"]

        for lines in (text, coloured + foreign, foreign + text):
            status, out, err = lab("compare", "--json", "-", input=b"\n".join(lines) + b"\n")
            assert status == 0 and json.loads(out)["deliveries"] == 90, (out, err)

        status, out, _ = lab("compare", "--json", "-", input=b"\n".join(mixed) + b"\n")
        assert json.loads(out)["verdicts"]["total_order"]["count"] == 0


def test_utf16_keeps_each_surrogate_pair_and_survives_half_of_one():
    """The values are longer than a block of the decoder, and begin at even and odd places."""
    command = {
        "command_type": "SET",
        "key": "x",
        "value": "😀" * 3000,
        "message_uuid": "a",
        "sender_id": "n1",
    }
    events = [("n1", "send"), ("n1", "deliver"), ("n10", "deliver"), ("n100", "deliver")]
    lines = [
        json.dumps({"ts": 1e9, "node": node, "event": event} | command, ensure_ascii=False)
        for node, event in events
    ]
    text = "\n".join(lines) + "\n"

    expected = json.loads(lab("compare", "--json", "-", input=("?\n" + text).encode())[1])
    given = ("\ud83d\n" + text).encode("utf-16", "surrogatepass")
    assert (
        json.loads(lab("compare", "--json", "-", input=given)[1]) == expected and expected["deliveries"] == 3
    )


def test_only_a_silent_member_is_left_out_of_a_saved_compose_log():
    """Compose 2.26 begins each line with ESC[2K, also in a file."""
    tools = [b"guide-1  | Starting", b"parte3_relay_1  | port 5672", b"kv3_rabbitmq  | RabbitMQ: ready"]
    tools += [b'guide-1  |   x is {"event":"log', b'guide-1  |   x is {"ts":"2026"}']  # users' values
    with scratch_folder() as folder:
        good_logs(folder)
        screens = {n: Path(f"{folder}/node{n}.screen.txt").read_bytes().splitlines() for n in (1, 2, 3)}
        members = [b"kv_node%d  | %s" % (n, line) for n in screens for line in screens[n]]

        for escape in b"", b"\x1b[2K", b"\r\x1b[K\x1b[33m":
            for silent, expected in ([], []), ([b"kv_node4  | waiting"], ["kv_node4"]):
                log = b"".join(escape + line + b"\n" for line in tools + members + silent)
                result = json.loads(lab("compare", "--json", "-", input=log)[1])
                suspects = [each["name"] for each in result["left_out"] if each["kind"] != "not_a_replica"]
                assert suspects == expected and bool(result["problems"]) == bool(silent), (escape, result)


def test_incomplete_or_damaged_logs_get_no_verdict():
    with scratch_folder() as folder:
        logs = good_logs(folder)
        assert lab("compare", logs[0])[0] == 2  # one node: nothing to compare
        status, out, _ = lab("compare", logs[1], logs[2])
        assert status == 2 and "no send line by node1" in out and "is not among the files" in out, out

        lines = Path(logs[1]).read_text(encoding="utf-8").splitlines(keepends=True)
        cut = [i for i, line in enumerate(lines) if '"deliver"' in line][10]
        for damaged in (
            lines[:cut] + lines[cut + 1 :],
            lines[:cut] + [lines[cut][:50]],
            lines[:cut] + [lines[cut][:50]] + ["\n"] + lines[cut + 1 :],
            lines[5:],
        ):
            with open(logs[1], "w", encoding="utf-8") as file:
                file.writelines(damaged)
            status, out, _ = lab("compare", *logs)
            assert status == 2 and "! " in out and "? convergence" in out, (status, out)

        shutil.copy(logs[0], f"{folder}/copy.jsonl")
        status, out, _ = lab("compare", logs[0], f"{folder}/copy.jsonl", logs[2])
        assert status == 2 and "are in two files" in out

        with open(f"{folder}/noise", "wb") as file:
            file.write(random.Random(1).randbytes(100000))
        status, out, _ = lab("compare", f"{folder}/noise")
        assert status == 2 and "no line of an Ordem log" in out


def test_control_characters_in_a_log_reach_neither_the_terminal_nor_the_json():
    with scratch_folder() as folder:
        logs = good_logs(folder)
        with open(logs[1], "rb") as file:
            lines = file.read().split(b"\n")
        for old, new in [
            (b'"node":"node2"', b'"node":"\\u001b[2Jnode2"'),
            (b'"key":"k', b'"key":"\\u009b2Jk'),
            (b'"sender_id":"node1"', b'"sender_id":"\\u0007"'),
        ]:
            hostile = f"{folder}/hostile"
            with open(hostile, "wb") as file:
                file.write(b"\n".join(line.replace(old, new) for line in lines))
            status, out, err = lab("compare", logs[0], hostile, logs[2])
            assert status in (1, 2) and "\x1b" not in out + err and "\x9b" not in out and "\x07" not in out
            json.loads(lab("compare", "--json", logs[0], hostile, logs[2])[1])

        odd = os.fsencode(folder) + b"/\xff\x1b.jsonl"
        with open(odd, "wb") as file:
            file.write(b"\xff | ".join([b""] + [line + b"\n" for line in lines if b"deliver" in line]))
        out = lab("compare", "--json", logs[0], odd)[1]
        assert json.loads(out)["problems"]


def test_a_running_group_can_be_judged():
    with Group() as group:
        nodes = group.start_many(3)
        nodes[0].type("SET x 1", "SET y 2")
        for node in nodes:
            node.wait_for("deliver", 2)

        nodes[0].type("PRINT")
        for node in nodes:
            node.wait_for("deliver", 3)
        status, out, _ = lab("compare", "--json", group.folder)
        judgement = json.loads(out)
        assert status in (0, 2)  # the newest commands may not be old enough to be missed
        assert judgement["verdicts"]["total_order"]["outcome"] == "holds"
        assert judgement["verdicts"]["convergence"]["outcome"] == "holds"


def code_of(page, language):
    """The first block of code in that language on a page of docs/."""
    with open(os.path.join(ROOT, "docs", page), encoding="utf-8") as file:
        return re.search(rf"```{language}\n(.*?)```", file.read(), re.DOTALL).group(1)


def test_the_program_in_the_documentation_writes_a_log_that_can_be_judged():
    program_text = code_of("compare.md", "python")
    assert program_text == code_of("compare.pt-BR.md", "python") and program_text.count("\n") <= 20
    with scratch_folder() as folder:
        subprocess.run([sys.executable, "-c", program_text], cwd=folder, check=True)
        status, out, err = lab("compare", folder)
        assert (status, err) == (0, "") and "✓ convergence" in out, (out, err)

    with scratch_folder() as folder:
        swapped = program_text.replace('"node2": [a, b]', '"node2": [b, a]')
        subprocess.run([sys.executable, "-c", swapped], cwd=folder, check=True)
        judgement = json.loads(lab("compare", "--json", folder)[1])
        violated = [name for name, verdict in judgement["verdicts"].items() if verdict["count"] > 0]
        assert violated == ["total_order", "convergence"] and judgement["problems"] == [], judgement


def test_foreign_lines_are_judged_and_the_exit_status_follows_the_expected_guarantees():
    page = Path(ROOT, "docs/compare.md").read_text(encoding="utf-8")
    pattern = re.search("--lines '(.*)' my.log", page).group(1)
    lines = re.search(r"`my.log` has these lines:\n\n```\n(.*?)```", page, re.DOTALL).group(1).splitlines()

    with scratch_folder() as folder:
        with open(f"{folder}/my.log", "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")
        with open(f"{folder}/patterns", "w", encoding="utf-8") as file:
            file.write(f"# of my program\n\nno such line\n{pattern}\n")

        for given in (pattern, f"@{folder}/patterns"):
            for expected, status in [
                ("no duplicates", 0),
                ("no_creation,delivery", 0),
                ("delivery,total order", 1),
                ("convergence", 1),
                ("no dup,gap-free seq", 2),
            ]:
                got = lab("compare", "--lines", given, "--expect", expected, f"{folder}/my.log")
                assert got[0] == status, (expected, got)
        assert lab("compare", f"{folder}/my.log")[0] == 2  # no line is in our format


def test_commands_without_ids_prove_only_convergence():
    pattern = r"(?<node>\w) (?:(?<send>sends)|applies) (?<key>\w)=(?<value>\d)"
    named = r"(?<node>\w) (?:(?<send>sends)|applies) (?<uuid>(?<key>\w)=(?<value>\d))"

    def judged(lines, pattern=pattern):
        out = lab("compare", "--json", "--lines", pattern, "-", input="\n".join(lines).encode())[1]
        verdicts = json.loads(out)["verdicts"]
        return (
            verdicts["no_duplicates"]["outcome"],
            verdicts["total_order"]["outcome"],
            verdicts["convergence"]["outcome"],
        )

    twice = [f"{node} applies {what}" for node in "ab" for what in ("x=1", "y=2", "x=1")]
    assert judged(twice) == ("unknown", "unknown", "holds"), "x=1 may have been sent twice"
    assert judged(twice, named) == ("violated", "holds", "holds")

    each_sent_once = ["a sends x=1", "a sends y=2", *twice]
    assert judged(each_sent_once) == ("violated", "holds", "holds")
    assert judged(["a sends x=1", "a sends y=2", "a sends x=1", *twice]) == ("unknown", "unknown", "holds")


def test_lines_without_a_message_uuid_are_reported():
    with scratch_folder() as folder:
        logs = good_logs(folder)
        with open(logs[0], encoding="utf-8") as file:
            text = file.read()
        for nameless in (
            re.sub('"message_uuid":"[^"]*"', '"message_uuid":null', text),
            re.sub('"message_uuid":"[^"]*",', "", text),
        ):
            with open(logs[0], "w", encoding="utf-8") as file:
                file.write(nameless)
            status, out, _ = lab("compare", *logs)
            assert status == 2 and "a command without its message_uuid at line " in out, out
            assert "✗" not in out, out

    ticks = "".join(f'{{"ts":"2026-01-01T10:00:0{i}Z","node":"a","event":"tick"}}\n' for i in range(3))
    status, out, _ = lab("compare", "-", input=ticks.encode())
    assert status == 2 and "0 nodes" in out, (status, out)


def test_runs_in_one_file_are_judged_one_by_one():
    with scratch_folder() as folder:
        logs = good_logs(folder)
        first = [Path(log).read_bytes() for log in logs]
        good_logs(folder)
        for log, before in zip(logs, first):
            with open(log, "rb") as file:
                after = file.read()
            with open(log, "wb") as file:
                file.write(before + after)

        status, out, err = lab("compare", "--json", *logs)
        judgement = json.loads(out)
        assert status == 0 and judgement["outcome"] == "holds" and err == "", (out, err)
        assert [one["deliveries"] for one in judgement["runs"]] == [90, 90]

        out = lab("compare", *logs)[1]
        assert "Run 1 of 2" in out and "Run 2 of 2" in out
        with open("/dev/full", "wb") as full:
            done = subprocess.run(
                [program("lab"), "compare", "--json", *logs], stdout=full, stderr=subprocess.PIPE
            )
        assert done.returncode == 2 and b"cannot write to standard output" in done.stderr, done


def test_concatenated_container_logs_yield_no_empty_run():
    def life(node, start, *delivered):
        def line(second, event, **fields):
            return {"ts": f"2026-01-01T10:00:{second}Z", "node": node, "event": event} | fields

        yield line(start, "start")
        for name in delivered:
            yield line(
                start + 1, "deliver", message_uuid=name, command_type="SET", key="x", value="1", ordem_local=1
            )
        yield line(start + 2, "stop", ordem_local=len(delivered))

    # b was started alone, and later with a.
    lines = [
        *life("a", 20, "m"),
        *life("b", 10),
        *life("b", 20, "m"),
    ]
    status, out, _ = lab("compare", "-", input="\n".join(map(json.dumps, lines)).encode())
    assert "Run " not in out and "2 nodes" in out, out


def test_shiviz_output_obeys_its_strict_rules():
    with scratch_folder() as folder:
        run(folder, "--ops", "60", "--delay", "0-20", "--loss", "0.1", "--duplicate", "0.1")
        drawing = f"{folder}/shiviz.log"
        assert lab("compare", folder, "--shiviz", drawing)[0] == 1

        with open(drawing, encoding="utf-8") as file:
            pattern, delimiter, *rest = file.read().split("\n")
        assert delimiter == "" and all(f"(?<{name}>" in pattern for name in ("event", "host", "clock"))
        found = re.findall(pattern.replace("(?<", "(?P<"), "\n".join(rest))
        assert len(found) * 2 == len(rest) - 1 > 300  # the expression matches every line

        last = {}
        for event, host, clock in found:
            clock = json.loads(clock)
            assert clock[host] == last.get(host, {}).get(host, 0) + 1
            assert all(clock.get(other, 0) >= count for other, count in last.get(host, {}).items())
            last[host] = clock

        for _, _, clock in found:  # a clock must count only lines that exist
            for host, count in json.loads(clock).items():
                assert 1 <= count <= last[host][host]


if __name__ == "__main__":
    main(sys.modules[__name__])
