#!/usr/bin/python3
"""The page and the native lab give the same verdict, story and diagram for the same file and seed.

With SEEDS, as in `make test-seeds`, the comparison covers all known solutions in Python and JavaScript.
PAGE_BROWSER=firefox runs these tests in Debian's firefox-esr."""

import atexit
import functools
import json
import os
import re
import sys
from pathlib import Path

from firefox import Firefox
from node_solutions import EXERCISES, listed, mistakes, read
from ordem import Skip, lab, scratch_folder, wait_until
from student_page import Page, built_page
from tap import main

LOCALES = {"en": "C.UTF-8", "pt-BR": "pt_BR.UTF-8"}
SIGNS = {"holds": "✓", "holds_so_far": "✓", "violated": "✗", "unknown": "·"}

# Most exercises have their known mistakes only in Python. This program is a mistake in any exercise.
TO_ALL = """const { Node } = require("ordem");

module.exports = class extends Node {
    onRequest(body) {
        this.nodes.forEach((node) => this.send(node, { type: "tell", request: body }));
    }

    onMessage(sender, { request }) {
        const values = FIELDS.map((name) => [name, request[name] ?? request.value ?? sender]);
        this.output({ type: TYPE, ...Object.fromEntries(values) });
    }
};
"""


@functools.cache
def page():
    built_page()
    if os.environ.get("PAGE_BROWSER") != "firefox":
        return Page().open_as_new()
    firefox = Firefox()
    atexit.register(firefox.close)
    return Page(browser=firefox).open_as_new()


def letters(text):
    """The page and the terminal break lines at other places."""
    return "".join(text.split())


def shapes_of(diagram):
    return re.findall(r'<svg class="[^"]*" style="[^"]*"|<line [^/>]*', diagram)


def check_story(native):
    """The page leaves losses and the beginning of the calm ending to the rows of the diagram."""
    drawn = r"(?:(?:Lost:|Fromhereon|Perdida:|Daquiemdiante|Apartirdaqui).*?\.)?"
    pattern = drawn.join(["", *(re.escape(letters(line)) for line in page().lines()), ""])
    assert re.fullmatch(pattern, letters(native)), "\n".join([*page().lines(), native])


def try_natively(exercise, files, language, options):
    """Returns the answer of --json, with the shapes of the diagram and the text of standard error."""
    with scratch_folder() as folder:
        for name, text in files.items():
            Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
            Path(folder, name).write_text(text, encoding="utf-8")
        settings = {"LC_ALL": LOCALES[language], "XDG_CACHE_HOME": folder}
        _, out, err = lab("try", exercise, *files, "--json", *options, cwd=folder, **settings)
        answer = json.loads(out) | {"errors": err.removeprefix("lab: ")}
        if "failure" in answer:
            diagram = Path(folder, answer["failure"]["diagram"]).read_text(encoding="utf-8")
            answer["shapes"] = shapes_of(diagram)
    return answer


def marks_of_levels(answer):
    return [f"{SIGNS[level['outcome']]} {key}" for key, level in answer["levels"].items()]


def check_verdict(answer):
    if answer["outcome"] == "unknown":
        assert letters(page().text("#verdict pre")) == letters(answer["errors"]), (
            page().text("#result"),
            answer,
        )
        return
    verdict = page().text("#verdict h2, #verdict p")
    assert verdict.startswith(f"{SIGNS[answer['outcome']]} {answer['file']} "), (verdict, answer)
    levels = marks_of_levels(answer)
    assert page().texts(".chip") == levels, (page().texts(".chip"), levels)
    if answer["outcome"] == "holds":
        runs = sum(level["runs"] for level in answer["levels"].values() if level["outcome"] == "holds")
        assert re.search(rf" {runs} ", re.sub("[.,]", "", verdict)), (verdict, runs)

    if answer["outcome"] == "holds" and "failure" in answer:  # of a challenge
        assert page().text("#headline b").startswith("✓"), page().text("#headline")
        page().press("#challenge button")
    assert page().text("#headline b").startswith("✗" if "failure" in answer else "✓")
    if "failure" in answer:
        failure = answer["failure"]
        assert letters(failure["why"]) in letters(page().text("#headline b")), (
            page().text("#headline"),
            failure,
        )
        check_story(failure["story"])
        drawing = page().browser.run("return document.getElementById('story').innerHTML")
        assert shapes_of(drawing) == answer["shapes"]


