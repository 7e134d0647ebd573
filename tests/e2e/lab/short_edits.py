"""Edits a copy of a part's short.c, and gives it to the lab."""

from pathlib import Path

from ordem import ROOT, lab
from rabbitmq import shared_broker

SOURCES = {path.parents[1].name.split("-")[0]: path for path in Path(ROOT).glob("pa*/short/short.c")}


def edited_copy(folder, part, *replacements):
    text = SOURCES[part].read_text()
    for old, new in replacements:
        assert old in text, old
        text = text.replace(old, new)
    Path(folder, "mine.c").write_text(text)
    return f"{folder}/mine.c"


def short(command, folder, *arguments, **settings):
    return lab(
        command, *arguments, "--short", "--out", f"{folder}/out", AMQP_URL=shared_broker().url, **settings
    )
