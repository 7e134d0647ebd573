#!/usr/bin/python3
"""Tests the HTML report: real and scripted runs, opened in a real browser."""

import atexit
import base64
import datetime
import functools
import glob
import itertools
import json
import math
import os
import re
import shutil
import sys
import tempfile
import zlib

from browser import shared_browser
from logs import read_log
from ordem import ROOT, lab, wait_until
from rabbitmq import shared_broker
from tap import main

# The page rebuilds all fields of these events, except the level.
REBUILT_EVENTS = ("send", "receive", "deliver", "hold", "invoke")


@functools.cache
def folder():
    path = tempfile.mkdtemp(prefix="ordem-test-")
    atexit.register(shutil.rmtree, path, True)
    return path


def run(name, part, *options):
    """Runs a part once for all tests of this file, and returns the folder of its logs."""
    path = os.path.join(folder(), name)
    if not os.path.exists(path):
        broker = {"AMQP_URL": shared_broker().url} if part in ("parte2", "parte3", "parte4") else {}
        status, out, err = lab("run", part, "--out", path, *options, **broker)
        assert status in (0, 1, 2), err
        assert f"{path}/report.html" in out, out
    return path


def diverging_run():
    return run(*"parte1 parte1 --ops 90 --rate 60 --delay 0-30ms --loss 0.05 --duplicate 0.05".split())


def ordered_run():
    return run(
        *"parte3 parte3 --ops 90 --rate 60 --delay 0-30ms --wait --kill node2@400ms".split(),
        *("--restart-after", "300ms"),
    )


def leader_run():
    # A long pause stays visible in the diagram of a slow run.
    return run(
        *"parte4 parte4 --ops 120 --rate 60 --kill leader@400ms --restart-after 300ms".split(),
        *("--pause", "node2@900ms-2900ms"),
    )


def report(name, *runs, expect=0, **environment):
    path = os.path.join(folder(), f"{name}.html")
    status, out, err = lab("report", *runs, "--out", path, **environment)
    assert status == expect, (status, err)
    return path


def lines_of(path):
    """The events of a run's logs."""
    return [event for name in glob.glob(os.path.join(path, "*.jsonl")) for event in read_log(name)]


def open_report(path, **options):
    browser = shared_browser()
    browser.open(path, **options)
    assert browser.errors() == []
    assert browser.requests() == []
    return browser


def drawn(browser, number=0):
    """Returns the page's own counts of the things that it has drawn for one run."""
    return browser.run(f"return window.ordem.runs[{number}].drawn")


def show_all(browser):
    browser.run("document.getElementById('all').click()")
    browser.frame()


def mark(browser, kind, number=0):
    """Returns the window position of a mark of this kind that has no such mark close to it."""
    return browser.run(
        """
        const [kind, number] = arguments, run = window.ordem.runs[number];
        const canvas = document.querySelectorAll("canvas.diagram")[number];
        canvas.scrollIntoView({block: "center"});
        const box = canvas.getBoundingClientRect();
        const alone = run.marks.find((m) => m.kind === kind && m.x > 130 && m.x < box.width - 60 &&
          run.marks.every((o) => o.rank === m.rank || o.kind !== kind ||
                                 Math.hypot(o.x - m.x, o.y - m.y) > 20));
        return [box.left + alone.x, box.top + alone.y];""",
        kind,
        number,
    )


def pixels(browser, colour):
    """Counts the diagram's pixels that have the colour of this CSS variable."""
    return browser.run(
        """
        const hex = getComputedStyle(document.documentElement).getPropertyValue(`--${arguments[0]}`).trim();
        const [r, g, b] = [1, 3, 5].map((i) => parseInt(hex.slice(i, i + 2), 16));
        const canvas = document.querySelector("canvas.diagram");
        const data = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data;
        let count = 0;
        for (let i = 0; i < data.length; i += 4)
          count += data[i] === r && data[i + 1] === g && data[i + 2] === b;
        return count;""",
        colour,
    )


# Tier: submission
def long_first_view_is_the_counterexample():
    path = diverging_run()
    browser = open_report(os.path.join(path, "report.html"))
    verdict = json.loads(lab("compare", "--json", path)[1])["verdicts"]["total_order"]
    assert verdict["outcome"] == "violated"
    assert drawn(browser)["highlighted"] == len(verdict["evidence"])

    shown = browser.run("return document.querySelector('.story').innerText")
    assert verdict["story"] in re.sub("[\u2068\u2069]", "", shown)  # without the marks that isolate names
    assert pixels(browser, "first") > 50 and pixels(browser, "second") > 50 and pixels(browser, "bad") > 50

    browser.picture("parte1-light")
    show_all(browser)
    assert drawn(browser)["highlighted"] == 0 and pixels(browser, "first") == 0


