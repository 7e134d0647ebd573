#!/usr/bin/python3
"""The tab "Play": a student chooses the moves, and `lab live` plays the saved run to the same verdict."""

import functools
import json
import os
import random
import re
import sys
from pathlib import Path

import released
from node_solutions import mistakes, read
from ordem import lab, scratch_folder, wait_until
from student_page import CHOOSE_FILES, Page
from tap import main
from web_page import CONTROL, DELETE, ENTER

MUTEX = "mutual-exclusion"
ATTEMPTS = re.findall(r"^```python\n(.*?)^```", read("course/docs/tutorial.md"), re.M | re.S)
SEEDS = int(os.environ.get("SEEDS", "1"))
RANDOM_MOVES = 14


@functools.cache
def shared_page():
    page = Page()
    page.browser.resize(1280, 720)
    return page.open_as_new()


def open_scene(page, text):
    page.browser.run(CHOOSE_FILES, [["run.scene", text]])
    wait_until(lambda: page.texts("#message.news, #tab-play[aria-selected=true]"), "the page opens the scene")
    page.play()


def save_and_compare(page):
    """Returns the saved scene, after `lab live` has given it the page's verdict."""
    with scratch_folder() as folder:
        scene = page.download(Path(folder, "saved"), "#save-run")
        status, out, err = lab("live", "--play", "--out", "logs", str(scene), cwd=folder, LC_ALL="C.UTF-8")
        text = scene.read_text(encoding="utf-8")
    assert status == 0, (err, text)
    last_step = re.split(r"^ ?\d+\. ", out, flags=re.M)[-1]
    titles = re.findall(r"^      Violated: (.*)", last_step, re.M)
    headline = page.text("#headline")
    assert ("✗" in headline) == bool(titles), (headline, out)
    if titles:
        what_happened = re.search(r"^    ✗ (.*)", last_step, re.M)[1]
        assert " ".join(what_happened.split()) in headline, (headline, out)
        assert all(title in headline for title in titles if "error" not in headline), (headline, out)
    return text


def long_figure_8_is_played_by_hand_and_opens_again():
    page = shared_page()
    page.play_figure_8()
    assert not page.is_shown("#editor")
    headline, lines = page.text("#headline"), page.lines()
    assert "✗ at index 1, node1 applies a and node5 applies e." in headline, headline
    assert page.text("#play-notice") == ""
    page.play("#undo")
    assert page.text("#headline").startswith("✓")
    page.play("#redo")
    scene = save_and_compare(page)

    page.set("exercise", MUTEX)
    page.browser.run("localStorage.clear()")
    open_scene(page, scene)
    assert (page.text("#headline"), page.lines()) == (headline, lines)
    stored = page.browser.run("return JSON.parse(localStorage['ordem/files/raft/python'])")
    assert stored == {"raft.py": read("course/scenes/programs/raft_figure_8.py")}


def begin_raft(page):
    page.set("exercise", "raft")
    page.open_files({"raft.py": read("course/scenes/programs/raft_figure_8.py")})
    page.begin_game("restarts, 5 nodes")


def in_transit(page):
    """The number at each door."""
    return [int(text.removeprefix("all ") or 0) for text in page.texts("#play .all")]


# Tier: submission
def long_one_click_moves_a_door_a_lane_or_a_round():
    page = shared_page()
    begin_raft(page)
    for node in "node1", "node1", "node2":
        page.move(node, "timer")
    assert in_transit(page) == [1, 2, 3, 3, 3]
    assert page.texts("#play .count") == ["+1"] * 4
    page.play("#play [data-door=node3] .all")
    assert in_transit(page) == [3, 2, 0, 3, 3]
    assert "term2" in page.texts("#play [data-card=node3] .changed")
    assert page.texts("#play [data-card=node4] .changed") == []

    page.press("#modes .lose")
    page.play("#play [data-door=node1] .knob")
    assert in_transit(page) == [3, 0, 0, 1, 1]
    page.press("#modes .deliver")
    page.play("#play-round")
    assert in_transit(page) == [0, 2, 0, 0, 0]
    save_and_compare(page)
    page.play("#undo")
    assert in_transit(page) == [3, 0, 0, 1, 1]


def long_the_focus_stays_and_an_impossible_move_says_why():
    page = shared_page()
    begin_raft(page)

    def enter_on(selector, key=ENTER):
        page.browser.run("document.querySelector(arguments[0]).focus()", selector)
        page.browser.keys(key)
        page.play()
        assert page.browser.run("return document.activeElement.matches(arguments[0])", selector), selector

    enter_on("#play [data-card=node1] .timer")
    enter_on("#play [data-seat='node1>node2'] .place")
    enter_on("#play [data-seat='node1>node3'] .place", DELETE)
    enter_on("#play .lull")
    enter_on("#undo")
    assert in_transit(page) == [1, 0, 0, 1, 1]
    for node in 3, 4, 5, 2:
        enter_on(f"#play [data-card=node{node}] .actions :first-child")
    assert len(page.texts("#play .card.down")) == 3
    assert page.text("#play .tip") == "This run has had all the crashes that its level allows: 3."
    enter_on("#play [data-seat='node1>node4'] .place")
    assert re.fullmatch(
        "Deliver .*term=1.* from node1 to node4 It cannot arrive: node4 is down.", page.text("#play .tip")
    )


