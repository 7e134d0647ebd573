"""Causal broadcast with vector clocks (Birman, Schiper and Stephenson)."""

import ordem


class Causal(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.sent, self.held = node_id, 0, []
        self.delivered = dict.fromkeys(members, 0)

    def submit(self, command):
        self.sent += 1
        yield ordem.send(dict(command, stamp={**self.delivered, self.me: self.sent}))

    def is_due(self, message):
        sender, clock = message["sender_id"], message["stamp"]
        others_seen = all(clock[node] <= self.delivered[node] for node in clock if node != sender)
        return clock[sender] == self.delivered[sender] + 1 and others_seen

    def receive(self, message):
        self.held.append(message)
        if not self.is_due(message):
            yield ordem.hold(message)
        while due := next(filter(self.is_due, self.held), None):
            self.held.remove(due)
            self.delivered[due["sender_id"]] += 1
            yield ordem.deliver(due)


ordem.run(Causal)
