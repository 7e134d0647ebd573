#!/usr/bin/python3
"""Tests the cluster stores: read one, write all, by two-phase commit, and the three failures of the
assignment."""

import concurrent.futures
import contextlib
import json
import os
import re
import subprocess
import sys
import time

from http_fakes import FakeMember
from ordem import LIMIT, ROOT, wait_until
from paxos import Cluster, request
from tap import main


def write(number, name, data):
    return {"number": number, "resource": name, "data": data, "timestamp": 1000 + number}


def alone():
    """A store that only the test drives: no learners, no other stores."""
    return Cluster(proposers=0, acceptors=0, stores=1)


def batch_of(writes):
    return {"first": writes[0]["number"], "last": writes[-1]["number"], "writes": writes}


def prepare(store, *writes):
    return store.post("/prepare", batch_of(writes))[:2]


def commit(store, *writes):
    return store.post("/commit", batch_of(writes))[:2]


def full_cluster():
    """Returns a cluster whose learners write to three stores."""
    return Cluster(proposers=1, acceptors=3, learners=2, stores=3, USE_CLUSTER_STORE="true")


def status_of(member):
    try:
        return member.status() if member.is_up() else {}
    except OSError:
        return {}


def all_equal(cluster):
    """Every store serves, has no pending write, and has the learners' resources with the same versions."""
    writes = {status_of(learner).get("writes") for learner in cluster.learners if learner.is_up()}
    if len(writes) != 1 or any(status_of(store).get("complete") not in writes for store in cluster.stores):
        return False
    states = [store.get("/resources/metadata")[1] for store in cluster.stores]
    seen = [
        [(item["resource"], item["version"], item["timestamp"]) for item in state["resources"]]
        for state in states
    ]
    return (
        all(state["serves"] for state in states)
        and all(one == seen[0] for one in seen)
        and all(status_of(store)["pending"] == 0 for store in cluster.stores)
    )


def expect_equal(cluster):
    def statuses():
        members = cluster.learners + cluster.stores
        return "\n".join(str(status_of(member) | {"peers": "..."}) for member in members)

    wait_until(lambda: all_equal(cluster), lambda: f"equal stores; {statuses()}")


def left_out(cluster, number):
    """Returns true if every live learner has excluded that store."""
    return all(
        not status_of(learner)["stores"][number - 1]["live"]
        for learner in cluster.learners
        if learner.is_up()
    )


# ---- the two phases ----


def test_a_write_is_shown_once_it_is_committed():
    with alone() as cluster:
        store = cluster.start().stores[0]
        expected = (200, {"storeId": 1, "answer": "ready", "complete": 0})
        assert prepare(store, write(1, "x", {"a": [1, '"]}']})) == expected

        status, transaction = store.get("/transaction/1")
        assert status == 200 and transaction["state"] == "ready", transaction
        assert transaction["resource"] == "x", transaction
        assert store.get("/resource/x")[0] == 404
        assert commit(store, write(1, "x", 0))[1]["answer"] == "done"
        assert store.get("/resource/x") == (
            200,
            {"resource": "x", "version": 1, "timestamp": 1001, "node_id": 1, "data": {"a": [1, '"]}']}},
        )
        assert store.get("/transaction/1")[1] == {"number": 1, "state": "committed"}
        assert store.get("/transaction/2")[1] == {"number": 2, "state": "unknown"}


def test_messages_that_come_twice_or_late_change_nothing():
    with alone() as cluster:
        store = cluster.start().stores[0]
        for _ in range(2):
            assert prepare(store, write(1, "x", "one"))[1]["answer"] == "ready"
        for _ in range(2):
            assert commit(store, write(1, "x", "one"))[1]["answer"] == "done"

        prepare(store, write(2, "x", "two"))
        commit(store, write(2, "x", "two"))
        assert prepare(store, write(1, "x", "late"))[1]["answer"] == "ready"
        assert commit(store, write(1, "x", "late"))[1]["answer"] == "done"
        assert store.get("/resource/x")[1]["data"] == "two" and store.status()["pending"] == 0


