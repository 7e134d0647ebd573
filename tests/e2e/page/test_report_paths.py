#!/usr/bin/python3
"""Tests that the arrows of a report can have happened, and that it opens on a race or on one write."""

import atexit
import base64
import functools
import itertools
import json
import re
import shutil
import sys
import tempfile
import zlib
from pathlib import Path
from types import SimpleNamespace

from arrows import check_arrows
from browser import shared_browser
from ordem import lab, wait_until
from rabbitmq import shared_broker
from released import unpack as unpack_release
from tap import main

# The first columns of a block, as lab/report/html/html_blocks.c writes them.
COLUMNS = "kind process time command cause flags file line seq epoch ordem_local place life a b c".split()

PAXOS = "paxos --ops 30 --rate 40 --reads 0 --delay 0-10ms"
CHAT = "parte5 --ops 30 --rate 60 --reads 0"
COMMAND = {"message_uuid": "a", "sender_id": "node1", "command_type": "SET", "key": "x", "value": "1"}


def new_folder():
    path = tempfile.mkdtemp(prefix="ordem-test-")
    atexit.register(shutil.rmtree, path, True)
    return Path(path)


@functools.cache
def report_of(arguments, command="run"):
    folder = new_folder()
    broker = {"AMQP_URL": shared_broker().url} if re.search("parte[234]", arguments) else {}
    status, _, errors = lab(command, *arguments.split(), "--out", str(folder), **broker)
    assert status in (0, 1, 2) and (folder / "report.html").exists(), errors
    return folder / "report.html"


def report_of_lines(lines):
    folder = new_folder()
    (folder / "all.jsonl").write_text("\n".join(lines) + "\n")
    assert lab("report", str(folder), "--out", str(folder / "report.html"))[0] == 0
    return folder / "report.html"


def report_of_story(story):
    """`story` has a node, an event and further fields for each line."""
    return report_of_lines(
        json.dumps({"ts": f"2026-01-01T00:00:00.{us:06}Z", "node": node, "event": event} | fields)
        for us, (node, event, fields) in enumerate(story)
    )


# ---- the data of the diagrams ----


def unpack(report, name):
    return zlib.decompress(base64.b64decode(re.search(f'id="{name}">([^<]*)<', report.read_text())[1]))


def numbers_in(block):
    for number in re.finditer(rb"[\x80-\xff]*[\x00-\x7f]", block):
        yield sum((byte & 0x7F) << 7 * place for place, byte in enumerate(number[0]))


def events_of(report):
    """Returns the events of the first block. Each has its cause, and the fields of its log line."""
    summary = json.loads(unpack(report, "run0"))
    logs = [(report.parent / name).read_text().splitlines() for name in summary["files"]]
    numbers = numbers_in(unpack(report, "run0-0"))
    count, _, _ = itertools.islice(numbers, 3)
    columns = [list(itertools.islice(numbers, count)) for _ in COLUMNS]
    events = [SimpleNamespace(**dict(zip(COLUMNS, row))) for row in zip(*columns)]
    line_numbers = [0] * len(summary["processes"])
    for rank, event in enumerate(events):
        event.time += events[rank - 1].time if rank > 0 else 0
        event.commands = set(itertools.islice(numbers, next(numbers))) or {event.command}
        event.cause = events[rank - signed(event.cause)] if event.cause else None
        event.kind = summary["kinds"][event.kind]
        event.lives = summary["processes"][event.process]["lives"]
        line_numbers[event.process] += signed(event.line)
        event.fields = json.loads(logs[event.file][line_numbers[event.process] - 1])
        event.node = event.fields["node"]
    return events


def signed(coded):
    return coded // 2 if coded % 2 else -(coded // 2)


def checked_events(report):
    """No arrow leaves a dead process or points back in time, and a timeout has none."""
    events = events_of(report)
    arrows = [(event.cause, event) for event in events if event.cause and event.cause.node != event.node]
    assert arrows
    for start, end in arrows:
        is_alive = any(
            life["start"] <= start.time <= life.get("crashed", life["last"]) for life in start.lives
        )
        assert is_alive or not start.lives, start.fields
        assert start.time <= end.time, (start.fields, end.fields)
        assert end.kind != "complete" or end.fields["status"] == "ok", end.fields
    return events


