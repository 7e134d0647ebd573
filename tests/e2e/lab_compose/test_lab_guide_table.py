#!/usr/bin/python3
"""The Compose service guide, without Docker: its tables of what the replicas deliver."""

import re
import sys
from pathlib import Path

from group_folder import NODES, multicast
from ordem import ROOT, wait_until
from repository_copy import add_del, copied_repository, type_in
from running_guide import AGREE, DIFFER, PREFIX, Guide, agree, played, racing
from tap import main

UNDER_LOAD = {"ts": "2100-01-01T00:00:00Z"}  # no second has passed since a line with this time
CANNOT_TELL = "? the log cannot tell about x: SET it again to compare"
MORE_KEYS = "(more keys are not shown: see the members' lines above)"
MORE_STEPS = "(for the other steps, see the members' lines above)"
CHAT = ("parte5", "broker", "server1", "server2", "server3")


def race_of_parte3(guide, names=NODES, key="x"):
    """The lines of the guide's race: node2 gets its own write, #2, while the lag delays #1."""
    one, two = (key, "1"), (key, "2")
    lines = [guide.step("sequencer", "send", *one, seq=1), guide.step("sequencer", "send", *two, seq=2)]
    lines += [guide.step("node2", "fault", *one, seq=1, fault="delay", delay_ms=3000)]
    lines += [guide.step("node2", event, *two, seq=2) for event in ("receive", "hold")]
    return lines + [guide.delivery(name, key, value, seq=int(value)) for name in names for value in "12"]


# ---- the stores' writes ----


# Tier: edit
def test_after_the_demo_of_parte1_the_guide_shows_the_order_and_the_loss():
    with multicast() as group, Guide(group.folder, "parte1", RACE="no") as guide:
        guide.steps()
        group.race()
        guide.ends_with(
            "node1  node2  node3",
            "deliver demo1 = A  deliver demo1 = A  deliver demo1 = B",
            "deliver demo1 = B  deliver demo1 = B  deliver demo1 = A",
            "deliver demo2 = C  deliver demo2 = C",
            "demo1 is B  demo1 is B  demo1 is A",
            "demo2 is C  demo2 is C  demo2 is not set",
            "✗ the replicas differ on demo1: same writes, different",
            "orders",
            "… node3 has not delivered demo2 = C",
        )


def test_a_late_replica_is_named_until_it_delivers():
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "1", seq=1) for name in NODES))
        guide.log(*(guide.delivery(name, "x", "2", seq=2) for name in NODES[:2]))
        first_rows = "node1  node2  node3", "  ".join(["deliver #1 x = 1"] * 3)
        second = "deliver #2 x = 2"
        guide.ends_with(
            *first_rows, f"{second}  {second}", "x is 2  x is 2  x is 1", "… node3 has not delivered x = 2"
        )
        guide.log(guide.delivery("node3", "x", "2", seq=2))
        guide.ends_with(*first_rows, f"{second}  {second}  {second}", "x is 2  x is 2  x is 2", AGREE)


def test_a_race_gets_its_cross_only_when_two_replicas_have_both_writes():
    with played() as guide:
        guide.deliver("x", "1", "2")
        guide.ends_with("x is 1  x is 2  x is not set", "… node1, node3 have not delivered x = 2")
        guide.deliver("x", "", "1", "1")  # the values are equal, but x = 2 is still on its way
        guide.ends_with("… node1, node3 have not delivered x = 2")
        guide.deliver("x", "2", "", "2")
        guide.ends_with("x is 2  x is 1  x is 2", DIFFER)

        spellings = zip(NODES, (1, 1.0, 1))
        guide.log(*(guide.delivery(name, "y", one, message_uuid="y") for name, one in spellings))
        guide.ends_with("x is 2  x is 1  x is 2", "y is 1  y is 1  y is 1", DIFFER, agree("y"))
        guide.deliver("x", "3", "3", "3")
        guide.ends_with("x is 3  x is 3  x is 3", AGREE)


