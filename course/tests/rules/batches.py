"""A sequencer inside the first node. Each node sends its commands only every few seconds."""

import ordem

PERIOD_MS = 6000


class Batches(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.first = node_id, members[0]
        self.waiting, self.due_ms = [], None

    def submit(self, command):
        self.waiting.append(command)

    def tick(self, now_ms):
        if self.due_ms is None or now_ms >= self.due_ms:
            self.due_ms = now_ms + PERIOD_MS
            while self.waiting:
                yield ordem.send(self.waiting.pop(0), to=self.first)

    def receive(self, message):
        yield ordem.deliver(message)
        if self.me == self.first:
            yield ordem.send(message)


ordem.run(Batches)
