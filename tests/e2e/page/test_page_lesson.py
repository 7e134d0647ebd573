#!/usr/bin/python3
"""A visitor's way through the lesson, docs/lesson.html."""

import functools
import os
import random
import shutil
import sys
from itertools import permutations, product
from pathlib import Path

from files import read
from lesson_page import ARRIVALS, STEPS, TAKEOVER, Lesson
from ordem import ROOT, scratch_folder
from tap import main
from web_page import DELETE, DOWN, ENTER, WebPage


@functools.cache
def shared_lesson():
    """For the first tests. The later ones open pages of their own."""
    return Lesson(WebPage(f"file://{ROOT}/docs/lesson.html"))


# Clicks and crashes at random, also while messages travel. Returns the replicas after each move.
PLAY_RANDOMLY = """
    const [draws, crashes] = arguments;
    const all = (selector) => [...document.querySelectorAll(`#lesson ${selector}`)];
    const pick = (items) => items[Math.floor(draws.pop() * items.length)];
    const look = () => all(".column > .card").map((card) => ({
        isDown: card.matches(".down"),
        applied: [...card.querySelectorAll(".row:last-child .cell:not(.gap) b")]
            .map((b) => b.textContent.trim()),
    }));
    const history = [];
    for (let move = 0; ; move++) {
        const moves = all(".place:not([aria-disabled])").map((place) => () => place.click());
        if (isBusy()) moves.push(ownMove);
        if (crashes.length > 0 && (move >= crashes[0] || moves.length === 0)) {
            crashes.shift();
            pick(all(".crash:not([aria-disabled])")).click();
        } else if (moves.length > 0) {
            pick(moves)();
        } else {
            return history;
        }
        history.push(look());
    }
"""
RANDOM_RUNS = 4 * int(os.environ.get("SEEDS", "1"))  # in each step


# Tier: submission
def long_the_same_choices_lead_through_all_steps():
    lesson = shared_lesson()
    page = lesson.page
    assert not page.is_shown("#lesson-code")
    lesson.settle()
    for node, value in ARRIVALS:
        lesson.deliver(node, value)
    assert (lesson.values(), lesson.verdict(), lesson.count()) == ("221", "The replicas disagree.", 6)
    lesson.press("main")
    lesson.settle()
    assert (lesson.values(), lesson.verdict(), lesson.count()) == ("221", "The replicas disagree.", 8)

    for count, after_crash in ((8, "222"), (4, "222"), (16, "233")):
        lesson.press("main")
        waits = [page.text("#lesson [data-card=node3] :is(.hollow, .gap)") for _ in lesson.own_moves()]
        assert "#2 x = 2 needs #1" in waits, waits
        assert (lesson.values(), lesson.verdict(), lesson.count()) == ("222", "The replicas agree.", count)
        lesson.press("main")
        lesson.deliver_all()
        verdict = "The store survives." if "3" in after_crash else "Everything stops."
        assert (lesson.values(), lesson.verdict()) == (after_crash, verdict)

    lesson.press("again")
    assert lesson.values() == "???"
    lesson.settle()
    assert (lesson.values(), lesson.verdict()) == ("233", "The store survives.")

    page.press("#lesson [data-card=node3] .crash")
    lesson.deliver_all()
    assert lesson.verdict() == "Everything stops."
    assert page.texts("#lesson-steps small") == [
        "disagree · 6 msgs",
        "disagree · 8 msgs",
        "agree, but stop · 8 msgs",
        "agree, but stop · 4 msgs",
        "agree, and go on · 16 msgs",
    ]
    lesson.press("undo")
    assert (lesson.values(), lesson.verdict()) == ("233", "The store survives.")

    lesson.press("main")
    play_the_last_step(lesson)
    page.press("#onward-close")
    assert not page.is_shown("#onward")


def play_the_last_step(lesson):
    """Does what the screen proposes, up to the dialog that ends the lesson."""
    page = lesson.page
    lesson.deliver_on(3, 2)
    assert "I voted for #1 x = 1 promise, ballot 2" in page.text("#lesson [data-seat='node2>node3']")
    lesson.deliver_all()
    assert (lesson.values(), lesson.verdict()) == ("122", "#1 is x = 1 at all three nodes.")
    lesson.press("main")
    lesson.deliver_on(1, 3)
    assert lesson.verdict() == "node3 refuses the old leader’s message."
    lesson.deliver_all()
    assert (lesson.values(), lesson.verdict()) == ("222", "No write is lost.")

    for switch, verdict in (
        ("#lesson-buttons .main", "An acknowledged write is gone."),
        ("#lesson-empties", "#1 is x = 1 at all three nodes."),
        ("#lesson-empties", "An acknowledged write is gone."),
    ):
        page.press(switch)
        assert lesson.values() == "1??"
        lesson.deliver_all()
        assert lesson.verdict() == verdict
    lesson.press("main")
    assert page.is_shown("#onward") and "docs/short.md" in page.text("#onward")


