"""Builds the page of the exercises, and uses it as a student does."""

import contextlib
import glob
import os
import re
import shutil

from node_solutions import read
from ordem import BUILD, Skip, wait_until
from web_page import CONTROL, END, WebPage, make_once

STORED_FILES = "Object.keys(localStorage).filter((key) => /^ordem.(files|result|replaced|game)/.test(key))"

CHOOSE_FILES = """
    const transfer = new DataTransfer();
    for (const [name, text] of arguments[0]) transfer.items.add(new File([text], name));
    const input = document.getElementById("chosen-files");
    input.files = transfer.files;
    document.getElementById("message").className = "";
    input.dispatchEvent(new Event("change"));
"""

# Waits inside the page, because each question from outside takes processor time.
AWAIT_PHASE = """
    const [phases] = arguments;
    return new Promise((resolve) => {
        const look = () => phases.includes(document.body.dataset.phase) && resolve(true);
        new MutationObserver(look).observe(document.body, { attributes: true });
        setTimeout(() => resolve(false), 20000);
        look();
    });
"""

# Clicks an element, and returns the milliseconds until the page has drawn the engine's answer.
CLICK_AND_AWAIT = """
    const clickAndAwait = (element) => new Promise((resolve) => {
        const play = document.getElementById("play");
        const began = performance.now();
        const afterLayout = () => play.offsetHeight && performance.now() - began;
        const look = () => play.ariaBusy !== "true" && resolve(afterLayout());
        element?.click();
        new MutationObserver(look).observe(play, { attributes: true });
        look();
    });
"""

# Of the first channel that has a fitting message, it takes the newest. It may have to open a bundle.
MOVE = """
    const [node, kind, word, sender] = arguments;
    const stage = document.getElementById("play-stage");
    const mode = document.querySelector(`#modes .${kind}`);
    if (mode === null) {
        const button = stage.querySelector(`[data-card=${node}] .${kind}:not([aria-disabled])`);
        return button && clickAndAwait(button);
    }
    if (mode.ariaPressed !== "true") mode.click();
    const fits = (button) => button.getAttribute("aria-description")?.includes(word);
    for (const seat of stage.querySelectorAll(`[data-seat^=node${sender}][data-seat$=${node}]`)) {
        seat.querySelector(".count[aria-expanded=false]")?.click();
        const button = [...seat.querySelectorAll(".place, .list button")].findLast(fits);
        if (button) return clickAndAwait(button);
    }
    return null;
"""

# node1 and node5 take turns as leaders. Each move has the arguments of Page.move.
FIGURE_8 = """
    node1 timer; node2 deliver ask; node5 deliver ask; node1 deliver vote; node1 deliver vote; node1 request
    node1 timer; node2 deliver entries; node3 lose entries; node4 lose entries; node1 crash
    node5 timer; node3 deliver ask 5; node4 deliver ask 5; node5 deliver vote; node5 deliver vote
    node5 request; node5 crash
    node1 restart; node1 timer; node1 timer; node2 deliver term=3; node3 deliver term=3
    node1 deliver term=3; node1 deliver term=3
    node1 timer; node2 deliver entries; node3 deliver entries; node1 deliver stored; node1 deliver stored
    node1 deliver stored; node1 crash
    node5 restart; node5 timer; node5 timer; node3 deliver term=4; node4 deliver term=4
    node5 deliver term=4; node5 deliver term=4
    node5 timer; node3 deliver term=4; node4 deliver term=4; node5 deliver stored; node5 deliver stored
"""


def process_tree(pid):
    """A process and its descendants. Chromium starts some from other threads than its first."""
    children = []
    for path in glob.glob(f"/proc/{pid}/task/*/children"):
        with contextlib.suppress(OSError), open(path) as file:  # it may just have ended
            children += file.read().split()
    return [pid, *(each for child in children for each in process_tree(child))]