def play_randomly(page, chance):
    """Among the moves are whole lanes and doors, in all modes."""
    script = """const pick = (draw, selector) => {
            const buttons = document.querySelectorAll(selector);
            return buttons[Math.floor(draw * buttons.length)];
        };
        document.querySelector(".drawn")?.classList.remove("drawn");
        pick(Math.max(3 * arguments[0] - 2, 0), "#modes button").click();
        const moves = "#play-stage button:not([aria-disabled], .count), #endings :is(.wait, .lull)";
        (pick(arguments[1], moves) ?? document.getElementById("undo")).classList.add("drawn")"""
    page.play("#tab-play")
    for _ in range(RANDOM_MOVES):
        page.browser.run(script, chance.random(), chance.random())
        refusal = page.text("#play-notice")  # of a mode that the level does not have
        page.play(".drawn" if chance.random() < 0.9 else "#undo")
        assert page.text("#play-notice, #play-error") in ("", refusal), page.text("#play")


def long_random_moves_get_the_verdict_of_lab_live():
    page = shared_page()
    for seed in range(SEEDS):
        chance = random.Random(seed)
        games = [(MUTEX, "mutex.py", ATTEMPTS[0])]  # it enters at once
        for exercise in ("remote-call", "two-phase-commit", "eventual-store", "clock-sync"):
            mistake = chance.choice(
                [each for each in mistakes(exercise) if each.file.endswith((".py", ".js"))]
            )
            games.append((exercise, mistake.file, mistake.source))
        verdicts = set()
        for exercise, name, source in games:
            page.set("exercise", exercise)
            page.open_files({name: source})
            play_randomly(page, chance)
            verdicts.add(page.text("#headline b")[0])
            save_and_compare(page)
            page.play("#endings button:last-child")
            save_and_compare(page)
        assert verdicts == {"✓", "✗"}, seed


def long_each_step_of_a_failing_run_can_be_taken_over():
    page = shared_page()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[1]})
    headline = page.text("#headline b")
    steps = [line for line in page.lines() if line[0].isdigit()]
    for number in range(1, len(steps) + 1):
        page.press("#tab-result")
        page.choose_step(number)
        variables = page.nodes("variables")
        page.play("#take-over")
        assert [line for line in page.lines() if line[0].isdigit()] == steps[:number]
        assert page.nodes("variables") == variables
    page.play(".calm")
    assert page.text("#headline b") == headline
    assert page.texts("#play-stage button:not([aria-disabled]), #endings button") == []

    page.choose_step(2)
    page.play("#take-over")
    assert page.text("#step").startswith("After step 2:")
    assert page.texts("#play .crash, #play .cut") == [], "this level has no faults"
    page.press("#modes .lose")
    assert page.text("#play-notice").startswith("This level loses no messages")
    assert page.text("#modes [aria-pressed=true]") == "delivers"


def long_the_editor_shows_the_last_move_when_it_appears():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[1]})
    for node, button in ("node1", "#tab-task"), ("node2", "#toggle-editor"):
        page.play("#tab-play")
        if page.is_shown("#editor"):
            page.press("#toggle-editor")
        page.move(node, "request")
        page.press(button)
        assert page.is_shown("#states") and page.text("#states .acts") == node
        assert "on_request" in page.text(".in-handler")


def test_a_deadlock_is_called_stuck_and_offers_the_calm_ending():
    page = shared_page()
    page.set("exercise", MUTEX)
    right = read("course/tests/exercises/mutual-exclusion/ricart_agrawala.py")
    tie = '(self.asked_at, self.id) < (body["time"], sender)'

    def ask_at_once(source):
        page.open_files({"mutex.py": source})
        page.begin_game("tie, 3 nodes")
        page.move("node1", "request")
        page.move("node3", "request")
        for _ in range(2):
            assert page.text("#headline").startswith("✓"), "messages are under way"
            page.play("#play-round")
        assert page.texts("#play .place .message") == []

    ask_at_once(right)
    assert page.text("#headline").startswith("✓"), "node3 waits, but node1 can release"
    page.press("#tab-task")
    ask_at_once(right.replace(tie, 'self.asked_at <= body["time"]'))
    assert page.text("#headline").startswith("The nodes are stuck")
    assert page.text("#play-round:not([aria-disabled])") == "Go on calmly"
    page.play("#play-round")
    assert re.match(r"✗ node\d waits forever", page.text("#headline"))