def test_an_aborted_write_is_not_shown():
    with alone() as cluster:
        store = cluster.start().stores[0]
        prepare(store, write(1, "x", "never"))
        assert store.post("/abort", {"number": 1, "resource": "x"})[1]["answer"] == "done"
        status, answer = commit(store, write(1, "x", "never"))
        assert (status, answer["answer"]) == (409, "unknown"), answer
        assert store.get("/resource/x")[0] == 404 and store.get("/transaction/1")[1]["state"] == "unknown"


def test_a_batch_names_only_the_last_write_of_a_resource():
    with alone() as cluster:
        store = cluster.start().stores[0]
        batch = {"first": 1, "last": 4, "writes": [write(3, "x", 3), write(4, "y", 4)]}
        assert store.post("/prepare", batch)[0] == 200 and store.post("/commit", batch)[0] == 200
        assert store.status()["complete"] == 4
        question = {"number": 4, "reads": [{"resource": "x"}, {"resource": "z"}, {"all": True}]}
        values = [
            {"data": 3, "version": 3, "timestamp": 1003},
            {"data": None, "version": 0, "timestamp": 0},
            {"snapshot": {"x": 3, "y": 4}},
        ]
        assert store.post("/read", question)[1] == {"values": values}
        assert store.post("/read", {"number": 5, "reads": []})[0] == 503


def test_prepared_and_committed_writes_survive_kill_9():
    with alone() as cluster:
        store = cluster.start().stores[0]
        prepare(store, write(1, "x", "kept"))
        commit(store, write(1, "x", "kept"))
        prepare(store, write(2, "x", "pending"), write(3, "y", "pending"))
        store.kill()
        cluster.start()
        assert store.get("/resource/x")[1]["data"] == "kept"
        found = [store.get(f"/transaction/{n}")[1]["state"] for n in (1, 2, 3)]
        assert found == ["committed", "ready", "ready"]
        expected = {"storeId": 1, "answer": "done", "complete": 3}
        assert commit(store, write(2, "x", 0), write(3, "y", 0))[1] == expected
        assert store.get("/resource/y")[1]["data"] == "pending"


def test_a_store_refuses_a_write_after_a_gap():
    with alone() as cluster:
        store = cluster.start().stores[0]
        status, answer = prepare(store, write(2, "x", "second"))
        assert (status, answer["answer"]) == (409, "unknown") and store.status()["pending"] == 0


def test_a_store_answers_as_the_page_shows():
    with open(os.path.join(ROOT, "paxos/by-hand.md"), encoding="utf-8") as file:
        section = file.read().split("## Two-phase commit", 1)[1].split("\n## ", 1)[0]
    steps = re.findall(r"```sh\n((?:curl .*\n)+)```\n\n```json\n((?:\{.*\n)+)```", section)
    with alone() as cluster:
        store = cluster.start().stores[0]
        for typed, answered in steps:
            lines, wanted = typed.strip().splitlines(), answered.strip().splitlines()
            assert len(lines) == len(wanted), typed
            for line, answer in zip(lines, wanted):
                here = line.replace("localhost:8301", store.address).replace("curl ", "curl --silent ", 1)
                printed = subprocess.check_output(["sh", "-c", here], timeout=LIMIT)
                assert json.loads(printed) == json.loads(answer), (line, printed)
    assert len(steps) == 3


# ---- driven by learners ----


# Tier: edit
def test_every_store_gets_all_writes():
    with full_cluster() as cluster:
        cluster.start()
        for i in range(50):
            cluster.write(f"key{i % 7}", i)
        assert cluster.read("key1")["value"] == 43
        expect_equal(cluster)
        for store in cluster.stores:
            answer = store.get("/resource/key1")[1]
            assert (answer["data"], answer["version"], answer["node_id"]) == (43, 44, store.number), answer


def test_failure_1_a_store_dies_with_nothing_pending():
    with full_cluster() as cluster:
        cluster.start()
        cluster.write("x", "before")
        expect_equal(cluster)

        cluster.stores[2].kill()
        cluster.write("x", "without it")
        assert cluster.read("x")["value"] == "without it"
        wait_until(lambda: left_out(cluster, 3), "store 3 is left out")

        cluster.start()
        expect_equal(cluster)
        assert cluster.stores[2].get("/resource/x")[1]["data"] == "without it"


