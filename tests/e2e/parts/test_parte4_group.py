#!/usr/bin/python3
"""Parte 4: a leader with another group's log exits, and no log is replaced without a copy."""

import contextlib
import shutil
import sqlite3
import sys
from pathlib import Path

from ordem import LIMIT
from rabbitmq import shared_broker
from replica_group import Store, message_has
from tap import main

OURS = {"a": 1, "b": 1}


def folder_of(leader):
    return Path(leader.group.folder, "data-" + leader.name)


def query(folder, sql):
    with contextlib.closing(sqlite3.connect(folder / "updates.db")) as log, log:
        return log.execute(sql).fetchall()


def group_of(folder):
    return query(folder, "SELECT value FROM counters WHERE name = 'group'")


def remove_id(folder):
    """Gives the log the format of version 1.16.0."""
    query(folder, "DELETE FROM counters WHERE name = 'group'")


def make_foreign_folder(store):
    """Returns a folder with one update, and a higher epoch than the group's."""
    with Store("parte4", shared_broker()) as home:
        leader = home.start("leader", "leader")
        for _ in range(3):
            leader.restart()
        leader.set("home", 1)
        leader.stop()
        return shutil.copytree(folder_of(leader), Path(store.folder, "home"))


def start_group(store):
    leader, follower = store.start("leader", "leader"), store.start("follower1", "follower")
    for key, value in OURS.items():
        leader.set(key, value)
    store.wait_until_equal([leader, follower])
    return leader, follower


def assert_is_turned_away(stranger, folder):
    assert stranger.process.wait(LIMIT) == 1
    advice = stranger.events("stop")[-1]["message"]
    assert f"{folder} has the log of another group" in advice and "set another DATA_DIR" in advice, advice


def test_a_leader_with_another_groups_folder_exits_and_changes_nothing():
    with Store("parte4", shared_broker()) as store:
        home = make_foreign_folder(store)
        leader, follower = start_group(store)
        assert_is_turned_away(store.start("beside", "leader", ready=False, DATA_DIR=str(home)), home)
        assert leader.set("a", 1)["status"] == "ok", "the group's leader has stepped down"

        leader.stop()
        assert_is_turned_away(store.start("instead", "leader", ready=False, DATA_DIR=str(home)), home)
        remove_id(home)
        assert_is_turned_away(store.start("older", "leader", ready=False, DATA_DIR=str(home)), home)
        assert follower.store() == OURS and query(home, "SELECT key FROM updates") == [("home",)]
        leader.restart()
        assert store.wait_until_equal([leader, follower]) == OURS


def test_a_late_follower_turns_a_leader_with_another_groups_folder_away():
    with Store("parte4", shared_broker()) as store:
        home = make_foreign_folder(store)
        leader, follower = start_group(store)
        leader.stop()
        follower.pause()
        stranger = store.start("stranger", "leader", DATA_DIR=str(home))
        follower.resume()
        assert_is_turned_away(stranger, home)
        assert follower.store() == OURS


def test_an_empty_leader_that_has_accepted_writes_exits_and_keeps_its_folder():
    for restarts in 0, 1:  # in the follower's epoch, and in a higher one
        with Store("parte4", shared_broker()) as store:
            leader, follower = start_group(store)
            leader.stop()
            follower.pause()
            stranger = store.start("stranger", "leader")
            for _ in range(restarts):
                stranger.restart()
            for key in "xya":  # the last has the number that the follower expects
                assert stranger.set(key, 2)["status"] == "ok"
            follower.resume()

            assert_is_turned_away(stranger, folder_of(stranger))
            assert query(folder_of(stranger), "SELECT key FROM updates") == [("x",), ("y",), ("a",)]
            follower.wait_for("recover", where=message_has("has accepted writes for another group"))
            assert follower.store() == OURS
            leader.restart()
            assert leader.set("c", 1)["status"] == "ok"
            assert store.wait_until_equal([leader, follower]) == OURS | {"c": 1}