def check_majority(events, deciding, command):
    """Two acceptors have got the command from a leader, and their votes have arrived."""
    assert deciding.kind == "vote", deciding.fields
    own = [event for event in events if event.node == deciding.node and event.time <= deciding.time]
    votes = [event for event in own if event.kind == "vote" and command in event.commands]
    assert len({vote.cause.node for vote in votes}) >= 2, deciding.fields
    for vote in votes:
        assert vote.cause.node == vote.fields["from"] and vote.cause.cause.kind == "accept", vote.fields
        assert vote.fields["instance"] == vote.cause.cause.fields["instance"], vote.fields


def test_paxos_answers_and_delivers_after_the_votes_of_a_majority():
    events = checked_events(report_of(PAXOS))
    effects = [event for event in events if event.kind == "deliver" or event.fields.get("status") == "ok"]
    assert {event.kind for event in effects} == {"deliver", "complete"}
    for effect in effects:
        check_majority(events, effect.cause, effect.command)
        assert effect.cause.node.startswith("proposer" if effect.kind == "complete" else effect.node)


def test_the_path_of_a_write_continues_at_the_leader_that_adopts_it():
    old, new = ({"instance": 1, "proposal_number": n, "proposer_id": n} for n in (1, 2))
    members = "proposer-1 proposer-2 acceptor-1 acceptor-2 acceptor-3 learner-1".split()
    story = [(name, "start", {"part": "paxos", "role": name[:-2]}) for name in members]
    story += [("proposer-1", "send", COMMAND), ("proposer-1", "accept", old), ("acceptor-1", "accepted", old)]
    story += [("proposer-2", "accept", new)] + [(f"acceptor-{n}", "accepted", new) for n in (1, 2, 3)]
    story += [("learner-1", "vote", new | {"from": f"acceptor-{n}"}) for n in (3, 1)]
    events = checked_events(report_of_story(story + [("learner-1", "deliver", COMMAND)]))
    check_majority(events, events[-1].cause, events[-1].command)
    assert events[-1].cause.cause.cause.node == "proposer-2"


def test_logs_without_votes_do_not_draw_an_early_answer():
    lines = [line for log in report_of(PAXOS).parent.glob("*.jsonl") for line in log.read_text().splitlines()]
    events = checked_events(report_of_lines(line for line in lines if '"event":"vote"' not in line))
    assert {event.cause is None for event in events if event.kind == "complete"} == {True}


def receipts_of(events, command, service):
    receipts = [event for event in events if event.kind == "hear" and command in event.commands]
    return [event for event in receipts if re.fullmatch(service, event.fields["service"])]


def posts_in(events):
    posts = [
        event for event in events if event.kind == "reply" and receipts_of(events, event.command, "publish")
    ]
    assert posts
    return posts


def test_the_chat_answers_and_publishes_after_the_acknowledgements():
    events = checked_events(report_of(CHAT))
    for post in posts_in(events):
        copies = {
            copy.node: copy for copy in receipts_of(events, post.command, "replicate_(publish|changes)")
        }
        acks = receipts_of(events, post.command, "replicate_ack")
        assert sorted(ack.cause.node for ack in acks) == sorted(copies) and len(copies) == 2, post.fields
        for ack in acks:
            assert copies[ack.cause.node].time <= ack.cause.time and ack.fields["seq"] >= post.fields["seq"]
        results = receipts_of(events, post.command, "publish|publication")
        results = [event for event in results if not event.node.startswith("server")]
        assert {event.node[:-1] for event in results} == {"client", "listener"}, post.fields
        assert min(event.cause.time for event in results) >= max(ack.time for ack in acks), post.fields


def long_an_answer_of_the_chat_leaves_when_the_volume_has_the_post():
    events = checked_events(report_of("parte5-ha --ops 30 --rate 60"))
    for post in posts_in(events):
        assert receipts_of(events, post.command, "publish")[-1].cause.time >= post.time, post.fields


def long_no_arrow_leaves_a_killed_process():
    for part, victim in (
        ("parte3", "sequencer"),
        ("parte4", "leader"),
        ("paxos", "leader"),
        ("parte5", "primary"),
    ):
        options = f"--ops 90 --rate 60 --delay 0-30ms --kill {victim}@200ms --restart-after 500ms"
        assert "kill" in {event.kind for event in checked_events(report_of(f"{part} {options}"))}


def test_a_message_that_outlives_its_sender_leaves_before_the_kill():
    story = [
        ("node1", "start", {"part": "parte2"}),
        ("node2", "start", {"part": "parte2"}),
        ("client1", "invoke", COMMAND),
        ("lab", "kill", {"target": "node1"}),
        ("node1", "send", COMMAND),  # the signal takes a moment
        ("node2", "receive", COMMAND),
        ("client1", "complete", COMMAND | {"status": "unknown"}),
    ]
    report = report_of_story(story)
    checked_events(report)
    diagram = check_arrows(json.loads(unpack(report, "run0"))["sequence"])
    assert len(diagram.arrows) == len(diagram.downtimes) == 1


