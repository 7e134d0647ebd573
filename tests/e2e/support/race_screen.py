"""Reads the screen of `lab race`, which is the service `demo` of the compositions."""

import re

VALUE = r"[ABC]\d"
WRITTEN = [[f"{writer}{number}" for writer in "ABC"] for number in range(1, 6)]


class RaceScreen:
    """The exit status and the table of one demo. A row of the table is a round in which A, B and C write one
    key."""

    def __init__(self, status, text):
        self.status = status
        self.text = text
        self.words = " ".join(text.split())
        rows = [re.split(r"  +", line.strip()) for line in text.splitlines() if re.match(r"  k?\d  ", line)]

        # For each round: the values that were written, and the cell of each replica.
        self.written = [row[1].split(", ") for row in rows]
        self.cells = [[cell for cell in row[2:] if re.match(f"{VALUE}|–", cell)] for row in rows]
        self.verdicts = {
            title: sign
            for line in text.splitlines()
            if re.match("  [✓✗?] [^:]*$", line)
            for sign, title in re.findall(r"([✓✗?]) (.*?)(?=  |$)", line)
        }
        self.differing_rows = sum(len(set(cells)) > 1 for cells in self.cells)

    def __repr__(self):
        return f"exit status {self.status}:\n{self.text}"

    def fits(self):
        """Returns true if the text fits a terminal of 80 x 24, with room for the shell's next prompt."""
        lines = self.text.splitlines()
        return len(lines) <= 23 and max(map(len, lines)) <= 80

    def is_complete(self, replicas):
        """Returns true if each replica ends each round with values of that round."""
        if self.status != 0 or self.written != WRITTEN:
            return False
        for values, cells in zip(WRITTEN, self.cells):
            shown = set(" ".join(cells).split())
            if len(cells) != replicas or not shown <= set(values):
                return False
        return True

    def shows_disagreement(self, replicas=3):
        marked_rows = len(re.findall(r"  different$", self.text, re.M))
        names_violations = "✗ total order" in self.text and "✗ convergence" in self.text
        return self.is_complete(replicas) and self.differing_rows == marked_rows > 0 and names_violations

    def shows_agreement(self, replicas=3):
        return self.is_complete(replicas) and self.differing_rows == 0 and "✗" not in self.text
