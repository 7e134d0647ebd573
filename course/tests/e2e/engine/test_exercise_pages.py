#!/usr/bin/python3
"""The pages of the exercises: a student can solve each from its page, and their examples work."""

import glob
import json
import os
import re
import sys
import tempfile

from node_solutions import EXERCISES, lab_in, read
from ordem import ROOT
from tap import main

LANGUAGES = ["", ".pt-BR"]
PAGES = [f"exercises/{name}/README" for name in EXERCISES]
PAGES += ["course/README", *(f"course/docs/{name}" for name in ("node", "writing", "rules"))]
LAZY_PASS = "! The exercise passes a program that does nothing."
LEAVES_AT_ONCE = """from ordem import Node


class Barrier(Node):
    def on_request(self, body):
        self.output({"type": "leave"})
"""


def settings(exercise, *names):
    """The rest of each line of exercise.txt that begins with one of the names."""
    return re.findall(
        rf"^(?:{'|'.join(names)}) +([^#\n]*)", read("exercises", exercise, "exercise.txt"), re.M
    )


def bodies(exercise):
    """The fields of each type of request and output."""
    found = {line.split()[0]: set(line.split()[1:]) for line in settings(exercise, "output", "optional")}
    scripts = [line.partition(":")[2] for line in settings(exercise, "client") if line != "none"]
    scripts += [line for line in settings(exercise, "finally") if line != "none"]
    for request in ",".join(scripts).split(","):
        type, *fields = request.split()
        if type != "await":
            found[type] = {field.partition("=")[0] for field in fields}
    return found


# Tier: submission
def long_a_page_has_every_request_output_guarantee_and_level_and_no_other():
    assert len(EXERCISES) >= 9
    for exercise in EXERCISES:
        keys = [re.match(r"[\w-]+", line)[0] for line in settings(exercise, "guarantee", "level")]
        for language in LANGUAGES:
            page = read(f"exercises/{exercise}/README{language}.md")
            first_cells = re.findall(r"^\| `([^`]*)`", page, re.M)
            examples = [json.loads(cell) for cell in first_cells if cell.startswith("{")]
            assert {body["type"]: set(body) - {"type"} for body in examples} == bodies(exercise), exercise
            assert [cell for cell in first_cells if not cell.startswith("{")] == keys, (exercise, language)
            for name, *values in map(str.split, settings(exercise, "given")):
                assert all(f'{{"{name}":"{value}"}}' in page for value in values), (exercise, language)
            for bound in re.findall(r"within=(\d+)", " ".join(settings(exercise, "network"))):
                assert f"{bound} ms" in page, (exercise, language)


# Tier: submission
def long_a_checker_reads_only_fields_that_the_settings_declare():
    for exercise in EXERCISES:
        source = read("exercises", exercise, "check.py")
        if "from broadcasts import" in source:
            source += read("exercises/lib/checker/broadcasts.py")
        if "from calls import" in source:
            source += read("exercises/lib/checker/calls.py")
        used = set(re.findall(r'\w\["(\w+)"\]|\(node, body, "(\w+)"', source))
        declared = {"type"}.union(*bodies(exercise).values())
        declared |= {line.split()[0] for line in settings(exercise, "given")}
        assert used and {"".join(names) for names in used} <= declared, (exercise, used)


def blocks(text):
    return re.findall(r"^```(\w*)\n(.*?)^```$", text, re.S | re.M)


# Tier: submission
def long_both_languages_have_the_same_structure_and_examples():
    for page in PAGES:
        english, portuguese = (read(f"{page}{language}.md") for language in LANGUAGES)
        if page == "course/README":  # it shows the lab's output in its language: see test_tutorial.py
            english, portuguese = (re.sub(r"(?s)```text\n.*?```", "", each) for each in (english, portuguese))
        assert blocks(english) == blocks(portuguese), page
        for start in (r"#+ ", r"\d+\. ", r"\| "):
            counts = [len(re.findall("^" + start, text, re.M)) for text in (english, portuguese)]
            assert counts[0] == counts[1], (page, start)


# Tier: submission
def long_links_lead_somewhere():
    patterns = "course/README*.md", "course/docs/*.md", "exercises/**/README*.md"
    for path in (path for each in patterns for path in glob.glob(each, root_dir=ROOT, recursive=True)):
        for target, anchor in re.findall(r"\]\((?!http)([^)#]*)#?([^)]*)\)", read(path)):
            target = os.path.join(ROOT, os.path.dirname(path), target or os.path.basename(path))
            assert os.path.exists(target), (path, target)
            titles = re.findall(r"^#+ (.*)", read(target), re.M) if anchor else [""]
            assert anchor in [re.sub(r"[^\w -]", "", each.lower()).replace(" ", "-") for each in titles], path


def item_numbers(page: str) -> dict[str, list[str]]:
    """The numbers of the list items below each heading of a page."""
    sections = (section.partition("\n") for section in read(page).split("\n## ")[1:])
    return {title: re.findall(r"^(\d+)\. ", text, re.M) for title, _, text in sections}


