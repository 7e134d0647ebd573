#!/usr/bin/python3
"""The composition of Parte 1, as a student uses it: compose up, docker attach, typing, EXIT, down.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import json
import re
import sys

from containers import (
    CTRL_D,
    CTRL_P_CTRL_Q,
    ENTER,
    LEFT,
    UP,
    Composition,
    Terminal,
    check,
    eventually,
    main,
    run,
    state,
)

NODES = ["node1", "node2", "node3"]
CONTAINERS = [f"kv_{node}" for node in NODES]
SHORT_ID = re.compile(r"[0-9a-f]{8}")
COMPOSITION = Composition("parte1-multicast", CONTAINERS)


def deliveries():
    """Returns for each node its deliveries in order, as dictionaries."""
    return {node: [] for node in NODES} | COMPOSITION.events("deliver")


def delivered_everywhere(nodes=tuple(NODES), times=1, **fields):
    """Waits until each node has `times` deliveries with these fields.

    Returns all deliveries as last seen, and whether the wait succeeded."""
    seen = {}

    def look():
        nonlocal seen
        seen = deliveries()
        return all(sum(fields.items() <= event.items() for event in seen[node]) >= times for node in nodes)

    return eventually(look), seen


def check_setup():
    for container in CONTAINERS:
        COMPOSITION.runs_unprivileged(container, "parte1")
    status, output = run("docker", "exec", "kv_node1", "parte1", "--help")
    check("docker exec kv_node1 parte1 --help works", status == 0 and "usage: parte1" in output, output)


def attached(container):
    return Terminal(container.removeprefix("kv_") + "> ", "attach", container)


def commands_reach_all(first, second):
    check("docker attach kv_node1: Enter shows the prompt", first.waits_for_prompt(), repr(first.text[-500:]))
    check(
        "docker attach kv_node2: Enter shows the prompt", second.waits_for_prompt(), repr(second.text[-500:])
    )

    first.keys("SET x 1" + ENTER)
    second.keys("SET x 2" + ENTER)
    ones, _ = delivered_everywhere(command_type="SET", key="x", value='"1"', sender_id="node1")
    twos, seen = delivered_everywhere(command_type="SET", key="x", value='"2"', sender_id="node2")
    check(
        "all three nodes delivered SET x 1 of node1 and SET x 2 of node2",
        ones and twos,
        json.dumps(seen, indent=1),
    )

    events = [event for node in NODES for event in seen[node]]
    check(
        "each delivery in docker compose logs has the sender, the id and the local order",
        events
        and all(
            event.get("sender_id") in NODES
            and SHORT_ID.fullmatch(event.get("id", ""))
            and event.get("local", "").isdigit()
            for event in events
        ),
        json.dumps(events, indent=1),
    )
    check(
        "local counts from 1 at each node",
        all(
            [event.get("local") for event in seen[node]] == [str(i + 1) for i in range(len(seen[node]))]
            for node in NODES
        ),
        json.dumps(seen, indent=1),
    )

    ids = [{event.get("id") for event in seen[node]} for node in NODES]
    check(
        "a command has the same id everywhere, and each command its own",
        ids[0] == ids[1] == ids[2] and len(ids[0]) == 2,
        json.dumps(seen, indent=1),
    )


def print_shows_snapshots(first):
    first.keys("PRINT" + ENTER)
    printed, seen = delivered_everywhere(command_type="PRINT", sender_id="node1")

    def snapshot_is_right(node):
        last = [event["value"] for event in seen[node] if event["command_type"] == "SET"][-1]
        snapshot = [event.get("snapshot") for event in seen[node] if event["command_type"] == "PRINT"][-1]
        return snapshot == '{"x":%s}' % last

    check(
        "PRINT: each node logs its own snapshot, with what it delivered last",
        printed and all(snapshot_is_right(node) for node in NODES),
        json.dumps(seen, indent=1),
    )


def prompt_is_usable(first):
    check(
        "log lines appear at the attached terminal, with the prompt drawn again below them",
        first.sees(r"deliver SET \S+ node2:.*\n") and first.sees(r"\n" + re.escape(first.prompt) + r"$"),
        repr(first.text[-1500:]),
    )

    # The second letter is typed last: the line is edited, and it is not ASCII.
    first.keys("SET nome Joo ção" + LEFT * 5 + "ã" + ENTER)
    typed = {"command_type": "SET", "key": "nome", "value": '"João ção"'}
    passed, seen = delivered_everywhere(**typed)
    check(
        "the line can be edited with arrow keys and hold UTF-8", passed, json.dumps(seen["node3"], indent=1)
    )

    first.keys(UP + ENTER)
    passed, seen = delivered_everywhere(times=2, **typed)
    check("arrow-up brings the last line back", passed, json.dumps(seen["node3"], indent=1))


def detaching_leaves_it_running(second):
    second.keys(CTRL_P_CTRL_Q)
    status = second.ends()
    check(
        "Ctrl-P Ctrl-Q ends docker attach and leaves the node running",
        status is not None and state("kv_node2").get("Running") is True,
        f"attach: {status}, {state('kv_node2')}",
    )


def lab_judges():
    """Two users typed at once, so total order may hold or not. The test accepts both verdicts."""
    status, output = COMPOSITION.judge()
    check(
        "docker compose run --rm compare: all that two nodes typed is judged",
        status in (0, 1) and "3 nodes" in output and "✓ delivery" in output and "✓ no creation" in output,
        output,
    )


def exit_ends_only_one_node(first):
    first.keys("EXIT" + ENTER)
    first.ends()
    ended = eventually(lambda: state("kv_node1").get("Running") is False)
    check(
        "EXIT ends the node with status 0",
        ended and state("kv_node1").get("ExitCode") == 0,
        state("kv_node1"),
    )

    with attached("kv_node2") as again:
        again.waits_for_prompt()
        again.keys("SET depois 3" + ENTER)
        passed, seen = delivered_everywhere(nodes=("node2", "node3"), command_type="SET", key="depois")
        check("node3 still delivers the commands of node2", passed, json.dumps(seen["node3"], indent=1))

        again.keys(CTRL_D)
        again.ends()
        ended = eventually(lambda: state("kv_node2").get("Running") is False)
        check(
            "Ctrl-D ends a node, too, with status 0",
            ended and state("kv_node2").get("ExitCode") == 0,
            state("kv_node2"),
        )


def name_is_enough():
    """Compose then knows the services only by their containers."""
    for command, runs in (("stop", False), ("start", True)):
        status, output = run("docker", "compose", "--project-name", COMPOSITION.project, command)
        is_done = all(state(container).get("Running") is runs for container in CONTAINERS)
        check(f"docker compose -p NAME {command} works without the files", status == 0 and is_done, output)


def down_needs_no_sigkill():
    COMPOSITION.compose("start")  # restarts the nodes that exited, so that down has three to stop
    all_healthy = eventually(lambda: all(COMPOSITION.is_healthy(container) for container in CONTAINERS))
    check("docker compose start: ended nodes join again", all_healthy, COMPOSITION.compose("ps", "--all")[1])
    status, output, died, killed = COMPOSITION.down()
    check(
        "docker compose down: SIGTERM is enough for all three, which end with status 0",
        status == 0 and all(died.get(container) == "0" for container in CONTAINERS) and not killed,
        output,
    )


def story(_):
    check_setup()
    name_is_enough()
    with attached("kv_node1") as first, attached("kv_node2") as second:
        commands_reach_all(first, second)
        print_shows_snapshots(first)
        prompt_is_usable(first)
        lab_judges()
        detaching_leaves_it_running(second)
        exit_ends_only_one_node(first)
    down_needs_no_sigkill()


if __name__ == "__main__":
    sys.exit(main((COMPOSITION, story)))