def transfer(guide, name, to, left, **received):
    """ana has 9, and sends 9. Without `received`, the replica refuses that."""
    line = guide.delivery(name, "ana", to, command_type="PAY", stored=left)
    return line | ({"also_stored": received} if received else {})


def test_a_command_that_sets_two_keys_has_one_row_and_two_values():
    with played() as guide:
        guide.deliver("ana", "9", "9", "9")
        guide.log(*(transfer(guide, name, "bia", "0", bia="9") for name in NODES[:2]))
        guide.ends_with(
            "ana = 9  ana = 9  ana = 9",
            "PAY ana bia  PAY ana bia",
            "ana is 0  ana is 0  ana is 9",
            "bia is 9  bia is 9  bia is not set",
            "… node3 has not delivered PAY ana bia",
        )
        guide.log(transfer(guide, "node3", "bia", "0", bia="9"))
        guide.ends_with("bia is 9  bia is 9  bia is 9", agree("ana"), agree("bia"))


def test_replicas_that_refuse_different_transfers_have_diverged_and_are_not_behind():
    with played() as guide:
        guide.deliver("ana", "9", "9", "9")
        for name, (first, second) in zip(NODES, ("bc", "cb", "bc")):
            guide.log(transfer(guide, name, first, "0", **{first: "9"}), transfer(guide, name, second, "0"))
        guide.ends_with("✗ the replicas differ on b", agree("ana"), "✗ the replicas differ on c")


def test_the_readme_shows_the_tables_of_parte1_and_parte3():
    def cells(rows):
        return [re.split(" {2,}", row.strip()) for row in rows if row.strip()]

    for page, language in ("README.md", "C.UTF-8"), ("README.pt-BR.md", "pt_BR.UTF-8"):
        block = re.search(r"```text\n.*?\n(.*?)```", (Path(ROOT) / page).read_text(), re.S)[1]
        parte1, parte3 = zip(*(row.split("│") for row in block.splitlines()))
        for shown in parte1, parte3:
            with racing(LC_ALL=language) as guide:
                if shown is parte1:
                    guide.deliver("race", "12", "21")
                else:
                    guide.log(*race_of_parte3(guide, NODES[:2], "race"))
                wait_until(lambda: cells(guide.last_table().splitlines()) == cells(shown), guide.text)


def test_parte3_shows_the_hold_and_names_only_the_causes_that_it_saw():
    steps = [
        "deliver #1 x = 1  hold  #2 x = 2  deliver #1 x = 1",
        "deliver #2 x = 2  deliver #1 x = 1  deliver #2 x = 2",
        "deliver #2 x = 2",
        "x is 2  x is 2  x is 2",
    ]
    numbered = "sequencer numbered the writes"
    with played() as guide:
        guide.log(*race_of_parte3(guide))
        guide.ends_with(*steps, numbered, "the simulated network delayed #1, so node2 held #2 back", AGREE)
    with played() as guide:
        guide.log(*(line for line in race_of_parte3(guide) if line["event"] != "fault"))
        guide.ends_with(*steps, numbered, AGREE)
    with played() as guide:  # #1 has left the simulated network, and a second process has numbered a write
        lines = race_of_parte3(guide)
        lines[1]["node"] = "node2"
        guide.log(*lines[:3], guide.step("node2", "receive", "x", "1", seq=1), *lines[3:])
        guide.ends_with(*steps, AGREE)


def test_a_discarded_write_is_not_late():
    with played() as guide:
        guide.deliver("x", "1", "2", "1")
        guide.log(*(guide.step(name, "discard", "x", value) for name, value in zip(NODES, "212")))
        discards = "discard x = 2  discard x = 1  discard x = 2"
        guide.ends_with(discards, "x is 1  x is 2  x is 1", "✗ the replicas differ on x")
    with played() as guide:
        guide.deliver("x", "1", "21", "1")
        guide.log(*(guide.step(name, "discard", "x", "2") for name in ("node1", "node3")))
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)


