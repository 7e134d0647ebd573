"""A sequencer inside the first node. The table of programs edits its condition for sending a write."""

import ordem


class Lazy(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.first, self.writes = node_id, members[0], 0

    def submit(self, command):
        is_write = command["command_type"] == "SET"
        self.writes += is_write
        if not is_write or self.writes > 0:
            yield ordem.send(command, to=self.first)

    def receive(self, message):
        yield ordem.deliver(message)
        if self.me == self.first:
            yield ordem.send(message)


ordem.run(Lazy)