def processor_seconds(browser):
    ticks = 0
    for pid in process_tree(browser.process.pid):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat") as file:
            ticks += sum(map(int, file.read().rpartition(") ")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def built_page():
    if shutil.which("chromium") is None:
        raise Skip("chromium is not installed")
    make_once("page")
    return os.path.join(BUILD, "page", "ordem.html")


class Page(WebPage):
    """The page in a browser that has `run(script, *arguments)` and `send("url", url=…)`."""

    def __init__(self, url=None, browser=None):
        super().__init__(url or f"file://{built_page()}", browser)

    def show_lesson(self, prepare):
        """First waits for the engine, because its start also sets a timer."""
        self.open().play("#tab-play")
        prepare()
        self.press("#view-lesson")

    def open(self):
        """Goes on to the editor."""
        self.browser.send("url", url=self.url)
        self.press("#view-work")
        return self

    def open_as_new(self):
        """Opens the page without the files of earlier tests."""
        if self.open().browser.run(f"return {STORED_FILES}.length") > 0:
            self.browser.run("localStorage.clear()")
            self.open()
        return self

    def set(self, name, value):
        script = """const field = document.getElementById(arguments[0]);
            field.value = arguments[1];
            field.dispatchEvent(new Event("change"))"""
        self.browser.run(script, name, value)

    def code(self):
        """The lines that the editor has drawn, which are all of a short file."""
        return "\n".join(self.texts(".cm-line"))

    def open_files(self, files):
        """Replaces the student's code by these texts, through "Open"."""
        self.browser.run(f"{STORED_FILES}.forEach((key) => localStorage.removeItem(key))")
        self.browser.run(CHOOSE_FILES, list(files.items()))
        wait_until(lambda: self.texts("#message.news"), "the page opens the files")

    def paste(self, text):
        script = """const clipboardData = new DataTransfer();
            clipboardData.setData("text/plain", arguments[0]);
            const event = new ClipboardEvent("paste", { clipboardData, bubbles: true });
            document.activeElement.dispatchEvent(event)"""
        self.browser.run(script, text)

    def download(self, folder, button="#download"):
        """Downloads into a new folder, and returns the file."""
        folder.mkdir(parents=True)
        self.browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        self.browser.click(button)
        words = (
            self.text("#message").split()[2:] if button == "#download" else self.text("#play-notice").split()
        )
        name = words[0].removesuffix(".")
        wait_until(lambda: os.listdir(folder) == [name], "the download")
        return folder / name

    def press_for_dialog(self, selector):
        self.browser.send(f"element/{self.browser.find(selector)}/click")

    def answer_dialog(self, is_yes=True, text=None):
        if text is not None:
            self.browser.send("alert/text", text=text)
        self.browser.send("alert/accept" if is_yes else "alert/dismiss")

    def add_code(self, text):
        """Pastes at the end of the file."""
        self.browser.click(".cm-content")
        self.chord(CONTROL, END)
        self.paste(text)

    def wait_for(self, *phases):
        wait_until(lambda: self.browser.run(AWAIT_PHASE, phases), lambda: self.text("#result"))

    def run(self):
        self.press("#run")
        self.wait_for("idle")

    def try_files(self, exercise, files):
        self.set("exercise", exercise)
        self.open_files(files)
        self.run()

    def choose_step(self, number):
        script = """[...document.querySelectorAll("#story .number")]
            .find((each) => each.textContent === arguments[0]).click()"""
        self.browser.run(script, str(number))

    def lines(self):
        """The lines of the story, each step after its number."""
        script = """return [...document.querySelectorAll("#story .line")].map((line) => {
            const row = line.matches(".step, .omission") ? line.closest(".event") : null;
            const number = row?.firstChild.textContent ?? "";
            return `${number} ${line.textContent}`.trim() })"""
        return self.browser.run(script)

    def play(self, selector=None):
        """Clicks, if it has a selector, and waits for the answer of the tab "Play"."""
        script = "return clickAndAwait(arguments[0] && document.querySelector(arguments[0]))"
        return self.browser.run(CLICK_AND_AWAIT + script, selector)

    def move(self, node, kind, word="", sender=""):
        """Clicks a button of a card, or moves a message to that node. Returns the milliseconds."""
        waited = self.browser.run(CLICK_AND_AWAIT + MOVE, node, kind, word, sender)
        assert waited is not None, (node, kind, word, self.text("#play"))
        return waited

    def begin_game(self, level_and_nodes):
        self.play("#tab-play")
        self.set("beginning", self.texts("#beginning option").index(level_and_nodes))
        self.play()

    def play_figure_8(self):
        """Returns the milliseconds of each move."""
        self.set("exercise", "raft")
        self.open_files({"raft.py": read("course/scenes/programs/raft_figure_8.py")})
        self.begin_game("restarts, 5 nodes")
        return [self.move(*move.split()) for move in re.split("[;\n]", FIGURE_8.strip())]

    def nodes(self, group):
        """The rows of "variables", "disk" or "timers" by name. A cell that the step changed begins with *."""
        script = """const show = (cell) => (cell.matches(".changed") ? "*" : "") + cell.textContent;
            const rows = document.querySelectorAll(`[data-group=${arguments[0]}] tr:has(td)`);
            return [...rows].map((row) => [...row.children].map(show))"""
        return {name: cells for name, *cells in self.browser.run(script, group)}