def test_failure_2_a_store_dies_with_a_write_pending():
    with full_cluster() as cluster:
        cluster.start()
        cluster.write("x", "before")
        expect_equal(cluster)

        cluster.stores[2].pause()  # it gets the prepare, and does not answer
        cluster.write("x", "pending")
        assert cluster.read("x")["value"] == "pending"  # the learner gives up on the paused store

        cluster.stores[2].kill()
        cluster.write("x", "after")
        cluster.start()
        expect_equal(cluster)
        assert cluster.stores[2].get("/resource/x")[1]["data"] == "after"


def test_failure_3_a_store_dies_after_it_said_ready():
    with full_cluster() as cluster:
        cluster.start(*cluster.all()[:-2], cluster.proposers[0])
        cluster.stores[2].kill()
        cluster.stores[2].start(STORE_STOP_AFTER="prepare").wait_healthy()
        expect_equal(cluster)
        wait_until(
            lambda: cluster.write("x", "ready") and not cluster.stores[2].is_up(), "the commit request"
        )
        assert cluster.stores[2].process.returncode == 3
        assert cluster.read("x")["value"] == "ready"
        wait_until(lambda: left_out(cluster, 3), "store 3 is left out")

        cluster.start()
        expect_equal(cluster)
        assert cluster.stores[2].get("/transaction/1")[1]["state"] == "committed"


def test_a_coordinator_that_dies_between_the_phases_blocks_no_store():
    with full_cluster() as cluster:
        cluster.start(*cluster.stores)
        # Every store prepares the write that Paxos will decide first, and gets no commit.
        for store in cluster.stores:
            wait_until(lambda: store.get("/transaction/1")[0] == 200, "an answer")
            prepare(store, write(1, "x", "first"))

        cluster.start()
        # This has the prepared timestamp, so x is the same whether a store commits it or copies it.
        status, reply = cluster.propose(
            {"operation": "SET", "resource": "x", "data": "first", "timestamp": 1001}
        )
        assert status == 200 and reply["status"] == "decided", (status, reply)
        expect_equal(cluster)
        assert [store.get("/resource/x")[1]["data"] for store in cluster.stores] == ["first"] * 3


def test_learners_that_die_while_they_drive_writes_leave_nothing_blocked():
    with full_cluster() as cluster:
        cluster.start()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            jobs = [pool.submit(cluster.write, f"key{i % 5}", i) for i in range(200)]
            for round_number in range(4):
                time.sleep(0.05)
                cluster.learners[round_number % 2].kill()
                cluster.start()
            for job in jobs:
                job.result(LIMIT)
        expect_equal(cluster)


def test_a_store_that_was_paused_does_not_answer_with_old_values():
    with full_cluster() as cluster:
        cluster.start()
        cluster.write("x", 0)
        expect_equal(cluster)

        cluster.stores[0].pause()
        for i in range(1, 6):
            cluster.write("x", i)
            assert cluster.read("x")["value"] == i

        cluster.stores[0].resume()
        for i in range(6, 12):
            cluster.write("x", i)
            assert cluster.read("x")["value"] == i
        expect_equal(cluster)


def test_a_write_is_decided_while_all_stores_are_down():
    with full_cluster() as cluster:
        cluster.start()
        for i in range(20):
            cluster.write(f"key{i}", i)
        expect_equal(cluster)

        for store in cluster.stores:
            store.kill()
        cluster.write("key0", "meanwhile")  # decided, though no store has it yet
        cluster.start()
        assert cluster.read("key0")["value"] == "meanwhile" and cluster.read("key7")["value"] == 7
        expect_equal(cluster)


def test_all_data_survives_a_restart_of_all_members():
    with full_cluster() as cluster:
        cluster.start()
        for i in range(30):
            cluster.write(f"key{i % 9}", i)
        for member in cluster.all():
            member.kill()
        cluster.start()
        assert [cluster.read(f"key{i}")["value"] for i in range(9)] == [27, 28, 29, 21, 22, 23, 24, 25, 26]
        expect_equal(cluster)