def test_two_writes_with_one_number_get_a_cross():
    """Two processes number the writes. Each node delivers one #1, and discards the other."""
    with played() as guide:
        for name, (first, second) in zip(NODES, ("12", "21", "12")):
            guide.log(guide.delivery(name, "x", first, seq=1))
            guide.log(guide.step(name, "discard", "x", second, seq=1))
        guide.ends_with("x is 1  x is 2  x is 1", "✗ the replicas differ on x")


def test_a_discarded_write_whose_number_is_taken_gets_a_cross():
    """A leader that has forgotten its log gives #1 to a second write. In Parte 1, a rule may count each
    sender's writes, and a follower of Parte 4 copies the store of a later epoch."""
    cross, for_now = "✗ the replicas differ on y", "… y differs for now: node2 has discarded y = 2"
    for part, numbers, verdict in (
        ("parte4", {"seq": 1, "epoch": 2}, cross),
        ("parte4", {"seq": 1, "epoch": 1}, for_now),
        ("parte1", {"seq": 1, "epoch": 2}, for_now),
    ):
        with played((part, *NODES[:2])) as guide:
            guide.log(guide.delivery("node2", "x", "1", seq=1, epoch=2))
            guide.log(guide.delivery("node1", "y", "2", **numbers))
            guide.log(guide.step("node2", "discard", "y", "2", **numbers))
            guide.ends_with(verdict)


def test_a_write_that_only_one_side_has_discarded_differs_for_now():
    """Go-back-N delivers a later copy. A rule that drops the write has the same log until then."""
    for_now = "… x differs for now: node2 has discarded x = 2"
    with played() as guide:
        guide.deliver("x", "12", "", "12")
        guide.log(guide.step("node2", "discard", "x", "2"))
        guide.ends_with("x is 2  x is not set  x is 2", for_now)
        guide.deliver("x", "", "1")
        guide.log(*(guide.delivery(name, f"k{key}", "a") for key in range(70) for name in NODES))
        guide.ends_with(for_now, *(agree(f"k{key}") for key in range(67, 70)))
        guide.deliver("x", "", "2")
        guide.ends_with("x is 2  x is 2  x is 2", AGREE)

        guide.deliver("x", "3")
        guide.log(*(guide.step(name, "discard", "x", "3") for name in NODES[1:]))
        guide.ends_with("… x differs for now: node2, node3 have discarded x = 3")


def test_a_replica_that_discards_an_older_write_is_not_blamed_for_a_late_one():
    with played() as guide:
        guide.deliver("x", "2", "1", "2")
        guide.log(*(guide.step(name, "discard", "x", "1") for name in ("node1", "node3")))
        guide.ends_with("x is 2  x is 1  x is 2", "… node2 has not delivered x = 2")


def test_the_copies_of_a_relay_or_a_retry_get_no_row_and_do_not_delay_the_table():
    with played() as guide:
        orders = zip(NODES, ("12", "21", "12"))
        deliveries = [guide.delivery(name, "x", value) for name, order in orders for value in order]
        copies = [guide.step(name, "discard", "x", value) | UNDER_LOAD for name in NODES for value in "12"]
        guide.log(*deliveries, *copies * 4)
        guide.ends_with(
            "node1  node2  node3",
            "deliver x = 1  deliver x = 2  deliver x = 1",
            "deliver x = 2  deliver x = 1  deliver x = 2",
            "x is 2  x is 1  x is 2",
            DIFFER,
        )


def test_the_discard_of_a_second_form_counts_if_another_replica_holds_that_form():
    with played() as guide:
        discards = [guide.step(name, "discard", "x", "1") for name in NODES[1:]]
        guide.log(*discards, guide.delivery("node1", "x", "1", stamp=[1]))
        guide.ends_with("… node2, node3 have not delivered x = 1")
        guide.log(guide.step("node2", "discard", "x", "1", stamp=[1]))
        guide.ends_with("… x differs for now: node2 has discarded x = 1")


