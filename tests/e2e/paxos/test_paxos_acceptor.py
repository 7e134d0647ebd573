#!/usr/bin/python3
"""The acceptor's process: promises and accepted values over HTTP, kill -9, a full disk, a damaged file,
forgetting, and invalid requests."""

import json
import os
import random
import resource
import socket
import subprocess
import sys
import threading
import time

from http_fakes import FakeMember
from ordem import LIMIT, Skip, program, scratch_folder, wait_until
from paxos import Cluster, request
from tap import main

ROUND_MAX = INSTANCE_MAX = 2**53
STEP_MAX = 2**32  # the largest jump between rounds that an acceptor accepts


# A learner is notified only once, so the time-out must outlast a stall.
PATIENT = {"TIMEOUT_MS": "30000"}


def acceptor(**settings):
    """A cluster that is one acceptor."""
    return Cluster(proposers=0, acceptors=1, **settings)


def command(timestamp, data="x"):
    """Returns a command in the canonical form that a proposer sends."""
    return {"clientId": "c", "data": data, "operation": "SET", "resource": "r", "timestamp": timestamp}


def prepare(member, number, instance=1, proposer=1):
    """Returns the status and the body of the answer, as accept() does."""
    body = {"proposerId": proposer, "proposalNumber": number, "instanceId": instance}
    return member.post("/prepare", body)[:2]


def accept(member, number, instance, value, proposer=1):
    body = {"proposerId": proposer, "proposalNumber": number, "instanceId": instance, "value": value}
    return member.post("/accept", body)[:2]


class Learner(FakeMember):
    def instances(self):
        """Returns the instances of all notifications, in order."""
        return [proposal["instanceId"] for body in self.bodies("/learn") for proposal in body["accepted"]]


# Tier: edit
def test_an_acceptor_promises_accepts_and_refuses_lower_ballots():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        assert member.status()["promised"] is None

        ballot = {"acceptorId": 1, "proposalNumber": 3, "proposerId": 1}
        status, reply = prepare(member, 3)
        assert status == 200
        assert reply == ballot | {"promised": True, "instanceId": 1, "forgotten": 0, "accepted": []}, reply

        status, reply = accept(member, 3, 1, [command(1), command(2)])
        assert (status, reply) == (200, ballot | {"accepted": True, "forgotten": 0, "instances": [1]}), reply
        for status, reply in (
            prepare(member, 2),
            accept(member, 2, 1, None),
            prepare(member, 2, proposer=31),
        ):
            assert (status, reply) == (409, ballot | {"promised": False}), reply

        status, reply = prepare(member, 3, proposer=2)  # the same round, from a higher proposer
        assert status == 200, reply
        assert reply["accepted"] == [
            {"instanceId": 1, "proposalNumber": 3, "proposerId": 1, "value": [command(1), command(2)]}
        ], reply
        assert accept(member, 3, 1, None)[0] == 409, "the first ballot is now too low"

        status, reply = accept(member, 3, 1, None, proposer=2)
        assert status == 200 and member.get("/instance/1")[1]["value"] is None, reply
        status, reply, _ = member.post("/confirm", {"proposerId": 2, "proposalNumber": 3, "number": 9})
        assert (status, reply) == (200, ballot | {"confirmed": True, "proposerId": 2, "number": 9}), reply
        assert member.post("/confirm", {"proposerId": 1, "proposalNumber": 3, "number": 9})[0] == 409


def test_several_instances_share_a_request():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        proposals = [{"instanceId": i, "value": [command(i)]} for i in range(1, 301)]
        body = {"proposerId": 1, "proposalNumber": 1, "proposals": proposals}
        status, reply, _ = member.post("/accept", body)
        assert status == 200 and reply["instances"] == list(range(1, 301)), reply

        status, reply = member.get("/instances?from=11&count=2")
        assert reply["instances"] == [
            {"instanceId": i, "proposalNumber": 1, "proposerId": 1, "value": [command(i)]} for i in (11, 12)
        ], reply

        status, reply = member.get("/instances")
        assert len(reply["instances"]) == 256 and reply["lastInstance"] == 300, reply["lastInstance"]
        status = member.status()
        assert status["held"] == 300 and status["lastInstance"] == 300, status
        assert member.get("/stats")[1]["commits"] == 1, "the batch must take one transaction"