def test_the_sequence_diagram_of_a_staged_race_shows_the_race():
    diagram = check_arrows(json.loads(unpack(report_of("parte1 --race"), "run0"))["sequence"])
    labels = [arrow.label for arrow in diagram.arrows]
    assert labels.count("x = 2") == labels.count("x = 3") == 3 and len(labels) < 30, labels
    assert {diagram.labels[arrow.start] for arrow in diagram.arrows} == {""}, "no arrival causes a write"


def test_both_diagrams_have_each_acknowledgement_of_a_rule():
    """The acknowledgements of the two writes look alike."""
    ack = {"sender_id": "node2", "command_type": "RULE", "stamp": [7]}
    story = [(node, "start", {"part": "parte2"}) for node in ("node1", "node2")]
    for command in COMMAND, COMMAND | {"message_uuid": "b"}:
        story += [("node1", "send", command), ("node2", "receive", command), ("node2", "send", ack)]
    report = report_of_story(story + 2 * [("node1", "receive", ack)])
    receipts = checked_events(report)[-2:]
    assert [event.cause.cause.fields["message_uuid"] for event in receipts] == ["a", "b"]
    assert [event.commands for event in receipts] == [{1}, {2}]
    summary = json.loads(unpack(report, "run0"))
    assert summary["traffic"]["total"][0][1] == 8
    arrows = check_arrows(summary["sequence"]).arrows
    assert len({arrow.start for arrow in arrows if arrow.label == "RULE 7"}) == 2, arrows


def test_a_second_send_of_a_nodes_own_command_has_its_own_arrows():
    for first, second in ({}, {"stamp": 1}), ({"receiver_id": "node2"}, {}):
        story = [(node, "start", {"part": "parte2"}) for node in ("node1", "node2")]
        story += [("node1", "send", COMMAND | first), ("node1", "send", COMMAND | second)]
        story += [("node2", "receive", COMMAND | first), ("node2", "receive", COMMAND | second)]
        report = report_of_story(story)
        *_, first_send, second_send, first_receipt, second_receipt = checked_events(report)
        assert first_receipt.cause is first_send and second_receipt.cause is second_send


@functools.cache
def report_of_short_races():
    """In these saved runs, node2 sent first in Parte 2, and node1 in Parte 3."""
    folder = new_folder()
    unpack_release("short-sides", folder, "d8e3038c")
    report = folder / "report.html"
    assert lab("report", f"{folder}/parte2-race", f"{folder}/parte3-race", "--out", str(report))[0] == 0
    return report


def test_the_sequence_diagram_has_the_lines_of_a_short_program():
    diagram = check_arrows(json.loads(unpack(report_of_short_races(), "run1"))["sequence"])
    assert "holds back x = 2" in diagram.labels.values()


# ---- the first screen ----


def texts_of(browser, selector):
    texts = browser.run(
        "return [...document.querySelectorAll(arguments[0])].map((e) => e.innerText)", selector
    )
    return [re.sub("[\u2068\u2069]", "", text).strip() for text in texts]


def labels_of(browser, number=0):
    browser.frame()
    return browser.run(f"return window.ordem.runs[{number}].drawn.texts")


def open_on_projector(report):
    browser = shared_browser()
    browser.open(report, width=1280, height=720)
    assert browser.errors() == []
    assert browser.run("return document.querySelector('.story p').getBoundingClientRect().bottom") <= 720
    return browser


# Tier: submission
def long_a_report_without_a_violation_opens_on_one_write():
    browser = open_on_projector(report_of(PAXOS))
    labels = labels_of(browser)
    assert texts_of(browser, ".story")[0].startswith(f"The path of {labels[0]}."), labels
    assert labels.index("accept") < labels.index("1 vote") < labels.index("2 votes") < labels.index("OK")
    legend = texts_of(browser, ".legend .sample")
    assert "send" in legend and "message lost" not in legend and len(legend) <= 7, legend

    browser.type("#search", "n2-7")
    wait_until(lambda: browser.run("return window.ordem.found") > 0, "the write is found")
    browser.click("#next")
    wait_until(lambda: "=n2-7" in texts_of(browser, ".story")[0], "its path is shown")
    assert {"accept", "accepted", "2 votes", "OK"} <= set(labels_of(browser))


