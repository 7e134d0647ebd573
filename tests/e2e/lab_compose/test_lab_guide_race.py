#!/usr/bin/python3
"""The race that the guide runs at each start of a full group, with real processes and without Docker."""

import contextlib
import json
import math
import re
import signal
import subprocess
import sys
from pathlib import Path

from group_folder import NODES, Folder, addresses_of, multicast, start_nodes, start_sequencer, stop_all
from ordem import Skip, lab, program, succeeds, wait_until
from paxos import Cluster
from rabbitmq import shared_broker
from replica_group import Store
from running_guide import PARTE4, PREFIX, Guide, agree, racing
from tap import main
from terminal import Terminal

DIFFER = "✗ the replicas differ on race: same writes, different orders"
START_AFRESH = "  docker compose down -v\n"
ROWS = 21  # of 24; newer versions of Compose print a menu below the output


def last_screen(guide, prefix="kv4_follower1  | "):
    """Waits for the race's table. Returns the guide's last screen, which must fit behind that prefix."""
    wait_until(lambda: re.search(r"(?s)-----.*\n  [✓✗…?] [^\n]*\n$", guide.text()), guide.text)
    screen = guide.text()[guide.text().index("-----") :]
    assert sum(math.ceil(len(prefix + line) / 80) for line in screen.splitlines()) <= ROWS, screen
    assert all(len(prefix + line) <= 80 or "curl" in line for line in screen.splitlines()), screen
    assert " exec guide cat steps\n" in screen and "  cd short && docker compose up\n" in screen, screen
    assert not guide.folder.faults.exists()
    return screen


def type_at(group, node, line):
    Path(group.fifos[NODES.index(node)]).write_text(line + "\n")


def delays(folder):
    return [line["delay_ms"] for line in folder.events("fault") if line["fault"] == "delay"]


@contextlib.contextmanager
def guided(folder, part, names, targets, **settings):
    folder.name_targets(names, targets)
    with Guide(folder, part, **settings) as guide:
        yield guide


# ---- the lesson of each part ----


def test_parte1_ends_with_a_cross_and_later_tables_leave_the_race_out():
    with multicast() as group, Guide(group.folder, "parte1") as guide:
        screen = last_screen(guide)
        assert screen.endswith(DIFFER + "\n") and "run --rm prompt node1\n" in screen, screen
        assert re.search("race is 2 +race is 1", screen) and START_AFRESH not in screen, screen
        assert "✗ total order" in lab("compare", **group.folder.settings)[1]

        type_at(group, "node3", "SET x 9")
        guide.ends_with("x is 9  x is 9  x is 9", agree("x"))
        assert "race" not in guide.last_table()

        type_at(group, "node3", "SET race 7")  # a user's write is always shown
        guide.ends_with("race is 7  race is 7  race is 7", agree("race"))


def test_parte2_ends_with_a_cross_in_portuguese():
    with Folder() as folder, Store("parte2", shared_broker(), **folder.settings) as store:
        nodes, targets = start_nodes(store)
        with guided(folder, "parte2", NODES, targets, LC_ALL="pt_BR.UTF-8") as guide:
            wait_until(lambda: "✗" in guide.text(), guide.text)
            assert "✗ as réplicas divergem em race" in guide.last_table() and "entrega race" in guide.text()
            assert [node.store() for node in nodes[:2]] == [{"race": "2"}, {"race": "1"}]


def test_parte3_races_at_each_start_and_names_its_old_data():
    with Folder() as folder, Store("parte3", shared_broker(), **folder.settings) as store:
        for language, numbers in ("C.UTF-8", {"1", "2"}), ("pt_BR.UTF-8", {"3", "4"}):
            sequencer = start_sequencer(store)
            nodes, targets = start_nodes(store)
            with guided(folder, "parte3", NODES, targets, LC_ALL=language) as guide:
                screen = last_screen(guide)
            assert set(re.findall(r"#(\d+)", guide.text())) == numbers, guide.text()
            assert re.search(r"(hold|retém) +#\d race = \d", screen) and "\n  ✓ " in screen, screen
            assert (START_AFRESH in screen) == ("3" in numbers), screen
            stop_all([sequencer, *nodes])


def test_in_parte4_two_clients_write_at_the_leader():
    with Folder() as folder, Store("parte4", shared_broker(), **folder.settings) as store:
        for is_second in False, True:
            nodes = [store.start(name, name.rstrip("12")) for name in PARTE4]
            with guided(folder, "parte4", PARTE4, addresses_of(nodes)) as guide:
                screen = last_screen(guide)
            assert screen.endswith(agree("race") + "\n") and screen.count("deliver #") == 6, screen
            assert (START_AFRESH in screen) == is_second and not delays(folder), screen
            stop_all(nodes)


def test_in_paxos_two_clients_write_and_compare_judges_them():
    with Folder() as folder, Cluster(learners=2, **folder.settings) as cluster:
        for language in "C.UTF-8", "pt_BR.UTF-8":
            cluster.start().leader()
            members = sorted({line["node"] for line in folder.events("start")})
            settings = {"PROPOSERS": cluster.environment()["PROPOSERS"], "LC_ALL": language}
            with Guide(folder, "paxos", *members, **settings) as guide:
                screen = last_screen(guide, PREFIX)
                is_first = language == "C.UTF-8"
                assert "curl -L localhost:800" in screen and "\n  ✓ " in screen, screen
                assert len(re.findall(r"#\d race = \d", screen)) == 4 and (START_AFRESH in screen) != is_first
                assert not is_first or lab("compare", **folder.settings)[0] == 0
            stop_all(cluster.all())


