#!/usr/bin/python3
"""A visitor's way through the lesson, docs/lesson.html."""

import functools
import os
import random
import re
import shutil
import sys
from itertools import permutations, product
from pathlib import Path

from files import read
from firefox import Firefox
from lesson_page import ARRIVALS, STEPS, TAKEOVER, Lesson
from ordem import ROOT, scratch_folder, wait_until
from tap import main
from web_page import DELETE, DOWN, ENTER, PAGE_DOWN, PAGE_UP, TAB, WebPage


def new_lesson():
    page = WebPage(f"file://{ROOT}/docs/lesson.html")
    page.browser.resize(*SCREENS[0][:2])
    return Lesson(page)


shared_lesson = functools.cache(new_lesson)  # for the first tests; the later ones open pages of their own


# The names of the clients that are not wholly on the screen.
FIND_HIDDEN_CLIENTS = """
    function findHiddenClients() {
        const boxOf = (selector) => document.querySelector(selector).getBoundingClientRect();
        const room = boxOf("#lesson-middle");
        const floor = Math.min(room.bottom, boxOf("#lesson .foot").top, innerHeight);
        return [...document.querySelectorAll("#lesson .card.below")].flatMap((card) => {
            const { left, right, top, bottom } = card.getBoundingClientRect();
            const isShown = left >= 0 && right <= innerWidth && top >= room.top && bottom <= floor;
            return isShown ? [] : [card.ariaLabel];
        });
    }
"""

# Clicks and causes faults at random, also while messages travel. Returns the screen after each move.
PLAY_RANDOMLY = """
    const [draws, faults] = arguments;
    const all = (selector) => [...document.querySelectorAll(`#lesson ${selector}`)];
    const pick = (items) => items[Math.floor(draws.pop() * items.length)];
    const writes = ".row:last-child .cell:not(.gap) b, .tally .cell:not(.hollow) b";
    const look = () => ({
        replicas: all(".column > .card").map((card) => ({
            isDown: card.matches(".down"),
            delivered: [...card.querySelectorAll(writes)].map((b) => b.textContent.trim()),
        })),
        hidden: findHiddenClients(),
    });
    const history = [];
    for (let move = 0; ; move++) {
        const moves = all(".place:not([aria-disabled])").map((place) => () => place.click());
        const buttons = all(".actions button:not([aria-disabled])");
        if (isBusy()) moves.push(ownMove);
        if (faults.length > 0 && buttons.length > 0 && (move >= faults[0] || moves.length === 0)) {
            faults.shift();
            pick(buttons).click();
        } else if (moves.length > 0) {
            pick(moves)();
        } else {
            return history;
        }
        history.push(look());
    }
"""
# The width, the height, and whether the code is open. On a phone, the code is below the stage.
SCREENS = ((1280, 720, False), (1280, 720, True), (1366, 650, False), (390, 844, False))
RANDOM_RUNS = 4 * int(os.environ.get("SEEDS", "1"))  # in each step


# Tier: submission
def long_the_same_choices_lead_through_all_steps():
    follow_all_steps(shared_lesson())


def long_the_lesson_works_in_firefox():
    with Firefox() as firefox:
        follow_all_steps(Lesson(WebPage(f"file://{ROOT}/docs/lesson.html", firefox)))