def test_the_advice_leads_to_the_other_store_if_the_followers_are_in_two_groups():
    with Store("parte4", shared_broker()) as store:
        leader, late = start_group(store)
        leader.stop()
        late.pause()
        stranger, follower = store.start("stranger", "leader"), store.start("follower2", "follower")
        stranger.set("x", 1)
        store.wait_until_equal([stranger, follower])
        late.resume()
        assert_is_turned_away(stranger, folder_of(stranger))
        advice = "To continue with their store, stop the followers of this log, and set another DATA_DIR"
        assert stranger.events("stop")[-1]["message"].endswith(advice)

        follower.stop()
        stranger.settings["DATA_DIR"] = str(Path(store.folder, "another"))
        stranger.restart()
        follower.restart()
        assert store.wait_until_equal([stranger, follower, late]) == OURS
        assert stranger.set("c", 1)["seq"] == 3


def test_an_old_copy_that_is_started_twice_fetches_the_later_updates():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_group(store)
        leader.stop()
        old = shutil.copytree(folder_of(leader), Path(store.folder, "old"))
        leader.restart()
        leader.set("c", 1)
        store.wait_until_equal([leader, follower])
        leader.stop()

        # Without its queue, the follower misses the requests of both starts. So it does not send its store
        # at once, but first gets the shorter one of the newer epoch.
        follower.pause()
        shared_broker().control("delete_queue", store.name("follower1_updates"))
        second = store.start("leader2", "leader", DATA_DIR=str(old))
        second.restart()
        follower.resume()
        assert store.wait_until_equal([second, follower]) == OURS | {
            "c": 1
        }, "the follower has lost an update"
        assert second.set("d", 1)["seq"] == 4


def test_a_group_without_updates_accepts_any_log():
    with Store("parte4", shared_broker()) as store:
        home = make_foreign_folder(store)
        leader, follower = store.start("leader", "leader"), store.start("follower1", "follower")
        assert store.wait_until_equal([leader, follower]) == {}
        leader.stop()
        other = store.start("other", "leader", DATA_DIR=str(home))
        assert store.wait_until_equal([other, follower]) == {"home": 1}


def test_a_log_without_an_id_adopts_the_groups_if_it_has_the_same_history():
    for later_writes in {}, {"c": 1}:
        with Store("parte4", shared_broker()) as store:
            leader, follower = start_group(store)
            leader.stop()
            old = shutil.copytree(folder_of(leader), Path(store.folder, "old"))
            remove_id(old)
            leader.restart()
            for key, value in later_writes.items():
                leader.set(key, value)
            store.wait_until_equal([leader, follower])
            leader.stop()

            second = store.start("leader2", "leader", DATA_DIR=str(old))
            assert store.wait_until_equal([second, follower]) == OURS | later_writes
            second.stop()
            assert group_of(old) == group_of(folder_of(leader)) != [(0,)]


def test_a_shorter_log_without_an_id_fetches_the_rest_despite_its_epoch():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_group(store)
        leader.stop()
        old = shutil.copytree(folder_of(leader), Path(store.folder, "old"))
        remove_id(old)
        query(old, "UPDATE counters SET value = 50 WHERE name = 'epoch'")
        leader.restart()
        leader.set("c", 1)
        store.wait_until_equal([leader, follower])
        leader.stop()

        second = store.start("leader2", "leader", DATA_DIR=str(old))
        assert store.wait_until_equal([second, follower]) == OURS | {"c": 1}


def test_a_replaced_log_is_kept_in_a_folder_that_a_leader_can_open():
    with Store("parte4", shared_broker()) as store:
        leader, follower = start_group(store)
        leader.stop()
        second = store.start("leader2", "leader")
        second.set("a", 2)
        store.wait_until_equal([second, follower])
        second.stop()
        assert not list(folder_of(second).glob("kept-*")), "an empty log needs no copy"

        leader.restart()
        assert leader.get("a") == 2
        (copy,) = folder_of(leader).glob("kept-*")
        assert str(copy) in leader.screen()
        for node in leader, follower:
            node.stop()
        assert store.start("leader3", "leader", DATA_DIR=str(copy)).store() == OURS


if __name__ == "__main__":
    main(sys.modules[__name__])
