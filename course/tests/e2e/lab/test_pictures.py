#!/usr/bin/python3
"""Diagrams and cards stay readable. test_ladders.py also checks the diagram of each known mistake."""

import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

from browser import visit
from diagrams import PHONE, PROJECTOR, check_diagrams, measure
from live import bundled_scenes, text_of
from node_solutions import lab_in
from ordem import lab
from rabbitmq import shared_broker
from tap import main

HERE = Path(__file__).resolve().parent
RAFT = (HERE / "paper_raft.py").read_text(encoding="utf-8")
COMPARES_LOGS = r'\s+and \[m\["lastLogTerm"\], m\["lastLogIndex"\]\] >= self\.last\(\)'

# After step 2, four messages are on their way to node2 that differ only in their last fields.
THREE_ENTRIES = """title Three entries
exercise raft 3
program paper_raft.py
step node1 wins.
  time node1 election
  let all RequestVote
  let all RequestVoteReply
step It appends three values.
  node1 append value=a
  node1 append value=b
  node1 append value=c
step The followers answer.
  let all AppendEntries
step node1 commits.
  let all
"""


def failure(folder, exercise, file, *options):
    """The failure that `lab try` finds. Its files are below `folder`."""
    status, out, err = lab_in(folder, "try", exercise, file, "--json", *options)
    assert status in (0, 1) and "failure" in json.loads(out), (exercise, file, out + err)
    return json.loads(out)["failure"]


def save_pages(folder, *scenes, **environment):
    """Plays the scenes, and returns the addresses of their pages."""
    options = ["--play", "--save", f"{folder}/pages", "--out", f"{folder}/logs"]
    status, out, err = lab("live", *options, *scenes, **environment)
    assert status == 0, out + err
    return [f"file://{folder}/pages/{Path(scene).stem}.html" for scene in scenes]


def check_scenes(addresses):
    faults = []
    for address in addresses:
        browser = visit(address)
        for size in (PHONE, PROJECTOR):
            browser.resize(*size)
            faults += [
                (Path(address).stem, size, each) for each in measure(browser, "return faultsOfScene()")
            ]
        assert browser.errors() == []
    assert faults == [], faults[:40]


def show_step(browser, step, shows_diagram=False):
    browser.run(
        """source.at = source.frames.findIndex((frame) => frame.state.step === arguments[0]);
           page.showsDiagram = arguments[1];
           refresh()""",
        step,
        shows_diagram,
    )


def visible_text(browser, selector):
    script = "return [...document.querySelectorAll(arguments[0])].filter((each) => each.checkVisibility())"
    return browser.run(script + ".map((each) => each.innerText).join('|')", selector)


def test_the_diagram_of_a_raft_with_long_messages():
    source, count = re.subn(COMPARES_LOGS, "", RAFT)
    assert count == 1
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "raft.py").write_text(source, encoding="utf-8")
        found = failure(folder, "raft", "raft.py", "--level", "replication")
        diagram = Path(folder, found["diagram"])
        check_diagrams({"raft": diagram.read_text(encoding="utf-8")})
        browser = visit(f"file://{diagram}", *PHONE)

    # The two outputs that contradict each other are highlighted.
    assert len(set(re.findall(r"apply index=\d value=\w+", visible_text(browser, ".event.cited")))) == 2
    assert "in the verdict" in visible_text(browser, ".signs")

    # The whole text appears on a click, and on paper below the picture.
    assert "candidateId" not in visible_text(browser, ".sequence")
    browser.click("summary")
    assert "candidateId" in visible_text(browser, "details p")
    browser.devtools("Emulation.setEmulatedMedia", media="print")
    notes = visible_text(browser, ".notes")
    browser.devtools("Emulation.setEmulatedMedia", media="")
    assert "leaderId" in notes

    # The names stay in view.
    browser.resize(PHONE[0], 200)
    top = "scrollTo(0, 400); return document.querySelector('.names').getBoundingClientRect().top"
    assert browser.run(top) == 0

    # The measurement notices each kind of fault.
    for style, fault in [
        (".label{margin-top:-1em}", "covers"),
        (".label{position:relative;left:-5em}", "a line crosses"),
        (".label{white-space:nowrap}", "leaves the picture"),
        (".arrives{margin-left:1em}", "ends beside the lines"),
    ]:
        script = """const style = document.head.appendChild(document.createElement("style"));
                    style.textContent = arguments[0];
                    const faults = faultsOfDiagram(document.querySelector(".sequence"));
                    style.remove();
                    return faults.join()"""
        assert fault in measure(browser, script, style), fault