def follow_all_steps(lesson):
    page = lesson.page
    assert not page.is_shown("#lesson-code")
    lesson.settle()
    for node, value in ARRIVALS:
        lesson.deliver(node, value)
    assert (lesson.values(), lesson.verdict(), lesson.count()) == ("BBA", "The replicas disagree.", 6)
    lesson.press("main")
    lesson.settle()
    assert (lesson.values(), lesson.verdict(), lesson.count()) == ("BBA", "The replicas disagree.", 8)

    for count, after_crash in ((12, "BBB"), (6, "BBB"), (16, "BCC")):
        lesson.press("main")
        cards = [page.text("#lesson [data-card=node3]") for _ in lesson.own_moves()]
        assert any(re.search("#2 x = B .*needs #1", card) for card in cards), cards
        assert (lesson.values(), lesson.verdict(), lesson.count()) == ("BBB", "The replicas agree.", count)
        lesson.press("main")
        lesson.deliver_all()
        verdict = "The store survives." if "C" in after_crash else "Everything stops."
        assert (lesson.values(), lesson.verdict()) == (after_crash, verdict)

    lesson.press("again")
    assert lesson.values() == "???"
    lesson.settle()
    assert (lesson.values(), lesson.verdict()) == ("BCC", "The store survives.")

    page.press("#lesson [data-card=node3] .crash")
    lesson.deliver_all()
    assert lesson.verdict() == "Everything stops."
    results = [
        "disagree · 2×3 msgs",
        "disagree · 2×4 msgs",
        "agree, but stop · 2×6 msgs",
        "agree, but stop · 2×3 msgs",
        "agree, and go on · 2×8 msgs",
    ]
    assert page.texts("#lesson-steps small") == results
    lesson.press("undo")
    assert (lesson.values(), lesson.verdict()) == ("BCC", "The store survives.")

    lesson.press("main")
    play_the_last_step(lesson)
    assert page.texts("#onward-recap td b") == [re.search(r"×(\d+)", each)[1] for each in results]
    dots = "return [...document.querySelectorAll('#onward .bar')].map((e) => e.offsetWidth / e.offsetHeight)"
    assert lesson.run(dots) == list(map(int, page.texts("#onward-recap td b")))
    page.press("#onward-close")
    assert not page.is_shown("#onward")

    lesson.reload()
    assert page.texts("#lesson-steps small") == [*results, "the promise saves x = A"]
    page.press("#onward-again")
    lesson.reload()
    assert page.texts("#lesson-steps small") == [] and lesson.run("return location.hash") == "#lesson/1"


def play_the_last_step(lesson):
    """Does what the screen proposes, up to the dialog that ends the lesson."""
    page = lesson.page
    assert lesson.values() == "???" and lesson.run("return document.getElementById('lesson-reports').checked")
    lesson.settle()
    assert (lesson.values(), lesson.verdict()) == ("A??", "node1 has two votes for #1: a majority.")
    assert page.text("#lesson .tally.decided.fresh .majority") == "node1 node2"
    lesson.press("main")
    lesson.settle()
    lesson.deliver_on(3, 2)
    assert "I voted for #1 x = A promise" in page.text("#lesson [data-seat='node2>node3']")
    assert lesson.outlined() == {"voted": [1, 2], "promised": [2, 3], "shared": [2]}
    lesson.deliver_all()
    assert (lesson.values(), lesson.verdict()) == ("AAA", "#1 is x = A at all three nodes.")
    assert lesson.values("y") == "?BB"
    lesson.press("main")
    lesson.deliver_on(1, 3)
    assert lesson.verdict() == "node3 refuses the old leader’s “accept”."
    while page.text("#lesson-buttons .main") == "Go on":
        lesson.press("main")
    assert (lesson.values(), lesson.values("y"), lesson.verdict()) == ("AAA", "BBB", "No write is lost.")

    for switch, verdict in (
        ("#lesson-buttons .main", "An acknowledged write is gone."),
        ("#lesson-reports", "#1 is x = A at all three nodes."),
        ("#lesson-reports", "An acknowledged write is gone."),
    ):
        page.press(switch)
        assert lesson.values() == "A??"
        lesson.deliver_all()
        assert lesson.verdict() == verdict
        assert page.texts("#lesson .is-lost") == (["x is lost"] * 2 if "gone" in verdict else [])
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
    assert lesson.values() == "B??" and not lesson.page.texts("#lesson .down")


def long_the_code_is_that_of_the_rules_and_marks_what_the_last_click_ran():
    lesson = shared_lesson()
    page = lesson.page
    lesson.press("code")
    for step in *STEPS, TAKEOVER:
        lesson.go(step)
        shown = lesson.run("""return [...document.querySelectorAll("#lesson-lines :is(h3, [data-line])")]
                .map((each) => [each.dataset.line ?? null, each.textContent])""")
        assert ("marked" in page.text("#lesson-marks")) == bool(page.texts("#lesson-lines mark"))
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
    assert "marked" in page.text("#lesson-marks")
    assert "ACTION_HOLD" in marked and "ACTION_DELIVER" not in marked and "message_number" not in marked
    lesson.deliver(1, 1)
    marked = page.text("#lesson-lines mark")
    assert "ACTION_HOLD" not in marked and "ACTION_DELIVER, due" in marked
    lesson.press("code")