def long_the_counterexample_fits_a_projector_without_scrolling():
    early = run("parte2-early", "parte2", "--ops", "60", "--reorder", "0.1")
    below = (
        "return [...document.querySelectorAll('canvas.diagram, .story')]"
        ".map((one) => one.getBoundingClientRect().bottom)"
    )

    for path, guarantee in ((diverging_run(), "total order"), (early, "FIFO")):
        browser = open_report(os.path.join(path, "report.html"), width=1280, height=720)
        assert guarantee in browser.run("return document.querySelector('.story').innerText")
        assert max(browser.run(below)) <= 720, (path, browser.run(below))
        width = browser.run("return document.querySelector('canvas.diagram').clientWidth")
        assert width > 1100, "a single run must use the whole width"

    for language in ("C.UTF-8", "pt_BR.UTF-8"):
        browser = open_report(
            report(f"early-{language}", early, ordered_run(), LANG=language, LC_ALL=language, LANGUAGE=""),
            width=1280,
            height=720,
        )
        bottoms = (
            "return [...document.querySelectorAll('canvas.diagram, .story p')]"
            ".map((one) => one.getBoundingClientRect().bottom)"
        )
        assert max(browser.run(bottoms)) <= 720, browser.run(bottoms)


def set_command(number):
    """Returns the fields of node1's command with this number."""
    return {
        "message_uuid": f"{number:08}-0000-4000-8000-000000000000",
        "sender_id": "node1",
        "command_type": "SET",
        "key": "x",
        "value": str(number),
    }


def log_line(us, node, event, **fields):
    """Returns the log line of an event that happened this many microseconds after the start."""
    time = datetime.datetime(2026, 1, 1) + datetime.timedelta(microseconds=us)
    record = {"ts": f"{time:%Y-%m-%dT%H:%M:%S.%f}Z", "level": "info", "node": node, "event": event}
    return json.dumps(record | fields, ensure_ascii=False, separators=(",", ":")) + "\n"


def write_logs(name, **logs):
    """Writes the lines of each node into a new folder, and returns that folder."""
    path = os.path.join(folder(), name)
    os.makedirs(path)
    for node, lines in logs.items():
        with open(os.path.join(path, f"{node}.jsonl"), "w", encoding="utf-8") as file:
            file.writelines(lines)
    return path


def scripted_report(name, events, part="parte1"):
    """Returns a report of these events: (microseconds, node, event, the number of a command of node1)."""
    lines = [
        log_line(0, node, event, part=part) for node in ("node1", "node2") for event in ("start", "ready")
    ]
    lines += [log_line(us, node, event, **set_command(number)) for us, node, event, number in events]
    return report(name, write_logs(name, nodes=lines))


def long_close_events_of_a_proof_are_drawn_apart_and_axis_labels_differ():
    events = [
        (10, "node1", "send", 1),
        (20, "node1", "send", 2),
        (9000000, "node1", "deliver", 1),
        (9000001, "node1", "deliver", 2),
        (9050000, "node2", "deliver", 2),
        (9050003, "node2", "deliver", 1),
    ]
    browser = open_report(scripted_report("close", events), width=1280, height=720)
    rings = drawn(browser)["rings"]
    assert len(rings) >= 4 and all(math.dist(*pair) > 20 for pair in itertools.combinations(rings, 2)), rings

    for _ in range(6):
        browser.run("for (let i = 0; i < 3; i++) document.getElementById('zoom-in').click()")
        browser.frame()
        ticks = drawn(browser)["ticks"]
        assert len(set(ticks)) == len(ticks) > 1, ticks


def long_the_verdict_on_a_running_group_does_not_look_final():
    events = [(10, "node1", "send", 1), (20, "node1", "deliver", 1), (30, "node2", "deliver", 1)]
    browser = open_report(scripted_report("running", events))
    assert "(✓) so far" in browser.run("return document.querySelector('.verdicts').innerText")
    assert browser.run("return document.querySelectorAll('.mark.holds').length") == 0


def long_critical_sections_are_drawn():
    events = [
        (10, "node1", "send", 1),
        (20, "node1", "send", 2),
        (100, "node1", "deliver", 1),
        (200, "node2", "deliver", 2),
        (300, "node1", "leave", 1),
    ]
    browser = open_report(scripted_report("inside", events, "mutual-exclusion"))
    assert drawn(browser)["sections"] == 2


def long_nothing_is_wider_than_a_telephone():
    for language in ("C.UTF-8", "pt_BR.UTF-8"):
        browser = open_report(
            report(f"narrow-{language}", diverging_run(), ordered_run(), LANG=language, LC_ALL=language),
            width=360,
            height=800,
        )
        assert browser.run(
            "const page = document.documentElement; return page.scrollWidth <= page.clientWidth"
        )


def long_no_label_of_the_latency_plot_is_cut_off():
    events = [(1000, "node1", "send", 1), (1100, "node1", "deliver", 1), (51000, "node2", "deliver", 1)]
    browser = open_report(scripted_report("slow", events))
    labels = dict(browser.run("""return [...document.querySelectorAll('.plot text')].map((label) => {
        const {x, width} = label.getBBox();
        return [label.textContent, x >= 0 && x + width <= label.ownerSVGElement.viewBox.baseVal.width]})"""))
    assert any(text.split() == ["100", "ms"] for text in labels) and all(labels.values()), labels


