#!/usr/bin/python3
"""A ? of `lab compare` names its cause and the next step, and that step gives a verdict."""

import base64
import json
import re
import shlex
import sys
import zlib
from pathlib import Path

from ordem import lab, scratch_folder
from tap import main
from test_lab_compare_cases import log

ROLES = {"the leader": "leader", "ana": "follower", "bia": "follower", "caio": "follower"}


def write_logs(folder, killed=(), sent=(1, 2), more=()):
    """Each node of Parte 4 delivers two commands. `more` has further deliveries of the leader."""
    for node, role in ROLES.items():
        lines = [(0, "start", {"part": "parte4", "role": role}), (1, "ready", {})]
        for seq in 1, 2:
            command = {"message_uuid": f"id{seq}", "sender_id": "the leader", "seq": seq}
            command |= {"command_type": "SET", "key": "x", "value": seq}
            if role == "leader" and seq in sent:
                lines.append((2 * seq, "send", command))
            lines.append((2 * seq + 1, "deliver", command))
        if role == "leader":
            lines += [(6, "deliver", command | fields) for fields in more]
        if node not in killed:
            lines.append((9, "stop", {}))
        with Path(folder, f"{node}.jsonl").open("w") as file:
            for seconds, event, fields in lines:
                record = {"ts": 1700000000 + seconds, "node": node, "event": event}
                print(json.dumps(record | fields), file=file)


def follow_advice(out):
    return lab(*shlex.split(re.search(r"^    \S*lab (.*--killed.*)", out, re.M)[1]))


def test_the_printed_command_declares_each_kill():
    with scratch_folder() as folder:
        write_logs(folder, killed=["the leader", "caio"])
        for options in [], ["--killed", "caio"], ["--expect", "total order", "--"]:
            status, out, _ = lab("compare", *options, folder)
            assert status == 2 and "✓" not in out, out
            status, out, _ = follow_advice(out)
            assert status == 0 and "?" not in out and "the leader counts as crashed" in out, out
        assert "--killed" in json.loads(lab("compare", folder, "--json")[1])["problems"][0]


def test_a_kill_may_tear_the_last_line():
    with scratch_folder() as folder:
        write_logs(folder, killed=["ana"])
        with Path(folder, "ana.jsonl").open("a") as file:
            file.write('{"ts": 1700000007, "node": "ana", "ev')
        status, out, _ = lab("compare", folder)
        assert status == 2 and follow_advice(out)[0] == 0, out


def summary_in(page):
    return zlib.decompress(base64.b64decode(re.search('id="run0">([^<]*)<', page.read_text())[1])).decode()


def test_the_report_takes_the_same_option():
    with scratch_folder() as folder:
        write_logs(folder, killed=["the leader"])
        page = Path(folder, "report.html")
        out = lab("report", folder, "--out", str(page))[1]
        assert "missing or incomplete" in summary_in(page)
        status, out, _ = follow_advice(out)
        assert status == 0 and "--killed" not in out and "missing or incomplete" not in summary_in(page)


def test_a_declared_kill_hides_no_violation_and_needs_the_right_name():
    with scratch_folder() as folder:
        write_logs(folder, killed=["the leader"], more=[{}])
        status, out, _ = lab("compare", folder, "--killed", "the leader")
        assert status == 1 and "✗ no duplicates" in out, out

        write_logs(folder, killed=["the leader"])
        status, out, _ = lab("compare", folder, "--killed", "leader", "--killed", "ana")
        assert status == 2 and "has that name" in out and "ends with a stop event" in out, out
        assert lab("compare", folder, *128 * ["--killed", "the leader"])[0] == 0
        assert "at most 128" in lab("compare", folder, *129 * ["--killed", "the leader"])[2]


def test_only_commands_before_the_leaders_first_are_from_an_earlier_run():
    with scratch_folder() as folder:
        write_logs(folder, sent=[2])
        status, out, _ = lab("compare", folder)
        assert status == 2 and "up to number 1 are from an earlier run" in out and "DATA_DIR" in out, out
        assert "earlier run" not in lab("compare", f"{folder}/ana.jsonl", f"{folder}/bia.jsonl")[1]

        write_logs(folder, sent=[1])
        status, out, _ = lab("compare", folder)
        assert status == 2 and "log each send" in out and "earlier run" not in out, out


def test_a_client_of_paxos_may_have_a_log_or_none():
    """The proposer's log does not show whether the client was curl or `paxos client`."""
    script = 'p start role="proposer"; a start; b start; p send m1; a deliver m1 seq=1; b deliver m1 seq=1'
    status, out, _ = lab("compare", "-", input=log(script, "paxos").encode())
    said = " ".join(out.split())
    assert status == 2 and "has no log of its requests" in said, out
    assert "send line" not in said.lower() and "add it" not in said, out
    for cause in "curl", "PROMPT_LOG_FILE", "--expect":
        assert said.count(cause) == 1, (cause, out)

    status, out, _ = lab("compare", "-", "--expect", "total_order", input=log(script, "paxos").encode())
    assert status == 0 and "PROMPT_LOG_FILE" not in out, out


def test_a_pipe_has_room_for_the_advice_on_send_lines_below_a_violation():
    script = "a start; b start; a deliver m1; a deliver m2; b deliver m2; b deliver m1; a stop; b stop"
    status, out, _ = lab("compare", "-", input=log(script).encode())
    assert status == 1 and "PROMPT_LOG_FILE" in out, out


def test_two_commands_with_one_id_get_the_usual_causes():
    with scratch_folder() as folder:
        write_logs(folder, more=[{"value": 7}])
        story = json.loads(lab("compare", folder, "--json")[1])["verdicts"]["no_creation"]["story"]
        assert "curl with the same timestamp" in story and "copied from a command" in story


def test_the_standard_output_of_a_node_is_not_its_log():
    """The answers of a prompt may be those of a short program, for which only LOG_FILE helps."""
    answers = b'node1: type HELP for the commands\nx = "1"\n'
    for output, remedy in (b"", "2>&1"), (answers, "start each node with LOG_FILE="):
        status, out, err = lab("compare", "-", input=output)
        assert status == 2 and remedy in out + err


def test_the_screens_of_the_chat_get_the_command_that_saves_its_json_log():
    """One server has stopped. The others show no command after that, but they still run."""
    start = "chat_{0}  | 2026-11-21T10:00:00.000+00:00 {0} start   part=parte5 role=server\n"
    screens = "".join(map(start.format, ("server1", "server2", "server3")))
    screens += "chat_server1  | 10:00:09.000 server1 stop\n"
    status, out, _ = lab("compare", "-", input=screens.encode())
    assert status == 2 and "shows no deliveries" in out and "--killed" not in out, out
    assert "docker compose cp guide:/group/log.jsonl run.jsonl" in out, out


def test_the_screens_of_a_run_get_the_verdicts_of_its_json_logs():
    def verdicts(paths):
        found = json.loads(lab("compare", "--json", *map(str, paths))[1])["verdicts"]
        return {name: verdict["outcome"] for name, verdict in found.items()}

    for options in [], ["--short"]:
        with scratch_folder() as folder:
            lab("run", "parte1", *options, "--race", "--ops", "3", "--out", folder)
            of_json = verdicts(Path(folder).glob("node*.jsonl"))
            assert verdicts(Path(folder).glob("*.screen.txt")) == of_json, options
            assert of_json["no_creation"] == "holds", of_json


if __name__ == "__main__":
    main(sys.modules[__name__])
