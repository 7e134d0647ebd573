"""Consensus.

The lab runs one copy of this node for each process.

To report a result:
    self.output({"type": "decide", "value": value})

Also report the steps, in which the lab finds deep mistakes.
The page says when to report each:
    self.output({"type": "promise", "ballot": ballot,
        "accepted": accepted})
    self.output({"type": "accept", "ballot": ballot,
        "value": value})
"""

from ordem import Body, Node


class Consensus(Node):
    def on_start(self) -> None:
        """Create the node's variables here.

        It has self.id, self.nodes and self.others.
        """

    def on_request(self, body: Body) -> None:
        if body["type"] == "propose":
            # Your code. The request has:
            # body["value"]
            pass

    def on_message(self, sender: str, body: Body) -> None:
        """Gets what another node sent with:

        self.send(to, {"type": "hello"})
        """

    def on_timer(self, name: str) -> None:
        """Runs after self.set_timer(name, ms)."""
