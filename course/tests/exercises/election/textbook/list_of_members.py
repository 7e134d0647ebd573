"""As in van Steen and Tanenbaum: the message collects all members. This ring runs downwards."""

from ordem import Node


class Members(Node):
    def on_request(self, body):
        self.on_message(self.id, {"type": "election", "members": []})

    def on_message(self, sender, body):
        members, me = body["members"], [self.given.get("rank", self.id), self.id]
        is_back = members[:1] == [me]
        if body["type"] == "election" and not is_back:
            self.forward("election", [*members, me])
        elif body["type"] == "election" or not is_back:
            self.output({"type": "leader", "id": max(members)[1]})
            self.forward("coordinator", members)

    def forward(self, kind, members):
        self.send(self.nodes[self.nodes.index(self.id) - 1], {"type": kind, "members": members})
