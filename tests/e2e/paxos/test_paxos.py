#!/usr/bin/python3
"""Tests Paxos with real proposers, acceptors and learners: requests, kills and pauses."""

import concurrent.futures
import contextlib
import itertools
import resource
import sqlite3
import sys
import threading

from ordem import lab, wait_until
from paxos import Cluster, ballot_of, leading, request
from tap import main

SET = {"operation": "SET", "resource": "x", "data": 1}


def in_threads(count, work):
    """Runs work(i) in several threads. Returns their results, or raises the exception of one."""
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


def follower(cluster):
    leader = cluster.leader()
    return next(member for member in cluster.proposers if member is not leader)


# ---- requests ----


# Tier: edit
def test_a_write_is_decided_and_read():
    with Cluster(learners=2) as cluster:
        cluster.start()
        first = cluster.write("cor", {"nome": "azul", "n": [1, None]})
        second = cluster.write("cor", "verde")
        assert second["instanceId"] > first["instanceId"], (first, second)

        read = cluster.read("cor")
        assert read["value"] == "verde" and read["resource"] == "cor" and read["version"] == 2, read
        assert read["instanceId"] >= second["instanceId"], read
        assert cluster.read("nada")["value"] is None

        status, reply = cluster.propose({"operation": "print"})
        assert status == 200 and reply["snapshot"] == {"cor": "verde"}, reply


def test_a_command_of_parts_1_to_4_is_accepted():
    with Cluster(learners=1) as cluster:
        cluster.start()
        message = {
            "command_type": "SET",
            "key": "k",
            "value": [True],
            "sender_id": "node1",
            "message_uuid": "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10",
            "timestamp": 1763689000.25,
            "seq": None,
        }
        status, reply = cluster.propose(message)
        assert status == 200 and reply["status"] == "decided", reply
        assert cluster.read("k")["value"] == [True]


def test_a_proposal_without_wait_gets_202_and_its_instance():
    with Cluster(learners=1) as cluster:
        status, reply = cluster.start().propose(SET, query="")
        assert (status, reply["status"]) == (202, "accepted"), reply
        assert reply.keys() == {"status", "instanceId", "proposerId"}, reply
        assert cluster.read("x")["value"] == 1
        decided = cluster.learners[0].get(f"/instance/{reply['instanceId']}")[1]
        assert decided["state"] == "applied" and decided["value"] is not None, decided


def test_a_command_that_no_majority_accepts_gets_no_202():
    with Cluster(proposers=1, acceptors=1, learners=1) as cluster:
        (leader,) = cluster.proposers
        cluster.start().write("x", "decided")
        cluster.acceptors[0].kill()
        status, reply, _ = leader.post(
            "/propose", cluster.command(operation="SET", resource="x", data="lost")
        )
        assert status in (503, 504), reply  # 503 if the leader has stepped down already
        leader.kill()
        assert cluster.start().read("x")["value"] == "decided"


def test_a_follower_sends_clients_to_the_leader():
    with Cluster() as cluster:
        cluster.start()

        def redirected():  # retries, because the leader may change
            leader, other = cluster.leader(), follower(cluster)
            status, reply, headers = other.post("/propose?wait=decided", cluster.command(**SET))
            return (
                status == 307
                and reply["error"].startswith(f"proposer-{leader.number} leads")
                and other.get("/leader-status")[0] == 404
                and headers["Location"] == f"http://{leader.address}/propose?wait=decided"
                and leader.get("/leader-status")[1].get("proposerId") == leader.number
            )

        wait_until(redirected, "a redirection to the leader")

        def keeps_the_host(host):
            leader, other = cluster.leader(), follower(cluster)
            _, _, headers = request(
                other.address, "POST", "/propose", cluster.command(**SET), Host=f"{host}:1"
            )
            return headers.get("Location") == f"http://{host}:{leader.port}/propose"

        for host in ("192.168.0.10", "[fd00::10]", "ana.local"):  # as a client on another machine asks
            wait_until(lambda: keeps_the_host(host), f"a redirection to {host}")


def redirects(cluster, asked, wanted):
    """True if a follower, asked as the host `asked`, names the leader as `wanted`. The leader may change."""
    leader, other = cluster.leader(), follower(cluster)
    _, _, headers = request(
        other.address, "POST", "/propose", cluster.command(**SET), Host=asked.format(other)
    )
    return headers.get("Location") == f"http://{wanted.format(leader)}/propose"


def warnings_about_ports(proposer):
    return [event for event in proposer.events("fault") if "PUBLISHED_PORTS" in event["message"]]