def test_the_discard_of_another_form_of_a_write_is_no_divergence():
    """node1 numbers the writes, and the other nodes discard each copy that has no number yet."""
    for number in {"seq": 1}, {"stamp": [1]}:
        with played() as guide:
            discards = [guide.step(name, "discard", "x", "1") for name in NODES[1:]]
            guide.log(*discards, guide.delivery("node1", "x", "1", **number))
            guide.ends_with("… node2, node3 have not delivered x = 1")
            guide.log(*(guide.delivery(name, "x", "1", **number) for name in NODES[1:]))
            guide.ends_with(AGREE)


def test_a_late_third_replica_does_not_hide_the_different_orders():
    with played() as guide:
        guide.deliver("x", "12", "21")
        guide.ends_with("x is 2  x is 1  x is not set", DIFFER)


def race_del_against_set(guide):
    def remove(name):
        line = guide.delivery(name, "x", None, command_type="DEL")
        del line["value"]
        return line

    guide.log(
        *(guide.delivery("node1", "x", "1"), remove("node1")),
        *(remove("node2"), guide.delivery("node2", "x", "1")),
        *(guide.delivery("node3", "x", "1"), remove("node3")),
    )


def test_a_command_of_unknown_effect_is_shown_and_gets_no_verdict():
    with played() as guide:
        race_del_against_set(guide)
        values = "x: unknown effect  x is 1  x: unknown effect"
        guide.ends_with("deliver DEL x  deliver x = 1  deliver DEL x", values, CANNOT_TELL)
        guide.deliver("x", "2", "2", "2")
        guide.ends_with(AGREE)


def incr(guide, name, number, total):
    line = guide.delivery(
        name, "x", None, command_type="INCR", message_uuid=f"incr-{number}", stored=str(total)
    )
    del line["value"]
    return line


def test_the_table_shows_the_value_that_a_replica_has_stored():
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        removal = {"command_type": "DEL", "message_uuid": "del"}
        guide.log(
            *(
                guide.delivery(name, "x", "", stored=left, **removal)
                for name, left in zip(NODES, (None, "1", None))
            )
        )
        guide.ends_with("x is not set  x is 1  x is not set", "✗ the replicas differ on x")


def test_a_replica_that_lacks_an_old_incr_is_behind_and_one_that_repeats_it_differs():
    with played() as guide:
        guide.log(*(incr(guide, name, number, number) for number in range(1, 21) for name in NODES[:2]))
        guide.log(*(incr(guide, "node3", number, number - 1) for number in range(2, 21)))
        guide.ends_with(
            "x is 20  x is 20  x is 19",
            MORE_STEPS,
            "… x differs for now: node3 lacks an earlier write",
        )
        guide.log(incr(guide, "node3", 1, 20))
        guide.ends_with("x is 20  x is 20  x is 20", MORE_STEPS, AGREE)
        guide.log(incr(guide, "node3", 1, 21))
        guide.ends_with("x is 20  x is 20  x is 21", MORE_STEPS, "✗ the replicas differ on x")


def test_the_table_of_many_nodes_compares_all_and_cuts_no_step_of_the_race():
    for count in 4, 5, 7:
        names = [f"node{number}" for number in range(1, count + 1)]
        with played(("parte3", "sequencer", *names), LC_ALL="pt_BR.UTF-8") as guide:
            guide.log(*race_of_parte3(guide, names))
            guide.log(*(guide.step(name, "hold", "race", "2", seq=4) for name in names))
            guide.log(*(guide.delivery(name, "race", "2", seq=4) for name in names))
            wait_until(lambda: guide.text().count("✓") >= 2, guide.text)
            tables = guide.text().split(" cat steps\n")[-1]
            assert "…" not in tables and all(name in tables for name in names), tables


# No sanitizer: it builds the ordinary programs.
def long_the_table_follows_the_traits_of_a_new_command():
    with copied_repository() as folder:
        add_del(folder)
        status, output = type_in(folder, "make build/group/lab")
        assert status == 0, output
        with played(lab_path=f"{folder}/build/group/lab") as guide:
            race_del_against_set(guide)
            guide.ends_with("x is not set  x is 1  x is not set", DIFFER)