def check_random_run(lesson, step, history):
    """The expected verdict comes only from the cards."""
    for state in history:
        logs = [replica["delivered"] for replica in state["replicas"]]
        assert step < 3 or all(log == max(logs, key=len)[: len(log)] for log in logs)
    replicas = history[-1]["replicas"]
    logs = [replica["delivered"] for replica in replicas if not replica["isDown"]]
    orders = {tuple(replica["delivered"][:2]) for replica in replicas if len(replica["delivered"]) >= 2}
    writes = lesson.page.texts("#lesson .below .value")
    has_stopped = any(write not in log for write in writes for log in logs)
    has_crash = bool(lesson.page.texts("#lesson .down"))

    assert (lesson.verdict() == "Everything stops.") == has_stopped
    assert ("disagree" in lesson.verdict()) == (not has_stopped and len(orders) > 1)
    assert has_crash or not has_stopped
    assert step < 3 or all(log == logs[0] for log in logs)
    if step == 5 and has_crash:
        assert has_stopped == (len(logs) < 2) and (has_stopped or "x\u00a0=\u00a0C" in logs[0])


def play_randomly(lesson, step, seed):
    """Returns the history of a run, in which no client has left the screen."""
    chance = random.Random(f"{step}/{seed}")
    count = 2 if step == TAKEOVER else (0, 1, 1, 2)[seed % 4]
    lesson.go(step)
    lesson.press("reset")
    faults = sorted(chance.randrange(12) for _ in range(count))
    history = lesson.run(FIND_HIDDEN_CLIENTS + PLAY_RANDOMLY, [chance.random() for _ in range(300)], faults)
    assert not any(state["hidden"] for state in history), f"step {step}, seed {seed}: a client is hidden"
    return history


def long_any_clicks_and_crashes_get_the_true_result():
    lesson = shared_lesson()
    for step, seed in product(STEPS, range(RANDOM_RUNS)):
        history = play_randomly(lesson, step, seed)
        try:
            check_random_run(lesson, step, history)
            ending = lesson.values(), lesson.verdict(), lesson.count()
            lesson.press("again")
            lesson.settle()
            assert (lesson.values(), lesson.verdict(), lesson.count()) == ending
        except AssertionError as error:
            raise AssertionError(f"step {step}, seed {seed}: {lesson.verdict()} {history[-1]}") from error


def fill_the_cards(lesson):
    """Step 5 with its most rows: #1 stays empty, x = A is sent again, and each crash brings a write."""
    lesson.go(5)
    lesson.press("reset")
    lesson.settle()
    lesson.deliver(3, 2)
    lesson.page.press("#lesson [data-card=node1] .crash")
    lesson.settle()
    lesson.deliver_on(2, 3)
    lesson.deliver_all()
    lesson.page.press("#lesson [data-card=node3] .crash")
    lesson.deliver_all()
    assert len(lesson.page.texts("#lesson [data-card=node2] .tally")) == 5


def long_no_client_leaves_the_screen_in_any_order():
    lesson = shared_lesson()
    try:
        for (width, height, has_code), language in product(SCREENS, ("pt-BR", "en")):
            lesson.page.browser.resize(width, height)
            lesson.page.speak(language)
            if lesson.page.is_shown("#lesson-code") != has_code:
                lesson.press("code")
            try:
                fill_the_cards(lesson)
                assert lesson.run(FIND_HIDDEN_CLIENTS + "return findHiddenClients()") == []
                for step, seed in product((*STEPS, TAKEOVER), range(3, RANDOM_RUNS)):  # seed 3: two crashes
                    play_randomly(lesson, step, seed)
            except AssertionError as error:
                raise AssertionError(f"{width}x{height}, code: {has_code}, {language}") from error
    finally:
        lesson.page.speak("en")
        lesson.page.browser.resize(*SCREENS[0][:2])


def long_the_votes_stay_inside_their_cards_at_any_width():
    find_overflows = """return [...document.querySelectorAll("#lesson .tally > *")].filter((each) =>
        each.getBoundingClientRect().right > each.closest(".card").getBoundingClientRect().right).length"""
    read_vote = """const vote = document.querySelector("#lesson .vote.cast");
        const hasText = getComputedStyle(vote).fontSize !== "0px";
        return hasText ? vote.innerText.trim() : getComputedStyle(vote, "::before").content"""
    lesson = shared_lesson()
    fill_the_cards(lesson)
    try:
        lesson.page.speak("pt-BR")  # its words are longer
        for width in range(360, 1400, 20):
            lesson.page.browser.resize(width, 720)
            assert lesson.run(find_overflows) == 0, width
            assert re.fullmatch(r'node\d|"✓"', lesson.run(read_vote)), width  # a digit would read as a count
    finally:
        lesson.page.speak("en")
        lesson.page.browser.resize(*SCREENS[0][:2])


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
        assert sorted(lesson.values()) == ["B", "C", "C"]