def long_everything_in_the_logs_is_drawn():
    path = diverging_run()
    browser = open_report(os.path.join(path, "report.html"))
    show_all(browser)
    events = lines_of(path)
    lost = sum(e["event"] == "fault" and e["fault"] == "loss" for e in events)
    assert lost > 0 and drawn(browser)["crosses"] == lost, (lost, drawn(browser))

    seen = [(e["node"], e["message_uuid"]) for e in events if e["event"] == "receive"]
    assert drawn(browser)["repeated"] <= len(seen) - len(set(seen)) and len(set(seen)) < len(seen)
    assert drawn(browser)["repeated"] > 0 and drawn(browser)["strips"] == 1
    assert drawn(browser)["marks"] == browser.run("return window.ordem.runs[0].events")
    expected = ["node1", "node2", "node3"]
    assert browser.run("return window.ordem.runs[0].lanes.map(({name}) => name)") == expected


def long_the_page_rebuilds_the_original_log_lines():
    for path in (diverging_run(), ordered_run()):
        browser = open_report(os.path.join(path, "report.html"))
        rebuilt = [json.loads(line) for line in browser.run("return window.ordem.lines(0)")]
        bare = [{k: v for k, v in e.items() if k != "level"} for e in lines_of(path)]
        for kind in REBUILT_EVENTS:
            expected = sorted(json.dumps(e) for e in bare if e["event"] == kind)
            assert sorted(json.dumps(e) for e in rebuilt if e["event"] == kind) == expected, kind

        completed = [{k: v for k, v in e.items() if k != "reason"} for e in bare if e["event"] == "complete"]
        expected = sorted(json.dumps(e, sort_keys=True) for e in completed)
        assert sorted(json.dumps(e, sort_keys=True) for e in rebuilt if e["event"] == "complete") == expected

        kinds = {e["event"] for e in rebuilt}
        assert {"start", "ready", "stop"} <= kinds


def long_a_crash_breaks_the_line():
    browser = open_report(os.path.join(ordered_run(), "report.html"))
    show_all(browser)
    assert drawn(browser)["crashes"] == 1 and drawn(browser)["restarts"] == 1, drawn(browser)
    assert drawn(browser)["operations"] > 0
    assert "sequencer" in browser.run("return window.ordem.runs[0].lanes.map(({name}) => name)")
    browser.picture("parte3-light")


def long_a_missing_delivery_is_not_shown_as_another_order():
    logs = {}
    for node, numbers in (("node1", (1, 2, 3)), ("node2", (1, 3))):
        lines = [log_line(0, node, "start", part="parte1"), log_line(1, node, "ready")]
        for place, number in enumerate(numbers, 1):
            if node == "node1":
                lines.append(log_line(len(lines), node, "send", **set_command(number)))
            lines.append(log_line(len(lines), node, "deliver", **set_command(number), ordem_local=place))
        logs[node] = lines
    path = write_logs("missing", **logs)

    browser = open_report(report("missing", path))
    assert browser.run("return document.querySelector('#orders tr.parting').cells[0].innerText") == "2"
    assert "opposite" in browser.run("return document.querySelector('#orders .finding').innerText")


def long_the_deliveries_after_a_restart_are_not_compared_by_their_places():
    def life(node, start_us, numbers):
        lines = [log_line(start_us, node, "start", part="parte2"), log_line(start_us + 1, node, "ready")]
        return lines + [
            log_line(100 * number + 10, node, "deliver", **set_command(number)) for number in numbers
        ]

    sends = [log_line(100 * number, "node1", "send", **set_command(number)) for number in (1, 2, 3)]
    path = write_logs(
        "restarted",
        node1=sorted(life("node1", 0, (1, 2, 3)) + sends),
        node2=life("node2", 0, (1,)) + life("node2", 250, (3,)),
    )

    browser = open_report(report("restarted", path))
    assert "same order" in browser.run("return document.querySelector('#orders .finding').innerText")
    assert browser.run("return document.querySelectorAll('#orders :is(.differs, .odd)').length") == 0
    assert browser.run("return document.querySelector('#orders .apart').innerText") == 'SET x="3"'


def long_the_kill_of_the_broker_is_drawn():
    lines = [log_line(0, "node1", event, part="parte2") for event in ("start", "ready")]
    lines += [log_line(us, "node1", event, **set_command(1)) for us, event in ((10, "send"), (90, "deliver"))]
    faults = [log_line(us, "lab", event, target="broker") for us, event in ((30, "kill"), (60, "restart"))]

    browser = open_report(report("broker", write_logs("broker", node1=lines, lab=faults)))
    show_all(browser)
    assert drawn(browser)["outages"] == 1