def test_each_question_of_an_exercise_has_an_answer_for_teachers() -> None:
    for language, title in zip(LANGUAGES, ("Questions", "Perguntas")):
        answers = item_numbers(f"course/docs/answers{language}.md")
        for exercise in EXERCISES:
            page = f"exercises/{exercise}/README{language}.md"
            questions = item_numbers(page)[title]
            heading = f"[{exercise}](../../{page}#{title.lower()})"
            assert questions and answers.pop(heading, []) == questions, page
        assert answers == {}, "these answers have no exercise"


def comment_lines(code):
    """Yields each line of a comment, and its words."""
    for comment in re.findall(r'''^.*?(?:(?://|# ).*|/\*(?s:.*?)\*/|"""(?s:.*?)""")''', code, re.M):
        for line in comment.splitlines():
            yield line, re.sub(r'''^[ #/*"]*| ?(\*/|""")$''', "", line)


def test_each_comment_of_a_skeleton_has_a_translation_that_fits_the_editor():
    lines = read("exercises/lib/comments.txt").splitlines()
    table = dict(line.split(" | ") for line in lines if line and not line.startswith("#"))
    plain = "course/grade/handout/templates/solution.*.in", "course/grade/handout/templates/MyNode.java.in"
    used = set()
    for pattern in "exercises/*/skeleton/*.*", *plain:
        for file in glob.glob(pattern, root_dir=ROOT):
            columns = 68 if re.search(r"\.(py|js)\b", file) else 80
            for line, words in comment_lines(read(file)):
                is_prose = re.search(r"^[A-Z]|[A-Za-z] [A-Za-z]", words)
                assert words in table or not is_prose, f"{file}: comments.txt lacks {words!r}"
                assert max(len(line), len(line.replace(words, table.get(words, words)))) <= columns, (
                    file,
                    line,
                )
                used.add(words)
    assert not table.keys() - used


# Tier: submission
def long_each_exercise_has_a_skeleton_in_each_language_with_its_requests_and_outputs():
    for exercise in EXERCISES:
        files = glob.glob(os.path.join(ROOT, "exercises", exercise, "skeleton/*.*"))
        assert sorted(file.rpartition(".")[2] for file in files) == ["c", "java", "js", "py"], exercise
        optional = [line.split()[0] for line in settings(exercise, "optional")]
        for type, fields in bodies(exercise).items():
            for file in files if type not in optional else []:
                assert all(re.search(rf"\b{word}\b", read(file)) for word in (type, *fields)), (file, type)
        ((command,),) = [
            text.splitlines() for kind, text in blocks(read(f"exercises/{exercise}/README.md")) if kind
        ]
        assert command.split()[:3] == ["build/lab", "try", exercise], command
        assert command.split()[3] in map(os.path.basename, files), command


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def long_the_exercise_that_a_page_builds_from_nothing_works():
    page = read("course/docs/writing.md")
    files = re.findall(r"[Cc]reate\s+`([^`]*)`:\n\n```\w+\n(.*?)^```$", page, re.S | re.M)
    wrong, listed, other_algorithm = (text.split()[1:] for kind, text in blocks(page) if kind == "sh")
    assert len(files) == 7
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files:
            write(os.path.join(folder, name), text)
        status, out, err = lab_in(folder, *wrong)
        assert status == 1 and re.search(r"node\d leaves before node\d arrives", out), out + err

        status, out, err = lab_in(folder, *other_algorithm)
        assert status == 1 and re.search(r"node[23] sends to node[23]", out), out + err

        (ladder,) = re.findall(r"^```text\n(level .*?)^```", page, re.S | re.M)
        head = dict(files)["barrier/exercise.txt"].split("level ")[0]
        write(os.path.join(folder, "barrier/exercise.txt"), head + ladder)
        status, out, err = lab_in(folder, *wrong, "--json")
        assert status == 1 and json.loads(out)["points"]["earned"] == 40, out + err

        # From here on a short search suffices.
        settings = "work 5\n" + dict(files)["barrier/exercise.txt"]
        cheat = re.search(r"`(cheat at .*?)`", page)[1]
        write(os.path.join(folder, cheat.split()[-1]), LEAVES_AT_ONCE)
        write(os.path.join(folder, "barrier/exercise.txt"), settings)
        write(os.path.join(folder, "solutions.txt"), dict(files)["solutions.txt"] + cheat)
        status, out, err = lab_in(folder, *listed)
        assert status == 0 and "says: 3 of 3" in out and "refutes: 7 of 7" in out, out + err

        # Without its guarantee of progress, the barrier passes the program in which no client leaves.
        settings = settings.replace("steps", "skip all-leave\nsteps")
        write(os.path.join(folder, "barrier/exercise.txt"), settings)
        write(os.path.join(folder, "solutions.txt"), cheat)
        status, out, err = lab_in(folder, *listed)
        assert status == 0 and re.findall("^! .*", out, re.M) == [LAZY_PASS], out + err


def long_the_example_of_each_language_runs_and_prints_into_the_story():
    names = {"python": "hello.py", "java": "Hello.java", "js": "hello.js", "c": "hello.c"}
    examples = blocks(read("course/docs/node.md"))
    assert [kind for kind, _ in examples] == list(names)
    with tempfile.TemporaryDirectory() as folder:
        for kind, source in examples:
            path = os.path.join(folder, kind, names[kind])
            write(path, source)
            status, out, err = lab_in(folder, "try", "mutual-exclusion", path)
            assert status == 1 and "waits forever" in out and " is at 1" in out, out + err


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
