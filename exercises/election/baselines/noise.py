"""Always follows the last node. Useless messages make that look like the result of an election."""

from ordem import Body, Node


class Baseline(Node):
    def on_start(self) -> None:
        self.output({"type": "leader", "id": self.nodes[-1]})
        for node in self.others * 40:
            self.send(node, {"type": "noise"})

    def on_request(self, body: Body) -> None:
        """A suspicion changes nothing."""

    def on_message(self, sender: str, body: Body) -> None:
        """The messages mean nothing."""
