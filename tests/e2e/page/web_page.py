"""Builds a page with the lesson, and reads and presses its elements."""

import fcntl
import functools
import os
import subprocess

from browser import shared_browser
from ordem import BUILD, ROOT, environment_without

CONTROL, ENTER, SHIFT, TAB, ESCAPE, F8, DOWN, END = "\ue009\ue007\ue008\ue004\ue00c\ue038\ue015\ue010"
DELETE, PAGE_UP, PAGE_DOWN = "\ue017\ue00e\ue00f"


@functools.cache
def make_once(path):
    """Only these tests need the page's tools, so they build it themselves, one file at a time."""
    with open(os.path.join(BUILD, "page.lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        environment = environment_without("MAKE", "MFLAGS")
        done = subprocess.run(["make", path], cwd=ROOT, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return os.path.join(ROOT, path)


class WebPage:
    """A page in a browser that has `run(script, *arguments)` and `send("url", url=…)`."""

    def __init__(self, url, browser=None):
        self.url = url
        self.browser = browser or shared_browser()

    def show_lesson(self, prepare):
        """Opens the lesson as a new visitor. Calls `prepare` while no timer of the page is pending."""
        self.browser.send("url", url="about:blank")
        self.browser.send("url", url=self.url)
        self.browser.run("localStorage.clear()")
        prepare()

    def texts(self, selector):
        script = "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)"
        return self.browser.run(script, selector)

    def text(self, selector):
        return " ".join(" ".join(self.texts(selector)).split())

    def is_shown(self, selector):
        return self.browser.run("return document.querySelector(arguments[0]).checkVisibility()", selector)

    def press(self, selector):
        self.browser.run("document.querySelector(arguments[0]).click()", selector)

    def speak(self, language):
        if self.browser.run("return document.documentElement.lang") != language:
            self.press("#translate")

    def chord(self, *keys):
        """Presses the keys together."""
        strokes = [{"type": "keyDown", "value": key} for key in keys]
        strokes += [{"type": "keyUp", "value": key} for key in reversed(keys)]
        self.browser.send("actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])