def test_a_client_at_a_published_port_is_sent_to_the_leaders_published_port():
    with Cluster(PUBLISHED_PORTS="801,802, 803") as cluster:
        cluster.start()
        for address in ("localhost:80{.number}", "[fd00::10]:80{.number}", "{.address}"):
            wait_until(lambda: redirects(cluster, address, address), f"a redirection to {address}")
        wait_until(lambda: redirects(cluster, "localhost:1", "{.address}"), "a redirection to PROPOSERS")
        assert not any(map(warnings_about_ports, cluster.proposers))


def test_published_ports_that_do_not_fit_are_ignored_with_one_warning():
    """Compose gives the first list with fewer PROPOSERS, and the second with an address in PORT_PREFIX."""
    for ports in "801,802,803,804", "127.0.0.1:801,127.0.0.1:802,127.0.0.1:803", "801,802", "801,802,98003":
        with Cluster(acceptors=1, PUBLISHED_PORTS=ports) as cluster:
            cluster.start()
            wait_until(lambda: redirects(cluster, "localhost:80{.number}", "{.address}"), ports)
            for proposer in cluster.proposers:
                assert len(wait_until(lambda: warnings_about_ports(proposer), "the warning")) == 1


def assert_only_retries_succeed(cluster, first):
    for query, success in ("?wait=decided", 200), ("", 202):
        for change in {"data": 2}, {"resource": "y"}:
            status, reply = cluster.propose(first | change, query=query)
            assert status == 409 and "clientId and timestamp" in reply["error"], (status, reply)
        assert cluster.propose(first | {"notify": "elsewhere:1"}, query=query)[0] == success
    assert (cluster.read("x")["version"], cluster.read("y")["version"]) == (1, 0)


def test_a_different_command_with_a_used_timestamp_is_refused():
    with Cluster(proposers=1, learners=1, TIMEOUT_MS="2000") as cluster:
        first = cluster.start().command(**SET)
        assert cluster.propose(first)[0] == 200
        assert_only_retries_succeed(cluster, first)

        others = [first | {"resource": f"k{i}", "timestamp": 1000} for i in range(4)]
        statuses = in_threads(4, lambda i: cluster.propose(others[i])[0])
        written = [cluster.read(other["resource"])["version"] > 0 for other in others]
        assert sorted(statuses) == [200, 409, 409, 409] and written == [each == 200 for each in statuses]

        wait_until(lambda: cluster.learners[0].events("discard"), "a refusal in the learner's log")
        out = lab("compare", *(member.log_path for member in cluster.all()))[1]
        assert "✗" not in out and "altered" not in out, out


def write_until_forgotten(cluster):
    """Returns a decided command that only the learners still know."""
    first = cluster.command(**SET)
    instance = cluster.propose(first)[1]["instanceId"]
    wait_until(
        lambda: all(each.status()["forgotten"] >= instance for each in cluster.acceptors), "a checkpoint"
    )
    return first


def test_a_used_timestamp_is_refused_after_a_restart_of_all_members():
    with Cluster(proposers=2, learners=1) as cluster:
        first = write_until_forgotten(cluster.start())
        for member in cluster.all():
            member.kill()
        assert_only_retries_succeed(cluster.start(), first)


def test_a_new_leader_answers_writes_once_one_learner_answers():
    with Cluster(proposers=2, learners=2) as cluster:
        first = write_until_forgotten(cluster.start())
        for member in (*cluster.learners, *cluster.proposers):
            member.kill()
        leader = cluster.start(*cluster.proposers).leader()
        with contextlib.suppress(OSError):  # no answer
            status, reply, _ = leader.post("/propose", first | {"data": 2}, timeout=1)
            assert status in (307, 503, 504), reply
        assert_only_retries_succeed(cluster.start(cluster.learners[1]), first)


def test_an_id_from_a_checkpoint_without_digests_counts_as_a_retry():
    with Cluster(proposers=1, learners=1) as cluster:
        first = write_until_forgotten(cluster.start())
        for member in cluster.all():
            member.stop()
        with contextlib.closing(sqlite3.connect(f"{cluster.learners[0].folder}/learner.db")) as file:
            file.execute("DROP TABLE digests")  # the format of version 1.16.0

        later = cluster.start().command(operation="SET", resource="z", data=1)
        assert [cluster.propose(each)[0] for each in (first, first | {"data": 2}, later)] == [200, 200, 200]
        assert cluster.read("x")["value"] == 1
        for member in cluster.all():
            member.stop()
        cluster.start()
        assert [cluster.propose(each)[0] for each in (first, later, later | {"data": 2})] == [200, 200, 409]


def test_a_stale_read_comes_from_any_proposer_and_says_how_old_it_is():
    with Cluster(learners=1) as cluster:
        cluster.start()
        cluster.write("x", 7)
        command = cluster.command(operation="GET", resource="x")

        def fresh():
            status, reply, _ = follower(cluster).post("/propose?stale=true", command)
            if status == 503:  # no learner answered it in time
                return None
            assert status == 200 and reply["status"] == "stale", reply
            return reply["value"] == 7 and isinstance(reply["ageMs"], int)

        wait_until(fresh, "a stale read that shows the write")