def all_instances(member):
    """Returns the round and the value of each instance that the acceptor holds."""
    held = {}
    while page := member.get(f"/instances?from={max(held, default=0) + 1}")[1]["instances"]:
        held |= {item["instanceId"]: (item["proposalNumber"], item["value"]) for item in page}
    return held


# Tier: edit
def test_answered_promises_and_values_survive_kill_9():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        chance = random.Random(7)
        answered = {}  # for each instance: the round of the latest acknowledged accept
        wrong = []

        for life in range(1, 9):

            def write(first):
                for i in range(first, first + 2000, 4):
                    try:
                        status, reply = accept(member, life, i, [command(i, life)])
                    except OSError:
                        return
                    if status != 200 or reply["instances"] != [i]:
                        wrong.append((status, reply))
                    answered[i] = life

            assert prepare(member, life)[0] == 200
            writers = [threading.Thread(target=write, args=(first,)) for first in range(1, 5)]
            for writer in writers:
                writer.start()

            if life == 1:
                wait_until(lambda: answered, member.screen)
            time.sleep(chance.uniform(0.0, 0.3))
            member.kill()
            for writer in writers:
                writer.join()
            assert wrong == []

            cluster.start()
            promised = member.status()["promised"]
            assert (promised["proposalNumber"], promised["proposerId"]) == (life, 1), promised
            assert prepare(member, life - 1)[0] == 409 or life == 1

            held = all_instances(member)
            for instance, number in answered.items():
                stored_round, value = held[instance]
                assert stored_round >= number, (number, held[instance])
                assert value == [command(instance, stored_round)], (number, held[instance])


def test_learners_are_notified_and_may_fetch_an_instance_again():
    with (
        Learner() as first,
        Learner() as second,
        acceptor(LEARNERS=f"{first.address},{second.address}", **PATIENT) as cluster,
    ):
        cluster.start()
        member = cluster.acceptors[0]
        accept(member, 1, 1, [command(1)])
        accept(member, 1, 2, None)
        for learner in (first, second):
            wait_until(lambda: sorted(learner.instances()) == [1, 2], lambda: learner.requests)

        path, body = next(
            (path, body) for path, body in first.requests if body["accepted"][0]["instanceId"] == 1
        )
        assert path == "/learn" and body["acceptorId"] == 1 and body["forgotten"] == 0, body
        expected = {"instanceId": 1, "proposalNumber": 1, "proposerId": 1, "value": [command(1)]}
        assert body["accepted"][0] == expected, body

        notifications = len(first.requests)
        status, reply, _ = member.post("/fetch", {"learnerId": 2, "instanceId": 2})
        assert (status, reply) == (200, {})
        wait_until(lambda: second.instances().count(2) == 2, lambda: second.requests)
        assert len(first.requests) == notifications, "no other learner is notified"


def test_an_acceptor_warns_of_a_second_value_in_one_ballot_and_keeps_the_first():
    with acceptor() as cluster:
        member = cluster.start().acceptors[0]
        for _ in range(2):
            assert "warning" not in accept(member, 5, 1, [command(1, "first")])[1]
        for other in ([command(1, "other")], None):
            assert "another value in this ballot" in accept(member, 5, 1, other)[1]["warning"]
        assert member.get("/instance/1")[1]["value"] == [command(1, "first")]
        assert "warning" not in accept(member, 6, 1, [command(1, "other")])[1]


def test_an_acceptor_forgets_instances_that_all_learners_have_stored():
    with (
        Learner() as first,
        Learner() as second,
        acceptor(LEARNERS=f"{first.address},{second.address}", **PATIENT) as cluster,
    ):
        cluster.start()
        member = cluster.acceptors[0]
        for i in range(1, 11):
            accept(member, 5, i, [command(i)])
        assert member.post("/checkpoint", {"learnerId": 1, "instanceId": 8})[:2] == (200, {})
        assert member.status()["forgotten"] == 0, "the second learner has no checkpoint yet"

        member.post("/checkpoint", {"learnerId": 2, "instanceId": 6})
        member.post("/checkpoint", {"learnerId": 3, "instanceId": 10})  # there is no such learner
        assert member.status()["forgotten"] == 6, member.status()
        assert member.get("/instance/6")[0] == 410 and member.get("/instance/7")[0] == 200
        assert member.get("/instance/11")[0] == 404

        status, reply = accept(member, 5, 6, [command(6)])
        assert (status, reply["instances"], reply["forgotten"]) == (200, [], 6), reply
        assert reply["accepted"] is True and "6 is decided and forgotten" in reply["warning"], reply
        assert "6 is decided and forgotten" in prepare(member, 5, instance=6)[1]["warning"]
        assert "warning" not in prepare(member, 5, instance=7)[1]
        member.post("/checkpoint", {"learnerId": 1, "instanceId": 10})
        member.post("/checkpoint", {"learnerId": 2, "instanceId": 10})
        member.kill()
        cluster.start()
        after = member.status()
        assert (after["forgotten"], after["held"]) == (10, 0), after
        assert after["promised"] == {"proposalNumber": 5, "proposerId": 1}, "the promise was forgotten"
        assert prepare(member, 4)[0] == 409


