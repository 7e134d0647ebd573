#!/usr/bin/python3
"""The page as a student uses it: the tutorial, stepping, errors and files."""

import functools
import http.server
import io
import json
import os
import re
import sys
import threading
import zipfile
from itertools import pairwise
from pathlib import Path

from firefox import Firefox
from node_solutions import read
from ordem import scratch_folder, wait_until
from student_page import CHOOSE_FILES, Page, built_page
from tap import main
from web_page import CONTROL, DOWN, END, ENTER, ESCAPE, F8, SHIFT, TAB

MUTEX = "mutual-exclusion"
ATTEMPTS = re.findall(r"^```python\n(.*?)^```", read("course/docs/tutorial.md"), re.M | re.S)

KEEPER = {
    "keeper.py": """from ordem import Node

calls = 0


class Keeper(Node):
    def on_start(self):
        self.seen = set()

    def on_request(self, body):
        global calls
        calls += 1
        self.seen.add(body["type"])
        self.save("asked", [calls])
        self.set_timer("enter", 50, 80)

    def on_timer(self, name):
        self.output({"type": "enter"})
""",
    "keeper.js": """const { Node } = require("ordem");

let tools = require("util"), calls = 0;

module.exports = class Keeper extends Node {
    seen = new Set();

    // The line numbers are those of keeper.py.

    onRequest(body) {
        if (calls < 0) return;
        calls += 1;
        this.seen.add(body.type);
        this.save("asked", [calls]);
        this.setTimer("enter", 50, 80); }

    onTimer(name) {
        this.output({ type: "enter" }); }
};
""",
}


@functools.cache
def shared_page():
    """Starting Python takes seconds, so tests share one page where they can."""
    page = Page()
    page.browser.resize(1280, 720)
    page.browser.send("url", url="about:blank")
    page.browser.clear_logs()
    return page.open_as_new()


def with_request(line, ending):
    python = f"from ordem import Node\nclass Slip(Node):\n    def on_request(self, body):\n        {line}\n"
    javascript = f"module.exports = class extends Node {{\n\n    onRequest(body) {{\n        {line}\n}} }};\n"
    return {f"slip{ending}": python if ending == ".py" else javascript}


# ---- stepping ----


# Tier: submission
def long_the_tutorial_leads_to_the_mistake_and_to_a_pass():
    page = shared_page()
    follow_the_tutorial(page)
    complaints = page.browser.errors() + page.browser.requests()
    assert complaints == [], complaints


def long_the_tutorial_and_a_game_work_in_firefox():
    built_page()
    with Firefox() as firefox:
        page = Page(browser=firefox).open()
        follow_the_tutorial(page)
        page.begin_game("tie, 3 nodes")
        page.move("node2", "request")
        page.play(".calm")
        assert page.text("#headline b") == "✓ This run keeps all guarantees."
        assert page.open().text("#points") == "100 of 100 points"


def follow_the_tutorial(page):
    def follow_attempt(index):
        page.press("#tab-tutorial")
        page.browser.run("document.querySelectorAll('#tutorial .runs')[arguments[0]].click()", index)
        assert page.code().strip() == ATTEMPTS[index].strip()
        page.wait_for("idle")
        assert page.text("#tutorial .outcome b") == page.text("#verdict h2")
        assert page.texts("#tabs [aria-selected=true]") == ["Tutorial"]
        assert not re.search("build/|repository root", page.text("#tutorial"))
        page.press("#tutorial .outcome button")

    follow_attempt(0)
    assert page.text("#headline b").startswith("✗ node2 enters while node1 is inside")
    assert page.text("#points") == "10 of 100 points"

    follow_attempt(1)
    assert page.text("#headline b") == "✗ node2 waits forever. Violated: every waiting client enters"
    assert page.text("#repetition").startswith("The last failing run does not fail any more.")
    page.choose_step(2)
    assert page.nodes("variables") == {"busy": ["*False → True", "False"]}
    assert page.text("#story [aria-current] .number") == "2"
    page.choose_step(6)
    assert page.nodes("variables") == {"busy": ["True", "False"]}
    assert page.texts(".in-handler")[0].strip().startswith("def on_message")
    assert page.text(".has-run") == 'if body["type"] == "acquire": if not self.busy:'

    page.run()
    assert page.text("#repetition").startswith("The last failing run still fails.")
    page.press("#every-step")
    wait_until(lambda: "sends grant to node1" in page.text("#story"), "the story with every step")

    follow_attempt(2)
    assert page.text("#verdict h2").startswith("✓ mutex.py passes")
    assert page.text("#points") == "100 of 100 points"


