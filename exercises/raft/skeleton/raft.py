"""Raft.

The lab runs one copy of this node for each process.

To report a result:
    self.output({"type": "leader", "term": term})
    self.output({"type": "apply", "index": index, "value": value})

Also report the steps, in which the lab finds deep mistakes.
The page says when to report each:
    self.output({"type": "term", "term": term})
    self.output({"type": "vote", "term": term,
        "candidate": candidate})
    self.output({"type": "log", "entries": pairs})
    self.output({"type": "stored", "term": term, "index": index})
    self.output({"type": "match", "term": term,
        "follower": follower, "index": index})
"""

from ordem import Body, Node


class Raft(Node):
    def on_start(self) -> None:
        """Create the node's variables here.

        It has self.id, self.nodes and self.others.
        """

    def on_request(self, body: Body) -> None:
        if body["type"] == "append":
            # Your code. The request has:
            # body["value"]
            pass
        elif body["type"] == "read":
            # Only for the challenge. The request has:
            # body["id"]
            pass

    def on_message(self, sender: str, body: Body) -> None:
        """Gets what another node sent with:

        self.send(to, {"type": "hello"})
        """

    def on_timer(self, name: str) -> None:
        """Runs after self.set_timer(name, ms)."""
