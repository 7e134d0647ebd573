"""Reads the geometry of a sequence diagram from its HTML, and checks that its arrows can have happened."""

import html
import re
from collections import namedtuple

# `start` and `end` are rows.
Shape = namedtuple("Shape", "classes sender receiver start end label")

# For some kinds of messages, the kind that their sender must have received.
CAUSES = {"promise": "prepare", "vote": "accept", "accepted": "accept"}


class Sequence:
    def __init__(self, page):
        self.names = re.findall("<b>(.*?)</b>", re.search('<div class="names".*', page)[0])
        rows = re.findall(r'<div class="event(.*?)" style="grid-row:(\d+)">.*?</b>(.*?)(?:<sup>|\n)', page)
        self.labels = {int(row): html.unescape(re.sub("<.*?>", "", text)).strip() for _, row, text in rows}
        self.cited = [self.labels[int(row)] for classes, row, _ in rows if "cited" in classes]
        found = re.findall(r'<svg class="([^"]*)" style="grid-row:(\d+)/(\d+)"[^>]*>(.*)', page)
        shapes = [self.read_shape(*each) for each in found if each[0] != "divider"]
        self.arrows = [shape for shape in shapes if shape.classes & {"arrives", "lost", "travels"}]
        self.downtimes = [shape for shape in shapes if "down" in shape.classes]

    def read_shape(self, classes, start, end, lines):
        lanes = [int(float(x) * len(self.names) / 100.01) for x in re.findall(r'x[12]="([\d.]+)%"', lines)]
        sender, receiver = self.names[lanes[0]], self.names[lanes[-1]]
        return Shape(
            set(classes.split()), sender, receiver, int(start), int(end), self.labels.get(int(end), "")
        )

    def is_down(self, name, row):
        return any(down.sender == name and down.start <= row < down.end for down in self.downtimes)

    def kinds_received(self, name, row):
        arrived = [arrow for arrow in self.arrows if "arrives" in arrow.classes and arrow.end <= row]
        return {arrow.label.split()[0] for arrow in arrived if arrow.receiver == name}


def check_arrows(page):
    """No arrow leaves a dead process, reaches one, or leaves before its cause. Returns the diagram."""
    diagram = Sequence(page)
    is_whole = "Only the end" not in page
    for arrow in diagram.arrows:
        assert arrow.start < arrow.end, arrow
        assert "arrives" not in arrow.classes or not diagram.is_down(arrow.receiver, arrow.end), arrow
        if arrow.start == 1:  # it left before the first row that is shown
            continue
        assert not diagram.is_down(arrow.sender, arrow.start), arrow
        if "sent before the restart" in arrow.label:
            assert any(diagram.is_down(arrow.sender, row) for row in range(arrow.start, arrow.end)), arrow
        cause = CAUSES.get(arrow.label.split()[0])
        is_empty = re.fullmatch(r"accepted[ \d.]*(, again)?", arrow.label)  # an answer to a fetch, not a vote
        if cause and is_whole and not is_empty:
            assert cause in diagram.kinds_received(arrow.sender, arrow.start), arrow
    return diagram