def long_a_challenge_that_still_fails_is_called_a_challenge():
    page = shared_page()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[2]})
    page.run()
    page.browser.picture("page-challenge")
    assert page.text("#verdict h2").startswith("✓")
    assert re.search(r"It belongs to the challenge \w+, which is optional", page.text("#repetition .muted"))


def long_a_step_shows_variables_disks_and_timers():
    page = shared_page()
    expected = {
        "keeper.py": {"seen": "*set() → {'acquire'}", "global calls": "*0 → 1"},
        "keeper.js": {"seen": "*Set(0) {} → Set(1) { 'acquire' }", "let calls": "*0 → 1"},
    }
    for name, source in KEEPER.items():
        page.try_files(MUTEX, {name: source})
        steps = [re.sub(r"^\d+ ms", "", text).split() for text in page.texts("#story .step")]
        node = int(steps[0][0][-1]) - 1
        page.choose_step(1)
        assert {key: cells[node] for key, cells in page.nodes("variables").items()} == expected[name]
        assert page.nodes("disk")["asked"][node] == "*[1]" and page.nodes("disk")["asked"][1 - node] == ""
        assert page.nodes("timers")["enter"][node] == "*50–80 ms"
        assert page.texts(".in-handler") == source.split("\n")[9:15]

        page.choose_step(steps.index([steps[0][0], "timer", "enter", "⇒", "enter"]) + 1)
        assert (
            page.texts("[data-group=timers] del") == ["50–80 ms"]
            and page.nodes("disk")["asked"][node] == "[1]"
        )
        assert page.texts(".has-run") == source.split("\n")[17:18]


def long_a_cancelled_timer_leaves_the_table():
    page = shared_page()
    for name in "wait", "two words":
        source = f"""from ordem import Node
class Waiter(Node):
    def on_request(self, body):
        self.set_timer({name!r}, 50)
        self.send(self.id, {{"type": "stop"}})
    def on_message(self, sender, body):
        self.cancel_timer({name!r})
"""
        page.set("exercise", MUTEX)
        page.open_files({"mutex.py": source})
        page.begin_game("tie, 3 nodes")
        if not page.is_shown("#editor"):
            page.press("#toggle-editor")
        page.move("node1", "request")
        page.move("node1", "deliver", "stop")
        assert page.texts("[data-group=timers] del") == ["50 ms"], name
        page.move("node2", "request")
        assert page.nodes("timers") == {name: ["", "*50 ms", ""]}
        page.move("node2", "timer")
        assert page.texts("[data-group=timers] del") == ["50 ms"], name
        page.press("#tab-task")


def long_an_example_shows_no_verdict_but_its_own():
    page = shared_page()

    def run_example(index):
        page.press("#tab-tutorial")
        page.browser.run("document.querySelectorAll('#tutorial .runs')[arguments[0]].click()", index)

    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[2]})
    run_example(2)
    page.wait_for("idle")
    assert page.text("#tutorial .outcome b").startswith("✓")
    try:
        page.set("seed", "")
        run_example(0)
        assert page.text("#tutorial .outcome") == "Not run: the seed must be a whole number."
    finally:
        page.set("seed", "1")

    page.browser.run(
        "document.querySelector('#tutorial .runs').click(); document.getElementById('run').click()"
    )
    wait_until(lambda: page.text("#tutorial .outcome") == "Stopped.", lambda: page.text("#tutorial .outcome"))