# Tier: submission
def long_a_cited_step_shows_its_lines_and_its_stage():
    page = shared_page()
    page.play_figure_8()
    if page.is_shown("#editor"):
        page.press("#toggle-editor")
    present, lines = page.text("#play-stage"), page.lines()
    assert page.texts("#play .card.down") and "role" not in page.text("#play [data-card=node1]")

    page.play("#proof button")
    in_view = """const { top, bottom } = document.querySelector(".cm-scroller").getBoundingClientRect();
        return [...document.querySelectorAll(".has-run")].map((line) => line.getBoundingClientRect())
            .some((line) => line.top >= top && line.bottom <= bottom)"""
    wait_until(lambda: page.browser.run(in_view), "a marked line is in view")
    assert page.text("#past-step") == f"This is the run after step {page.texts('#proof button')[0]}."
    assert "apply index=1 value=a" in page.text("#play [data-card=node1]:not(.down)")
    assert page.texts("#play .changed") == []
    page.move("node1", "crash")
    assert "Take over" in page.text("#play-notice") and page.lines() == lines

    page.play("#to-present")
    assert page.text("#play-stage") == present and not page.is_shown("#past-notice")


def long_the_stage_also_goes_back_into_a_round_and_into_the_calm_ending():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": read("course/tests/exercises/mutual-exclusion/ricart_agrawala.py")})
    for move in "#play-round", ".calm":
        page.begin_game("tie, 3 nodes")
        page.move("node1", "request")
        page.play(move)
        page.choose_step(2)
        page.play()
        assert sorted(page.text("#play .place .message b").split()) == ["reply", "request"], move


LONG_MESSAGES = """from ordem import Node


class Leader(Node):
    def on_request(self, body):
        append = {"type": "append", "term": 1, "prevLogIndex": 0, "entries": [], "leader_commit": 0}
        self.send("node2", append | {"entries": [[1, "a"]]})
        for count in range(6):  # a crowded door, whose messages differ in one field
            self.send("node3", append | {"entries": [[1, "a"]] * count})
        self.send("node4", {"type": "vote", "term": 1})
"""


def long_messages_of_a_kind_show_the_same_fields():
    page = shared_page()
    page.set("exercise", "raft")
    page.open_files({"raft.py": LONG_MESSAGES})
    page.begin_game("restarts, 5 nodes")
    page.move("node1", "request")
    details = page.texts("#play .place .message small")
    assert sorted(details) == ["t=1 pli=0 e=[1 a] lc=0", "t=1 pli=0 e=[] lc=0", "term=1"], details


def long_the_same_moves_are_played_with_changed_code():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[1]})
    page.play("#tab-play")
    page.move("node2", "request")
    page.move("node1", "deliver")

    if not page.is_shown("#editor"):
        page.press("#toggle-editor")

    def add_to_the_class(line):
        page.add_code(f"    {line}\n")
        assert page.is_shown("#replay")
        page.play("#replay")

    add_to_the_class("def on_request(self, body): pass")
    assert "there is no such message" in page.text("#play-notice")
    assert page.text("#step").startswith("After step 1:")
    add_to_the_class("if x = 1: pass")
    assert "SyntaxError" in page.text("#play") and page.text(".has-error") == "if x = 1: pass"

    page.browser.click(".cm-content")
    page.chord(CONTROL, "a")
    page.paste(ATTEMPTS[1])
    page.play("#replay")
    page.browser.picture("page-replayed")
    assert page.text("#step").startswith("After step 2:") and page.text("#play-notice") == ""


def long_a_syntax_error_loses_no_move():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[2]})
    page.begin_game("tie, 3 nodes")
    for node in "node2", "node3":
        page.move(node, "request")
        page.move("node1", "deliver", "acquire")
    page.move("node2", "deliver", "grant")
    lines = page.lines()
    if not page.is_shown("#editor"):
        page.press("#toggle-editor")
    page.add_code("if x = 1: pass\n")
    page.play("#replay")
    page.browser.picture("page-syntax-error")
    notice, faults = page.text("#play-notice"), page.texts("#play .card.down")

    with scratch_folder() as folder:
        scene = page.download(Path(folder, "saved"), "#save-run").read_text(encoding="utf-8")
    assert len(re.findall("^step ", scene, re.M)) == 1 + 5, (scene, notice, faults)
    assert notice.startswith("With this code, the run ends earlier. Moves that are kept, but not played: 5.")
    assert "restart" not in notice and faults == [] and "error" in page.text("#play [data-card=node1]")

    page.play("#redo")
    page.browser.click(".cm-content")
    page.chord(CONTROL, "a")
    page.paste(ATTEMPTS[2])
    page.play("#replay")
    assert page.lines() == lines


