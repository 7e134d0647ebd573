#!/usr/bin/python3
"""One table: each situation of a classroom, for each machine of each system.

A situation is a function that causes a fault, and calls `check` while it lasts and after it. systems.py has
the systems, and excuses.py the promises that they cannot keep. To run only some cells:

    CELLS='paxos 2' make test-long ONLY=a_firewall

A chain is two situations in a row, which a seed chooses. SEED=2 gives other chains.
"""

import concurrent.futures
import contextlib
import functools
import os
import random
import re
import sys
import time
from pathlib import Path

from excuses import EXCUSES, LOST_MAJORITY, REPLACED_LEADER, find_excuse
from promises import check, wait_for_writes
from room import Room
from systems import SYSTEMS

from logs import read_log
from ordem import ROOT, Skip, succeeds, wait_until
from tap import is_bad_luck, main

BRIEFLY = 6  # seconds: long enough for an election, but too short for a connection to time out
LONG = 35  # seconds: longer than every heartbeat timeout
CELLS = os.environ.get("CELLS", "")


def run_cell(situation, system, index):
    name = f"{situation.__name__}: {system.name} {index + 1}"
    with Room(system) as room:
        try:
            room.open()
            check(room)
            situation(room, room.machines[index])
        except Exception as error:
            print(f"# {name}, {room.stage}: {error!r}\n{room.last_warnings()}".replace("\n", "\n#   "))
            raise
    print(f"# {name} holds", flush=True)


def run_cells(cells, at_a_time):
    if not succeeds("unshare", "--net", "nft", "add table inet probe"):
        raise Skip("the machines and their firewalls need root and nftables")
    with concurrent.futures.ThreadPoolExecutor(at_a_time) as pool:
        runs = [pool.submit(run_cell, *cell) for cell in cells]
    errors = [run.exception() for run in runs if run.exception()]
    if errors:
        raise min(errors, key=is_bad_luck)  # a failed assertion must not get a second try


def is_selected(system, index, pattern):
    return re.search(pattern, f"{system.name} {index + 1}")


def cells_of(situation, pattern):
    return [
        (situation, system, index)
        for system in SYSTEMS
        for index in range(len(system.members))
        if is_selected(system, index, pattern) and situation.applies(system, index)
    ]


def for_each_machine(applies=lambda system, index: True, at_a_time=5):
    """Turns a situation into a test."""

    def decorate(situation):
        situation.applies = applies
        cells = cells_of(situation, CELLS)
        return functools.wraps(situation)(lambda: run_cells(cells, at_a_time))

    return decorate


# ---- the situations ----


@for_each_machine()
def long_a_machine_loses_the_network_or_sleeps(room, machine):
    for outage in machine.offline, machine.asleep:
        for seconds in BRIEFLY, LONG:
            with outage():
                time.sleep(seconds)
            check(room, f"{outage.__name__} for {seconds} s", machine)


def return_with_a_new_address(room, machine, outage):
    with outage():
        time.sleep(BRIEFLY)
        machine.change_address(machine.number + 40)
    check(room, "new address", machine)


@for_each_machine()
def long_a_machine_has_a_new_address_for_a_while(room, machine):
    old = machine.number
    return_with_a_new_address(room, machine, machine.offline)
    machine.change_address(old)
    check(room)


@for_each_machine()
def long_a_machine_wakes_with_a_new_address_and_the_class_restarts_with_it(room, machine):
    old = machine.address
    return_with_a_new_address(room, machine, machine.asleep)
    for each in room.machines:
        room.stop(each)
    room.new_addresses[old] = machine.address
    room.start_broker()
    room.start(*room.machines)
    check(room, "restart of all, with a new broker", machine)


@for_each_machine()
def long_a_firewall_drops_incoming_connections(room, machine):
    with machine.behind_firewall():
        time.sleep(2 * BRIEFLY)
        check(room, "firewall", machine)
    check(room)


def can_fall_behind(system, index):
    return index > 0 or not system.needs_first_machine


# Alone: its bursts fill two cores, and a starved member misses its heartbeats.
@for_each_machine(can_fall_behind, at_a_time=2)
def long_a_machine_returns_far_behind_over_a_slow_link(room, machine):
    with machine.asleep():
        wait_for_writes(room.others(machine))
        room.write_burst(room.others(machine)[0], room.system.far_behind)
        machine.limit_rate("100mbit")
    check(room, "far behind", machine)


def restart_without_data(room, machine):
    room.stop(machine)
    room.erase_data(machine)
    time.sleep(BRIEFLY)
    room.mount_volume(machine)
    room.start(machine)
    check(room, "empty folder", machine)


@for_each_machine()
def long_a_machine_joins_with_an_empty_folder(room, machine):
    restart_without_data(room, machine)


@for_each_machine(lambda system, index: system.has_data)
def long_a_machine_joins_with_the_data_of_another_group(room, machine):
    with Room(room.system, "theirs") as other:
        other.open()
        check(other)
        other.write_burst(other.machines[0], 400, clients=2)  # the other group has the longer log
        check(other)
        for each in other.machines:
            other.stop(each)
        room.stop(machine)
        room.replace_data(machine, other.machines[machine.index])
    room.start(machine)
    check(room, "foreign data", machine)
    if can_lose_data(room.system, machine.index):
        restart_without_data(room, machine)  # as the member advises