def long_another_language_rewords_a_result_and_never_runs_other_code():
    page = shared_page()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[1]})
    points, levels = page.text("#points").split()[0], page.text("#levels table")
    try:
        page.set("seed", "")
        page.speak("pt-BR")
        page.wait_for("idle")
        assert page.text("#points").split()[:1] == [points], page.text("#result")
        assert "espera para sempre" in page.text("#headline") and page.text("#levels table") != levels
    finally:
        page.set("seed", "1")

    page.press_for_dialog("#restore")
    page.answer_dialog()
    page.speak("en")
    page.wait_for("idle")
    page.press("#view-course")
    shown = page.text(f"[data-exercise={MUTEX}] b")
    page.press("#view-work")
    page.press("#tab-result")
    assert shown == page.text("#points") == f"{points} of 100 points" and page.is_shown("#outdated")


def long_the_keyboard_suffices():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[1]})
    page.browser.run("document.getElementById('run').focus()")

    def tab_to(selector):
        for _ in range(30):
            if page.browser.run("return document.activeElement.matches(arguments[0])", selector):
                return
            page.browser.keys(TAB)
        raise AssertionError(f"Tab does not reach {selector}")

    tab_to(".cm-content")
    page.chord(CONTROL, END)
    page.browser.keys("# typed")
    page.chord(CONTROL, ENTER)
    page.wait_for("idle")
    assert page.code().endswith("# typed")
    page.browser.keys(F8 + F8 + F8)
    page.chord(SHIFT, F8)
    assert page.text("#step").startswith("After step 2:")
    page.browser.keys(ESCAPE + TAB)
    assert page.browser.run("return document.activeElement.id") == "previous"
    tab_to("#story")
    page.browser.keys(DOWN)
    assert page.text("#step").startswith("After step 3:")


# ---- errors ----


def long_an_error_marks_its_line():
    page = shared_page()
    slips = [
        (".py", "if x = 1: pass", "SyntaxError"),
        (".py", "body['missing']", "KeyError"),
        (".py", "self.on_request(body)", "RecursionError"),
        (".py", "type(self).p = property(lambda node: node.p); self.p", "RecursionError"),
        (".py", "type(self).__str__ = lambda node: str(node); str(self)", "RecursionError"),
        (".js", "if (;", "SyntaxError"),
        (".js", "body.missing.member;", "TypeError"),
        (".js", "for (;;);", "an endless loop?"),
        (".py", "while True: len(self.nodes)", "an endless loop?"),
    ]
    for ending, line, words in slips:
        page.try_files(MUTEX, with_request(line, ending))
        assert f"slip{ending}:4" in page.text("#result") and words in page.text("#result"), page.text(
            "#result"
        )
        assert page.text(".has-error") == line


def long_a_loop_that_catches_all_exceptions_ends():
    page = shared_page()
    loops = "while True:\n            try:\n                while True: pass\n            except: pass"
    page.try_files(MUTEX, with_request(loops, ".py"))
    assert "slip.py:6: an endless loop?" in page.text("#verdict")


def long_stop_ends_even_a_loop_inside_python():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files(with_request("sum(range(10**14))", ".py"))
    page.press("#run")
    wait_until(lambda: re.search("Searching|Trying", page.text("#progress")), "the run has begun")
    assert page.is_shown("#progress") and page.text("#run") == "■ Stop"
    page.press("#run")
    assert page.text("#verdict") == "Stopped."
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[0]})
    assert page.text("#verdict h2") == "✗ mutex.py does not pass yet"