def test_a_store_that_missed_much_copies_it_page_by_page():
    with full_cluster() as cluster:
        cluster.start(*[member for member in cluster.all() if member is not cluster.stores[2]])
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda i: cluster.write(f"key{i}", "v" * 400), range(2100)))
        cluster.start()
        expect_equal_of_many(cluster, 2100)


def expect_equal_of_many(cluster, count):
    wait_until(
        lambda: all(
            status_of(store).get("complete") == count and status_of(store)["serves"]
            for store in cluster.stores
        ),
        lambda: str([status_of(store) for store in cluster.stores]),
    )

    seen = []
    for store in cluster.stores:
        items, after = [], 0
        while True:
            page = store.get(f"/resources/metadata?after={after}")[1]["resources"]
            if not page:
                break
            items += [(item["resource"], item["version"]) for item in page]
            after = page[-1]["version"]
        seen.append(items)
    assert len(seen[0]) == count and seen[0] == seen[1] == seen[2]


def test_a_store_with_a_full_disk_answers_507_until_there_is_room():
    with alone() as cluster:
        store = cluster.start().stores[0]
        prepare(store, write(1, "x", "small"))
        commit(store, write(1, "x", "small"))
        store.limit_files(64 * 1024)
        status, answer = prepare(store, write(2, "x", "large" * 30000))
        assert status == 507 and "error" in answer, answer
        wait_until(lambda: store.get("/resource/x")[0] == 200, "the store to serve its old value")
        assert store.get("/resource/x")[1]["data"] == "small"
        assert store.get("/transaction/2")[1]["state"] == "unknown"

        store.limit_files()
        assert prepare(store, write(2, "x", "large" * 30000))[0] == 200
        assert commit(store, write(2, "x", 0))[0] == 200


NO_PAGE = {"first": 1, "last": 0, "writes": [], "part": False}


class Learner(FakeMember):
    """A fake learner. The test sets its answers."""

    def __init__(self):
        self.committed = []  # the answer to a question about outcomes
        self.pages = {}  # pages of writes, by the write that they follow
        self.snapshots = {}  # pages of the state, by the number of commands that the store has noted
        super().__init__(self.answer)

    def answer(self, path, question):
        if path == "/writes":
            return self.pages.get(question.get("after"), NO_PAGE)
        if path == "/snapshot":
            return self.snapshots.get(question.get("noted"), {})
        if path == "/store/outcome":
            return {"committed": self.committed}
        assert path == "/store/rejoin", path
        return {"live": True, "finished": 0}


@contextlib.contextmanager
def with_learner():
    """Yields a store that serves, and its fake learner."""
    with Learner() as learner, alone() as cluster:
        store = cluster.stores[0].start(LEARNERS=learner.address).wait_healthy()
        wait_until(lambda: store.status()["serves"], "the store to serve")
        yield store, learner


def test_a_page_that_did_not_fit_the_disk_is_copied_again():
    with with_learner() as (store, learner):
        store.limit_files(64 * 1024)
        learner.pages = {
            0: {"first": 1, "last": 2, "writes": [write(1, "x", "large" * 30000)], "part": True},
            1: {"first": 1, "last": 2, "writes": [write(2, "y", "small")], "part": False},
        }
        assert store.post("/synchronize", {"finished": 2})[0] == 409
        wait_until(
            lambda: any(event["level"] == "error" for event in store.events("recover")),
            "the store to log its full disk",
        )

        lines, asked = len(store.events("recover")), len(learner.requests)
        wait_until(
            lambda: sum(question.get("after") == 0 for _, question in learner.requests[asked:]) >= 3,
            "three more tries",
        )
        assert len(store.events("recover")) == lines, "the store must log the error only once"

        store.limit_files()
        wait_until(lambda: store.status()["serves"], "the store to serve")
        assert [store.get(f"/resource/{name}")[0] for name in "xy"] == [200, 200]


class PagesAfterRestart(dict):
    """The pages of a learner that is killed after the first page, and restarts from its checkpoint."""

    def get(self, after, other):
        if after == 2:
            self[0] = {
                "first": 1,
                "last": 3,
                "writes": [write(1, "z", 1), write(2, "x", 2), write(3, "y", 3)],
                "part": False,
            }
        return super().get(after, other)


