#!/usr/bin/python3
"""A script can rely on the type of each documented field, whichever of the twelve programs wrote the line."""

import json
import re
import subprocess
import sys
from pathlib import Path

from ordem import LIMIT, ROOT, program, scratch_folder
from tap import main

TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z"

NAMES = {
    str: """ts level node event message message_uuid sender_id command_type key part role machine program
        reason link broker peer status fault from to state ballot term kind body in_sync accounts target
        leader receiver_id forwarder_id delay_range_ms""",
    int: """seq epoch ordem_local keys silent_ms latency_us delay_ms installed_seq proposal_number proposer_id
        from_instance instance accepted done failed round changes heartbeats clock_rounds count acceptor""",
    bool: "leaving data_loss",
    dict: "also_stored snapshot",
    (str, dict): "stamp",
    object: "value stored",
}
TYPES = {name: kind for kind, names in NAMES.items() for name in names.split()}

# Words in code font that those tables give as a field's value, or that name a setting or a command.
VALUES = """short ok error unknown repeated rule loss delay duplicate reorder partition hold release drop
    timeout settings log_gap leads promise forget none passwords timer submit connect"""


def check(lines):
    assert {"start", "ready"} <= {line["event"] for line in lines}, lines
    for line in lines:
        assert re.fullmatch(TIME, str(line["ts"])), line
        for name in line.keys() & TYPES.keys():
            assert isinstance(line[name], TYPES[name]), (name, line)


def last_cells(page):
    rows = Path(ROOT, "docs", page).read_text().splitlines()
    return " ".join(row.split(" | ")[2] for row in rows if row.startswith("| `") and row.count(" | ") == 2)


def test_each_documented_field_has_a_type():
    named = set(re.findall(r"`([a-z_]+)`", last_cells("events.md") + last_cells("logs.md")))
    assert len(named) > 40 and named - set(VALUES.split()) <= TYPES.keys(), (
        named - set(VALUES.split()) - set(TYPES)
    )


def long_all_twelve_programs_write_those_types():
    store = "node1 SET x 1\nrestart node2\nnode1 SET x 2\nnode2 GET x\n"
    scripts = dict.fromkeys(("parte1", "parte2", "parte3", "parte4"), store)
    scripts["paxos"] = "SET x 1\nGET x\n"
    scripts["parte5"] = "login ana\ncreate sala\npub sala oi\nrestart server1\n"
    for part, script in scripts.items():
        faults = ["--delay", "0-5ms"] if part != "parte5" else []  # the short chat has no bad network
        for options in faults, [*faults, "--short"]:
            with scratch_folder() as folder:
                command = [program("lab"), "play", part, "--out", folder, *options]
                done = subprocess.run(
                    command, input=script, text=True, capture_output=True, timeout=3 * LIMIT
                )
                assert done.returncode == 0, (command, done.stdout, done.stderr)
                logs = [path.read_text() for path in Path(folder).glob("*.jsonl")]
                check([json.loads(line) for log in logs for line in log.split("\n")[:-1]])


if __name__ == "__main__":
    main(sys.modules[__name__])