def test_a_process_without_a_column_is_named_beside_its_writes():
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)
        guide.log(guide.step("short", "deliver", "x", "1", ordem_local=1))
        guide.ends_with("short also delivered, but is not compared", AGREE)
        guide.deliver("y", "1", "1", "1")
        guide.ends_with("y is 1  y is 1  y is 1", agree("y"))

        guide.log(*(guide.step(f"n{number}", "deliver", "y", "1", ordem_local=1) for number in range(9)))
        wait_until(
            lambda: "n0, n1, n2, n3, n4, n5, … also delivered, but are not" in guide.text(), guide.text
        )


def test_a_write_is_known_by_its_id():
    with played() as guide:
        guide.deliver("x", "12", "12", "12")
        guide.log(*(guide.delivery(name, "x", "1", message_uuid="third") for name in NODES[:2]))
        guide.ends_with("x is 1  x is 1  x is 2", "… node3 has not delivered the latest x = 1")


def test_of_two_equal_writes_the_line_names_the_one_that_is_lacking():
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1", message_uuid="first"))
        guide.deliver("x", "1", "1", "1")
        guide.log(guide.delivery("node2", "x", "1", message_uuid="first"))
        guide.ends_with("x is 1  x is 1  x is 1", "… node3 has not delivered an earlier x = 1")


def test_a_string_differs_from_the_number_that_it_spells():
    with played() as guide:
        orders = zip(NODES, (["1", 1], [1, "1"], ["1", 1]))
        guide.log(*(guide.delivery(name, "x", value) for name, order in orders for value in order))
        guide.deliver("y", [1], [1], [1])
        guide.deliver("z", "1", "1", "1")
        guide.ends_with(
            'x is 1  x is "1"  x is 1',
            "y is 1  y is 1  y is 1",
            "z is 1  z is 1  z is 1",
            DIFFER,
            agree("y"),
            agree("z"),
        )


def test_a_repeated_delivery_is_not_called_another_order():
    with played() as guide:
        guide.deliver("x", "12", "121", "122")
        guide.ends_with(
            "deliver x = 1  deliver x = 2", "x is 2  x is 1  x is 2", "✗ the replicas differ on x"
        )
    with played() as guide:
        guide.deliver("x", "122", "211", "12")
        guide.ends_with("x is 2  x is 1  x is 2", DIFFER)
    with played() as guide:  # node2's first x = 1 has no row
        guide.deliver("x", "12345678", "123456781", "12345678")
        guide.ends_with("x is 8  x is 1  x is 8", MORE_STEPS, "✗ the replicas differ on x")


def test_of_two_late_replicas_the_one_with_the_stale_value_is_named():
    with played() as guide:
        guide.deliver("x", "12", "2", "1")
        guide.ends_with("x is 2  x is 2  x is 1", "… node3 has not delivered x = 2")


def test_a_lost_write_stays_until_a_later_one_replaces_it_everywhere():
    with played() as guide:
        guide.deliver("x", "1", "1")
        guide.ends_with("… node3 has not delivered x = 1")
        guide.deliver("y", "a", "a", "a")
        guide.ends_with("y is a  y is a  y is a", "… node3 has not delivered x = 1", agree("y"))
        guide.deliver("x", "2", "2", "2")  # a rule that ignores older writes has the same log
        guide.ends_with("x is 2  x is 2  x is 2", AGREE)


def test_the_keys_share_the_rows_and_omitted_steps_get_a_mark():
    with played() as guide:
        guide.deliver("x", "12", "21", "12")
        guide.deliver("y", "123456789", "123456789", "123456")
        guide.ends_with(
            "node1  node2  node3",
            "(3 more steps)  (3 more steps)  deliver x = 1",
            "deliver x = 1  deliver x = 2  deliver x = 2",
            "deliver x = 2  deliver x = 1  deliver y = 1",
            *(f"deliver y = {n}  deliver y = {n}  deliver y = {n - 2}" for n in range(4, 9)),
            "deliver y = 9  deliver y = 9",
            "x is 2  x is 1  x is 2",
            "y is 9  y is 9  y is 6",
            MORE_STEPS,
            DIFFER,
            "… node3 has not delivered y = 9",
        )


