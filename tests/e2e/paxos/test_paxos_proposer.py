#!/usr/bin/python3
"""The proposer's process: its files, its settings and its status pages."""

import json
import os
import sys

from ordem import LIMIT, wait_until
from paxos import Cluster, leading, request
from tap import main


def last_lines(member):
    """Returns the last two lines of the screen: the start, and the reason for a refusal, in any order."""
    return "\n".join(member.screen().splitlines()[-2:])


# ---- its disk ----


def test_a_proposer_stops_cleanly_and_keeps_its_round():
    with Cluster(proposers=1, learners=1) as cluster:
        cluster.start()
        cluster.write("x", 1)
        member, (number, _) = leading(cluster)
        assert member.stop() == 0, member.screen()

        with open(os.path.join(member.folder, "proposer_1_state.json"), encoding="utf-8") as file:
            state = json.load(file)
        assert state == {"nodeId": 1, "proposalNumber": state["proposalNumber"]}, state

        # It may have stepped down since the request. Then it led in a later round, or was trying to.
        last = [event for event in member.events() if event["event"] in ("elect", "step_down")][-1]
        if last["event"] == "elect":
            assert state["proposalNumber"] == last["epoch"] >= number, (state, last, number)
        else:
            assert state["proposalNumber"] >= last["epoch"] >= number, (state, last, number)

        checkpoints = os.listdir(os.path.join(member.folder, "checkpoints"))
        assert checkpoints == ["proposer_1_0000000001.json"], checkpoints
        cluster.start()
        cluster.write("x", 2)
        _, (number, _) = leading(cluster)
        assert number > state["proposalNumber"], (number, state)


def test_the_last_checkpoints_are_kept_and_a_damaged_one_is_skipped():
    with Cluster(proposers=1, learners=1) as cluster:
        folder = os.path.join(cluster.folder, "proposer-1", "checkpoints")
        for i in range(7):
            cluster.start()
            cluster.write("x", i)
            cluster.proposers[0].stop()

        names = [f"proposer_1_{number:010}.json" for number in range(3, 8)]
        assert sorted(os.listdir(folder)) == names, os.listdir(folder)
        with open(os.path.join(folder, names[3]), encoding="utf-8") as file:
            first = json.load(file)["firstUndecided"]

        for damaged in ("{", '{"nodeId":1}'):
            with open(os.path.join(folder, names[4]), "w", encoding="utf-8") as file:
                file.write(damaged)
            cluster.proposers[0].start(ACCEPTORS="127.0.0.1:1")
            cluster.proposers[0].wait_healthy()
            assert cluster.proposers[0].status()["firstUndecided"] == first
            cluster.proposers[0].stop()
        cluster.start()
        assert cluster.read("x")["value"] == 6


def test_a_damaged_state_is_refused_and_left_alone():
    with Cluster(proposers=1) as cluster:
        cluster.start()
        member = cluster.leader()
        member.stop()
        path = os.path.join(member.folder, "proposer_1_state.json")
        for damaged in (
            b"",
            b"{",
            b"[]",
            b"{}",
            b'{"nodeId":2,"proposalNumber":1}',
            b'{"nodeId":1,"proposalNumber":-1}',
            b'{"nodeId":1,"proposalNumber":9007199254740993}',
            b"\xff" * 5000,
        ):
            with open(path, "wb") as file:
                file.write(damaged)
            member.start()
            assert member.process.wait(LIMIT) == 1, damaged
            assert path in last_lines(member), member.screen()
            with open(path, "rb") as file:
                assert file.read() == damaged

    with Cluster(proposers=1, learners=1) as cluster:
        cluster.start()
        cluster.write("x", 1)
        member = cluster.leader()
        member.stop()
        os.unlink(os.path.join(member.folder, "proposer_1_state.json"))
        member.start()
        assert member.process.wait(LIMIT) == 1 and "is missing although" in member.screen(), member.screen()


def test_a_proposer_that_cannot_write_does_not_lead():
    with Cluster(proposers=1) as cluster:
        obstacle = os.path.join(cluster.folder, "proposer-1", "proposer_1_state.json.new")
        cluster.start(*cluster.acceptors)
        member = cluster.proposers[0]
        cluster.start(member)
        cluster.leader()
        member.kill()

        if os.path.exists(obstacle):  # it was killed while it wrote there
            os.unlink(obstacle)
        os.mkdir(obstacle)
        cluster.start(member)
        wait_until(
            lambda: any("cannot lead" in event.get("message", "") for event in member.events()),
            "the proposer's log line",
        )

        status, reply, _ = member.post("/propose", cluster.command(operation="SET", resource="x", data=1))
        assert status == 503, reply
        os.rmdir(obstacle)
        cluster.leader()