def long_held_commands_and_partitions_are_drawn():
    """A synthetic log: the second command arrives first and is held back; then node2 is cut off."""
    events = [
        ("start", {"part": "parte3"}),
        ("ready", {}),
        ("send", set_command(1)),
        ("send", set_command(2)),
        ("receive", set_command(2) | {"seq": 2}),
        ("hold", set_command(2) | {"seq": 2}),
        ("receive", set_command(1) | {"seq": 1}),
        ("deliver", set_command(1) | {"seq": 1, "ordem_local": 1}),
        ("deliver", set_command(2) | {"seq": 2, "ordem_local": 2}),
        (
            "fault",
            {"fault": "settings", "delay_ms": "0-0", "loss": 0, "duplicate": 0, "partition": "node1|node2"},
        ),
        ("send", set_command(3)),
        ("fault", set_command(3) | {"fault": "partition"}),
        ("stop", {"ordem_local": 2, "keys": 1}),
    ]
    lines = [log_line(1000 * ms, "node1", event, **fields) for ms, (event, fields) in enumerate(events, 1)]
    path = write_logs("held", node1=lines)

    browser = open_report(report("held", path))
    show_all(browser)
    counts = drawn(browser)
    assert counts["waits"] == 2 and counts["cuts"] == 1 and counts["crosses"] == 1, counts
    assert pixels(browser, "lost") > 10


def long_a_killed_leader_and_a_paused_follower_are_drawn():
    browser = open_report(os.path.join(leader_run(), "report.html"), width=1024, height=768)
    show_all(browser)
    counts = drawn(browser)
    assert counts["crashes"] == 1 and counts["pauses"] == 1 and counts["elected"] >= 2, counts
    assert counts["recovered"] > 0, counts
    assert pixels(browser, "pause") > 50

    browser.picture("parte4-narrow")
    browser.scheme("dark")
    browser.frame()
    browser.picture("parte4-dark")

    _, out, _ = lab("compare", "--json", leader_run())
    assert json.loads(out)["verdicts"]["total_order"]["outcome"] == "holds"
    assert browser.run("return document.querySelectorAll('#orders .bad, #orders .differs').length") == 0


def long_a_chat_and_a_store_share_one_table_of_verdicts():
    """A chat and a store have different guarantees. The table shows "–" where one does not apply."""
    chat = run("chat", "parte5", "--ops", "60", "--rate", "60")
    browser = open_report(report("chat-and-store", chat, ordered_run()))
    rows = browser.run(
        """return Object.fromEntries([...document.querySelectorAll("table.verdicts tr")].slice(1).map((row) =>
        [row.cells[0].innerText, [...row.cells].slice(1).map((cell) => cell.innerText)]));"""
    )
    assert len(rows["identical data"]) == len(rows["total order"]) == 2, rows
    assert rows["identical data"][1] == rows["total order"][0] == "–", rows
    assert "servers end with the same" in rows["identical data"][0], rows

    browser = open_report(os.path.join(chat, "report.html"))
    show_all(browser)
    assert drawn(browser)["elected"] > 0
    delivered = [line for line in lines_of(chat) if line["event"] == "deliver"]
    posts = [line for line in delivered if line.get("command_type") == "publish"]
    cells = browser.run("return [...document.querySelectorAll('#orders td')].map((cell) => cell.innerText)")
    assert any(f'publish {post["key"]}="{post["value"]}"' in cells for post in posts)


def long_a_mark_shows_its_log_line_on_hover_and_can_be_pinned():
    browser = open_report(os.path.join(diverging_run(), "report.html"))
    x, y = mark(browser, "deliver")
    browser.pointer(x, y)
    line = json.loads(browser.run("return window.ordem.hovered"))
    assert line["event"] == "deliver" and line["ordem_local"] > 0
    assert line["message_uuid"] in browser.run("return document.querySelector('.tip').innerText")

    browser.press(x, y)
    browser.pointer(5, 5)
    assert browser.run("return window.ordem.hovered") is None
    assert json.loads(browser.run("return window.ordem.pinned")) == line
    assert line["message_uuid"] in browser.run("return document.querySelector('.pinned').innerText")

    browser.picture("parte1-pinned")
    browser.click(".pinned button")
    assert browser.run("return window.ordem.pinned") is None


def long_the_search_finds_commands_by_id_and_by_value():
    path = diverging_run()
    browser = open_report(os.path.join(path, "report.html"))
    wanted = next(e for e in lines_of(path) if e["event"] == "deliver")
    for query, field in ((wanted["message_uuid"], "message_uuid"), (wanted["value"], "value")):
        browser.run(
            "const s = document.getElementById('search'); s.value = ''; s.dispatchEvent(new Event('input'))"
        )
        browser.type("#search", query)
        known = [e for e in lines_of(path) if "message_uuid" in e]
        matching = {e["message_uuid"] for e in known if e.get(field) == query}
        expected = sum(e["message_uuid"] in matching for e in known)
        wait_until(
            lambda: browser.run("return window.ordem.found") == expected, f"{expected} found for {query}"
        )

    browser.click("#next")
    assert json.loads(browser.run("return window.ordem.pinned"))["message_uuid"] in matching
    browser.type("#search", "zzz")
    wait_until(lambda: browser.run("return window.ordem.found") == 0, "nothing found")