def long_take_over_asks_before_it_replaces_own_moves():
    page = shared_page()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[1]})
    page.choose_step(1)
    page.play("#take-over")
    page.move("node1", "deliver")
    own = page.lines()

    for is_yes in False, True:
        page.press("#tab-result")
        page.choose_step(3)
        page.press_for_dialog("#take-over")
        page.answer_dialog(is_yes)
        page.play()
        page.play("#tab-play")
        assert (page.lines() == own) != is_yes


# Tier: submission
def long_the_calm_ending_loses_only_what_the_player_has_lost():
    page = shared_page()
    page.set("exercise", "remote-call")
    right = read("course/tests/exercises/remote-call/call_numbers.py")
    page.open_files({"account.py": right.replace('self.set_timer("retry", 100)', "pass")})
    page.play("#tab-play")
    page.play("#play .request:not([aria-disabled])")
    assert sum(in_transit(page)) == 1
    page.play(".calm")
    page.browser.picture("page-calm")
    assert page.text("#headline b") == "✓ This run keeps all guarantees."
    save_and_compare(page)
    page.choose_step(2)
    page.play()
    assert page.text("#past-step").startswith("These are the nodes after step 2")
    page.play("#to-present")

    page.play("#undo")
    page.press("#modes .lose")
    page.play("#play-round")
    page.play(".calm")
    assert page.text("#headline b").startswith("✗")
    save_and_compare(page)


def long_a_pass_shows_a_passing_run():
    page = shared_page()
    page.try_files("remote-call", {"account.py": read("course/tests/exercises/remote-call/call_numbers.py")})
    assert page.text("#headline b") == "✓ This run keeps all guarantees.", page.text("#result")
    assert sum("⇒ answer" in line for line in page.lines()) >= 2
    page.choose_step(3)
    page.play("#take-over")
    assert page.text("#step").startswith("After step 3:") and page.texts("#play .place .message")


def long_a_foreign_scene_is_refused_with_the_reason():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[1]})
    for text, reason in {
        read("scenes/1-two-writers.scene"): "run.scene is no scene of an exercise",
        "exercise bank\nstep a": "the exercise bank, which this page does not have",
        f"exercise {MUTEX}\nprogram M.java\n| class M {{}}\nstep a": "Not opened: M.java",
        f"exercise {MUTEX}\nstep a\nstep b\nkill node9": 'there is no process "node9"',
        f"exercise {MUTEX}\nlevel none\nstep a": 'has no level "none"',
    }.items():
        page.press("#tab-task")
        open_scene(page, text)
        assert reason in page.text("#message, #play-error"), page.text("#message, #play-error")
    page.play("#rewind")
    assert page.texts(".request"), "a new game begins"


def long_the_lesson_keeps_its_addresses_in_the_full_page():
    page = shared_page()
    try:
        released.open_lesson_addresses(page.browser, page.url)
        released.open_lesson_results(page.browser, page.url)
    finally:
        shared_page.cache_clear()


def long_what_the_page_of_1_5_0_has_stored_opens():
    with scratch_folder() as folder:
        released.unpack("browser", folder, "be6cc1bf")
        stored = json.loads(Path(folder, "localStorage.json").read_text(encoding="utf-8"))
    page = shared_page()
    page.browser.run("localStorage.clear(); Object.assign(localStorage, arguments[0])", stored)
    try:
        page.open()
        assert page.text("#algorithm :checked").startswith("Ricart") and "as the textbook" in page.code()
        assert page.text("#points") == "10 of 100 points"
        page.play("#tab-play")
        assert "node2 enters while node1" in page.text("#headline b")
    finally:
        page.browser.run("localStorage.clear()")
        shared_page.cache_clear()


def long_what_the_page_of_1_4_0_has_stored_opens():
    with scratch_folder() as folder:
        released.unpack("browser", folder, "09e4f49c")
        stored = json.loads(Path(folder, "localStorage.json").read_text(encoding="utf-8"))
        scene = Path(folder, "mutual-exclusion.scene").read_text(encoding="utf-8")
    page = shared_page()
    page.browser.run("localStorage.clear(); Object.assign(localStorage, arguments[0])", stored)
    try:
        page.open()
        assert page.text("#algorithm :checked").startswith("Ricart") and "RicartAgrawala" in page.code()
        assert page.text("#points") == "70 of 100 points"
        page.play("#tab-play")
        assert page.text("#headline b").startswith("✗ node1 waits forever")
        lines = page.lines()

        page.play("#rewind")
        page.press("#tab-task")
        page.browser.run("window.confirm = () => true")  # the stored game has the student's own moves
        open_scene(page, scene)
        assert page.lines() == lines
    finally:
        page.browser.run("localStorage.clear()")
        shared_page.cache_clear()


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
