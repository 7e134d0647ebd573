#!/usr/bin/python3
"""Tests that all texts of the programs are translated, and that LANG chooses the language."""

import glob
import json
import os
import re
import shutil
import socket
import subprocess
import sys

from ordem import HAS_COURSE, LIMIT, ROOT, environment_without, lab, program, scratch_folder
from parte1_group import Group, command
from tap import main

CATALOGUE = os.path.join(ROOT, "common/po", "pt_BR.po")

# These sources write data for programs or for our own web page, so they need no translation.
DATA = (
    "json",
    "html",
    "svg",
    "shiviz",
    "run_description",
    "matrix_data",
    "event",
    "log",
    "log_sink",
    "message",
    "broker_files",
    "client_log",
    "http",
)


def run(*arguments, input=None, **environment):
    """Runs a program with no language settings except those in `environment`."""
    clean = environment_without("LC_", "LANG")
    done = subprocess.run(
        arguments, input=input or "", capture_output=True, text=True, timeout=LIMIT, env=clean | environment
    )
    return done.returncode, done.stdout, done.stderr


def tool(*arguments):
    code, out, err = run(*arguments, LC_ALL="C.UTF-8")
    assert code == 0, err
    return out


def unquoted(block, field):
    """Returns a field of a catalogue entry, or None."""
    found = re.search(rf'^{re.escape(field)} ((?:"(?:[^"\\]|\\.)*"\n?)+)', block, re.M)
    return found and "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', found[1]))


def entries():
    """Returns the entries of the catalogue, as pairs of a text and its translation."""
    with open(CATALOGUE, encoding="utf-8") as file:
        blocks = file.read().split("\n\n")[1:]
    for block in blocks:
        if unquoted(block, "msgid_plural") is None:
            yield unquoted(block, "msgid"), unquoted(block, "msgstr")
        else:
            yield unquoted(block, "msgid"), unquoted(block, "msgstr[0]")
            yield unquoted(block, "msgid_plural"), unquoted(block, "msgstr[1]")


# Tier: edit
def test_every_text_is_translated_and_no_translation_is_left_over():
    with scratch_folder() as folder:
        template = os.path.join(folder, "ordem.pot")
        merged = os.path.join(folder, "pt_BR.po")
        tool(os.path.join(ROOT, "tools", "words"), "--template", template)
        tool("msgmerge", "--quiet", "--no-fuzzy-matching", "--output-file", merged, CATALOGUE, template)
        left_over = ["--only-obsolete"] if HAS_COURSE else []  # the catalogue also has the course's texts
        for what in ("--untranslated", "--only-fuzzy", *left_over):
            found = tool("msgattrib", what, merged)
            assert found == "", f"{what}: make words, then edit common/po/pt_BR.po:\n{found}"
        tool("msgfmt", "--check-format", "--check-domain", "--output-file", os.devnull, merged)


def test_translations_keep_placeholders_and_white_space():
    for text, translation in entries():
        context = (text, translation)
        assert sorted(re.findall(r"{\d}", text)) == sorted(re.findall(r"{\d}", translation)), context
        for edge in (r"^\s*", r"\s*$", r"(\\n)?$"):
            assert re.search(edge, text)[0] == re.search(edge, translation)[0], (text, translation)


# ---- printed texts that are not marked for translation ----

PRINTING = re.compile(
    r"\b(v?f?printf|f?puts|prompt_answer|page_print\w*|progress_draw|buffer_add_(?:string|format)|"
    r"error_set|error_because|kv_client_refuse|show_error)\("
)


def arguments_of(source, start):
    """Returns the arguments of the call whose opening bracket is just before `start`."""
    depth = 1
    for found in re.compile(r'"(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)+\'|[()]').finditer(source, start):
        depth += {"(": 1, ")": -1}.get(found[0], 0)
        if depth == 0:
            return source[start : found.start()]
    return source[start:]


def without_marked(text):
    """Takes out _("..."), N_("...") and ngettext(...)."""
    while found := re.search(r"(?<!\w)(?:_|N_|ngettext|gettext)\(", text):
        inside = arguments_of(text, found.end())
        text = text[: found.start()] + text[found.end() + len(inside) + 1 :]
    return text


def is_sentence(literal):
    """Returns true if a literal has two words of prose. JSON keys, conversions, escapes, options and the
    names of variables and commands do not count."""
    is_action = re.match(r'"( ?rule|  %s rule|  expect|  kill| from %s to) ', literal)
    is_caption = re.search(r'^"(step|title) .* \| | \| .*\\n(part|hold|ana) ?', literal)
    if re.match(r'" ?<!doctype', literal) or is_action or is_caption:
        return False  # HTML, or lines of a scene, which carry their own translation

    plain = re.sub(
        r"\\\"\w+\\\":(?:null|true|false)?|(?:lab|paxos) \w+|%[-0-9.*]*(?:ll|z|h)?[a-zA-Z]"
        r"|\\x1b\[[0-9;?]*[a-zA-Z]|\\.|--?[\w-]+|<[^>]*>|[\w.]*[\d_./=][\w.]*",
        " ",
        literal,
    )
    return re.search(r"\b[A-Za-zÀ-ÿ]{2,}[,;:]? +[A-Za-zÀ-ÿ]{2,}\b", plain) is not None