def memory_of(pid):
    with open(f"/proc/{pid}/statm", encoding="ascii") as file:
        return int(file.read().split()[1]) * resource.getpagesize()


def test_ten_times_as_many_instances_need_no_more_room():
    """Forgotten instances leave the file and the memory."""

    def write(member, first, count):
        for start in range(first, first + count, 250):
            proposals = [
                {"instanceId": i, "value": [command(i, "y" * 300)]} for i in range(start, start + 250)
            ]
            status, reply, _ = member.post(
                "/accept", {"proposerId": 1, "proposalNumber": 1, "proposals": proposals}
            )
            assert status == 200 and len(reply["instances"]) == 250, reply
            member.post("/checkpoint", {"learnerId": 1, "instanceId": start})
        return member.get("/stats")[1]["fileBytes"], memory_of(member.process.pid)

    # The learner is unreachable, because messages for a slow one would be queued in memory. AddressSanitizer
    # must not keep freed blocks either.
    with acceptor(
        LEARNERS="127.0.0.1:1", LOG_LEVEL="warning", ASAN_OPTIONS="quarantine_size_mb=1"
    ) as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        file, memory = write(member, 1, 5000)
        later_file, later_memory = write(member, 5001, 45000)
        assert later_file <= 1.2 * file, (file, later_file)
        assert later_memory <= memory + 8 * 2**20, (memory, later_memory)
        assert member.status()["held"] == 249, member.status()

        member.kill()
        cluster.start()
        assert member.status()["lastInstance"] == 50000


def fill(member, first, number):
    """Sends accepts until the disk is full. Returns the accepted instances."""
    stored = []
    for i in range(first, first + 5000):
        status, reply = accept(member, number, i, [command(i, "z" * 20000)])
        if status == 507:
            assert "disk" in reply["error"], reply
            return stored
        assert status == 200 and reply["instances"] == [i], (status, reply)
        stored.append(i)
    raise AssertionError("the disk never was full")


def test_a_full_disk_stops_promises_and_nothing_else():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        pid = member.process.pid
        assert prepare(member, 1)[0] == 200

        limits = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (6 * 2**20, limits[1]))
        stored = fill(member, 1, 1)
        assert stored, "the disk was full from the start"

        refused = stored[-1] + 1
        status = member.status()
        assert status["diskFull"] and status["lastInstance"] == stored[-1], status
        assert member.get(f"/instance/{refused}")[0] == 404, "the acceptor reports an unsaved value"
        assert member.get(f"/instance/{stored[0]}")[0] == 200 and member.get("/health")[0] == 200

        promised = 1  # a promise is refused, too, once there is no room even for that
        failed = member.get("/stats")[1]["failedCommits"]

        def no_room():  # after a failed write, the acceptor refuses for a while without trying
            nonlocal promised
            answer = prepare(member, promised + 1)[0]
            assert answer in (200, 507), answer
            if answer == 200:
                promised += 1
            return answer == 507 and member.get("/stats")[1]["failedCommits"] > failed

        wait_until(no_room, member.status)
        assert member.status()["promised"] == {"proposalNumber": promised, "proposerId": 1}, member.status()
        assert any(e["level"] == "error" for e in member.events("fault")), member.screen()

        resource.prlimit(pid, resource.RLIMIT_FSIZE, limits)
        wait_until(lambda: accept(member, promised, refused, [command(refused)])[0] == 200, member.screen)
        assert not member.status()["diskFull"] and member.events("recover")[-1]["message"], member.screen()

        member.kill()
        cluster.start()
        for i in stored:
            assert member.get(f"/instance/{i}")[1]["value"] == [command(i, "z" * 20000)], i
        assert member.get(f"/instance/{refused}")[1]["value"] == [command(refused)]