def long_a_silent_or_missing_worker_is_explained_and_replaced():
    page = shared_page()
    page.browser.run("window.real = { setInterval: setInterval.bind(window), Worker }")
    try:
        page.browser.run("window.setInterval = (tick, ms) => real.setInterval(tick, ms / 10)")
        page.try_files(MUTEX, with_request("sum(range(10**14))", ".py"))
        assert "Your code has not returned for 20 s" in page.text("#result"), page.text("#result")
        page.browser.picture("page-silent")

        page.browser.run("window.Worker = function () { throw new Error('no workers here'); }")
        page.try_files(MUTEX, {"mutex.py": ATTEMPTS[0]})
        assert "The browser reports: no workers here" in page.text("#result"), page.text("#result")
        page.browser.picture("page-crashed")
    finally:
        page.browser.run("Object.assign(window, real)")
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[0]})
    assert page.text("#verdict h2") == "✗ mutex.py does not pass yet"


def long_what_a_solution_prints_or_sends_stays_text():
    page = shared_page()
    markup = "<i id=x></script>&amp;"
    line = f"self.kept = {markup!r}; print(self.kept); self.send(self.id, {{'type': self.kept}})"
    page.try_files(MUTEX, with_request(line, ".py"))
    page.choose_step(1)
    for place in ("#story", "#states"):
        assert markup in page.text(place), page.text(place)
    assert page.texts("#x") == []


# ---- files ----


def long_several_files_come_back_from_their_download():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[0]})
    page.press_for_dialog("#new-file")
    page.answer_dialog(text="ação")
    page.browser.keys("é = 1")
    with scratch_folder() as folder:
        archive = page.download(Path(folder, "first"))
        with zipfile.ZipFile(io.BytesIO(archive.read_bytes())) as files:
            texts = {name: files.read(name).decode() for name in files.namelist()}
        assert texts == {"mutex.py": ATTEMPTS[0], "ação.py": "é = 1"}

        for is_yes, names in ((False, ["mutex.py", "ação.py"]), (True, ["mutex.py"])):
            page.press_for_dialog("#remove-file")
            page.answer_dialog(is_yes)
            assert page.texts("#files button") == names

        Path(folder, "notepad.py").write_bytes("# ação\r\n".encode("utf-16"))
        Path(folder, "old (1).py").write_bytes("# ação\r\n".encode("cp1252"))
        Path(folder, "Mutex.java").write_text("class Mutex {}")
        chosen = [archive, *(Path(folder, name) for name in ("notepad.py", "old (1).py", "Mutex.java"))]
        page.browser.type("#chosen-files", "\n".join(map(str, chosen)))
        wait_until(lambda: "Not opened: Mutex.java" in page.text("#message"), lambda: page.text("#message"))
    stored = json.loads(page.browser.run(f"return localStorage['ordem/files/{MUTEX}/python']"))
    assert stored == texts | {"notepad.py": "# ação\n", "old.py": "# ação\n"}


def long_the_skeleton_replaces_code_only_after_a_question():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[1]})
    for is_yes in (False, True):
        page.press_for_dialog("#restore")
        page.answer_dialog(is_yes)
        assert ("self.busy" in page.code()) != is_yes
    page.browser.click(".cm-content")
    page.chord(CONTROL, "z")
    assert page.code() == ATTEMPTS[1]


# Tier: submission
def long_no_click_destroys_typed_code():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": "# first\n", "helpers.py": "# helper\n"})
    page.press("#tab-tutorial")
    for example in 1, 2:
        page.browser.run(
            "document.querySelectorAll('#tutorial .runs')[arguments[0]].id = 'example'", example - 1
        )
        page.press_for_dialog("#example")
        page.answer_dialog()
        page.browser.run("document.getElementById('example').id = ''")
        page.wait_for("idle")
        page.add_code(f"# edit {example}")

    shown = []
    for _ in range(3):
        page.press("#bring-back")
        shown.append(page.code())
    assert shown == [ATTEMPTS[0] + "# edit 1", "# first\n", ATTEMPTS[1] + "# edit 2"], shown
    page.browser.picture("page-earlier-code")

    page.press("#files button:nth-child(2)")
    page.press_for_dialog("#remove-file")
    page.answer_dialog()
    assert "add a file of that name" in page.text("#message")
    page.press_for_dialog("#new-file")
    page.answer_dialog(text="helpers")
    page.press("#bring-back")
    assert page.code() == "# helper\n"


