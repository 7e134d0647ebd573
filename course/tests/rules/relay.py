"""Eager reliable broadcast: each node relays a command when it first sees it."""

import ordem


class Relay(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.seen = node_id, set()

    def submit(self, command):
        yield ordem.send(command)

    def receive(self, message):
        if message["message_uuid"] in self.seen:
            yield ordem.discard(message)
            return
        self.seen.add(message["message_uuid"])
        if message["sender_id"] != self.me:
            yield ordem.send(message)
        yield ordem.deliver(message)


ordem.run(Relay)