def test_invalid_settings_are_refused():
    with Cluster(proposers=2) as cluster:
        member = cluster.proposers[0]
        for settings, words in (
            ({"NODE_ID": "3"}, "NODE_ID is 3"),
            ({"NODE_ID": "x"}, "NODE_ID"),
            ({"ACCEPTORS": ""}, "ACCEPTORS"),
            ({"LEARNERS": ""}, "LEARNERS is not set"),
            ({"ACCEPTORS": "127.0.0.1:1,127.0.0.1:2,127.0.0.1:1"}, "twice, at positions 1 and 3"),
            ({"LEARNERS": "localhost:1,127.0.0.1:1"}, "LEARNERS has 127.0.0.1:1 twice"),
            ({"PROPOSERS": "a:b:c"}, "PROPOSERS"),
            ({"TIMEOUT_MS": "60"}, "TIMEOUT_MS"),
            ({"PORT": "70000"}, "PORT"),
        ):
            member.start(**settings)
            assert member.process.wait(LIMIT) == 1, settings
            assert words in last_lines(member), member.screen()


def test_acceptors_in_the_wrong_order_are_noticed():
    with Cluster(proposers=1, acceptors=3) as cluster:
        cluster.start(*cluster.acceptors)
        member = cluster.proposers[0]
        member.start(ACCEPTORS=",".join(acceptor.address for acceptor in reversed(cluster.acceptors)))
        events = wait_until(lambda: member.events("discard"), "the proposer's log line")
        assert "its position in ACCEPTORS" in events[0]["message"], events[0]
        assert member.wait_healthy().get("/leader-status")[0] == 404


# ---- status pages, logs and settings ----


def test_each_command_is_logged_once():
    with Cluster(proposers=1, learners=1) as cluster:
        cluster.start(*cluster.acceptors, *cluster.learners)  # so that the proposer finds all members up
        cluster.start()
        instance = cluster.write("x", "y")["instanceId"]
        member = cluster.leader()

        def idle_status():
            """Returns the proposer's status, if it leads and is idle."""
            status = member.status()
            is_idle = status["firstUndecided"] == status["nextInstance"] and status["queued"] == 0
            return status if status["state"] == "leading" and is_idle else None

        status = wait_until(idle_status, "a leader without work")
        assert status["role"] == "proposer" and status["leaderId"] == 1, status
        found = [peer["name"] for peer in status["peers"]]
        assert found == ["acceptor-1", "acceptor-2", "acceptor-3", "learner-1"]

        used = status["nextInstance"] - 1
        # 1, unless it stepped down and the command was retried.
        submitted = member.get("/stats")[1]["submitted"]
        wait_until(
            lambda: len(member.events("submit")) >= submitted and len(member.events("send")) >= used,
            "the submit and send lines",
        )

        submits, sends = member.events("submit"), member.events("send")
        for event in submits + sends:
            found = (event["sender_id"], event["command_type"], event["key"], event["value"])
            assert found == ("test", "SET", "x", "y"), event
        assert len({event["message_uuid"] for event in submits + sends}) == 1, submits + sends
        context = (instance, used, sends, submits)
        assert 1 <= instance <= used <= len(sends) <= len(submits) == submitted, context
        wait_until(
            lambda: len(member.events("elect")) == member.get("/stats")[1]["elections"],
            "a log line for each election",
        )

        logs = member.get("/logs/important")[1]["logs"]
        kinds = [log["event"] for log in logs if log["event"] not in ("connect", "disconnect", "step_down")]
        assert kinds[:3] == ["start", "ready", "elect"] and set(kinds[3:]) <= {"elect"}, logs
        assert member.get("/logs")[0] == 403