# Tier: submission
def long_the_last_node_cannot_crash_and_the_page_names_a_way_on():
    lesson = new_lesson()
    page = lesson.page
    lesson.go(4)
    for node in (2, 3):
        lesson.deliver_all()
        page.press(f"#lesson [data-card=node{node}] .crash")
    lesson.deliver_all()
    assert "Try again, and crash the leader first." in page.text("#lesson")
    assert len(page.texts("#lesson .card.down")) == 2 and page.browser.errors() == []
    page.browser.picture("lesson-last-node", whole=False)

    assert page.text("#lesson-buttons .main") == "Try again"
    lesson.click("#lesson-buttons .main")
    assert page.texts("#lesson .card.down") == []


def long_the_main_button_works_after_any_two_crashes():
    lesson = new_lesson()
    for step, nodes in product(STEPS, permutations((1, 2, 3), 2)):
        lesson.go(step)
        lesson.press("reset")
        for node in nodes:
            lesson.page.press(f"#lesson [data-card=node{node}] .crash")
        lesson.deliver_all()
        lesson.press("main")
        lesson.deliver_all()
        assert lesson.page.browser.errors() == [], (step, nodes)


def long_the_link_of_the_recap_leaves_the_lesson_open():
    lesson = new_lesson()
    browser = lesson.page.browser
    lesson.go(TAKEOVER)
    play_the_last_step(lesson)
    list_tabs = functools.partial(browser.ask, "GET", f"/session/{browser.session}/window/handles")
    tabs = set(list_tabs())
    lesson.click("#onward-page")
    (other,) = wait_until(lambda: set(list_tabs()) - tabs, "a second tab")
    browser.devtools("Target.closeTarget", targetId=other)
    assert lesson.page.is_shown("#onward") and lesson.verdict() == "An acknowledged write is gone."


def long_one_key_of_a_remote_leads_through_the_whole_lesson():
    lesson = new_lesson()
    verdicts = []
    while not lesson.page.is_shown("#onward"):
        lesson.page.browser.keys(PAGE_DOWN)
        verdicts.append(lesson.verdict())
        assert lesson.run("return nextPause()") is None and len(verdicts) < 200, verdicts
    story = ["The replicas disagree.", "node3 holds #2 back.", "Everything stops.", "node2 wants to lead."]
    story += [
        "node2 now leads.",
        "The store survives.",
        "No write is lost.",
        "An acknowledged write is gone.",
    ]
    assert [each for each in dict.fromkeys(verdicts) if each in story] == story, verdicts


def long_a_paused_replay_waits_for_space():
    lesson = new_lesson()
    browser = lesson.page.browser
    lesson.deliver_all()
    lesson.click("#lesson-steps button:nth-child(1)")
    lesson.click("#lesson-buttons .pause")
    assert lesson.run("return nextPause()") is None
    browser.keys(3 * " ")  # the clients write, the nodes send, and one message arrives
    assert lesson.values() == "A??" and lesson.run("return nextPause()") is None
    lesson.click("#lesson-buttons .pause")
    lesson.settle()
    assert lesson.values() == "BBB"
    browser.keys(PAGE_UP)
    assert lesson.values() == "BBA"

    lesson.click("#lesson-steps button:nth-child(1)")
    browser.keys(TAB + " ")
    assert lesson.run("return location.hash") == "#lesson/2"


def long_a_replay_of_paxos_can_be_read():
    lesson = new_lesson()
    lesson.deliver_all()
    lesson.go(5)
    moments = [(lesson.page.text("#lesson-verdict"), pause) for pause in lesson.own_moves()]
    words = sum(len(sentence.split()) for sentence in dict(moments))
    minutes = sum(pause for _, pause in moments) / 60_000
    assert words / minutes < 250, moments


def long_without_webassembly_the_page_says_what_it_needs():
    page = WebPage(f"file://{ROOT}/docs/lesson.html")
    script = page.browser.devtools(
        "Page.addScriptToEvaluateOnNewDocument", source="delete window.WebAssembly"
    )
    try:
        page.show_lesson(page.browser.clear_logs)
        for language, words in (("pt-BR", "precisa de WebAssembly"), ("en", "needs WebAssembly")):
            page.speak(language)
            page.browser.keys(" ")
            assert words in page.browser.run("return document.body.innerText")
        assert page.browser.errors() == []
    finally:
        page.browser.devtools("Page.removeScriptToEvaluateOnNewDocument", **script)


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
