"""A fixed sequencer inside the first node, unicast-broadcast variant."""

import ordem


class FixedSequencer(ordem.Rule):
    def init(self, node_id, members):
        self.seen = set()
        self.sequencer = members[0]
        self.given, self.next, self.held = 0, 1, {}

    def submit(self, command):
        yield ordem.send(command, to=self.sequencer)

    def receive(self, message):
        if str(message) in self.seen:  # the broker repeats messages after a lost connection
            return
        self.seen.add(str(message))
        stamp = message.get("stamp")
        if stamp is None:
            self.given += 1
            yield ordem.send(dict(message, stamp={"number": self.given}))
        else:
            self.held[stamp["number"]] = message
            while self.next in self.held:
                yield ordem.deliver(self.held.pop(self.next))
                self.next += 1


ordem.run(FixedSequencer)