def long_the_earlier_code_of_2_0_0_is_kept():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": "# new\n"})
    page.browser.run(f"localStorage['ordem/replaced/{MUTEX}/python'] = arguments[0]", '{"mutex.py":"# old"}')
    page.press_for_dialog("#restore")
    page.answer_dialog()
    for text in "# new\n", "# old":
        page.press("#bring-back")
        assert page.code() == text


def long_an_untouched_skeleton_has_the_readers_language_in_lines_that_do_not_wrap():
    has_wrapped = "return [...document.querySelectorAll('.cm-line')].some((line) => line.offsetHeight > 30)"
    page = shared_page()
    page.set("exercise", "raft")
    for language in "javascript", "python":
        page.set("language", language)
        english = page.code()
        page.speak("pt-BR")
        assert "Crie aqui as variáveis do nó." in page.code() and "The lab" not in page.code()
        assert not page.browser.run(has_wrapped)
        page.press("#restore")  # it asks no question
        page.speak("en")
        assert page.code() == english and not page.browser.run(has_wrapped)

    page.speak("pt-BR")
    page.browser.click(".cm-content")
    page.paste("mine")
    page.speak("en")
    assert "mine" in page.code() and "O lab executa" in page.code()


def long_the_download_has_the_node_that_ran_and_no_other():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": ATTEMPTS[0], "mine.py": "import names\n" + ATTEMPTS[1], "names.py": ""})
    page.press("#files button:nth-child(2)")
    page.run()
    assert page.text("#verdict h2").startswith("✗ mine.py")
    page.press("#files button")
    with scratch_folder() as folder, zipfile.ZipFile(page.download(Path(folder, "out"))) as files:
        assert files.namelist() == ["mine.py", "names.py"]
    assert page.text("#message").endswith("the one that ran: mutex.py.")


def long_the_editor_completes_the_interface_of_a_node():
    page = shared_page()
    page.set("exercise", MUTEX)
    page.open_files({"mutex.py": "# mine\n"})
    page.browser.click(".cm-content")
    page.browser.keys("self.can")
    wait_until(lambda: page.text(".cm-completionInfo") == "stops a pending timer", "a line of help")
    assert page.texts(".cm-completionLabel") == ["cancel_timer"]
    page.browser.keys(ESCAPE)


def long_the_border_to_the_editor_moves():
    page = shared_page()
    x = page.browser.run("return Math.round(document.getElementById('border').getBoundingClientRect().x) + 3")
    page.browser.drag(x, 300, 896)
    assert page.browser.run("return document.getElementById('reading').offsetWidth") == 896
    page.browser.drag(899, 300, x)


def long_the_header_of_a_laptop_is_one_row_and_cuts_no_choice():
    find_cut_choices = """const lists = [...document.querySelectorAll("header select:not([hidden])")];
    return lists.flatMap((list) => {
        const alone = document.createElement("select");
        alone.append(new Option(list.selectedOptions[0].text));
        alone.style.position = "absolute";
        list.after(alone);
        const isCut = alone.offsetWidth > list.offsetWidth;
        alone.remove();
        return isCut ? [alone.textContent] : [] })"""
    page = shared_page()
    for language in "pt-BR", "en":
        page.speak(language)
        for exercise in "clock-sync", "eventual-store", MUTEX:  # the longest titles
            page.set("exercise", exercise)
            assert page.browser.run(find_cut_choices) == []
            assert page.browser.run("return document.querySelector('header').offsetHeight") < 60


