#!/usr/bin/python3
"""A student has only the HTML file of a handout, here for a teacher's own exercise."""

import base64
import csv
import re
import sys
from pathlib import Path

from node_solutions import read
from ordem import lab, scratch_folder
from student_page import Page, built_page
from tap import main
from web_page import CONTROL

CHECKER, COUNTS, SETS = re.findall(r"^```python\n(.*?)^```", read("course/docs/writing.md"), re.M | re.S)[:3]
SETTINGS = re.search(r"^```text\n(title .*?)^```", read("course/docs/writing.md"), re.M | re.S)[1]
SKELETON = "from ordem import Node\n\n\nclass Barrier(Node):\n    pass\n"
PICTURE = '<svg xmlns="http://www.w3.org/2000/svg" width="31" height="9"/>'

# Its first level has crashes, so a short program shows one.
MEMORY = {
    "exercise.txt": """title Memory
guarantee answer progress: it answers
output done
check check.py
nodes 2
client 1 at any: go
steps 8

level restarts: nodes restart
crashes 1 restart

level later: more crashes
crashes 2 restart
""",
    "check.py": """from checker import serve
serve(lambda run: [("answer", "none")] * (run.ended and not run.outputs()))
""",
    "skeleton/memory.py": "# Remember.\n# No translation\n" + SKELETON,
    "comments.txt": "Remember. | Lembre.\n",
}
FORGETFUL = """from ordem import Node
class Forgetful(Node):
    def on_start(self):
        self.life = self.load("life", 0) + 1
        self.save("life", self.life)
        self.output({"type": "done"})
    def on_request(self, body):
        assert self.life == 1
"""


def hand_out(folder, name, files, *options):
    """Returns the path of the handout's page."""
    built_page()
    for path, text in files.items():
        Path(folder, name, path).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name, path).write_text(text, encoding="utf-8")
    status, out, err = lab("handout", f"./{name}", "--out", "out", *options, cwd=folder)
    assert status == 0, out + err
    return Path(folder, "out", name, f"{name}.html")


def files_in(page):
    found = re.findall(
        r'<script type="text/plain" data-file="([^"]*)">([^<]*)<', page.read_text(encoding="utf-8")
    )
    return {name: base64.b64decode(content).decode() for name, content in found}


def long_a_student_solves_a_handout_and_gets_full_points():
    exercise = {
        "exercise.txt": SETTINGS,
        "check.py": CHECKER,
        "skeleton/barrier.py": SKELETON,
        "README.md": "# Barrier\n\nWait <b>for</b> all.\n\n![three nodes](nodes.svg)\n",
        "nodes.svg": PICTURE,
        "secret.py": SETS,
    }
    with scratch_folder() as folder:
        path = hand_out(
            folder, "barrier", exercise, "--solution", "barrier/secret.py", "--language", "python"
        )
        contents = files_in(path)
        assert not any("self.arrived" in text or "Tutorial" in text for text in contents.values())
        assert {name.split("/")[1] for name in contents if name.startswith("exercises/")} == {
            "barrier",
            "lib",
        }

        page = Page(path.as_uri()).open_as_new()
        assert page.text("#task") == "Barrier Wait <b>for</b> all." and page.code() == SKELETON
        page.browser.frame()
        assert page.browser.run("return document.querySelector('#task img').naturalWidth") == 31
        assert page.texts("#language option") == ["Python"] and page.texts("#tab-tutorial") == []

        def write_and_run(source):
            page.browser.click(".cm-content")
            page.chord(CONTROL, "a")
            page.paste(source)
            page.run()

        write_and_run(COUNTS)
        (again,) = [text.split() for text in page.lines() if "AGAIN" in text][:1]
        page.choose_step(again[0])
        assert any(re.fullmatch(r"\*[12] → [23]", cell) for cell in page.nodes("variables")["arrived"])
        write_and_run(SETS)
        assert page.text("#points") == "100 of 100 points"

        page.download(Path(folder, "class", "student"))
        options = [
            "--points",
            "out/points.txt",
            "--solution",
            "barrier/secret.py",
            "--out",
            "grades",
            "--unsafe",
        ]
        status, out, err = lab("grade", "./barrier", "class", *options, cwd=folder)
        assert status == 0, out + err
        with open(Path(folder, "grades", "grades.csv"), encoding="utf-8-sig") as file:
            (row,) = csv.DictReader(file)
        assert float(row["points"]) == 100, row


def long_a_handout_ends_at_its_level_and_a_crash_keeps_only_the_disk():
    with scratch_folder() as folder:
        path = hand_out(folder, "memory", MEMORY, "--up-to", "restarts", "--solution", "none")
        page = Page(path.as_uri()).open()
        assert "Only the levels up to restarts count" in page.text("#task")
        page.speak("pt-BR")
        assert page.code() == "# Lembre.\n# No translation\n" + SKELETON
        page.speak("en")
        page.try_files("memory", {"memory.py": FORGETFUL})
        assert page.texts(".chip") == ["✗ restarts"]

        page.choose_step(1)
        assert "CRASHES" in page.text("#step") and page.text("#states .acts").endswith(" down")
        assert page.texts("[data-group=variables] del") == ["1"] and page.nodes("disk") == {
            "life": ["1", "1"]
        }
        page.choose_step(2)
        assert "*1 → 2" in page.nodes("disk")["life"] and "*2" in page.nodes("variables")["life"]


# No sanitizer: the page has only one variant.
if __name__ == "__main__":
    main(sys.modules[__name__])
