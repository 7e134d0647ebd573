#!/usr/bin/python3
"""An algorithm costs the same as a short program as it does in the table of docs/languages.md."""

import json
import sys
from pathlib import Path

from ordem import ROOT, lab, scratch_folder
from rabbitmq import shared_broker
from tap import main


def check_cost(title, file):
    page = Path(ROOT, "docs/languages.md").read_text(encoding="utf-8")
    row = next(line for line in page.splitlines() if line.startswith(f"| {title}")).strip("| ").split(" | ")
    options = "--rule", f"{ROOT}/course/tests/rules/short/{file}", "--nodes", "3,5,7", "--json"
    with scratch_folder() as folder:
        _, out, err = lab(
            "demo", f"parte{row[1]}", "--short", *options, "--out", folder, AMQP_URL=shared_broker().url
        )
    prices = json.loads(out)["parts"][0]["prices"]
    messages = [f"{round(price['messages_per_command'], 1):g}" for price in prices]
    delays = dict.fromkeys(str(price["delays"]) for price in prices)
    assert [", ".join(messages), ", ".join(delays)] == row[-2:], out + err


def test_acknowledgements_and_forwarded_commands_count():
    check_cost("Lamport's", "lamport.c")
    check_cost("Chain replication", "chain.c")


def long_the_other_algorithms_get_their_costs():
    check_cost("Eager reliable broadcast", "relay.c")
    check_cost("Causal broadcast", "causal.c")
    check_cost("A sequencer inside a node", "fixed_sequencer.c")
    check_cost("A token that moves", "token_on_demand.c")
    check_cost("ISIS", "isis.c")


if __name__ == "__main__":
    main(sys.modules[__name__])