def compare(exercise, files, language="en", seed=1):
    """Returns the native answer."""
    answer = try_natively(exercise, files, language, ["--seed", str(seed)])
    page().set("exercise", exercise)
    page().speak(language)
    page().set("seed", str(seed))
    page().try_files(exercise, files)
    try:
        check_verdict(answer)
    except AssertionError as error:
        raise AssertionError(f"{exercise} {list(files)} in {language}: {error}") from None
    return answer


def first_mistake(exercise, ending):
    found = [each for each in mistakes(exercise) if each.file.endswith(ending)]
    return {found[0].file: found[0].source} if found else None


def to_all(exercise):
    kind, *fields = re.search(r"^output +(.*)", read("exercises", exercise, "exercise.txt"), re.M)[1].split()
    return {"to_all.js": TO_ALL.replace("TYPE", json.dumps(kind)).replace("FIELDS", json.dumps(fields))}


def with_line(line, ending):
    """Ricart and Agrawala, with one more line at the beginning of the handler of requests."""
    name = {".py": "ricart_agrawala.py", ".js": "javascript/ricart_agrawala.js"}[ending]
    source = read("course/tests/exercises/mutual-exclusion", name)
    changed = re.sub(r"(?i)on_?request\(.*\n", lambda head: f"{head[0]}        {line}\n", source)
    assert changed != source
    return {f"mutex{ending}": changed}


def long_a_mistake_of_each_exercise_in_python():
    for exercise in EXERCISES:
        assert "failure" in compare(exercise, first_mistake(exercise, ".py"))


def long_a_mistake_of_each_exercise_in_javascript_and_in_portuguese():
    for exercise in EXERCISES:
        assert "failure" in compare(exercise, first_mistake(exercise, ".js") or to_all(exercise), "pt-BR")


def long_consensus_demands_its_outputs_until_the_student_allows_any_algorithm():
    files = {"cheat.py": read("course/tests/exercises/consensus/cheats/leader_by_time_out.py")}
    assert compare("consensus", files)["failure"]["guarantee"] == "reported"
    assert page().text("#points") == "" and "No points yet" in page().text("#result")

    page().set("algorithm", "")
    try:
        page().try_files("consensus", files)
        check_verdict(try_natively("consensus", files, "en", ["--algorithm", "any"]))
    finally:
        page().set("algorithm", "paxos")


def long_a_chosen_algorithm_is_demanded_and_has_its_own_result():
    files = {"mutex.py": read("course/tests/exercises/mutual-exclusion/cheats/at_once.py")}
    own = compare("mutual-exclusion", files)
    answer = try_natively("mutual-exclusion", files, "en", ["--algorithm", "coordinator"])
    assert (own["failure"]["level"], answer["failure"]["level"]) == ("keeps-out", "asks-one")
    page().set("algorithm", "coordinator")
    try:
        assert not page().texts(".chip")
        page().run()
        check_verdict(answer)
        page().browser.picture("algorithm", whole=False)
        page().choose_step(1)
        page().press("#take-over")
        wait_until(lambda: page().text("#step").startswith("After step 1:"), lambda: page().text("#play"))
        wait_until(lambda: "asks-one" in page().text("#play"), lambda: page().text("#play"))
    finally:
        page().press("#tab-result")
        page().set("algorithm", "")
    assert "✗ keeps-out" in page().texts(".chip")
    page().play("#tab-play")  # the game with the algorithm was at a level that the exercise lacks
    error = page().text("#play-error")
    page().press("#tab-result")
    assert error == "", error
    page().set("exercise", "snapshot")
    assert not page().is_shown("#algorithm")


