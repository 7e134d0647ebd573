#!/usr/bin/python3
"""Tests `lab run parte5`, which runs the whole chat with clients and listeners, and kills, pauses or cuts off
its members."""

import glob
import json
import sys
from collections import Counter
from pathlib import Path

from chat import Chat
from chat_prompt import typed
from lab_runs import Run
from logs import read_log
from ordem import expect_usage_error, lab, scratch_folder, wait_until
from tap import main

USERS = ["--rate", "20", "--ops", "240"]  # three clients write for four seconds
GUARANTEES = ["kept", "identical_data", "once", "in_order", "one_primary", "clocks", "lamport"]
SERVERS = ["server1", "server2", "server3"]
PATIENT = {"HEARTBEAT_TIMEOUT_MS": "60000"}  # no server is declared dead


def expect_all_holds(run):
    assert run.status == 0 and run.outcomes() == {}, (run.outcomes(), run.judgement["verdicts"])
    assert list(run.judgement["verdicts"]) == GUARANTEES
    assert "not_applicable" not in [verdict["outcome"] for verdict in run.judgement["verdicts"].values()]


def test_messages_reach_every_server_and_every_listener():
    with Run("parte5", "--rate", "5", "--ops", "60", **PATIENT) as run:
        expect_all_holds(run)
        machines = {run.events(name, "start")[0]["machine"] for name in SERVERS}
        assert len(machines) == 1, "all members must have one clock"
        assert run.judgement["nodes"] == 3 and run.judgement["coordinators"] == 3

        requests = run.requests()
        for invocation, completion in requests:
            assert completion["status"] == "ok" and invocation["sender_id"] == invocation["node"]

        kinds = Counter(invocation["command_type"] for invocation, _ in requests)
        assert kinds["login"] == 3 and kinds["channel"] == 5 and kinds["publish"] > 0, kinds
        assert kinds["publish"] + kinds["message"] + kinds["history"] == 60, kinds

        # Each server also records the three logins and the five channels.
        written = {
            asked["message_uuid"] for asked, _ in requests if asked["command_type"] in ("publish", "message")
        }
        for number in (1, 2, 3):
            recorded = [e for e in run.events(f"server{number}", "deliver") if "message_uuid" in e]
            assert len(recorded) == len(written) + 8 and written < {e["message_uuid"] for e in recorded}

        received = [e for e in run.events("clients", "deliver") if e["command_type"] == "publish"]
        assert {e["message_uuid"] for e in received} <= written
        assert {e["node"] for e in received} == {"listener1", "listener2", "listener3"}

        status, out, err = lab("compare", "--json", run.folder)
        assert status == 0 and err == "", err
        assert json.loads(out)["verdicts"] == run.judgement["verdicts"]

        screens = glob.glob(f"{run.folder}/*.screen.txt")
        # The screens are enough for all guarantees that need no log of the clients.
        without_clients = ["kept", "identical_data", "once", "one_primary", "clocks", "lamport"]
        for clients, expected in (([f"{run.folder}/clients.jsonl"], GUARANTEES), ([], without_clients)):
            status, out, err = lab("compare", "--json", *screens, *clients)
            verdicts = json.loads(out)["verdicts"]
            held = [name for name, verdict in verdicts.items() if verdict["outcome"] == "holds"]
            assert status == 0 and err == "" and held == expected, (out, err)


def test_a_broker_and_a_backup_die_and_come_back():
    with Run(
        "parte5",
        *USERS,
        *"--kill broker@300ms --kill backup@1500ms --restart-after 500ms".split(),
        **PATIENT,
    ) as run:
        expect_all_holds(run)
        found = [(what, target) for what, target in run.planned() if target == "broker"]
        assert found == [("kill", "broker"), ("restart", "broker")]

        kill = next(
            event for event in run.log("lab") if event["event"] == "kill" and event["target"] != "broker"
        )
        dead = kill["target"]
        led = {name for when, name in run.leaders(*SERVERS) if when < kill["ts"]}
        assert dead in SERVERS and led - {dead} and run.judgement["lives"][dead] == 2
        assert run.statuses() == {"ok": 248}, run.statuses()


def test_the_primary_dies_and_comes_back():
    with Run("parte5", *USERS, "--kill", "primary@500ms", "--restart-after", "15s") as run:
        expect_all_holds(run)
        (_, dead), (_, back) = run.planned()
        successors = run.successors(dead, *SERVERS)
        assert back == dead and successors[0] != dead, (dead, back, successors)
        assert run.statuses() == {"ok": 248}, run.statuses()
        assert run.judgement["clients"]["longest_silence_us"] > 0


def test_a_paused_primary_accepts_no_write_after_it_resumes():
    with Run("parte5", *USERS, "--pause", "leader@500ms", "--for", "5s") as run:
        expect_all_holds(run)
        (pause, paused), (resume, resumed) = run.planned()
        assert (pause, resume) == ("pause", "resume") and paused == resumed
        run.successors(paused, *SERVERS)  # fails unless the paused server was the leader
        assert run.statuses() == {"ok": 248}, run.statuses()