def long_the_search_finds_a_write_by_its_label_and_counts_the_hits():
    path = diverging_run()
    lines = [e for e in lines_of(path) if "message_uuid" in e]
    wanted = next(e for e in lines if e["event"] == "deliver" and e["command_type"] == "SET")
    label = f"{wanted['key']}={wanted['value']}"
    matching = {e["message_uuid"] for e in lines if label == f"{e.get('key')}={e.get('value')}"}
    count = sum(e["message_uuid"] in matching for e in lines)

    for query, step, status in (label, "#next", 1), (label.replace("=", " = "), "#previous", count):
        browser = open_report(os.path.join(path, "report.html"))
        browser.type("#search", query)
        read_status = "return document.querySelector('.found').textContent"
        wait_until(lambda: browser.run(read_status) == f"found: {count}", lambda: browser.run(read_status))
        browser.picture("search", whole=False)
        browser.click(step)
        assert browser.run(read_status) == f"{status} of {count}"


def long_the_search_finds_a_number_and_a_command_as_the_tables_name_it():
    lines = [log_line(0, "node1", event, part="parte3") for event in ("start", "ready")]
    for seq in 1, 10:
        lines.append(log_line(10 * seq, "node1", "send", **set_command(seq)))
        lines.append(log_line(10 * seq + 1, "node1", "deliver", **set_command(seq), seq=seq))
    path = report("numbered", write_logs("numbered", node1=lines))

    search = """const field = document.getElementById("search");
        field.value = arguments[0];
        field.dispatchEvent(new Event("input"))"""
    read_status = "return document.querySelector('.found').textContent"
    whole = ("#1", 'SET x="10"', "x=1", "x = 1", 'x="1"', "SET x=1", "set x 10", "1")
    others = {"x=": "found: 4", "x=100": "not found", "0000-4000": "found in longer texts: 4"}
    browser = open_report(path)
    for query, status in (dict.fromkeys(whole, "found: 2") | others).items():
        browser.run(search, query)
        wait_until(lambda: browser.run(read_status) != "searching…", "the search ends")
        assert browser.run(read_status) == status, query


def long_the_dash_in_the_list_of_counterexamples_shows_none():
    browser = open_report(os.path.join(diverging_run(), "report.html"))
    assert drawn(browser)["highlighted"] > 0
    browser.click("#counterexample option")
    wait_until(lambda: drawn(browser)["highlighted"] == 0, "no event has a ring")
    assert browser.run("return document.querySelector('.story').hidden")
    browser.picture("no-counterexample", whole=False)


def long_the_diagram_zooms_and_pans():
    browser = open_report(os.path.join(diverging_run(), "report.html"))
    show_all(browser)

    def view():
        browser.frame()
        return browser.run("return window.ordem.view")

    x, y = browser.run(
        "const c = document.querySelector('canvas.diagram'); c.scrollIntoView({block: 'center'}); "
        "const b = c.getBoundingClientRect(); return [b.left + b.width / 3, b.top + b.height / 3]"
    )
    whole = view()
    browser.wheel(x, y, -400)
    near = view()
    assert near["to"] - near["from"] < whole["to"] - whole["from"]

    browser.drag(x, y + 20, x - 200)
    assert view()["from"] > near["from"]
    browser.run("document.querySelector('canvas.diagram').focus()")
    before = view()
    browser.keys("\ue012")  # the left arrow
    assert view()["from"] < before["from"]

    browser.click("#zoom-out")
    after = view()
    assert after["to"] - after["from"] > before["to"] - before["from"]

    browser.click("#all")
    assert abs(view()["from"] - whole["from"]) < 1


def long_verdicts_lead_to_the_diagram():
    browser = open_report(os.path.join(diverging_run(), "report.html"))
    show_all(browser)
    browser.click(".verdicts button.go")
    wait_until(lambda: drawn(browser)["highlighted"] > 0, "a counterexample is shown")
    assert browser.run("return document.querySelector('.story').hidden") is False


def long_the_tables_show_differing_states_and_the_first_different_delivery():
    path = diverging_run()
    browser = open_report(os.path.join(path, "report.html"))
    judgement = json.loads(lab("compare", "--json", path)[1])
    rows = browser.run(
        "return [...document.querySelectorAll('.states tr.differs')].map((r) => r.cells[0].innerText)"
    )
    assert rows == sorted(judgement["differences"]), (rows, judgement["differences"])

    browser.run("document.querySelector('.orders').scrollIntoView()")
    place = int(browser.run("return document.querySelector('.orders tr.parting').cells[0].innerText"))
    orders = [
        [e["message_uuid"] for e in lines_of(path) if e["event"] == "deliver" and e["node"] == f"node{n}"]
        for n in (1, 2, 3)
    ]
    expected = next(i for i, row in enumerate(zip(*orders), 1) if len(set(row)) > 1)
    assert place == expected

    shown = browser.run(
        "return [...document.querySelector('.orders tr.parting').cells].slice(1).map((c) => c.innerText)"
    )
    assert len(set(shown)) > 1
    assert browser.run("return document.querySelectorAll('.plot polyline').length") == 1


