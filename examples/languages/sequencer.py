#!/usr/bin/env python3
"""The rule of parte3-sequencer/order.c: a sequencer numbers all commands, and nodes deliver in that order."""

import ordem

PATIENCE_MS = 500  # how long a gap may last before the node asks its peers


class Sequencer(ordem.Rule):
    def init(self, node_id, members):
        self.next_seq = 1  # the next number to deliver
        self.known_seq = 0  # the highest known number; a command is missing unless it is below next_seq
        self.held = {}  # by number
        self.stuck_seq = self.stuck_since_ms = 0  # the missing number, and since when it is missing
        self.installed = False

    def submit(self, command):
        yield ordem.send(command)

    def hear(self, seq):
        self.known_seq = max(self.known_seq, seq)

    def receive(self, message):
        seq = message["seq"]
        self.hear(seq)
        if seq < self.next_seq or seq in self.held:
            yield ordem.discard(message)
            return
        self.held[seq] = message
        if seq > self.next_seq:
            yield ordem.hold(message)
        yield from self.deliver_what_is_due()

    def deliver_what_is_due(self):
        while self.next_seq in self.held:
            yield ordem.deliver(self.held.pop(self.next_seq))
            self.next_seq += 1

    def install(self, seq):
        """A peer's state has arrived, with all commands up to `seq`."""
        self.installed = seq >= self.next_seq
        if self.installed:
            self.held = {place: message for place, message in self.held.items() if place > seq}
            self.next_seq = seq + 1
            yield from self.deliver_what_is_due()

    def give_up(self):
        """No process has the missing commands: skips them."""
        self.next_seq = min(self.held, default=self.next_seq)
        self.known_seq = self.next_seq - 1
        yield from self.deliver_what_is_due()

    def tick(self, now_ms):
        if self.known_seq < self.next_seq or self.next_seq != self.stuck_seq:
            self.stuck_seq, self.stuck_since_ms = self.next_seq, now_ms
        elif now_ms - self.stuck_since_ms >= PATIENCE_MS:
            self.stuck_since_ms = now_ms
            yield ordem.recover()


ordem.run(Sequencer)