def test_a_paused_leader_of_a_shared_volume_accepts_no_write_after_it_resumes():
    with Run("parte5-ha", *USERS, "--pause", "leader@500ms", "--for", "6s", LEASE_MS="1500") as run:
        assert run.status == 0, run.judgement["verdicts"]
        expected = {"identical_data": "not_applicable", "clocks": "not_applicable"}
        assert run.outcomes() == expected, run.outcomes()
        paused = run.planned()[0][1]
        successors = run.successors(paused, *SERVERS)
        assert successors[0] != paused, (paused, successors)
        assert run.statuses() == {"ok": 248}, run.statuses()


def test_a_cut_that_makes_two_primaries_is_shown():
    """The primary is cut off from the other servers and the reference server, but clients still reach it. The
    README describes this limit."""
    with Run(
        *"parte5 --rate 20 --ops 420 --partition primary@500ms-6s".split(),
        HEARTBEAT_TIMEOUT_MS="1000",
        REPLICATION_TIMEOUT_MS="400",
        QUORUM="none",
    ) as run:
        cut = run.planned()[0][1]
        assert run.status == 1 and run.outcomes()["one_primary"] == "violated", run.judgement["verdicts"]
        verdicts = run.judgement["verdicts"]
        story = verdicts["one_primary"]["story"]
        assert f"a partition had isolated {cut}" in story, story
        assert verdicts["identical_data"]["outcome"] == "holds", verdicts["identical_data"]
        for name in ("once", "clocks", "lamport"):
            assert verdicts[name]["outcome"] == "holds", verdicts[name]
        assert any(e["fault"] == "partition" for e in run.events(cut, "fault"))

        others = ",".join(name for name in ("reference", "server1", "server2", "server3") if name != cut)
        assert f"{cut}|{others}" in {e.get("partition") for e in run.events("reference", "fault")}
        status, out, _ = lab("compare", "--json", run.folder)
        assert status == 1 and json.loads(out)["verdicts"] == verdicts


def long_a_partition_loses_nothing_by_default_but_does_in_a_run_that_was_saved_without_a_quorum():
    with Run(*"parte5 --partition primary@500ms-2500ms --ops 150".split()) as run:
        assert run.status == 0, run.judgement["verdicts"]
        path = Path(run.folder, "run.json")
        description = json.loads(path.read_text(encoding="utf-8"))
        assert description.pop("quorum") == "majority"

        path.write_text(json.dumps(description), encoding="utf-8")
        status, out, _ = lab("run", "--again", run.folder, "--out", f"{run.folder}/again")
        assert status == 1 and "✗ one primary" in out, out


def long_a_short_partition_needs_no_timeouts_of_the_user():
    def description(run):
        return json.loads(Path(run.folder, "run.json").read_text(encoding="utf-8"))

    partition = "parte5 --partition primary@500ms-2500ms --ops 180".split()
    with Run(*partition, QUORUM="none") as run:
        assert run.outcomes()["one_primary"] == "violated", run.judgement["verdicts"]
        assert description(run)["heartbeat_timeout_ms"] == 500
        status, out, _ = lab("run", "--again", run.folder, "--out", f"{run.folder}/again")
        assert status == 1 and "HEARTBEAT_TIMEOUT_MS=500" in out and "QUORUM=none" in out, out
    with Run(*partition, QUORUM="none", HEARTBEAT_TIMEOUT_MS="20000") as run:
        assert "one_primary" not in run.outcomes() and "heartbeat_timeout_ms" not in description(run)


def test_a_process_that_only_forwards_messages_cannot_be_cut_off():
    for part, target, named in (
        ("parte5", "broker", "broker"),
        ("parte5-ha", "server1,proxy", "proxy"),
        ("parte2", "node1,broker", "broker"),
        ("parte3", "broker1", "broker1"),
    ):
        brokers = ["--brokers", "3"] if target == "broker1" else []
        arguments = ["run", part, *brokers, "--partition", f"{target}@1s-2s"]
        expect_usage_error(arguments, f"--partition: {named} only forwards")


def test_typed_writes_are_logged_without_private_texts():
    with scratch_folder() as folder, Chat(servers=1, LAB_GROUP_DIR=folder) as chat:
        lines = ["login ana", "create sala", "pub sala bom-dia", "msg ana segredo"]
        assert typed(chat, *lines, "create sala", LAB_GROUP_DIR=folder)[0].count("OK") == len(lines)
        log = Path(folder, "log.jsonl")
        wait_until(lambda: len(read_log(log, "reply")) >= len(lines), "the server's replies")
        assert [event["status"] for event in read_log(log, "complete")] == ["ok", "ok", "ok", "error"]
        assert "bom-dia" in log.read_text() and "segredo" not in log.read_text()


if __name__ == "__main__":
    main(sys.modules[__name__])