def run_acceptor(environment):
    """Runs an acceptor that is expected to refuse its start."""
    command = [program("paxos"), "acceptor"]
    return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, env=environment)


def test_a_file_belongs_to_one_acceptor():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        accept(member, 1, 1, [command(1)])
        same_folder = cluster.environment() | {"PORT": "0", "DATA_DIR": member.folder}
        second = run_acceptor(same_folder | {"NODE_ID": "1"})
        assert second.returncode == 1 and "another process has it open" in second.stderr, second

        member.kill()
        # The accepted values are still in the write-ahead log.
        path = os.path.join(member.folder, "acceptor.db")
        os.rename(path, path + ".away")
        member.start()
        assert member.process.wait(LIMIT) == 1 and "is missing or empty" in member.screen(), member.screen()

        os.rename(path + ".away", path)
        other = run_acceptor(same_folder | {"NODE_ID": "2"})
        assert other.returncode == 1 and "belongs to acceptor 1" in other.stderr, other

        cluster.start()
        assert member.get("/instance/1")[0] == 200


def test_a_damaged_file_is_refused_and_left_alone():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        for i in range(1, 50):
            accept(member, 1, i, [command(i)])
        assert member.stop() == 0

        path = os.path.join(member.folder, "acceptor.db")
        with open(path, "r+b") as file:
            content = file.read()
            at = content.index(b'"timestamp":7}')
            file.seek(at)
            file.write(b'"timestamp";7}')

        with open(path, "rb") as file:
            before = file.read()
        member.start()
        assert member.process.wait(LIMIT) == 1
        assert "damaged" in member.screen() and "instance 7" in member.screen(), member.screen()

        with open(path, "rb") as file:
            assert file.read() == before


def test_bad_settings_are_named():
    for name, value in (
        ("NODE_ID", "0"),
        ("NODE_ID", "32"),
        ("PORT", "x"),
        ("LEARNERS", "localhost"),
        ("LEARNERS", "a:1,,b:2"),
        ("LEARNERS", ",".join(["a:1"] * 32)),
        ("DEBUG", "yes"),
        ("TIMEOUT_MS", "10"),
        ("NET_LOSS", "2"),
        ("DATA_DIR", "/dev/null/x"),
        ("DATA_DIR", "y" * 5000),
    ):
        with scratch_folder() as folder:
            done = run_acceptor(os.environ | {"PORT": "0", "DATA_DIR": folder, name: value})
        assert done.returncode == 1 and name in done.stderr, (name, value, done)


BALLOT = {"proposerId": 1, "proposalNumber": 1}
BAD_BODIES = [
    ("/prepare", b""),
    ("/prepare", b"null"),
    ("/prepare", b"[]"),
    ("/prepare", b"{"),
    ("/prepare", b"{}"),
    ("/prepare", b"\xff{}"),
    ("/prepare", b'{"proposerId":1}x'),
    ("/prepare", b"\0"),
    ("/prepare", {"proposerId": 0, "proposalNumber": 1, "instanceId": 1}),
    ("/prepare", {"proposerId": 32, "proposalNumber": 1, "instanceId": 1}),
    ("/prepare", {"proposerId": "1", "proposalNumber": 1, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 0, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": ROUND_MAX + 1, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 1.5, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": -1, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 10**30, "instanceId": 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 1, "instanceId": INSTANCE_MAX + 1}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 1, "instanceId": [1]}),
    ("/prepare", {"proposerId": 1, "proposalNumber": 1}),
    ("/accept", BALLOT),
    ("/accept", BALLOT | {"instanceId": 1}),
    ("/accept", BALLOT | {"value": None}),
    ("/accept", BALLOT | {"instanceId": 0, "value": None}),
    ("/accept", BALLOT | {"instanceId": 1, "value": {}}),
    ("/accept", BALLOT | {"instanceId": 1, "value": []}),
    ("/accept", BALLOT | {"instanceId": 1, "value": [None]}),
    ("/accept", BALLOT | {"instanceId": 1, "value": [{}]}),
    ("/accept", BALLOT | {"instanceId": 1, "value": "x"}),
    ("/accept", BALLOT | {"instanceId": 1, "value": [command(1) | {"operation": "DROP"}]}),
    ("/accept", BALLOT | {"instanceId": 1, "value": [command(1)] * 257}),
    ("/accept", BALLOT | {"proposals": {}}),
    ("/accept", BALLOT | {"proposals": [1]}),
    ("/accept", BALLOT | {"proposals": [{"instanceId": 1}]}),
    ("/accept", b'{"proposerId":1,"proposalNumber":1,"instanceId":1,"value":' + b"[" * 100000),
    ("/accept", b'{"proposerId":1,"proposalNumber":1,"instanceId":1,"value":[{"a":"\\ud800"}]}'),
    ("/confirm", BALLOT),
    ("/confirm", BALLOT | {"number": "x"}),
    ("/checkpoint", {"learnerId": 1}),
    ("/checkpoint", {"learnerId": 99, "instanceId": 1}),
    ("/fetch", {"instanceId": 1}),
    ("/fetch", {"learnerId": 1}),
]


