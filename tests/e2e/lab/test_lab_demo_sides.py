#!/usr/bin/python3
"""Tests `lab demo PART PART`: one race in two parts, side by side."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from logs import read_log
from ordem import LIMIT, as_typed, expect_usage_error, lab, program, scratch_folder, wait_until
from rabbitmq import shared_broker
from repository_copy import copied_repository, type_in
from tap import main
from terminal import Terminal

WITHOUT_RABBITMQ = {"AMQP_URL": "", "LAB_RABBITMQ": "/none"}

# One part's half of the screen, with "|" between its two replicas.
DIFFER = """deliver x = 1|deliver x = 2
deliver x = 2|deliver x = 1
x is 2|x is 1
✗ the replicas differ
"""
AGREE = """deliver #1 x = 1|hold #2 x = 2
deliver #2 x = 2|deliver #1 x = 1
|deliver #2 x = 2
x is 2|x is 2
✓ the replicas agree
"""
TAKES_THIRD = "deliver #3 y = 3|deliver #3 y = 3\n✓ "
LACKS_THIRD = "(nothing)|(nothing)\n✗ "
REFUSES_THIRD = "(nothing)|(nothing)\n– node2 refuses"


def halves(screen):
    rows = [line.split("│") for line in re.sub("(hold|lost) +", r"\1 ", screen).splitlines() if "│" in line]
    return [
        "".join(re.sub("  +", "|", row[2:].rstrip()) + "\n" for row in half if row.strip())
        for half in zip(*rows)
    ]


def show(*parts, options=(), **settings):
    """Returns the screen of a demo that goes as expected, and fits 80 x 24 with the shell's prompt."""
    if "AMQP_URL" not in settings:
        settings["AMQP_URL"] = shared_broker().url
    with scratch_folder() as folder:
        status, out, err = lab("demo", *parts, *options, "--out", folder, **settings)
        assert status == 0, out + err
        assert Path(folder, "report.html").read_text().count('-0">') == len(parts), "a run for each part"
    out = as_typed(out)
    lines = out.replace(folder, "").splitlines()
    assert len(lines) <= 23 and max(map(len, lines)) < 80 and "…" not in out, out
    return out


def test_the_broker_saves_a_lost_write_and_the_replicas_still_differ():
    screen = show("parte1", "parte2")
    first, second = halves(screen)
    assert DIFFER + "deliver y = 3|lost y = 3\n✗ " in first and "3 messages, 1 delay" in first, screen
    assert DIFFER + "deliver y = 3|lost y = 3\n|deliver y = 3\n✓ " in second, screen
    assert (
        "gains: a lost packet no longer" in screen and "pays:  4 messages instead of 3; 2 delays" in screen
    ), screen


# Tier: edit
def test_the_sequencer_makes_the_replicas_agree():
    screen = show("parte2", "parte3", NET_PARTITION="node1|node2,node3")  # left in the user's shell
    first, second = halves(screen)
    assert DIFFER in first and AGREE in second and "(total order)" in screen, screen
    assert "1 to the broker + 3 from it" in first and "2 to the broker + 4 from it" in second, screen
    assert "Two publishers" in first and "One publisher" in second, screen
    assert "The lab delays #1 on\npurpose, so node3 holds #2 back." in second, screen
    pays = "pays: 6 messages instead of 4; 4 delays instead of 2; writes stop while no sequencer runs"
    assert pays in " ".join(screen.split()), screen
    assert "make lessons PART=parte3\n" in screen and screen.endswith("lab demo parte3 parte4\n"), screen


def test_the_leader_is_cheaper_and_a_follower_refuses_writes():
    screen = show("parte3", "parte4")
    first, second = halves(screen)
    assert AGREE + TAKES_THIRD in first and AGREE + REFUSES_THIRD in second and "✗" not in screen, screen
    assert "gains: 3 messages instead of 6; 2 delays instead of 4\n" in screen, screen
    assert "pays:  only the leader takes writes\n" in screen, screen