def unmarked(source):
    """Yields (line, function, literal) for each printed sentence that is not marked for translation."""
    source = re.sub(r"/\*.*?\*/", lambda comment: "\n" * comment[0].count("\n"), source, flags=re.S)
    for call in PRINTING.finditer(source):
        inside = arguments_of(source, call.end())
        literals = re.findall(
            r'"(?:[^"\\\n]|\\.)*"', re.sub(r'"\s*(?:PRI\w+\s*)?"', "", without_marked(inside))
        )
        if call[1] in ("error_set", "error_because"):
            literals = literals[1:]  # these functions translate their first literal themselves
        for literal in filter(is_sentence, literals):
            yield source.count("\n", 0, call.start()) + 1, call[1], literal


def test_every_printed_sentence_is_marked_for_translation():
    found = []
    for path in sorted(
        path
        for folder in ("common", "lab", "course", "p*")
        for path in glob.glob(os.path.join(ROOT, folder, "**", "*.c"), recursive=True)
    ):
        name = os.path.basename(path)[:-2]
        if (
            os.path.basename(os.path.dirname(path)) == "po"
            or "/tests/" in path
            or any(part in name for part in DATA)
        ):
            continue
        with open(path, encoding="utf-8") as file:
            found += [
                f"{os.path.relpath(path, ROOT)}:{line}: {function}: {literal}"
                for line, function, literal in unmarked(file.read())
            ]
    assert not found, "\n".join(found)


def test_the_scanner_finds_unmarked_sentences():
    expected = [(2, "fprintf", '"no such file: %s\\n"')]
    assert list(unmarked('x();\nfprintf(out, "no such file: %s\\n", name);')) == expected
    assert list(unmarked('error_set(e, C, "it %s", a ? "may be" : "was not done");'))
    assert list(unmarked('fputs(a ? _("one two") : "three four", out);'))
    for marked in (
        'fputs(_("no such" " file"), out); fprintf(out, "%s: %s\\n", a, b); say("no such file");',
        'fprintf(out, ngettext("%d of them (one)", "%d of them", n), n); /* puts("an old one") */',
        'error_set(e, C, "no such file: %s" "%" PRIu64 " times", n);',
    ):
        assert not list(unmarked(marked)), marked


# ---- programs ----

PORTUGUESE_USAGE, ENGLISH_USAGE = "uso: lab ", "usage: lab "


def language_under(**environment):
    """Returns the language of the lab's help under these settings: "pt" or "en"."""
    code, out, err = run(program("lab"), "--help", **environment)
    assert code == 0 and err == "", err
    portuguese, english = PORTUGUESE_USAGE in out, ENGLISH_USAGE in out
    assert portuguese != english, out
    return "pt" if portuguese else "en"


def test_the_environment_chooses_the_language():
    for language in ("pt_BR.UTF-8", "pt_BR", "pt", "pt_PT.UTF-8", "pt_BR.ISO-8859-1", "pt_BR@euro"):
        assert language_under(LANG=language) == "pt", language
    for language in (
        "C",
        "POSIX",
        "C.UTF-8",
        "en_US.UTF-8",
        "de_DE.UTF-8",
        "ptx",
        "",
        "/etc/passwd",
        "x" * 100000,
    ):
        assert language_under(LANG=language) == "en", language
    assert language_under() == "en"
    assert language_under(LANG="en_US.UTF-8", LC_MESSAGES="pt_BR.UTF-8") == "pt"
    assert language_under(LANG="pt_BR.UTF-8", LC_MESSAGES="en_US.UTF-8") == "en"
    assert language_under(LC_ALL="C", LC_MESSAGES="pt_BR.UTF-8", LANG="pt_BR.UTF-8", LANGUAGE="pt_BR") == "en"
    assert language_under(LC_ALL="", LANG="pt_BR.UTF-8") == "pt"
    assert language_under(LANG="en_US.UTF-8", LANGUAGE="pt_BR:en") == "pt"
    assert language_under(LANG="C.UTF-8", LANGUAGE="pt_BR") == "pt"
    assert language_under(LANGUAGE="pt_BR") == "pt"
    assert language_under(LANG="pt_BR.UTF-8", LANGUAGE="en:pt_BR") == "en"
    assert language_under(LANG="pt_BR.UTF-8", LANGUAGE="de:fr") == "pt"