def test_a_paused_learner_delays_no_read():
    with Cluster(proposers=1, learners=2, DEBUG="true") as cluster:
        cluster.start().write("x", 7)
        # This time-out is longer than the test, so a read that waited for the paused learner would hang.
        assert cluster.proposers[0].post("/debug/config", {"timeoutMs": 60000})[0] == 200
        cluster.learners[0].pause()
        for _ in range(4):  # learners take turns
            assert cluster.read("x")["value"] == 7


def test_a_repeated_command_is_decided_once():
    # A leader without a majority steps down after two time-outs.
    with Cluster(learners=1, TIMEOUT_MS="2000") as cluster:
        cluster.start()
        names = itertools.count(1)

        def three_at_once():
            """Sends one command from three threads. Returns the command and the answers, or nothing if the
            leader changed. The command is written even then, because versions count all writes."""
            leader = cluster.leader()
            command = cluster.command(operation="SET", resource=f"n{next(names)}", data="once")
            before = leader.get("/stats")[1]["joined"]
            answers = []
            threads = [
                threading.Thread(target=lambda: answers.append(leader.post("/propose?wait=decided", command)))
                for _ in range(3)
            ]

            for acceptor in cluster.acceptors[:2]:
                acceptor.pause()
            for thread in threads:
                thread.start()
            wait_until(
                lambda: leader.get("/stats")[1]["joined"] == before + 2 or len(answers) == 3,
                "two of them to join the first, or an answer for all",
            )

            joined = leader.get("/stats")[1]["joined"] - before
            for acceptor in cluster.acceptors[:2]:
                acceptor.resume()
            for thread in threads:
                thread.join()

            if joined != 2:
                cluster.propose(command)
                return None
            return command, answers

        command, answers = wait_until(three_at_once, "a leader that stays while three ask")
        assert len({(status, reply.get("instanceId")) for status, reply, _ in answers}) == 1, answers
        if answers[0][0] == 504:  # the leader had stepped down, so the outcome was unknown
            cluster.propose(command)
        else:
            assert sorted("repeated" in reply for _, reply, _ in answers) == [False, True, True], answers
        wait_until(
            lambda: "repeated" in cluster.propose(command)[1],
            "a leader that reports the decision",
        )
        assert cluster.read(command["resource"])["version"] == int(command["resource"][1:])


def test_concurrent_writes_are_all_decided():
    with Cluster(learners=1) as cluster:
        cluster.start()
        in_threads(20, lambda i: [cluster.write(f"r{i}", n) for n in range(20)])
        status, reply = cluster.propose({"operation": "PRINT"})
        assert status == 200 and reply["snapshot"] == {f"r{i}": 19 for i in range(20)}, reply


# ---- failures ----


# Tier: edit
def test_killing_the_leader_loses_no_acknowledged_write():
    with Cluster(learners=2) as cluster:
        cluster.start()
        for i in range(3):
            cluster.write(f"before-{i}", i)
            leader = cluster.leader()
            leader.kill()
            cluster.write(f"after-{i}", i)
            assert cluster.leader() is not leader
            for j in range(i + 1):
                assert cluster.read(f"before-{j}")["value"] == j
            cluster.start()


def test_writers_go_on_while_leaders_die():
    with Cluster(proposers=3, acceptors=3, learners=2) as cluster:
        cluster.start()
        done = threading.Event()

        def write(i):
            n = 0
            while n < 20 or not done.is_set():
                n += 1
                cluster.write(f"w{i}", n)
            return n

        def kill_leaders(_):
            try:
                for _ in range(3):
                    leader = cluster.leader()
                    leader.kill()
                    cluster.leader()
                    cluster.start(leader)
            finally:  # or the writers would go on for ever
                done.set()

        results = in_threads(4, lambda i: kill_leaders(i) if i == 3 else write(i))
        for i in range(3):
            read = cluster.read(f"w{i}")
            assert read["value"] == results[i] and read["version"] >= results[i], (read, results)


def test_without_a_majority_there_is_a_clear_503_until_it_is_back():
    with Cluster(acceptors=5, learners=1) as cluster:
        cluster.start()
        cluster.write("x", 1)
        for acceptor in cluster.acceptors[:3]:
            acceptor.kill()

        def refused(why):
            status, reply, headers = cluster.proposers[0].post(
                "/propose?wait=decided", cluster.command(**SET)
            )
            return (
                status == 503
                and "no leader" in reply["error"]
                and why in reply["error"]
                and headers["Retry-After"]
            )

        wait_until(lambda: refused("no answer from acceptor-1, acceptor-2, acceptor-3"), "503, and why")
        wait_until(lambda: cluster.find_leader() is None, "no leader")
        cluster.start(cluster.acceptors[0])
        cluster.write("x", 2)
        assert cluster.read("x")["value"] == 2

        resource.prlimit(cluster.acceptors[0].process.pid, resource.RLIMIT_FSIZE, (1, 1))
        for proposer in cluster.proposers:  # no new leader can be elected now
            proposer.kill()
        cluster.start(cluster.proposers[0])
        wait_until(lambda: refused("the disk of acceptor-1 is full"), "a full disk to be named")