def test_the_order_is_named_as_the_cause_only_if_the_columns_show_it():
    with played() as guide:
        guide.deliver("x", "abcdefghijklmnop", "ijklmnopabcdefgh", "abcdefghijklmnop")
        guide.ends_with("x is p  x is h  x is p", MORE_STEPS, "✗ the replicas differ on x")


def test_a_value_that_the_log_does_not_show_gets_its_reason():
    with played() as guide:
        guide.deliver("x", "1", "1", "1")
        guide.stop("node3")
        guide.deliver("x", "2", "2")
        guide.ends_with("deliver x = 2  deliver x = 2", "x is 2  x is 2", AGREE)
        assert "(down)" in guide.last_table()

        guide.start("node3")
        guide.ends_with("x is 2  x is 2  x is not set", "… node3 has not delivered x = 2")
        assert "(starts empty)" in guide.last_table()
        guide.log({"node": "node3", "event": "recover", "installed_seq": 2, "keys": 1})
        guide.ends_with("x is 2  x is 2  x: copy up to #2", CANNOT_TELL)
        guide.deliver("x", "3", "3", "3")
        guide.ends_with("x is 3  x is 3  x is 3", AGREE)

        guide.deliveries["node1"] += 1  # the log lacks a delivery, which may have written x
        guide.deliver("y", "4", "4", "4")
        guide.ends_with(
            "x: gap in the log  x is 3  x is 3", "y is 4  y is 4  y is 4", CANNOT_TELL, agree("y")
        )

        guide.stop("node2")
        guide.stop("node3")
        guide.deliver("y", "5")
        guide.ends_with("y is 5", "? fewer than two replicas are running")


def test_a_restarted_leader_and_its_followers_keep_their_values():
    copy = {"event": "recover", "installed_seq": 1, "keys": 1}
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "apple", seq=1, epoch=1) for name in NODES))
        guide.stop("node1")
        guide.start("node1")
        guide.log(copy | {"node": "node1", "from": "disk", "epoch": 1})
        guide.log(*(copy | {"node": name, "from": "node1", "epoch": 2} for name in NODES[1:]))
        guide.ends_with("  ".join(["copy up to #1"] * 3), "  ".join(["x is apple"] * 3), AGREE)
        guide.log(guide.step("node1", "hold", "x", "pear", seq=102))
        wait_until(lambda: "hold #102 x = pear" in guide.last_table(), guide.text)


def test_a_snapshot_has_the_values_of_its_sender_unless_that_peer_has_moved_on():
    snapshot = {"event": "recover", "installed_seq": 1, "keys": 1, "from": "node1"}
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1", seq=1), snapshot | {"node": "node2"})
        guide.log(guide.delivery("node1", "x", "2", seq=2), snapshot | {"node": "node3"})
        guide.ends_with("x is 2  x is 1  x: copy up to #1", "… node2, node3 have not delivered x = 2")


def test_of_many_keys_the_guide_shows_a_few_and_claims_nothing_about_a_forgotten_one():
    with played() as guide:
        writes = [guide.delivery(name, f"k{key}", "a") | UNDER_LOAD for key in range(4000) for name in NODES]
        guide.log(*writes, guide.delivery("node2", "k3990", "b"))
        guide.ends_with(
            *map(agree, ("k3997", "k3998", "k3999")), "… node1, node3 have not delivered k3990 = b"
        )
        (table,) = guide.text().split("\n\n  node1")[1:]
        assert len(table.splitlines()) == 15 and "k3990 is b" in table and MORE_KEYS in table, table

        guide.deliver("k3990", "b", "", "b")
        guide.ends_with("k3990 is b  k3990 is b  k3990 is b", agree("k3990"))
        guide.deliver("k0", "b")
        guide.ends_with(
            "k0 is b  k0: not tracked  k0: not tracked", "… node2, node3 have not delivered k0 = b"
        )
        guide.deliver("n", "c")
        wait_until(lambda: re.search("n is c +n is not set +n is not set", guide.last_table()), guide.text)