def test_the_catalogue_is_found_beside_the_program():
    with scratch_folder() as folder:
        moved = os.path.join(folder, "lab")
        shutil.copy(program("lab"), moved)
        shutil.copytree(program("locale"), os.path.join(folder, "locale"))
        assert PORTUGUESE_USAGE in run(moved, "--help", LANG="pt_BR.UTF-8")[1]

        catalogue = os.path.join(folder, "locale", "pt_BR", "LC_MESSAGES", "ordem.mo")
        for content in (b"", b"nonsense" * 100):  # a damaged catalogue is ignored
            with open(catalogue, "wb") as file:
                file.write(content)
            assert ENGLISH_USAGE in run(moved, "--help", LANG="pt_BR.UTF-8")[1]


def test_errors_are_translated():
    missing = __file__ + ".none"
    for (name, *arguments), settings, portuguese, english in (
        (("lab", "run", "--nonsense"), {}, '"--nonsense" não é uma opção', '"--nonsense" is not an option'),
        (
            ("lab", "run", "parte1", "--loss", "7"),
            {},
            "deve ser uma probabilidade de 0 a 1",
            "must be a probability from 0 to 1",
        ),
        (("lab", "compare", missing), {}, "não existe esse arquivo", "no such file"),
        (("parte1",), {"MULTICAST_TTL": "x"}, "deve ser um número inteiro", "a whole number from"),
        (
            ("parte1",),
            {"LOG_FILE": missing + "/x"},
            "o arquivo ou a pasta não existe",
            "No such file or directory",
        ),
        (("parte2", "client"), {}, "nenhum servidor", "no server given"),
    ):
        for language, expected in (("pt_BR.UTF-8", portuguese), ("en_US.UTF-8", english)):
            code, out, err = run(program(name), *arguments, LANG=language, **settings)
            assert code in (1, 2) and out == "" and expected in err, (name, arguments, err)


def test_verdicts_and_stories_are_translated():
    with scratch_folder() as folder:
        lab(*"run parte1 --delay 0-30ms --loss 0.05 --duplicate 0.05 --ops 120".split(), *("--out", folder))
        code, english, _ = run(program("lab"), "compare", folder, LANG="en_US.UTF-8")
        assert code == 1 and "total order" in english and "3 nodes, 120 commands, " in english, english

        code, out, _ = run(program("lab"), "compare", folder, LANG="pt_BR.UTF-8")
        assert code == 1 and "✗ ordem total " in out and "3 nós, 120 comandos, " in out, out
        for word in ("delivered", "before", "network", "cases", "deliveries", "total order", "differently"):
            assert word in english and word not in out, word

        # The columns must line up, however long the translated words are.
        starts = {
            re.match(r"  [✓✗?] (.*?)  +", line).end()
            for line in out.splitlines()
            if line.startswith(("  ✗", "  ✓")) and ":" not in line
        }
        assert len(starts) == 1, out

        # JSON keys and numbers are the same in every language. Only the sentences are translated.
        _, english, _ = run(program("lab"), "compare", "--json", folder, LANG="C")
        _, out, _ = run(
            program("lab"), "compare", "--json", folder, LANG="pt_BR.UTF-8", LC_NUMERIC="pt_BR.UTF-8"
        )
        english, out = json.loads(english), json.loads(out)
        assert english.keys() == out.keys() and english["verdicts"].keys() == out["verdicts"].keys()

        for name, verdict in english["verdicts"].items():
            other = out["verdicts"][name]
            assert verdict["outcome"] == other["outcome"] and verdict["count"] == other["count"], name
            assert verdict["finding"] != other["finding"], verdict
            assert "story" not in verdict or verdict["story"] != other.get("story"), verdict


def test_logs_are_the_same_in_every_language():
    logs = {}
    for language, help_text, wrong in (
        ("C", "this text", "error: unknown command"),
        ("pt_BR.UTF-8", "este texto", "erro: comando desconhecido"),
    ):
        with Group() as group:
            node = group.start("node1", LC_ALL=language, LOG_LEVEL="debug")
            group.send(b"nonsense", b"{}", command(key="k" * 5000), command("DANCE"))
            node.wait_for("discard", 4)
            node.type("SET x olá", "GET x", "HELP", "nonsense")
            node.wait_for("deliver", 2)

            node.wait()
            logs[language] = sorted(
                (e["event"], e.get("reason", ""), e.get("message", "")) for e in node.events()
            )
            answers = node.answers()
        assert help_text in answers and wrong in answers, answers
    assert logs["C"] == logs["pt_BR.UTF-8"], logs


def test_a_client_answers_in_the_language_of_its_user():
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        target = f"127.0.0.1:{taken.getsockname()[1]}"
        for language, texts in (
            ("pt_BR.UTF-8", ("não foi executado", "digite HELP")),
            ("C", ("it was not done", "type HELP")),
        ):
            code, out, err = run(
                program("parte2"),
                "client",
                *("--target", target),
                *("--timeout", "0.3"),
                input="SET x 1\nnonsense\n",
                LC_ALL=language,
            )
            replies = [json.loads(line) for line in out.splitlines()]
            assert code == 1 and [reply["status"] for reply in replies] == ["error", "error"], err
            assert all(part in reply["message"] for part, reply in zip(texts, replies)), replies


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