def test_bad_input_is_refused_everywhere():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        for path, body in BAD_BODIES:
            status, reply, headers = member.post(path, body)
            assert status == 400 and reply["error"], (path, body, reply)
            assert headers["Content-Type"] == "application/json", (path, body, reply)

        for method, path, wanted in (
            ("GET", "/prepare", 405),
            ("DELETE", "/accept", 405),
            ("POST", "/status", 405),
            ("POST", "/instance/1", 405),
            ("GET", "/", 404),
            ("GET", "/instance/", 404),
            ("GET", "/instance/1/2", 404),
            ("POST", "/propose", 404),
            ("GET", "/instance/x", 400),
            ("GET", "/instance/0", 400),
            ("GET", "/instance/%ff", 400),
            ("GET", "/instance/-1", 400),
            ("GET", f"/instance/{10 ** 30}", 400),
            ("GET", "/instances?from=x", 400),
            ("GET", "/instances?count=0", 400),
            ("GET", "/instances?count=257", 400),
            ("GET", "/logs", 403),
        ):
            status, reply, headers = request(member.address, method, path, None if method == "GET" else "{}")
            assert status == wanted and reply["error"], (method, path, status, reply)
            assert status != 405 or headers["Allow"], headers

        status, reply, _ = member.post("/accept", b'{"x":"' + b"y" * (1024 * 1024) + b'"}')
        assert status == 413 and reply["error"], (status, reply)
        promise = {"proposerId": 1, "proposalNumber": 1, "instanceId": 1}
        status, _, _ = request(member.address, "POST", "/prepare", promise, Origin="http://elsewhere.invalid")
        assert status == 403

        after = member.status()
        assert after["promised"] is None and after["held"] == 0, "an invalid request changed the state"


def test_numbers_at_their_limits_do_no_harm():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        status, reply = accept(member, 1, INSTANCE_MAX, [command(1)])
        assert (status, reply["instances"]) == (200, []), "an instance too far ahead must be refused"

        status, reply = accept(member, 1, 2**20, None)
        assert (status, reply["instances"]) == (200, [2**20]), reply
        assert accept(member, 1, 2**20 + 1, None)[1]["instances"] == []

        status, reply = prepare(member, ROUND_MAX, INSTANCE_MAX, 31)
        assert status == 400 and "too far" in reply["error"], reply
        status, reply = prepare(member, STEP_MAX, INSTANCE_MAX, 31)
        assert status == 200 and reply["accepted"] == [], reply
        assert prepare(member, STEP_MAX, 1, 30)[0] == 409

        status, reply = prepare(member, STEP_MAX, 1, 31)
        assert [p["instanceId"] for p in reply["accepted"]] == [2**20], reply
        member.post("/checkpoint", {"learnerId": 1, "instanceId": INSTANCE_MAX})
        member.kill()
        cluster.start()
        assert member.status()["promised"] == {"proposalNumber": STEP_MAX, "proposerId": 31}


def test_many_and_slow_connections_block_no_request():
    with acceptor() as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        needed = 2100
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY and hard < needed:
            raise Skip(f"only {hard} files may be open")

        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, needed), hard))
        body = json.dumps({"proposerId": 1, "proposalNumber": 1, "instanceId": 1, "value": None})
        whole = f"POST /accept HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()

        def accepts():
            return member.get("/stats")[1]["accepts"]

        def all_are_answered():
            before, begun = accepts(), time.monotonic()
            connections = []
            try:
                for i in range(2000):
                    connection = socket.create_connection(("127.0.0.1", member.port), timeout=LIMIT)
                    connections.append(connection)
                    connection.sendall(whole[: i % len(whole)])  # half a request, of every length
                assert accept(member, 1, 2, [command(2)])[0] == 200, "incomplete requests block others"

                for i, connection in enumerate(connections):
                    connection.sendall(whole[i % len(whole) :])
                for connection in connections:
                    answer = connection.recv(65536)
                    assert answer.startswith(b"HTTP/1.1 200 "), "a complete request must be answered"
                assert accepts() == before + 2001
                return True
            except (AssertionError, OSError):
                # The server drops a request that is incomplete after 10 s. After such a stall the test starts
                # again.
                if time.monotonic() - begun < 9:
                    raise
                return False
            finally:
                for connection in connections:
                    connection.close()

        wait_until(all_are_answered, "2,000 halves of requests that become whole in time")