def test_pages_of_a_state_that_went_back_are_not_put_together():
    with with_learner() as (store, learner):
        learner.pages = PagesAfterRestart(
            {
                0: {"first": 1, "last": 4, "writes": [write(2, "x", 2)], "part": True},  # write 4 set z again
                2: {"first": 1, "last": 3, "writes": [write(3, "y", 3)], "part": False},
            }
        )
        assert store.post("/synchronize", {"finished": 3})[0] == 409
        wait_until(lambda: store.status()["serves"], "the store to serve")
        assert [store.get(f"/resource/{name}")[1].get("data") for name in "xyz"] == [2, 3, 1]


def test_a_batch_is_checked_and_made_canonical_in_any_spelling():
    with with_learner() as (store, _):
        for number, name in enumerate(["writes", r"writ\u0065s"], 1):
            item = f'{{"number": {number}, "resource": "\\u0078", "data": {{"b": 0, "a": 0, "a": {number}}}}}'
            batch = (
                f'{{"last": 0, "first": {number}, "last": {number}, "part": false, "{name}": [ {item} ] }}'
            )
            for bad in batch[:-1], batch + "x", batch.replace("]", ",]"), batch.replace("false", "null"):
                assert store.post("/prepare", bad)[0] == 400, bad
            assert [store.post(path, batch)[0] for path in ("/prepare", "/commit")] == [200, 200]
            assert list(store.get("/resource/x")[1]["data"].items()) == [("a", number), ("b", 0)]


def test_a_backup_is_replaced_only_by_a_whole_state():
    def page(number, part=False):
        """The state after write `number`, of a learner that remembers only that command."""
        return {
            "instanceId": number,
            "commands": number,
            "first": 1,
            "last": number,
            "writes": [write(number, "x", number)],
            "noted": number,
            "from": number,
            "sessions": [7, number],
            "part": part,
        }

    def offer(instance):
        return store.post("/backup", {"learnerId": 1, "instanceId": instance})[1]["instanceId"]

    def holds(number):
        return page(number).items() <= store.post("/snapshot", {})[1].items()

    with with_learner() as (store, learner):
        learner.snapshots = {0: page(1)}
        wait_until(lambda: offer(1) == 1, "a first backup")
        learner.snapshots = {1: page(2, part=True)}  # the next page is invalid
        wait_until(
            lambda: offer(2) == 1 and any(asked.get("noted") == 2 for _, asked in learner.requests),
            "half an update",
        )
        wait_until(lambda: holds(1), "the first backup again")

        learner.snapshots = {1: page(9), 0: page(9)}  # too far ahead to continue the backup
        wait_until(lambda: offer(9) == 9, "a new backup")
        assert store.stop() == 0
        store.start(LEARNERS="").wait_healthy()
        assert holds(9)


def test_a_store_in_doubt_asks_the_learners_for_the_outcome():
    with with_learner() as (store, learner):
        prepare(store, write(1, "x", "in doubt"), write(2, "y", "in doubt"))
        wait_until(
            lambda: ("/store/outcome", {"storeId": 1, "numbers": [1, 2]}) in learner.requests,
            "the store's question",
        )
        assert store.status()["pending"] == 2  # no outcome has arrived

        learner.committed = [2, 77, "x"]
        wait_until(lambda: store.get("/resource/y")[0] == 200, "y is committed")
        assert store.get("/transaction/1")[1]["state"] == "ready" and store.get("/resource/x")[0] == 404


# ---- bad input ----