# ---- the user's own commands and settings ----


def test_a_write_during_the_race_survives_and_ends_the_lag():
    with multicast() as group, Guide(group.folder, "parte1") as guide:
        wait_until(lambda: len(delays(group.folder)) == 4, "the race's writes")
        group.nodes[1].process.send_signal(signal.SIGSTOP)  # so the race cannot end by itself
        type_at(group, "node3", "SET x 9")
        wait_until(lambda: not group.folder.faults.exists(), "the lag's end")
        group.nodes[1].process.send_signal(signal.SIGCONT)

        guide.ends_with("x is 9  x is 9  x is 9", agree("x"))
        assert guide.text().count(DIFFER) == 1 and "…" not in guide.text().split("-----")[-1], guide.text()


def test_the_guide_says_what_it_waits_for_and_a_signal_ends_the_lag():
    with multicast() as group:
        with Guide(group.folder, "parte1") as guide:
            wait_until(group.folder.faults.exists, "the lag")
            group.nodes[2].process.send_signal(signal.SIGSTOP)
            wait_until(lambda: "has sent SET race 1 to node1" in guide.text(), guide.text)
        group.nodes[2].process.send_signal(signal.SIGCONT)
        assert not group.folder.faults.exists()


def test_the_guide_leaves_the_users_network_alone():
    for members, guides in ({"NET_DELAY_MS": "1"}, {}), ({"LAG_MS": "7"}, {"LAG_MS": "7"}):
        with multicast(**members) as group, Guide(group.folder, "parte1", **guides) as guide:
            assert "Your network: " in last_screen(guide) and 3000 not in delays(group.folder)

    with multicast() as group:
        assert lab("lag", "7", **group.folder.settings)[0] == 0
        with Guide(group.folder, "parte1") as guide:
            wait_until(lambda: "Your network: " in guide.text(), guide.text)
            assert json.loads(group.folder.faults.read_text()) == {"LAG_MS": 7}


def test_lab_lag_and_the_demo_wait_for_the_race():
    with multicast() as group, Guide(group.folder, "parte1") as guide:
        wait_until(group.folder.faults.exists, "the lag")
        assert lab("lag", "7", **group.folder.settings)[0] == 0
        assert DIFFER in guide.text() and json.loads(group.folder.faults.read_text()) == {"LAG_MS": 7}

    with multicast() as group, Guide(group.folder, "parte1") as guide:
        wait_until(group.folder.faults.exists, "the lag")
        assert group.race().shows_lesson("parte1") and DIFFER in guide.text()


def test_race_no_sends_nothing_and_another_value_is_refused():
    with multicast() as group:
        with Guide(group.folder, "parte1", RACE="no") as guide:
            assert "run --rm demo" in guide.steps() and not group.folder.events("send")
        status, _, errors = lab("guide", "parte1", RACE="never", **group.folder.settings)
        assert status == 2 and "RACE" in errors, errors


def long_a_race_that_ends_late_gets_a_second_table():
    with multicast() as group, Guide(group.folder, "parte1") as guide:
        wait_until(group.folder.faults.exists, "the lag")
        group.nodes[2].process.send_signal(signal.SIGSTOP)
        assert re.search(r"race is 2 +race is 1 +race is not set", last_screen(guide))
        group.nodes[2].process.send_signal(signal.SIGCONT)
        wait_until(lambda: re.search(r"race is 1 +race is \d", guide.last_table()), guide.text)


def test_a_write_that_is_discarded_and_later_delivered_gets_a_second_table():
    with racing() as guide:
        guide.deliver("race", "12", "1")
        guide.log(guide.step("node2", "discard", "race", "2"))
        guide.ends_with("… race differs for now: node2 has discarded race = 2")
        guide.log(guide.delivery("node2", "race", "2"))
        guide.ends_with("race is 2  race is 2", agree("race"))


def refusal_shows(follower, advice, **settings):
    wait_until(lambda: "leader_address" in follower.set("x", 1), "the leader's announcement")
    command = [program("parte4"), "client", "--target", *addresses_of([follower])]
    with Terminal(200, 24, *command, **settings) as terminal:
        wait_until(lambda: "HELP" in "".join(terminal.screen()), terminal.screen)
        terminal.tmux("send-keys", "SET x 2", "Enter")
        wait_until(lambda: re.search(f"^  {advice}$", "\n".join(terminal.screen()), re.M), terminal.screen)


def test_a_followers_refusal_names_a_command_for_that_terminal():
    with Folder() as folder, Store("parte4", shared_broker()) as store:
        leader, follower = store.start("leader", "leader"), store.start("follower1", "follower")
        refusal_shows(follower, "docker compose run --rm prompt leader", **folder.settings)
        refusal_shows(follower, f".*/parte4 client --target localhost:{leader.port()}")


def test_on_the_host_a_refusal_does_not_name_the_leaders_container():
    if not succeeds("unshare", "--uts", "true"):
        raise Skip("this user cannot change the host name")
    script = f"hostname container.invalid && exec {program('parte4')} leader"
    with Store("parte4", shared_broker()) as store:
        environment = store.environment(BIND_HOST="0.0.0.0", DATA_DIR=f"{store.folder}/leader")
        command = ["unshare", "--uts", "sh", "-c", script]
        with subprocess.Popen(command, env=environment, stderr=subprocess.DEVNULL) as leader:
            try:
                refusal_shows(
                    store.start("follower1", "follower"), r".*/parte4 client --target localhost:\d+"
                )
            finally:
                leader.kill()


if __name__ == "__main__":
    main(sys.modules[__name__])