def test_the_circuit_to_a_dead_learner_opens_and_closes_again():
    with Learner(listens=False) as learner, acceptor(LEARNERS=learner.address, **PATIENT) as cluster:
        cluster.start()
        member = cluster.acceptors[0]

        def peer():
            return member.status()["peers"][0]

        assert peer()["circuit"] == "closed" and peer()["lastError"] is None, peer()
        instances = iter(range(1, 100000))

        def becomes(circuit):
            accept(member, 1, next(instances), None)
            seen = peer()
            return seen if seen["circuit"] == circuit else None

        away = wait_until(lambda: becomes("open"), peer)
        assert away["failures"] >= 3 and learner.address in away["lastError"], away
        learner.listen()
        wait_until(lambda: (seen := becomes("closed")) and seen["failures"] == 0, peer)
        assert learner.instances(), peer()

        kinds = [event["event"] for event in member.get("/logs/important")[1]["logs"]]
        assert "disconnect" in kinds and "connect" in kinds, kinds


def test_notifications_survive_delay_and_loss_but_not_a_partition():
    # Each notification is sent only once.
    with (
        Learner() as learner,
        acceptor(
            LEARNERS=learner.address, NET_DELAY_MS="1-20", NET_LOSS="0.1", NET_SEED="3", TIMEOUT_MS="2500"
        ) as cluster,
    ):
        member = cluster.acceptors[0]
        faults = os.path.join(cluster.folder, "faults.json")
        cluster.settings["NET_FAULTS_FILE"] = faults
        cluster.start()

        def faults_so_far():
            return {event["fault"] for event in member.events("fault") if event.get("peer") == "learner-1"}

        last = 0
        while not {"delay", "loss"} <= faults_so_far():
            last += 1
            assert last < 1000, member.screen()
            accept(member, 1, last, None)
        wait_until(lambda: sorted(learner.instances()) == list(range(1, last + 1)), learner.instances)

        with open(faults + ".new", "w", encoding="utf-8") as file:
            json.dump({"NET_PARTITION": "acceptor-1|learner-1"}, file)
        os.replace(faults + ".new", faults)  # the acceptor never sees half a file
        wait_until(
            lambda: any("learner-1" in e.get("partition", "") for e in member.events("fault")), member.screen
        )

        notifications = len(learner.requests)
        accept(member, 1, last + 1, None)
        wait_until(lambda: any(e.get("fault") == "partition" for e in member.events("fault")), member.screen)
        wait_until(lambda: member.status()["peers"][0]["failures"] > 0, member.screen)
        assert len(learner.requests) == notifications, "a learner that is cut off was notified"

        os.remove(faults)
        wait_until(
            lambda: member.post("/fetch", {"learnerId": 1, "instanceId": last + 1})[0] == 200
            and last + 1 in learner.instances(),
            member.screen,
        )


def test_logs_are_stored_and_served():
    with acceptor(DEBUG="true") as cluster:
        cluster.start()
        member = cluster.acceptors[0]
        prepare(member, 1)
        member.stop()
        cluster.start()
        prepare(member, 2)

        for path, kinds in (
            ("/logs", {"start", "ready", "promise", "stop"}),
            ("/logs/important", {"start", "ready", "promise", "stop"}),
        ):
            status, reply = member.get(path)
            assert status == 200 and kinds <= {event["event"] for event in reply["logs"]}, reply
            numbers = [e["proposal_number"] for e in reply["logs"] if e["event"] == "promise"]
            assert numbers == [1, 2], "the log must include the lines from before the restart"

        for name in ("all", "important"):
            with open(
                os.path.join(member.folder, "logs", f"acceptor-1_{name}.log"), encoding="utf-8"
            ) as file:
                assert all(json.loads(line)["node"] == "acceptor-1" for line in file), name


if __name__ == "__main__":
    main(sys.modules[__name__])