def test_the_newest_keys_stay_when_one_replica_delivers_after_the_other():
    with played() as guide:
        guide.log(*(guide.delivery(name, f"k{key}", "a") for name in NODES for key in range(200)))
        guide.ends_with(MORE_KEYS, *(agree(f"k{key}") for key in range(196, 200)))


def test_a_key_that_has_diverged_keeps_its_cross_among_any_number_of_others():
    with played() as guide:
        for key in "abcdefghi":
            guide.deliver(key, "12", "21", "12")
        guide.log(*(guide.delivery(name, f"k{key}", "a") for key in range(200) for name in NODES))
        crosses = (DIFFER.replace(" x:", f" {key}:") for key in "ghi")
        guide.ends_with(MORE_KEYS, *crosses, agree("k199"), "✗ the replicas also differ on f, e, d, c, …")
        assert len(guide.last_table().splitlines()) <= 22


def test_the_guide_reads_the_lines_that_follow_a_rotation_in_the_old_file():
    with played() as guide:
        (guide.folder.path / "log.jsonl").rename(guide.folder.path / "log.jsonl.1")
        guide.deliver("x", "1")
        guide.ends_with("… node2, node3 have not delivered x = 1")
        guide.log(*(guide.delivery(name, "x", "1") for name in NODES[1:]), name="log.jsonl.1")
        guide.ends_with("x is 1  x is 1  x is 1", AGREE)


def test_the_guide_is_silent_until_a_second_has_passed_without_a_write():
    with played() as guide:
        guide.log(guide.delivery("node1", "x", "1") | UNDER_LOAD)
        guide.await_reaction()
        guide.deliver("x", "", "1", "1")
        guide.ends_with(AGREE)
        assert "not delivered" not in guide.text()


def test_the_guide_is_silent_until_the_demo_has_ended():
    with played() as guide:
        guide.start("demo")
        guide.deliver("x", "1")
        guide.await_reaction()
        guide.deliver("x", "", "1", "1")
        guide.stop("demo")
        guide.ends_with(AGREE)
        assert "not delivered" not in guide.text()


def test_keys_and_values_stay_text_and_their_cells_differ_where_they_do():
    for length in 50, 5000:  # the guide keeps only a digest of the second
        one, other = ("%s\x1b[2J\n" + "ã" * length + day + "ã" * 20 for day in ("monday", "friday"))
        with played() as guide:
            guide.deliver("é" * 100, [one, other], [one, other], [other, one])
            guide.ends_with("✗ the replicas differ on ééééééé…: same writes, different", "orders")
            rows = guide.last_table().splitlines()
            assert "\x1b" not in guide.text() and max(len(PREFIX + row) for row in rows) <= 80
            for row in rows[1:4]:
                first, second, third = re.split(" {2,}", row.strip())
                assert first == second != third, rows


def test_the_verb_gives_way_to_the_values():
    with played() as guide:
        guide.log(*(guide.delivery(name, "x", "apple", seq=100) for name in NODES))
        guide.ends_with("  ".join(["#100 x = apple"] * 3), "  ".join(["x is apple"] * 3), AGREE)


def test_five_long_names_get_five_labels():
    names = [f"student_10{number}" for number in range(1, 6)]
    with played(("parte1", *names)) as guide:
        guide.log(*(guide.delivery(name, "x", "1") for name in names))
        guide.ends_with(AGREE)
        assert guide.last_table().split()[:5] == [f"studen…10{number}" for number in range(1, 6)]


# ---- the chat's posts ----