def test_debug_config_changes_valid_settings_and_refuses_invalid_ones():
    with Cluster(proposers=1, DEBUG="true") as cluster:
        cluster.start()
        member = cluster.leader()
        assert member.get("/logs")[0] == 200

        status, reply, _ = member.post("/debug/config", {})
        assert status == 200 and reply["heartbeatMs"] == 50 and reply["faults"]["NET_LOSS"] == 0, reply
        status, reply, _ = member.post(
            "/debug/config",
            {"logLevel": "debug", "heartbeatMs": 40, "timeoutMs": 2000, "faults": {"NET_DELAY_MS": "1-2"}},
        )
        assert status == 200 and reply["timeoutMs"] == 2000, reply
        assert reply["faults"]["NET_DELAY_MS"] == "1-2", reply

        for wrong in (
            {"logLevel": "loud"},
            {"logLevel": 3},
            {"heartbeatMs": 0},
            {"heartbeatMs": "50"},
            {"timeoutMs": 61000},
            {"timeoutMs": 50},
            {"faults": []},
            {"faults": {"NET_LOSS": 2}},
            {"faults": {"NOTHING": 1}},
            {"more": 1},
            [],
            "{",
        ):
            status, reply, _ = member.post("/debug/config", wrong)
            assert status == 400 and reply["error"], (wrong, status, reply)
        assert member.post("/debug/config", {})[1]["heartbeatMs"] == 40
        cluster.write("x", 1)

    with Cluster(proposers=1) as cluster:
        cluster.start()
        assert cluster.leader().post("/debug/config", {})[0] == 403


def test_the_status_of_a_leader_is_a_heartbeat():
    with Cluster(proposers=2, acceptors=1) as cluster:
        leader, follower = cluster.proposers
        cluster.start(leader, *cluster.acceptors).write("x", 1)

        def leader_status():
            code, status = leader.get("/leader-status")
            return status if code == 200 else None

        status = wait_until(leader_status, "a leader")
        leader.kill()
        follower.start(TIMEOUT_MS="60000").wait_healthy()
        assert follower.post("/leader-heartbeat", status)[0] == 200

        seen = follower.status()
        found = (seen["leaderId"], seen["highest"], seen["firstUndecided"])
        assert found == (1, status["ballot"], status["firstUndecided"])


# ThreadSanitizer: threads write to the disks.
# ---- what it tells a person ----


def test_a_proposer_logs_its_ballot_the_promises_and_what_it_adopts():
    with Cluster(proposers=1, learners=1) as cluster:
        cluster.start(*cluster.acceptors, *cluster.learners)
        old = {"proposerId": 2, "proposalNumber": 5}
        unfinished = old | {
            "instanceId": 2,
            "value": [cluster.command(operation="SET", resource="x", data="old")],
        }
        for acceptor in cluster.acceptors:
            assert acceptor.post("/accept", unfinished)[0] == 200
        proposer = cluster.proposers[0].start()
        wait_until(lambda: len(proposer.events("adopt")) >= 2, proposer.screen)

        events = proposer.events()
        elected = next(i for i, event in enumerate(events) if event["event"] == "elect")
        ballot = events[elected]["epoch"]
        phase = [event for event in events[:elected] if event.get("proposal_number") == ballot]
        assert [event["event"] for event in phase] == ["prepare", "promised", "promised"], events
        assert [event["accepted"] for event in phase[1:]] == [1, 1], phase
        assert proposer.events("outbid")[0]["proposal_number"] == 5, events
        gap, command = events[elected + 1 : elected + 3]
        assert (gap["event"], gap["instance"], gap["reason"]) == ("adopt", 1, "gap"), gap
        assert (command["event"], command["instance"], command["value"]) == ("adopt", 2, "old"), command


def test_a_mistyped_request_gets_one_that_works():
    with Cluster(proposers=1, learners=1, clients=1) as cluster:
        cluster.start()
        cluster.write("x", 0)
        proposer, client = cluster.proposers[0], cluster.clients[0]
        for member, method, path, body, status, words in (
            (proposer, "GET", "/", None, 404, "no such path"),
            (proposer, "POST", "/propose/", b"{}", 404, "no such path"),
            (proposer, "GET", "/propose", None, 405, "method"),
            (proposer, "POST", "/propose", b"operation=SET&resource=x", 400, "is a form"),
            (proposer, "POST", "/propose", b"{clientId:me,timestamp:1}", 400, "in single quotes. On Windows"),
            (proposer, "POST", "/propose", b"'{clientId:me}'", 400, "in single quotes. On Windows"),
            (proposer, "POST", "/propose", b'{"key":"x"}', 400, "operation"),
            (client, "POST", "/operation", b"", 400, "is empty"),
            (cluster.acceptors[0], "GET", "/", None, 404, "no such path"),
        ):
            answered, refusal, _ = request(member.address, method, path, body)
            assert answered == status and words in refusal["error"], (path, body, refusal)
            assert ("GET /status" in refusal.get("paths", [])) == (status == 404), refusal

            example = refusal["example"]
            marked = ("\ufeff" + json.dumps(example["body"])).encode() if "body" in example else None
            wait_until(
                lambda: request(member.address, example["method"], example["path"], marked)[0] < 300, example
            )


if __name__ == "__main__":
    main(sys.modules[__name__])