def test_cards_tell_long_messages_apart_and_keep_every_variable_in_sight():
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(HERE / "paper_raft.py", folder)
        Path(folder, "entries.scene").write_text(THREE_ENTRIES, encoding="utf-8")
        (address,) = save_pages(folder, f"{folder}/entries.scene")
        check_scenes([address])
        browser = visit(address)

    show_step(browser, 2)
    assert len(set(visible_text(browser, "[data-name=node2] .transit .text").split("|"))) == 4
    assert visible_text(browser, "[data-name=node1] .disk i") == "1 a|1 b|1 c"
    browser.click("[data-name=node2] .transit:last-child")
    assert "{term=1 value=c}] leaderCommit=0" in visible_text(browser, "#menu")

    size = "return getComputedStyle(document.querySelector(arguments[0])).fontSize"
    on_cards = browser.run(size, ".disk .chip")
    show_step(browser, 4, shows_diagram=True)
    assert browser.run(size, ".label") == on_cards


def test_a_stale_read_cites_the_operation_that_saw_the_newer_value():
    source = """from ordem import Node
class Alone(Node):
    value = None
    def on_request(self, body):
        self.value = body.get("value", self.value)
        self.output({"type": "answer", "id": body["id"], "value": self.value})
"""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "alone.py").write_text(source)
        found = failure(folder, "quorum-store", "alone.py", "--guarantee", "linearizable")
        page = Path(folder, found["diagram"]).read_text(encoding="utf-8")
    cited = re.findall(r'class="event cited".*?<b>(\w+)', page)
    assert "✗ " in page and "had written" in found["why"] and len(cited) == 2, (found, cited)


def test_a_blocked_commit_shows_on_the_cards_and_in_the_verdict():
    with tempfile.TemporaryDirectory() as folder:
        browser = visit(*save_pages(folder, "two-phase-commit-blocks"))
    show_step(browser, 4)
    assert text_of(browser, "#cards").count("BLOCKED") == 2
    assert "every node decides" in text_of(browser, "#verdict.doubt")
    show_step(browser, 5)
    assert "BLOCKED" not in text_of(browser, "#cards") and text_of(browser, "#verdict.good")


def test_each_printed_sheet_shows_only_its_own_step():
    with tempfile.TemporaryDirectory() as folder:
        browser = visit(*save_pages(folder, "vector-clocks"))
    show_step(browser, 6)
    browser.run("dispatchEvent(new Event('beforeprint')); dispatchEvent(new Event('resize'))")
    browser.devtools("Emulation.setEmulatedMedia", media="print")
    steps = visible_text(browser, "#title b")

    # All arrows take their heads from the first marker. A message may be flying when the printing begins.
    has_heads, has_stray_message = browser.run(
        """flyRow(document.querySelector('.row'), new DOMRect(), new DOMRect(0, 0, 99, 20));
           return ['.markers', '.flying'].map((each) => document.querySelector(each).checkVisibility())"""
    )
    browser.devtools("Emulation.setEmulatedMedia", media="")
    assert steps == "1/6|2/6|3/6|4/6|5/6|6/6"
    assert has_heads and not has_stray_message


def long_no_label_collides_in_any_step_of_any_scene():
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(HERE / "paper_raft.py", folder)
        Path(folder, "five.scene").write_text(THREE_ENTRIES.replace("raft 3", "raft 5"), encoding="utf-8")
        scenes = [*bundled_scenes(), f"{folder}/five.scene"]
        check_scenes(save_pages(folder, *scenes, AMQP_URL=shared_broker().url))


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