def restart_all(room, first, fault="restart of all"):
    for each in room.machines:
        room.stop(each)
    room.start(first, *room.others(first), order=reversed)
    check(room, fault, first)


# Alone: its bursts fill two cores, and a starved member misses its heartbeats.
@for_each_machine(lambda system, index: index == 0, at_a_time=2)
def long_all_restart_in_another_order_after_many_writes(room, machine):
    room.write_burst(machine, room.system.many_writes)
    check(room)
    for first in reversed(room.machines):
        restart_all(room, first, "restart of all, after many writes")


@for_each_machine()
def long_another_machine_runs_the_same_commands_and_the_original_returns(room, machine):
    with room.members_paused(machine):
        namesake = room.add_namesake(machine)
        time.sleep(BRIEFLY)
        if room.system.broker:  # it frees a name only after the missed heartbeats
            wait_until(lambda: all(read_log(member.log, "ready") for member in namesake.members), "the names")
    check(room, "namesake", machine)
    room.stop(namesake)
    if find_excuse(room.system, "namesake", machine.index) is REPLACED_LEADER:  # it steps down, and exits
        room.stop(machine)
        room.start(machine)
    check(room, "namesake gone", machine)


@for_each_machine()
def long_all_but_one_process_start_afresh(room, machine):
    survivor = room.last_member(machine)
    for each in room.machines:
        room.stop(each, survivor)
    for each in room.machines:
        room.erase_data_of_stopped_members(each)
    room.start(*room.machines)
    check(room, "all but one afresh", machine)
    if survivor.poll() is not None:  # it advises to start afresh too
        machine.members.remove(survivor)
        room.erase_data_of_stopped_members(machine)
        room.start_members(machine)


def can_lose_data(system, index):
    """False for a machine with most of the acceptors."""
    return find_excuse(system, "empty folder", index) is not LOST_MAJORITY


@for_each_machine(lambda system, index: system.has_data and can_lose_data(system, index))
def long_a_machine_returns_with_an_older_copy_of_its_folders(room, machine):
    room.stop(machine)
    backup = room.back_up_data(machine)
    room.start(machine)
    check(room, "restart", machine)
    room.stop(machine)
    room.restore_data(machine, backup)
    room.start(machine)
    check(room, "older copy", machine)


# ---- two situations in a row ----


def sleep_briefly(room, machine):
    with machine.asleep():
        time.sleep(BRIEFLY)
    check(room, "asleep", machine)


def restart(room, machine):
    room.stop(machine)
    time.sleep(BRIEFLY)
    room.start(machine)
    check(room, "restart", machine)


def links_of_chains(system):
    """Returns each situation, with a machine's index, that is short and leaves a working group."""
    tests = [
        long_a_machine_has_a_new_address_for_a_while,
        long_a_firewall_drops_incoming_connections,
        long_another_machine_runs_the_same_commands_and_the_original_returns,
        long_all_but_one_process_start_afresh,
        long_a_machine_returns_with_an_older_copy_of_its_folders,
    ]
    links = []
    for index in range(len(system.members)):
        situations = [sleep_briefly, restart, restart_all]
        situations += [test.__wrapped__ for test in tests if test.applies(system, index)]
        if can_lose_data(system, index):
            situations.append(restart_without_data)
        links += [(situation, index) for situation in situations]
    return links


def draw_chain(system, seed, is_idle):
    """Returns a cell. In an idle chain, no client writes until both situations are over."""
    lot = random.Random(f"{seed} {system.name} {is_idle}")
    (first, index), (second, second_index) = lot.sample(links_of_chains(system), 2)

    def chain(room, machine):
        with room.idle() if is_idle else contextlib.nullcontext():
            first(room, machine)
            second(room, room.machines[second_index])
        check(room)

    chain.__name__ = (
        f"SEED={seed}, {'idle' if is_idle else 'writing'}, {first.__name__} at {index + 1}, "
        f"then {second.__name__} at {second_index + 1}"
    )
    return chain, system, index


def run_chains(is_idle):
    cells = [draw_chain(system, os.environ.get("SEED", "1"), is_idle) for system in SYSTEMS]
    run_cells([cell for cell in cells if is_selected(*cell[1:], CELLS)], 5)


def long_two_situations_in_a_row():
    run_chains(is_idle=False)


def long_two_situations_in_a_row_while_no_client_writes():
    run_chains(is_idle=True)


# ---- the sample, and the pages ----


# Tier: submission only
def long_a_sample_of_the_table():
    sample = {
        long_a_firewall_drops_incoming_connections: "paxos 2|paxos-three 1|chat 2",
        long_a_machine_has_a_new_address_for_a_while: "parte[23] 2|paxos 2|chat 2|chat-lease 2",
        long_a_machine_joins_with_an_empty_folder: "parte4 1",
        long_a_machine_joins_with_the_data_of_another_group: "paxos 2|chat-majority 3",
    }
    run_cells([cell for test, pattern in sample.items() for cell in cells_of(test.__wrapped__, pattern)], 6)


def test_each_excuse_quotes_its_page():
    for excuse in EXCUSES.values():
        assert excuse.row in Path(ROOT, excuse.page).read_text(encoding="utf-8"), excuse


if __name__ == "__main__":
    # Each cell is a whole group. More than ten at a time would starve the other long tests on two cores.
    main(sys.modules[__name__], shares=2)
