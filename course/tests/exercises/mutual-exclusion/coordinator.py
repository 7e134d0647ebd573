"""A central server: node1 grants the lock to one node at a time."""

from ordem import Node


class Coordinator(Node):
    def on_start(self):
        self.queue = []  # at node1; its first node has the lock

    def on_request(self, body):
        self.send(self.nodes[0], {"type": "request" if body["type"] == "acquire" else "release"})

    def on_message(self, sender, body):
        if body["type"] == "grant":
            self.output({"type": "enter"})
        elif body["type"] == "request":
            self.queue.append(sender)
            if len(self.queue) == 1:
                self.send(sender, {"type": "grant"})
        else:
            self.queue.pop(0)
            if self.queue:
                self.send(self.queue[0], {"type": "grant"})
