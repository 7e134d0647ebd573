"""Each node decides as it votes."""

from ordem import Node


class Cheat(Node):
    def on_start(self):
        self.output({"type": "decide", "outcome": "commit" if self.given["vote"] == "yes" else "abort"})
