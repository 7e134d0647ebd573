"""Reads the screen of `lab race`, which is the service `demo` of the Compose projects."""

import re

# What only this part's demo shows.
POINTS = {
    "parte1": r"lost demo2 = C ✗ node3 never gets the write",
    "parte2": r"lost demo2 = C deliver demo2 = C ✓ the packet is sent again",
    "parte3": r"One publisher.* delays #\d+ on purpose, so node3 holds (#\d+) back.* hold \1 demo1 = B",
    "parte4": r"– follower2 refuses",
    "paxos": r"isolates the leader, (proposer-\d), until a majority elects (?!\1).* demo2 = C ✓ a new leader",
    "parte5": r"server\d \(primary\).*( store post [AB]){6} ✓ .* compose kill server\d",
}


class RaceScreen:
    """The exit status and the text of one demo."""

    def __init__(self, status, text):
        self.status = status
        self.text = text
        self.words = " ".join(text.split())
        self.winners = re.findall(r"demo1 (?:is|vale) ([AB])\b", text)  # for each replica
        verdicts = re.search(r"^Verdicts:(.*\n(?:  .*\n)*)", text, re.M)
        signs = re.findall(r"([✓✗?]) (.*?)(?=  |\n)", verdicts[1]) if verdicts else []
        self.verdicts = {title: sign for sign, title in signs}

    def __repr__(self):
        return f"exit status {self.status}:\n{self.text}"

    def fits(self):
        """Returns true if the text fits a terminal of 80 x 24, with room for the shell's next prompt."""
        lines = self.text.splitlines()
        return len(lines) <= 23 and max(map(len, lines)) <= 80

    def shows_disagreement(self):
        names_violations = self.verdicts.get("total order") == self.verdicts.get("convergence") == "✗"
        differ = self.winners == ["B", "B", "A"] and "✗ the replicas differ" in self.text
        return self.status == 0 and differ and names_violations and "?" not in self.text

    def shows_agreement(self):
        agree = len(set(self.winners)) <= 1 and "✓ the replicas agree" in self.text
        return self.status == 0 and agree and set(self.verdicts.values()) == {"✓"}

    def shows_lesson(self, part):
        """Returns true if one screen shows the point of this part, and that of no other."""
        shown = [name for name, point in POINTS.items() if re.search(point, self.words)]
        has_result = self.shows_disagreement() if part in ("parte1", "parte2") else self.shows_agreement()
        return self.fits() and has_result and shown == [part]