def long_a_pass_with_another_seed():
    """A pass needs the second web worker."""
    assert compare("mutual-exclusion", with_line("", ".js"), seed=7)["outcome"] == "holds"

    # It fails a challenge, whose run `compare` has opened.
    assert page().text("#challenge") == "The next step is the challenge duplicates. Show a passing run"
    page().press("#challenge button")
    assert page().text("#headline b").startswith("✓") and page().lines()

    page().set("exercise", "raft")
    page().set("exercise", "mutual-exclusion")
    wait_until(lambda: page().texts("#challenge button"), "the stored result")
    assert not page().is_shown("#headline")
    page().press("#challenge button")
    assert page().text("#headline b").startswith("✗")


def long_a_seed_of_the_grader_gives_the_run_of_the_native_lab():
    for seed in 10**12, 2**63 - 1:  # a JavaScript number cannot hold the second
        assert "failure" in compare("mutual-exclusion", first_mistake("mutual-exclusion", ".py"), seed=seed)
    page().browser.picture("page-seed", whole=False)
    page().set("seed", 1)


def long_the_points_are_those_of_the_native_lab():
    (mistake,) = (each for each in mistakes("mutual-exclusion") if each.name == "no-tie-break")
    files = {mistake.file: mistake.source}
    answer = try_natively("mutual-exclusion", files, "en", ["--all"])
    shares = [level["points"] for level in answer["levels"].values()]
    assert 0 < answer["points"]["earned"] < 100, answer
    page().speak("en")
    page().try_files("mutual-exclusion", files)
    assert page().text("#points") == f"{answer['points']['earned']} of 100 points"
    assert page().texts("#levels summary .share") == [
        "{earned}/{most}".format(**share) for share in shares if share["most"]
    ]
    assert f"The next level to pass is {answer['failure']['level']}:" in page().text("#verdict")


def long_clocks_random_numbers_and_logging_leave_nothing_for_the_next_run():
    enter = "self.output({'type': 'enter'})"
    lines = [
        "import datetime, logging, random, time, uuid; logging.basicConfig(format='A %(message)s'); "
        f"logging.error((time.time(), random.random(), datetime.datetime.now(), uuid.uuid4())); {enter}",
        "import logging, random; logging.basicConfig(format='B %(message)s'); "
        f"logging.error(random.randint(1, 99)); {enter}",
        "import time; time.sleep(1)",
        "import threading; threading.Thread().start()",
    ]
    for line in lines:
        assert "failure" in compare("mutual-exclusion", with_line(line, ".py"))


def long_javascript_prints_and_runs_promises_as_in_node():
    lines = [
        "console.log('ação %d', 1, body, new Map([[1, new Set('a')]]), Math.random(), Date.now()); "
        "Promise.resolve().then(() => this.output({ type: 'enter' }));",
        "Promise.reject(new RangeError('late'));",
        "setTimeout(() => {}, 5);",
    ]
    for line in lines:
        assert "failure" in compare("mutual-exclusion", with_line(line, ".js"))


def long_a_solution_may_have_several_files():
    python = with_line("from parts.door import enter; enter(self)", ".py")
    python["parts/door.py"] = "def enter(node):\n    node.output({'type': 'enter'})\n"
    javascript = {
        "mutex.mjs": 'import { Node } from "ordem";\nimport { enter } from "./door.mjs";\n'
        "export default class extends Node {\n    onRequest() { enter(this); }\n}\n",
        "door.mjs": "let count = 0;\n"
        "export function enter(node) { console.log(++count); node.output({ type: 'enter' }); }\n",
    }
    for files in (python, javascript):
        assert "enter" in compare("mutual-exclusion", files)["failure"]["story"]


def known_solutions(exercise):
    """Yields the name and the files of each one in Python or JavaScript."""
    for mistake in mistakes(exercise):
        if mistake.file.endswith((".py", ".js")):
            yield mistake.name, {mistake.file: mistake.source}
    for claim, paths in listed(exercise, "right") + listed(exercise, "wrong") + listed(exercise, "cheat"):
        if paths[0].endswith((".py", ".js")):
            yield claim, {os.path.basename(path): read(path) for path in paths}


def long_all_known_solutions():
    if not os.environ.get("SEEDS"):
        raise Skip("make test-seeds runs it")
    differences = []
    for exercise in EXERCISES:
        for name, files in known_solutions(exercise):
            try:
                compare(exercise, files)
            except AssertionError as error:
                differences.append(f"{name}: {error}")
    assert not differences, "\n".join(differences)


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