def test_a_post_gets_a_row_for_each_server_before_and_after_a_failover():
    with played(CHAT) as guide:
        guide.post(7, [1, 2], value="bom dia")
        guide.ends_with(
            'server1  primary  deliver #7 ana: "bom dia"',
            'server2  backup  deliver #7 ana: "bom dia"',
            "server3  backup  has not delivered this post",
        )
        guide.stop("server1")
        guide.elect("server2")
        guide.ends_with("docker start chat_server1")
        guide.post(9, [2, 3], command_type="message", key="bia", epoch=2)
        private = "deliver #9 ana: (private message)"
        others = f"server2  primary  {private}", f"server3  backup  {private}"
        guide.ends_with("server1  (down)", *others)

        guide.start("server1")
        guide.post(8, [1], is_replay=True, value="yesterday")
        guide.post(9, [1], is_replay=True, command_type="message", key="bia", epoch=2)
        guide.ends_with(f"server1  backup  {private}", *others)
        assert "bia" not in guide.text() and "yesterday" not in guide.text()


def test_in_a_split_brain_the_old_primarys_post_gets_a_table_and_so_does_its_loss():
    lacking = "has not delivered this post"
    new, old = 'deliver #7 ana: "new"', '#7 ana: "old"'
    with played(CHAT) as guide:
        guide.elect("server2")
        guide.ends_with("docker start chat_server2")
        guide.post(7, [2, 3], value="new", epoch=2)
        guide.ends_with(f"server1  primary  {lacking}", f"server2  primary  {new}", f"server3  backup  {new}")
        guide.post(7, [1], value="old")
        others = f"server2  primary  {lacking}", f"server3  backup  {lacking}"
        guide.ends_with(f"server1  primary  deliver {old}", *others)

        cut = {"node": "server1", "event": "recover", "reason": "forget", "seq": 6}
        guide.log({"node": "server1", "event": "step_down"}, cut)
        guide.ends_with(f"server1  backup  set aside {old}", *others)
        guide.post(7, [1], is_replay=True, value="new", epoch=2)
        guide.ends_with(f"server1  backup  {new}", f"server2  primary  {new}", f"server3  backup  {new}")


def test_the_table_and_the_next_step_come_again_after_the_lines_about_clocks():
    def counts():
        return guide.text().count("server3  backup"), guide.text().count("docker stop chat_server1")

    clock_round = {"node": "server1", "event": "clock", "state": "round"}
    with played(CHAT) as guide:
        guide.post(7, [1, 2, 3], value="oi")
        wait_until(lambda: counts() == (1, 1), guide.text)
        guide.log(clock_round | {"level": "debug"})
        guide.await_reaction()
        assert counts() == (1, 1)
        guide.log(clock_round)
        wait_until(lambda: counts() == (2, 2), guide.text)

        guide.log(clock_round)  # on a slow network, every round corrects the clocks
        guide.await_reaction()
        assert counts() == (2, 2)
        guide.elect("server1")
        guide.log(clock_round)
        wait_until(lambda: counts() == (3, 3), guide.text)
        guide.stop("server2")
        guide.start("server2")
        guide.log(clock_round)
        wait_until(lambda: counts() == (4, 4), guide.text)


def test_bots_and_the_posts_of_an_earlier_start_get_no_table():
    with played(CHAT) as guide:
        old = {"command_type": "publish", "sender_id": "ana", "value": "old", "seq": 1, "epoch": 1}
        guide.log({"node": "server2", "event": "deliver", "message_uuid": "old"} | old)
        guide.post(2, [1, 2, 3], sender_id="bot-5f1d7a70", value="noise")
        guide.await_reaction()
        guide.post(3, [1, 2, 3], sender_id="bot-anist", value="\x1b[2J" + "é" * 500)
        wait_until(lambda: guide.text().count("deliver #3 bot-anist") == 3, guide.text)
        assert guide.text().count("deliver") == 3 and "\x1b" not in guide.text()
        assert max(len(PREFIX + row) for row in guide.last_table().splitlines()) <= 80


def test_on_a_shared_volume_only_the_leader_has_a_post():
    with played(("parte5-ha", *CHAT[1:])) as guide:
        guide.post(7, [1], value="oi")
        guide.ends_with(
            'server1  leader  deliver #7 ana: "oi"',
            *(f"server{number}  follower  no copy: it shares the leader's volume" for number in (2, 3)),
        )


if __name__ == "__main__":
    main(sys.modules[__name__])