def long_the_page_fits_a_phone():
    page = shared_page()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[1]})
    page.choose_step(3)
    page.browser.resize(360, 740)
    assert page.browser.run("return document.querySelector('header').offsetHeight") < 100, "two rows"
    for tab in ("task", "guide", "tutorial", "result", "play", "about"):
        page.press(f"#tab-{tab}")
        assert page.browser.run("return document.documentElement.scrollWidth") == 360, tab
        levels = page.browser.run(
            f"return [...document.querySelectorAll('#{tab} :is(h1, h2, h3)')].map((h) => +h.tagName[1])"
        )
        assert all(
            level <= before + 1 for before, level in pairwise(levels)
        ), f"{tab} skips a level of headings"
    assert "Mozilla Public License" in page.text("#about") and "@codemirror/view" in page.text("#about")
    page.browser.resize(1280, 720)


# ---- these tests open pages of their own ----


def own_page(url=None):
    shared_page.cache_clear()
    return Page(url)


def long_a_result_and_replaced_code_survive_a_reload():
    page = own_page().open_as_new()
    page.try_files(MUTEX, {"mutex.py": ATTEMPTS[1]})
    verdict, points = page.text("#verdict"), page.text("#points")
    page.set("exercise", "raft")
    page.set("exercise", MUTEX)
    page.press("#tab-result")
    assert page.text("#verdict") == verdict and not page.is_shown("#outdated")
    wait_until(lambda: "waits forever" in page.text("#headline"), "the failing run")

    page.browser.send("refresh")
    wait_until(lambda: "waits forever" in page.text("#headline"), "the failing run after a reload")
    assert page.is_shown("#story") and page.is_shown("#levels summary .share")

    page.press_for_dialog("#restore")
    page.answer_dialog()
    assert page.is_shown("#outdated")
    page.open().press("#tab-result")
    assert page.text("#verdict") == verdict and page.is_shown("#outdated")
    page.press("#bring-back")
    assert page.code() == ATTEMPTS[1] and not page.is_shown("#outdated")
    page.press("#view-course")
    assert page.text(f"[data-exercise={MUTEX}] b") == points


def long_code_survives_a_second_tab_and_a_closed_tab():
    page = own_page().open_as_new()
    browser = page.browser
    first = browser.ask("GET", f"/session/{browser.session}/window")

    def type_at_the_end(text):
        browser.click(".cm-content")
        page.chord(CONTROL, END)
        browser.keys(text)

    type_at_the_end("# one")
    second = browser.send("window/new", type="tab")["handle"]
    browser.send("window", handle=second)
    page.open()
    type_at_the_end(" two")
    browser.ask("DELETE", f"/session/{browser.session}/window")
    browser.send("window", handle=first)
    wait_until(lambda: page.code().endswith("# one two"), page.code)
    type_at_the_end(" three")
    assert page.open().code().endswith("# one two three")
    assert not page.is_shown("#no-storage")


def long_a_static_host_and_a_browser_without_storage():
    requests = []

    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_request(self, *_):
            requests.append(self.path)

    handler = functools.partial(Handler, directory=os.path.dirname(built_page()))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        page = own_page(f"http://127.0.0.1:{server.server_port}/site/")
        source = "Object.defineProperty(window, 'localStorage', { get() { throw new Error('denied'); } })"
        script = page.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=source)
        try:
            page.open()
            assert page.is_shown("#no-storage")
            page.press("#tutorial .runs")
            page.wait_for("idle")
            assert page.text("#headline b").startswith("✗ node2 enters while node1 is inside")
            call = f"const call = new XMLHttpRequest(); call.open('GET', '{page.url}x', false); call.send();"
            page.browser.run(CHOOSE_FILES, list(with_request(call, ".js").items()))
            wait_until(lambda: page.texts("#message.news"), "the page opens the file")
            page.run()
            assert "NetworkError" in page.text("#headline"), page.text("#headline")
        finally:
            page.browser.devtools("Page.removeScriptToEvaluateOnNewDocument", **script)
            server.shutdown()
    assert requests == ["/site/"]


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
