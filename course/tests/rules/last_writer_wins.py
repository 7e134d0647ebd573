"""Last writer wins (Thomas's write rule), with Lamport clocks: an older write to a key is discarded."""

import ordem


class LastWriterWins(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.clock, self.newest = node_id, 0, {}

    def submit(self, command):
        self.clock += 1
        yield ordem.send(dict(command, stamp=[self.clock, self.me]))

    def receive(self, message):
        self.clock = max(self.clock, message["stamp"][0])
        if message["command_type"] != "SET":
            yield ordem.deliver(message)
        elif message["stamp"] > self.newest.get(message["key"], [0]):
            self.newest[message["key"]] = message["stamp"]
            yield ordem.deliver(message)
        else:
            yield ordem.discard(message)


ordem.run(LastWriterWins)