def long_choosing_other_runs_ends_the_search():
    browser = open_report(report("searched", diverging_run(), ordered_run()))
    browser.type("#search", "k1")
    wait_until(lambda: browser.run("return window.ordem.query") == "k1", "the query is typed")

    browser.run(
        "const s = document.getElementById('second'); s.value = ''; s.dispatchEvent(new Event('change'))"
    )

    assert browser.run("return document.getElementById('search').value") == ""
    assert browser.run("return window.ordem.query") == "", "the old query still dims the diagram"


def long_two_runs_are_linked():
    browser = open_report(report("two", diverging_run(), ordered_run()), width=1920, height=1080)
    assert browser.run("return window.ordem.runs.map(({name}) => name)") == ["parte1", "parte3"]
    assert drawn(browser, 0)["highlighted"] > 0

    # The other run may send these commands much later. The key 0 shows both runs whole, and keeps the focus.
    browser.run("document.querySelector('.diagram').dispatchEvent(new KeyboardEvent('keydown', {key: '0'}))")
    browser.frame()
    assert drawn(browser, 1)["followed"] > 0, "the same commands are followed in the other run"

    browser.resize(1280, 720)  # a projector: its first screen holds both diagrams, side by side
    browser.frame()
    places = (
        "return [...document.querySelectorAll('canvas.diagram')].map((c) => c.getBoundingClientRect())"
        ".map(({left, right, top, bottom}) => ({left, right, top, bottom}))"
    )
    first, second = browser.run(places)
    assert first["right"] < second["left"] and first["top"] == second["top"], (first, second)
    assert max(first["bottom"], second["bottom"]) <= 720, (first, second)

    browser.picture("two-beside", whole=False)
    browser.click("#layout")
    first, second = browser.run(places)
    assert first["bottom"] < second["top"], (first, second)

    browser.run(
        "const s = document.getElementById('second'); s.value = ''; s.dispatchEvent(new Event('change'))"
    )
    wait_until(lambda: browser.run("return window.ordem.runs.length") == 1, "one run is left")
    assert browser.errors() == []


def long_the_report_has_two_themes_and_can_be_printed():
    browser = open_report(os.path.join(diverging_run(), "report.html"), scheme="dark")
    back = "return getComputedStyle(document.body).backgroundColor"
    dark = browser.run(back)
    assert browser.run("return window.ordem.theme") == "dark"
    browser.picture("parte1-dark")
    browser.click("#theme")
    assert browser.run("return window.ordem.theme") == "light" and browser.run(back) != dark
    pdf = base64.b64decode(browser.devtools("Page.printToPDF", printBackground=True)["data"])
    assert pdf.startswith(b"%PDF")


def long_the_report_uses_the_language_of_its_user():
    for language, tag in (("C.UTF-8", "en"), ("pt_BR.UTF-8", "pt-BR")):
        browser = open_report(
            report(f"in-{tag}", diverging_run(), LANG=language, LC_ALL=language, LANGUAGE="")
        )
        assert browser.run("return document.documentElement.lang") == tag
        words = browser.run("return document.querySelector('#diagram h2').innerText")
        assert words != "" and browser.errors() == []
        assert tag != "en" or words == "Space and time"


HOSTILE = [
    "</script><script>window.stolen = 1</script>",
    '<img src=x onerror="window.stolen = 1">',
    "\u202egnp.exe",
    "שלום\u2067",
    "${window.stolen = 1}",
    "a\u0000b\u001b[31m",
    "&lt;!--",
    "\ufeff\ufffe",
    "x" * 200000,
    "']\"\\`",
]


def hostile_command(number):
    text = HOSTILE[number]
    fields = set_command(number) | {"value": text, "seq": 2**62 + number}
    fields["key"] = "".join(filter(str.isprintable, text)) or "k"
    if number == 0:
        fields["message_uuid"] = "<i>no uuid</i>"
    return fields


def hostile_run():
    """Two nodes deliver the hostile texts in opposite orders. Their logs end with damaged lines."""
    logs = {}
    for node, numbers in (("node1", range(len(HOSTILE))), ("node2", reversed(range(len(HOSTILE))))):
        lines = [log_line(0, node, "start", part="parte1", pid=HOSTILE[0])]
        lines.append(log_line(1, node, "ready", group=HOSTILE[1]))
        for place, number in enumerate(numbers, 1):
            for event in ("send", "deliver") if node == "node1" else ("deliver",):
                lines.append(log_line(len(lines), node, event, **hostile_command(number), ordem_local=place))
        logs[node] = lines
    path = write_logs("hostile</script><b>", **logs)

    for node in logs:
        in_year_9999 = b'{"ts":"9999-12-31T23:59:59.999999Z","node":"%s",' % node.encode()
        with open(os.path.join(path, f"{node}.jsonl"), "ab") as file:
            file.write(b"\xff\xfe not ours \x80\n")
            file.write(in_year_9999 + b'"event":"connect"}\n')
            file.write(b'{"ts":"2026-01-01T00:00:01.000000Z","le\n')
            file.write(in_year_9999 + b'"event":"stop"}\n')
    return path


