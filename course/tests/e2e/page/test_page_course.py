#!/usr/bin/python3
"""A new visitor's way through the full page: the lesson, the course and the tasks."""

import base64
import gzip
import re
import sys
from pathlib import Path

from lesson_page import STEPS, TAKEOVER, Lesson
from node_solutions import read
from ordem import ROOT, wait_until
from student_page import Page, built_page
from tap import main
from test_page_lesson import play_the_last_step


def open_as_visitor():
    page = Page().open()
    page.browser.run("localStorage.clear()")
    page.browser.send("url", url=page.url)
    return page


# Tier: submission
def long_the_lesson_leads_on_to_the_first_exercise():
    page = Page()
    lesson = Lesson(page)
    assert not page.is_shown("#editor")
    lesson.go(TAKEOVER)
    play_the_last_step(lesson)
    page.press("#onward-exercise")
    assert page.is_shown("#task") and lesson.run("return location.hash") == "#exercise/mutual-exclusion"
    page.press("#view-lesson")
    assert not page.is_shown("#onward")


def long_each_view_has_its_address_and_back_leads_there():
    page = open_as_visitor()
    views = [
        (None, "#lesson/1", "#lesson-steps :nth-child(1)[aria-current]"),
        ("#lesson-steps button:nth-child(4)", "#lesson/4", "#lesson-steps :nth-child(4)[aria-current]"),
        ("#view-course", "#course", "#course:not([hidden]) #scene:not([open])"),
        ("[data-exercise=election] .scenes button", "#scene/bully", "#scene[open] iframe"),
        ("#scene-close", "#course", "#course:not([hidden]) #scene:not([open])"),
        ("[data-exercise=raft] .opens", "#exercise/raft", "#work:not([hidden]) #task:not([inert])"),
        ("#tab-play", "#exercise/raft/play", "#work:not([hidden]) #play:not([inert]) .request"),
    ]

    def expect(address, selector):
        script = "return location.hash === arguments[0] && document.querySelector(arguments[1]) !== null"
        wait_until(lambda: page.browser.run(script, address, selector), address)

    for button, address, selector in views:
        if button:
            page.press(button)
        expect(address, selector)
    for _, address, selector in reversed(views[:-1]):
        page.browser.run("history.back()")
        expect(address, selector)

    for link, view in ("lesson/9", views[0]), ("exercise/none", views[2]), ("scene/%", views[2]):
        page.browser.run("location.hash = arguments[0]", link)
        expect(*view[1:])
    for _, address, selector in views[1], views[3]:
        page.browser.send("url", url="about:blank")
        page.browser.send("url", url=page.url + address)
        expect(address, selector)


def long_a_phone_shows_the_verdict_and_two_rows_of_controls():
    find_faults = """const [verdict, controls] = arguments;
        const boxes = [...document.querySelectorAll(controls)]
            .filter((each) => each.checkVisibility())
            .map((each) => each.getBoundingClientRect());
        const rows = new Set(boxes.map(({ top, bottom }) => Math.round((top + bottom) / 20)));
        const { top, bottom } = document.querySelector(verdict).getBoundingClientRect();
        const isOnScreen = 0 <= top && top < bottom && bottom <= innerHeight;
        return [rows.size > 2, !isOnScreen, boxes.some(({ right }) => right > innerWidth)]"""
    find_boxes = "return [...document.querySelectorAll(arguments[0])].map((e) => e.getBoundingClientRect())"
    page = Page()
    page.browser.resize(360, 640)
    try:
        lesson = Lesson(page, "pt-BR")
        for step in *STEPS, TAKEOVER:
            lesson.go(step)
            lesson.deliver_all()
            assert not any(lesson.run(find_faults, "#lesson-verdict", "#lesson .foot button")), step
        lesson.go(4)
        lesson.deliver_all()
        lesson.press("main")  # the crash of the leader, after which a client's write is refused
        lesson.deliver_all()
        values, names = (
            lesson.run(find_boxes, f"#lesson .card.below {each}") for each in (".value", ".head b")
        )
        assert values[0]["right"] < names[-1]["left"] and "recusada" in page.text("#lesson .card.below")
        lesson.press("code")
        assert lesson.run(find_boxes, "#lesson-lines")[0]["top"] < 640 / 2
        page.press("#view-work")
        page.set("exercise", "raft")
        page.play("#tab-play")
        assert not any(lesson.run(find_faults, "#headline", "#play-foot button"))
        assert not any(lesson.run(find_faults, "#headline", "header :is(button, select, input)"))
    finally:
        page.speak("en")
        page.browser.resize(1280, 720)


def long_the_course_has_every_exercise_and_scenes_without_their_programs():
    page = open_as_visitor()
    page.press("#view-course")
    names = page.browser.run(
        "return [...document.querySelectorAll('#topics li')].map(li => li.dataset.exercise)"
    )
    assert names[0] == "remote-call" and names[-1] == "raft"
    assert sorted(names) == sorted(path.parent.name for path in Path(ROOT).glob("exercises/*/exercise.txt"))
    assert "lab live" not in page.text("#topics")
    for path in Path(ROOT).glob("course/scenes/*.scene"):
        if exercise := re.search(r"^exercise +(\S+)", read(path), re.M):
            title = re.search(r"^title +([^|]*) \|", read(path), re.M)[1]
            assert f"▶ {title}" in page.texts(f"[data-exercise={exercise[1]}] .scenes button"), path

    page.press("[data-exercise=raft] .scenes button:last-child")
    wait_until(lambda: page.texts("#scene iframe"), "the scene opens")
    page.browser.send("frame", id=0)
    try:
        wait_until(lambda: "node1 wins term 1" in page.text("#sentence"), "the scene's script runs")
    finally:
        page.browser.send("frame/parent")
    page.press("#scene-close")

    html = Path(built_page()).read_text(encoding="utf-8")
    scenes = re.findall(r'data-scene="[^"]*">([^<]*)<', html)
    assert len(scenes) >= 11 and 'data-file="course/scenes' not in html and len(html) < 13_000_000
    assert not any(b"def on_" in gzip.decompress(base64.b64decode(scene)) for scene in scenes)


def long_a_task_has_all_words_of_its_page():
    """Only the sentence about copying the skeleton, the commands and the links to other pages differ."""
    page = Page().open_as_new()
    try:
        for language, name in (("pt-BR", "README.pt-BR.md"), ("en", "README.md")):
            page.speak(language)
            for path in Path(ROOT).glob(f"exercises/*/{name}"):
                if not path.with_name("exercise.txt").exists():
                    continue
                page.set("exercise", path.parent.name)
                text = path.read_text(encoding="utf-8").split("\n\n", 2)[2]
                text = re.sub(r"```.*?```|<!--.*?-->|!\[.*?\]|\]\(.*?\)", " ", text, flags=re.S)
                text = re.sub(r"(Copy the file|Copie\sde)\s[^:]*:", " ", text)
                shown = page.text("#task")
                at = 0
                for word in re.findall(r"[^\W\d_]+", text):
                    at = shown.find(word, at)
                    assert at >= 0, f"{path}: the task lacks {word}"
                assert "skeleton/" not in shown, path
    finally:
        page.speak("en")


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