def test_a_leader_without_a_majority_answers_503_or_504():
    with Cluster(learners=1) as cluster:
        cluster.start()
        leader = cluster.leader()
        for acceptor in cluster.acceptors[:2]:
            acceptor.kill()

        def is_refused():  # a proposer that has begun to lead steps down, and then no leader is named
            status, reply, _ = leader.post("/propose?wait=decided", cluster.command(**SET))
            assert status in (307, 503, 504) and "error" in reply, (status, reply)
            return status != 307

        wait_until(is_refused, "503 or 504")
        cluster.start()
        cluster.write("x", 3)


def test_all_data_survives_a_restart_of_all_members():
    with Cluster(acceptors=5, learners=2) as cluster:
        cluster.start()
        for i in range(30):
            cluster.write(f"k{i}", i)
        _, before = leading(cluster)
        for member in cluster.all():
            member.kill()

        cluster.start()
        for i in range(30):
            assert cluster.read(f"k{i}")["value"] == i
        assert leading(cluster)[1] > before


def test_a_paused_leader_steps_down_after_it_resumes():
    with Cluster(learners=1) as cluster:
        cluster.start()
        cluster.write("x", 1)
        leader, ballot = leading(cluster)
        leader.pause()
        others = [member for member in cluster.proposers if member is not leader]

        def written():
            another = next((member for member in others if member.get("/leader-status")[0] == 200), None)
            return (
                another is not None
                and another.post("/propose?wait=decided", cluster.command(**SET | {"data": 2}))[0] == 200
            )

        wait_until(written, "another leader that takes a write")
        leader.resume()
        # The old leader may have been elected again, so compare the ballots.
        wait_until(lambda: ballot_of(leader) != ballot, "the old leader to follow")
        assert cluster.read("x")["value"] == 2


def test_a_leader_that_reaches_no_acceptor_gives_way_and_follows():
    with Cluster(learners=1, DEBUG="true") as cluster:
        cluster.start()
        cluster.write("x", 1)
        leader = cluster.leader()
        others = [member for member in cluster.all() if member.role == "acceptor"]
        cut = f"{leader.name}|" + ",".join(member.name for member in others)
        assert leader.post("/debug/config", {"faults": {"NET_PARTITION": cut}})[0] == 200
        wait_until(lambda: cluster.find_leader() not in (None, leader), "another leader")

        cluster.write("x", 2)
        wait_until(
            lambda: leader.post("/propose?wait=decided", cluster.command(**SET))[0] in (307, 503),
            "the old leader to refuse or redirect",
        )
        assert leader.post("/debug/config", {"faults": {"NET_PARTITION": ""}})[0] == 200
        wait_until(lambda: (found := cluster.find_leader()) and found.status()["leaderId"], "a leader")
        cluster.write("x", 3)
        assert cluster.read("x")["value"] == 3


def test_two_proposers_that_cannot_reach_each_other_still_serve_clients():
    with Cluster(proposers=2, learners=1, NET_PARTITION="proposer-1|proposer-2") as cluster:
        cluster.start()
        n = 0
        while len([member for member in cluster.proposers if member.events("elect")]) < 2 or n < 50:
            n += 1
            cluster.write("x", n)
        assert cluster.read("x")["value"] == n


def test_reads_work_on_a_network_slower_than_the_heartbeat():
    with Cluster(learners=1, NET_DELAY_MS="60-60", HEARTBEAT_MS="50", TIMEOUT_MS="2000") as cluster:
        cluster.start()
        cluster.write("x", 1)
        for _ in range(5):  # each read waits until a majority confirms the leader
            assert cluster.read("x")["value"] == 1


def test_no_write_is_lost_on_a_bad_network():
    with Cluster(
        learners=2, NET_DELAY_MS="0-20", NET_LOSS="0.02", NET_SEED="7", TIMEOUT_MS="1000"
    ) as cluster:
        cluster.start()
        in_threads(5, lambda i: [cluster.write(f"k{i}", n) for n in range(10)])
        for i in range(5):
            read = cluster.read(f"k{i}")
            assert (read["value"], read["version"] >= 10) == (9, True), read


# ThreadSanitizer: threads write to the disks.
if __name__ == "__main__":
    main(sys.modules[__name__])