BAD_WRITES = [
    "",
    "[]",
    "{",
    "null",
    "7",
    '"x"',
    "{}",
    "\xff\xfe",
    {"first": 0, "last": 1, "writes": []},
    {"first": 2, "last": 0, "writes": []},
    {"first": 1, "last": 9007199254740993, "writes": []},
    {"first": 1, "last": 1.5, "writes": []},
    {"first": "1", "last": 1, "writes": []},
    {"first": 1, "last": 1, "writes": {}},
    {"first": 1, "last": 1, "writes": [7]},
    {"first": 1, "last": 1, "writes": [[]]},
    {"first": 1, "last": 1, "part": 1, "writes": []},
    {"first": 1, "last": 1, "writes": [{"number": 1, "data": 1}]},
    {"first": 1, "last": 1, "writes": [{"number": -1, "resource": "x", "data": 1}]},
    {"first": 1, "last": 1, "writes": [{"number": 10**30, "resource": "x", "data": 1}]},
    {"number": 1, "resource": "", "data": 1},
    {"number": 1, "resource": "a\nb", "data": 1},
    {"number": 1, "resource": "k" * 257, "data": 1},
    {"number": 1, "resource": 7, "data": 1},
    {"number": 1, "resource": "x", "data": 1, "timestamp": "now"},
]


def test_bad_input_is_refused_and_changes_nothing():
    with alone() as cluster:
        store = cluster.start().stores[0]
        for path in ("/prepare", "/commit", "/abort"):
            for body in BAD_WRITES:
                body = body.encode("latin-1") if isinstance(body, str) else body
                status, answer, _ = store.post(path, body)
                assert status == 400 and isinstance(answer["error"], str), (path, body, status, answer)

        many = [write(i + 1, "x", 0) for i in range(1025)]
        assert store.post("/prepare", {"first": 1, "last": 1025, "writes": many})[0] == 413

        def refuses_a_megabyte():
            # The store may answer and close early. The reset then discards its answer.
            try:
                assert store.post("/prepare", b" " * 1100000)[0] == 413
            except OSError:
                return False
            return True

        wait_until(refuses_a_megabyte, "413")
        for path, body in [
            ("/read", {}),
            ("/read", {"reads": [{}]}),
            ("/read", {"reads": [{"all": False}]}),
            ("/read", {"number": -1, "reads": []}),
            ("/writes", {"after": "x"}),
            ("/writes", {"resource": 1}),
            ("/synchronize", {"finished": {}}),
            ("/synchronize", b"x"),
        ]:
            assert store.post(path, body)[0] == 400, (path, body)
        for path, wanted in [
            ("/transaction/0", 400),
            ("/transaction/x", 400),
            ("/transaction/99999999999999999999", 400),
            ("/resource/nothing", 404),
            ("/nothing", 404),
            ("/resources/metadata?after=x", 400),
            ("/resources/metadata?count=0", 400),
            ("/prepare", 405),
        ]:
            assert store.get(path)[0] == wanted, path
        assert request(store.address, "DELETE", "/resource/x")[0] == 405

        status = store.status()
        assert (status["pending"], status["resources"], status["complete"]) == (0, 0, 0), status


def test_hostile_names_and_values_are_only_names_and_values():
    with alone() as cluster:
        store = cluster.start().stores[0]
        names = ["<script>", "a/b", "ü 漢字", "'; DROP TABLE resources; --", "%00", '"', "{}", "[", ","]
        for number, name in enumerate(names, 1):
            prepare(store, write(number, name, {name: [name, None, 12345678901234567890]}))
            commit(store, write(number, name, 0))
        answer = store.post("/read", {"reads": [{"resource": name} for name in names]})[1]
        found = [value["data"] for value in answer["values"]]
        assert found == [{name: [name, None, 12345678901234567890]} for name in names]


def test_an_invalid_setting_stops_the_store():
    with alone() as cluster:
        store = cluster.stores[0].start(STORE_STOP_AFTER="lunch")
        assert store.process.wait(LIMIT) == 1 and "STORE_STOP_AFTER" in store.screen()


def test_only_one_process_has_the_file():
    with alone() as cluster:
        first = cluster.start().stores[0]
        second = Cluster(proposers=0, acceptors=0, stores=1)
        with second:
            other = second.stores[0]
            other.folder = first.folder
            other.start()
            assert other.process.wait(LIMIT) == 1, other.screen()
            assert "another process has it open" in other.screen(), other.screen()


def test_sigterm_stops_the_store_cleanly():
    with alone() as cluster:
        store = cluster.start().stores[0]
        assert store.stop() == 0 and store.events("stop")


# ThreadSanitizer: threads write to the disks.
if __name__ == "__main__":
    main(sys.modules[__name__])
