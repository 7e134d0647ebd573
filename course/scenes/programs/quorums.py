"""Majorities without retries, for the scene quorum-partition. Keep it out of handouts."""

from __future__ import annotations

from typing import Any

from ordem import Body, Node

EMPTY = [0, "", None]  # a copy: the number of its version, the writer, and the value


class Store(Node):
    """It serves one request at a time, and uses its own copy without a message."""

    def on_request(self, body: Body) -> None:
        self.request = body
        self.begin({"type": "get", "key": body["key"]})

    def begin(self, message: Body) -> None:
        self.phase = message["type"]
        self.replies = {self.id: self.serve(message)}
        for other in self.others:
            self.send(other, {**message, "id": self.request["id"]})

    def serve(self, message: Body) -> Any:
        if message["type"] == "set" and message["copy"][:2] > self.load(message["key"], EMPTY)[:2]:
            self.save(message["key"], message["copy"])
        return self.load(message["key"], EMPTY)

    def on_message(self, sender: str, body: Body) -> None:
        if body["type"] in ("get", "set"):
            self.send(sender, {"type": body["type"] + "-ok", "id": body["id"], "copy": self.serve(body)})
        elif body["type"] == self.phase + "-ok" and body["id"] == self.request["id"]:
            self.replies[sender] = body["copy"]
            if 2 * len(self.replies) > len(self.nodes):
                self.end_phase()

    def end_phase(self) -> None:
        if self.phase == "set":
            self.phase = "done"
            self.output({"type": "answer", "id": self.request["id"], "value": self.chosen[2]})
            return
        self.chosen = max(self.replies.values(), key=lambda copy: copy[:2])
        if self.request["type"] != "read":
            self.chosen = [self.chosen[0] + 1, self.id, self.request.get("value")]
        self.begin({"type": "set", "key": self.request["key"], "copy": self.chosen})