# Draws an arrow whose straight line meets a mark. Returns whether there is ink at the mark, and at the head.
ARROW_PAST_A_MARK = """
const paper = make("canvas", { width: 600, height: 200 }).getContext("2d");
const drawing = Object.assign(Object.create(Drawing.prototype), { paper, drawn: {} });
drawing.arrow(0, 130, 540, 10, "black", 2, { bend: chooseBend(0, 130, 540, 10, [{ x: 180, y: 90 }]) });
return [[180, 90], [540, 10]].map(([x, y]) => paper.getImageData(x - 5, y - 5, 10, 10).data.some(Boolean));
"""


def long_an_arrow_bends_around_the_mark_of_a_third_process():
    assert open_on_projector(report_of(PAXOS)).run(ARROW_PAST_A_MARK) == [False, True]


def long_the_path_of_a_post_has_its_lamport_clocks():
    labels = labels_of(open_on_projector(report_of(CHAT)))
    sends = [label.split() for label in labels if re.fullmatch(r"\w+ \d+", label)]
    clocks = {step: int(clock) for step, clock in reversed(sends)}
    assert sorted(clocks, key=clocks.get) == ["request", "copy", "ack", "answer", "publication"], labels


def long_the_report_of_a_staged_race_names_it_and_has_at_most_five_screens():
    for part, outcome in (("parte2", "opposite orders"), ("parte3", "Both deliver x=2 first")):
        browser = open_on_projector(report_of(f"{part} --race"))
        story = texts_of(browser, ".story")[0]
        assert story.startswith("A staged race") and outcome in story, story
        assert ("holds back" in labels_of(browser)) == (part == "parte3")
        assert browser.run("return document.documentElement.scrollHeight") <= 5 * 720


def long_the_demo_of_two_parts_opens_on_both_races():
    browser = open_on_projector(report_of("parte1 paxos", "demo"))
    first, second = texts_of(browser, ".story p")
    assert "node3 receives x=2 first" in first and "opposite orders" in first, first
    assert "learner-3 receives x=2 first" in second and "Both deliver x=1 first" in second, second


RECORD_LABELS = """
const paper = CanvasRenderingContext2D.prototype;
const { fillText } = paper;
window.inks = [];
paper.fillText = function (text, ...rest) {
  inks.push([text.replace(/[^ -~]/g, ""), this.fillStyle]);
  fillText.call(this, text, ...rest);
};
dispatchEvent(new Event("resize"));
"""
SEQUENCE_LABELS = """
return [...document.querySelectorAll("#sequence span[class^=kind]")].map((e) => [e.textContent, e.className]);
"""
SIGNS_ABOVE_THEIR_SENTENCE = """
const box = (element) => element.getBoundingClientRect();
const isBelowSign = (text) => box(text).top >= box(text.closest("td").querySelector(".mark")).bottom;
return [...document.querySelectorAll(".verdicts td bdi")].filter(isBelowSign).length;
"""


def check_colours(browser):
    """x = 1 is blue and x = 2 is orange, in all four diagrams."""
    browser.run(RECORD_LABELS)
    browser.frame()
    labels = browser.run("return inks") + browser.run(SEQUENCE_LABELS)
    for value, expected in (1, {"#00659e", "kind1"}), (2, {"#a84a00", "kind4"}):
        assert {ink for text, ink in labels if re.fullmatch(rf"(#\d\s)?x\s?=\s?{value}", text)} == expected


# Tier: submission
def long_the_first_report_has_one_colour_for_each_write_and_readable_evidence():
    browser = open_on_projector(report_of_short_races())
    check_colours(browser)
    assert re.match(r'[\d:.]{15} +node1 +deliver +SET x="1"', texts_of(browser, ".story code")[0])
    assert texts_of(browser, "#diagram")[0].count("RabbitMQ") == 1
    assert browser.run(SIGNS_ABOVE_THEIR_SENTENCE) == 0

    browser.click(".verdicts .go")
    check_colours(browser)


def long_two_writes_of_one_leader_have_two_colours():
    check_colours(open_on_projector(report_of("parte3 parte4", "demo")))


def long_the_demo_of_a_partition_opens_on_both_writes_of_each_part():
    browser = open_on_projector(report_of("parte5 paxos", "demo"))
    chat, paxos = texts_of(browser, ".story")
    assert chat.count("is answered") == 2 and "ends without it" in chat, chat
    assert "k2=B is answered" in paxos and "k1=A gets no answer" in paxos, paxos


if __name__ == "__main__":
    main(sys.modules[__name__])