# Tier: submission
def long_hostile_logs_neither_break_nor_script_the_page():
    path = report("hostile", hostile_run())
    browser = open_report(path)
    assert browser.run("return window.stolen === undefined")
    assert browser.run("return document.querySelectorAll('main img, main b, main i').length") == 0

    rebuilt = [json.loads(line) for line in browser.run("return window.ordem.lines(0)") if len(line) < 4000]
    assert {e["message_uuid"] for e in rebuilt if e["event"] == "deliver"} >= {"<i>no uuid</i>"}
    show_all(browser)
    browser.run(
        "document.querySelectorAll('button').forEach((b) => { if (b.innerText !== 'Print') b.click(); })"
    )
    browser.frame()
    assert browser.errors() == [] and browser.run("return window.stolen === undefined")
    assert browser.run("return document.querySelector('.problems') !== null"), "the page names the torn lines"

    browser.picture("hostile")
    with open(path, "rb") as file:
        assert b"stolen" not in file.read()


def large_run(events):
    """Three nodes deliver the commands of node1 in one order."""

    def log_of(number):
        node = f"node{number}"
        yield log_line(0, node, "start", part="parte1")
        yield log_line(1, node, "ready", part="parte1")
        for i in range(events // 4):
            command = set_command(i) | {"key": f"k{i % 50}", "value": f"v{i}"}
            sent_us = 1000 + i * 200
            if number == 1:
                yield log_line(sent_us, node, "send", **command)
            yield log_line(sent_us + 50 * number, node, "deliver", **command, ordem_local=i + 1)

    return write_logs(f"large{events}", node1=log_of(1), node2=log_of(2), node3=log_of(3))


def long_a_large_run_is_loaded_window_by_window():
    browser = open_report(report("large", large_run(400000)))
    show_all(browser)
    whole = browser.run("return window.ordem.runs[0]")
    assert whole["drawn"]["density"] > 1000 and whole["drawn"]["marks"] < 100
    assert len(whole["loaded"]) <= 12 and whole["events"] > 400000

    for share in (0.02, 0.5, 0.98):
        x, y = browser.run(
            "const c = document.querySelector('canvas.small'); c.scrollIntoView({block: 'center'}); "
            "const b = c.getBoundingClientRect(); "
            "return [b.left + 8 + arguments[0] * (b.width - 16), b.top + 20]",
            share,
        )
        browser.press(x, y)

        for _ in range(14):
            browser.click("#zoom-in")
        wait_until(
            lambda: drawn(browser)["marks"] > 10 and drawn(browser)["arrows"] > 5, f"single events at {share}"
        )

        browser.picture("large")
        for _ in range(14):
            browser.click("#zoom-out")
    assert len(browser.run("return window.ordem.runs[0].loaded")) <= 12

    browser.type("#search", "v99999")
    wait_until(lambda: browser.run("return window.ordem.found") == 4, "a command near the end is found")
    place = browser.run(
        "document.querySelector('.orders').closest('#orders').querySelectorAll('button')[1].click(); "
        "return document.querySelector('#orders th[scope=row]').innerText"
    )
    assert place == "1"
    wait_until(
        lambda: browser.run("return document.querySelector('#orders th[scope=row]').innerText") == "41",
        "the next places",
    )
    assert browser.errors() == []


def summary_of(*logs):
    """Returns the data from which the page takes the figures of a run."""
    with open(report("figures", *logs), encoding="utf-8") as file:
        packed = re.search(r'id="run0">([^<]*)<', file.read())[1]
    return json.loads(zlib.decompress(base64.b64decode(packed)))


def messages_of(summary):
    return {
        title: count
        for group in ("total", "members", "clients")
        for title, count in summary["traffic"][group]
    }


def paxos_run():
    return run("paxos", "paxos", "--ops", "9", "--rate", "30", "--reads", "0")


def test_the_price_of_paxos_is_what_its_processes_counted():
    lines = lines_of(paxos_run())
    counts = {line["node"]: line["messages"] for line in lines if line["event"] == "stop"}
    summary = summary_of(paxos_run())
    messages = messages_of(summary)
    assert messages.pop("logged between the members") == sum(counts.values()) > 4 * summary["commands"]
    assert messages.pop("clients' requests and their answers") == 18
    assert messages == {
        f"the {role}s' calls, and their answers": sum(counts[f"{role}-{number}"] for number in (1, 2, 3))
        for role in ("proposer", "acceptor", "learner")
    }
    latencies = sorted(line["latency_us"] for line in lines if line["event"] == "complete")
    assert summary["answers"]["percentiles"] == [latencies[4], latencies[8], latencies[8]]
    assert not summary["traffic"]["isPartial"]

    lacking = shutil.copytree(paxos_run(), os.path.join(folder(), "paxos-without-stop"))
    with open(os.path.join(lacking, "acceptor-1.jsonl"), "w", encoding="utf-8") as file:
        kept = [line for line in lines if line["node"] == "acceptor-1" and line["event"] != "stop"]
        file.writelines(json.dumps(line) + "\n" for line in kept)
    assert summary_of(lacking)["traffic"]["isPartial"]


def test_the_price_of_the_chat_counts_its_own_messages():
    chat = run("short-chat", "parte5", "--ops", "12", "--rate", "60")
    lines = lines_of(chat)
    traced = [line for line in lines if "message_id" in line]
    of_servers = [line for line in traced if line["node"].startswith("server")]
    sent = {line["message_id"] for line in of_servers if line["event"] == "send"}
    between = sum(line["event"] == "receive" and line["message_id"] in sent for line in of_servers)
    posts = [line for line in lines if line["node"].startswith("listener") and line["event"] == "deliver"]
    summary = summary_of(chat)
    assert between > 0 and messages_of(summary) == {
        "logged between the members": between,
        "from server to server": between,
        "clients' requests and their answers": sum(line["node"].startswith("client") for line in traced),
        "posts that reached a subscriber": sum(line["node"].startswith("listener") for line in traced),
    }
    assert summary["arrivals"]["count"] == len(posts)


def test_only_a_server_that_leads_is_drawn_as_the_leader():
    logs = {
        name: [
            log_line(0, name, "start", part="parte5", role="server"),
            log_line(1, name, "elect", state=state),
        ]
        for name, state in (("server1", "follows"), ("server2", "leads"), ("server3", "waits"))
    }
    summary = summary_of(write_logs("followers", **logs))
    elected = [mark["process"] for mark in summary["marks"] if summary["kinds"][mark["kind"]] == "elect"]
    assert [summary["processes"][process]["name"] for process in elected] == ["server2"]


def test_messages_that_the_logs_lack_are_not_counted_as_zero():
    for name, events, received in (("debug", "send receive deliver", 1), ("info", "send deliver", None)):
        lines = [log_line(0, "node1", "start", part="parte2")]
        lines += [
            log_line(us, "node1", event, **set_command(1)) for us, event in enumerate(events.split(), 1)
        ]
        assert messages_of(summary_of(write_logs(name, node1=lines))) == {
            "logged between the members": received and 1 + received,
            "from the nodes to RabbitMQ": 1,
            "from RabbitMQ to the nodes": received,
        }


def long_the_messages_of_paxos_pass_through_its_acceptors():
    browser = open_report(os.path.join(paxos_run(), "report.html"), width=1280, height=720)
    lanes = browser.run("return window.ordem.runs[0].lanes.map(({name}) => name.replace(/-?\\d+$/, ''))")
    assert [name for name, _ in itertools.groupby(lanes)] == ["client", "proposer", "acceptor", "learner"]
    show_all(browser)
    events = [line["event"] for line in lines_of(paxos_run())]
    arrows = sum(events.count(event) for event in ("send", "accepted", "vote", "complete"))
    assert events.count("accepted") > 0 and drawn(browser)["arrows"] == arrows, drawn(browser)

    price = browser.run("return document.getElementById('price').innerText")
    assert "sequencer" not in price and "logs one count" in price, price
    lines_in_cells = """return [...document.querySelectorAll('#price td')].map((cell) => {
        const range = document.createRange();
        range.selectNodeContents(cell);
        return range.getClientRects().length;})"""
    assert max(browser.run(lines_in_cells)) == 1, "a figure is broken into two lines"


# Tier: edit
def test_a_report_contains_the_verdicts_of_its_logs():
    outcomes = {verdict["outcome"] for verdict in summary_of(f"{ROOT}/tests/logs/causal-direct")["verdicts"]}
    assert {"violated", "holds"} <= outcomes, outcomes


def test_unusable_logs_and_output_files_are_refused():
    empty = os.path.join(folder(), "empty")
    os.makedirs(empty, exist_ok=True)
    nothing = os.path.join(folder(), "nothing.jsonl")
    with open(nothing, "w", encoding="utf-8") as file:
        file.write("not a log\n")

    out = os.path.join(folder(), "x.html")
    full = os.path.join(folder(), "full.html")
    os.symlink("/dev/full", full)
    for arguments, words in (
        ([empty], "holds no log"),
        ([nothing], "contains no Ordem log lines"),
        ([], "needs the logs"),
        ([diverging_run(), "--out", f"{nothing}/x.html"], "nothing.jsonl"),
        ([diverging_run(), "--out", full], "full.html: No space left"),
        ([diverging_run(), empty], "holds no log"),
    ):
        status, _, err = lab(
            "report", *arguments, *([] if "--out" in arguments else ["--out", out]), LANGUAGE="en"
        )
        assert status == 2 and words in err, (arguments, status, err)
        assert not os.path.exists(out)


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
