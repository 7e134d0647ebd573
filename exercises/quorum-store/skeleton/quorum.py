"""A store with quorums. The lab runs one copy of this node for each process.

To report a result:
    self.output({"type": "answer", "id": request_id, "value": value})
"""

from ordem import Body, Node


class Quorum(Node):
    def on_start(self) -> None:
        """Create the node's variables here. It has self.id, self.nodes and self.others."""

    def on_request(self, body: Body) -> None:
        if body["type"] == "write":
            pass  # Your code. It has body["id"], body["key"] and body["value"].
        elif body["type"] == "delete":
            pass  # Your code. It has body["id"] and body["key"].
        elif body["type"] == "read":
            pass  # Your code. It has body["id"] and body["key"].

    def on_message(self, sender: str, body: Body) -> None:
        """Gets what another node sent with self.send(to, {"type": "hello"})."""

    def on_timer(self, name: str) -> None:
        """Runs after self.set_timer(name, ms)."""