def test_only_paxos_takes_a_write_after_the_leader_is_killed():
    screen = show("parte4", "paxos")
    first, second = halves(screen)
    assert AGREE + LACKS_THIRD + "no process takes over" in first and AGREE + TAKES_THIRD in second, screen
    assert "(failover)" in screen, screen
    assert "15 messages instead of 3; each write waits for a majority\n" in screen, screen
    assert "the lab swaps them" in screen and screen.endswith("lab demo parte5 paxos\n"), screen


def test_the_writes_of_parte2_overlap():
    """RabbitMQ lets no write overtake one that it has confirmed."""
    with scratch_folder() as folder:
        assert lab("demo", "parte2", "--out", folder, AMQP_URL=shared_broker().url)[0] == 0
        events = [line["event"] for line in read_log(Path(folder, "parte2-race", "clients.jsonl"))]
    assert events[: events.index("complete")].count("invoke") == 2, events


def test_across_a_partition_the_chat_loses_a_write_and_paxos_does_not():
    screen = show("parte5", "paxos", **WITHOUT_RABBITMQ)
    chat, paxos = halves(screen)
    assert "A gets OK|B gets OK\nA is gone|B is everywhere\n✗ an acknowledged write" in chat, screen
    assert "A waits|B gets OK\nA is everywhere|B is everywhere\n✓ no acknowledged" in paxos, screen
    assert "has retried" in screen and "CAP theorem" in " ".join(screen.split()), screen
    assert "Here the chat has QUORUM=none." in screen, screen
    assert "QUORUM=majority " in screen.splitlines()[-1], screen


def test_with_a_majority_the_chat_loses_no_write():
    with scratch_folder() as folder:
        status, out, err = lab("demo", "parte5", "--json", "--out", folder, QUORUM="majority")
    demo = json.loads(out)
    result = demo["parts"][0]["partition"]
    assert (status, demo["experiment"], result["outcome"]) == (0, "partition", "kept"), out + err
    assert result["new_side"] == {"value": "B", "waited": False, "acknowledged": True, "kept": True}, result
    assert result["old_side"]["waited"] or not result["old_side"]["acknowledged"], result


