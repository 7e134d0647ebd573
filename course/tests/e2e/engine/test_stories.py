#!/usr/bin/python3
"""A story stops at the wrong step, names what that step contradicts, and shows nothing twice."""

import os
import re
import sys
import tempfile

from files import read, write
from node_solutions import folder_of, mistakes, try_once
from tap import main

# It repeats each value until all nodes have it, and waits for one node more than a majority.
BROADCAST_WAITS_FOR_ALL = """\
from ordem import Node

class Broadcast(Node):
    def on_start(self):
        self.holders = {}

    def on_request(self, body):
        self.on_message(self.id, {"type": "ack", "value": body["value"]})

    def on_message(self, sender, body):
        value = body["value"]
        if body["type"] == "data":
            self.send(sender, {"type": "ack", "value": value})
        is_new = value not in self.holders
        holders = self.holders.setdefault(value, {self.id})
        if sender not in holders and len(holders) == len(self.nodes) // 2 + 1:
            self.output({"type": "deliver", "value": value})
        holders.add(sender)
        if is_new:
            self.on_timer(value)

    def on_timer(self, value):
        for other in self.others:
            if other not in self.holders[value]:
                self.send(other, {"type": "data", "value": value})
                self.set_timer(value, 150)
"""


def failure_of(exercise: str, source: str, *options: str) -> dict:
    with tempfile.TemporaryDirectory() as folder:
        return try_once(folder, exercise, write(folder, "node.py", source), *options)["failure"]


def failure_of_mistake(exercise: str, name: str, level: str) -> dict:
    (mistake,) = (each for each in mistakes(exercise) if each.name == name)
    return failure_of(exercise, mistake.source, "--level", level)


def test_an_accept_below_an_earlier_accept_is_the_last_step():
    failure = failure_of_mistake("consensus", "accepts-without-a-promise", "reliable")
    found = re.match(r"node\d accepts ballot (\d+) after it accepted ballot (\d+)", failure["why"])
    assert found and int(found[1]) < int(found[2]), failure
    assert re.findall(r"⇒\s+(\w+)\s+ballot=(\d+)", failure["story"])[-1] == ("accept", found[1]), failure


def test_a_read_after_a_read_of_null_names_that_read():
    failure = failure_of_mistake("quorum-store", "does-not-write-back-null", "open-delete")
    assert re.fullmatch(r"node\d reads a, .*: node\d had read null", failure["why"]), failure


def test_the_story_of_a_stalled_read_has_one_request_and_one_timer():
    story = failure_of_mistake("quorum-store", "acknowledges-only-what-it-stores", "alone")["story"]
    assert story.count("is asked") == story.count("Still set") == 1, story
    assert "further read requests" in story, story


def test_the_story_of_a_stalled_write_has_no_final_reads():
    source = read(folder_of("quorum-store"), "abd.py").replace(
        "self.begin_phase(body, {", 'if body["type"] == "read":\n            self.begin_phase(body, {'
    )
    story = failure_of("quorum-store", source, "--level", "majority")["story"]
    assert re.findall(r"is asked: (\w+)", story) == ["write"], story


def test_a_node_that_never_decides_keeps_the_proposal_that_it_ignores():
    failure = failure_of_mistake("consensus", "only-node1-learns", "decides")
    node = re.search(r"(node\d) never does", failure["why"])[1]
    assert f"{node}  is asked: propose" in failure["story"], failure


def test_a_story_shows_each_retry_once():
    options = "--level", "crashes", "--guarantee", "delivery"
    story = failure_of("reliable-broadcast", BROADCAST_WAITS_FOR_ALL, *options)["story"]
    timers = re.findall(r"(node\d)  timer", story)
    assert len(timers) == len(set(timers)) == 2 and len(re.findall(r"\d–\d", story)) == 1, story


def test_a_write_does_not_pay_for_the_read_after_it():
    with tempfile.TemporaryDirectory() as folder:
        solution = os.path.join(folder_of("quorum-store"), "abd.py")
        result = try_once(folder, "quorum-store", solution, "--level", "alone")
    assert result["messages"]["per_request"] == {"write": 8, "read": 8}, result


# No sanitizer: most of the time goes into students' programs and simulations, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__])