def long_the_keys_of_the_lesson_neither_crash_nor_lose():
    lesson = shared_lesson()
    lesson.go(1)
    lesson.press("reset")
    lesson.settle()
    lesson.run("document.querySelector('#lesson [data-door=node1] .place').focus()")
    lesson.page.browser.keys(DELETE)
    assert lesson.values() == "???"
    lesson.page.browser.keys(4 * DOWN + ENTER)
    assert lesson.values() == "2??" and not lesson.page.texts("#lesson .down")


def long_the_code_is_that_of_the_rules_and_marks_what_the_last_click_ran():
    lesson = shared_lesson()
    page = lesson.page
    lesson.press("code")
    for step in *STEPS, TAKEOVER:
        lesson.go(step)
        shown = lesson.run(
            """return [...document.querySelectorAll("#lesson-lines :is(h3, [data-line])")]
                .map((each) => [each.dataset.line ?? null, each.textContent])"""
        )
        assert 5 < len(shown) < (65 if step == TAKEOVER else 45) and page.texts("#lesson-lines .tok-keyword")
        for number, text in shown:
            if number is None:
                source = read(ROOT, text).splitlines()
            else:
                assert source[int(number) - 1].strip() == text

    lesson.go(3)
    lesson.press("reset")
    lesson.settle()
    lesson.deliver(1, 2)
    marked = page.text("#lesson-lines mark")
    assert "ACTION_HOLD" in marked and "ACTION_DELIVER" not in marked and "message_number" not in marked
    lesson.deliver(1, 1)
    marked = page.text("#lesson-lines mark")
    assert "ACTION_HOLD" not in marked and "ACTION_DELIVER, due" in marked
    lesson.press("code")


def check_random_run(lesson, step, history):
    """The expected verdict comes only from the cards."""
    for replicas in history:
        longest = max((replica["applied"] for replica in replicas), key=len)
        assert step < 3 or all(each["applied"] == longest[: len(each["applied"])] for each in replicas)
    logs = [replica["applied"] for replica in history[-1] if not replica["isDown"]]
    writes = lesson.page.texts("#lesson .below .value")
    has_stopped = any(write not in log for write in writes for log in logs)
    has_crash = bool(lesson.page.texts("#lesson .down"))

    assert (lesson.verdict() == "Everything stops.") == has_stopped
    assert ("disagree" in lesson.verdict()) == (not has_stopped and len({log[-1] for log in logs}) > 1)
    assert has_crash or not has_stopped
    assert step < 3 or all(log == logs[0] for log in logs)
    if step == 5 and has_crash:
        assert has_stopped == (len(logs) < 2) and (has_stopped or "x = 3" in logs[0])


def long_any_clicks_and_crashes_get_the_true_result():
    lesson = shared_lesson()
    for step, seed in product(STEPS, range(RANDOM_RUNS)):
        chance = random.Random(f"{step}/{seed}")
        crashes = sorted(chance.randrange(12) for _ in range((0, 1, 1, 2)[seed % 4]))
        lesson.go(step)
        lesson.press("reset")
        history = lesson.run(PLAY_RANDOMLY, [chance.random() for _ in range(300)], crashes)
        try:
            check_random_run(lesson, step, history)
            ending = lesson.values(), lesson.verdict(), lesson.count()
            lesson.press("again")
            lesson.settle()
            assert (lesson.values(), lesson.verdict(), lesson.count()) == ending
        except AssertionError as error:
            raise AssertionError(f"step {step}, seed {seed}: {lesson.verdict()} {history[-1]}") from error


def long_paxos_goes_on_without_any_one_node_and_stops_without_two():
    lesson = shared_lesson()
    for first, second in permutations((1, 2, 3), 2):
        lesson.go(5)
        lesson.press("reset")
        for node, verdict in ((first, "The store survives."), (second, "Everything stops.")):
            lesson.deliver_all()
            lesson.page.press(f"#lesson [data-card=node{node}] .crash")
            lesson.deliver_all()
            assert lesson.verdict() == verdict, (first, second)
        assert sorted(lesson.values()) == ["2", "3", "3"]


# Tier: submission
def long_the_committed_lesson_needs_no_other_file():
    with scratch_folder() as folder:
        page = WebPage(f"file://{shutil.copy(Path(ROOT, 'docs', 'lesson.html'), folder)}")
        page.browser.send("url", url="about:blank")
        page.browser.clear_logs()
        lesson = Lesson(page)
        for step in STEPS:
            lesson.go(step)
            lesson.deliver_all()
            assert "agree" in lesson.verdict(), step
        lesson.go(TAKEOVER)
        play_the_last_step(lesson)
        assert not page.is_shown("#onward-exercise")
        for language in ("pt-BR", "en"):
            page.speak(language)
            link = lesson.run("return document.querySelector('#onward a').getAttribute('href')")
            assert Path(ROOT, "docs", link).exists() and ("pt-BR" in link) == (language == "pt-BR")
        assert page.browser.errors() == [] and page.browser.requests() == []


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