def long_a_chat_that_ignores_its_quorum_is_found_out():
    with scratch_folder() as path:
        shutil.copy(program("lab"), path)
        Path(path, "parte5").write_text(f'#!/bin/sh\nQUORUM=none exec "{program("parte5")}" "$@"\n')
        Path(path, "parte5").chmod(0o755)
        command = ["env", "QUORUM=majority", f"{path}/lab", "demo", "parte5"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 1 and "✗ an acknowledged write is lost" in done.stdout, done


def long_the_stronger_part_may_come_first():
    screen = show("paxos", "parte3")
    assert AGREE + LACKS_THIRD in halves(screen)[1], screen
    assert "Parte 3 pays:  one crash stops all writes" in screen, screen


def long_the_screens_fit_in_portuguese():
    parts = ["parte1", "parte2", "parte3", "parte4", "paxos"]
    for pair in [*zip(parts, parts[1:]), ("parte3", "paxos"), ("paxos", "parte3")]:
        assert " ganha: " in show(*pair, LC_ALL="pt_BR.UTF-8")
    assert "maioria" in show("parte5", "paxos", LC_ALL="pt_BR.UTF-8")


def test_one_part_gives_one_column():
    screen = show("parte1", **WITHOUT_RABBITMQ)
    assert "✗ the replicas differ\n" in screen and "│" not in screen and "gains" not in screen, screen


def test_the_json_has_the_events_of_the_logs_and_the_race_can_be_repeated():
    with scratch_folder() as folder:
        status, out, err = lab("demo", "parte1", "paxos", "--json", "--out", folder, **WITHOUT_RABBITMQ)
        demo = json.loads(out)
        assert (status, demo["outcome"], demo["report"]) == (0, "as_promised", f"{folder}/report.html"), err
        assert [(part["race"], part["price"]["hops"]) for part in demo["parts"]] == [
            ("differ", 1),
            ("agree", 2),
        ]
        for part, values in zip(demo["parts"], ("221", "222")):
            assert [replica["x"] for replica in part["replicas"]] == list(values), part
            for replica in part["replicas"]:
                log = read_log(f"{folder}/{part['part']}-race/{replica['node']}.jsonl")
                logged = [(e["event"], e["value"]) for e in log if e["event"] in ("hold", "deliver")]
                assert logged == [(e["event"], e["value"]) for e in replica["events"]], replica

        status, out, _ = lab("run", "--again", f"{folder}/parte1-race")
        assert status == 1 and "✗ total order" in out, out

        status, out, _ = lab("compare", f"{folder}/paxos-race")  # has the same steps, although they agree
        assert status == 0 and "  hold    #2 x = 2\n    " + 3 * "  deliver #1 x = 1" + "\n" in out, out


def show_edited(source, old, new, *parts):
    """Returns the status and the screen after an edit of a rule."""
    with copied_repository() as clone:
        path = Path(clone, source)
        rule, count = re.subn(old, new, path.read_text(), flags=re.M)
        assert count > 0
        path.unlink()  # it is a link to the original
        path.write_text(rule)
        status, printed = type_in(path.parent, "make")
        assert status == 0, printed
        return type_in(clone, f"build/lab demo {' '.join(parts)}", AMQP_URL=shared_broker().url)


# No sanitizer: the copy is built without sanitizers.
def test_a_rule_without_its_hold_back_changes_the_screen():
    edit = "parte3-sequencer/order.c", "^    bool is_next = .*;", "bool is_next = true;"
    status, screen = show_edited(*edit, "parte2", "parte3")
    assert status == 1 and DIFFER in re.sub(r"#\d ", "", halves(screen)[1]), screen
    assert 'parte3 promises "total order"' in screen and "gains" not in screen, screen


# No sanitizer: the copy is built without sanitizers.
def long_replicas_that_deliver_nothing_do_not_agree():
    status, screen = show_edited("parte1-multicast/order.c", "ACTION_DELIVER", "ACTION_HOLD", "parte1")
    assert status == 1 and "✗ a write is not delivered" in screen and "✓" not in screen, screen


def test_a_part_that_crashes_gets_no_verdict():
    with scratch_folder() as path:
        for name in "lab", "parte1":
            shutil.copy(program(name), path)
        Path(path, "paxos").write_text("#!/bin/sh\nexit 7\n")
        Path(path, "paxos").chmod(0o755)
        command = [f"{path}/lab", "demo", "parte1", "paxos", "--allow-slow"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 2 and "✗ the replicas differ" in done.stdout, done
    assert "? paxos: " in done.stdout and "Paxos:" not in done.stdout, done
    assert "exited unexpectedly" in done.stdout and "gains" not in done.stdout, done


def long_the_introduction_stays_on_the_screen_while_the_table_is_measured():
    with scratch_folder() as folder:
        command = [program("lab"), "demo", "--intro", "--quick", "--out", folder]
        with Terminal(80, 24, *command, **WITHOUT_RABBITMQ) as terminal:
            wait_until(lambda: os.path.exists(f"{folder}/parte1-seed42/report.html"), terminal.screen)
            first, second = halves("\n".join(terminal.screen()))
            assert DIFFER in first and AGREE in second, terminal.screen()
            terminal.wait()
            assert any(re.match("total order +✗", line) for line in terminal.all()), terminal.all()
        assert os.path.exists(f"{folder}/race.html") and os.path.exists(f"{folder}/report.html")


def test_wrong_parts_are_refused():
    expect_usage_error(["demo", "parte2", "3"], 'cannot show "3"')
    expect_usage_error(["demo", "parte4", "parte5"], "lab demo parte5 paxos")
    expect_usage_error(["demo", "parte5-ha", "paxos"], "lab demo parte5 paxos")
    expect_usage_error(["demo", "parte5", "paxos", "--nodes", "5"], "leave out --nodes")
    expect_usage_error(["demo", "parte1", "parte1"], "two different ones")
    expect_usage_error(["demo", "parte1", "parte1-multicast/"], "two different ones")
    expect_usage_error(["demo", "parte1", "parte2", "parte3"], "two different ones")
    with scratch_folder() as folder:
        status, out, err = lab("demo", "parte1", "parte2", "--keys", "5", "--out", folder, **WITHOUT_RABBITMQ)
    assert (status, out) == (2, "") and "parte2 needs RabbitMQ" in err and "--keys has no effect" in err, err


if __name__ == "__main__":
    main(sys.modules[__name__])
