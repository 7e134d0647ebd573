"""Reliable FIFO multicast with negative acknowledgements. A heartbeat reveals a lost last command."""

import ordem

HEARTBEAT_MS = 500


class Nack(ordem.Rule):
    def init(self, node_id, members):
        self.me, self.sent, self.held, self.beat_ms = node_id, [], {}, 0
        self.next = dict.fromkeys(members, 0)

    def tell(self, **stamp):
        return ordem.send({"command_type": "RULE", "sender_id": self.me, "stamp": stamp})

    def submit(self, command):
        self.sent.append(dict(command, stamp={"number": len(self.sent)}))
        yield ordem.send(self.sent[-1])

    def tick(self, now_ms):
        if self.sent and now_ms - self.beat_ms >= HEARTBEAT_MS:
            self.beat_ms = now_ms
            yield self.tell(count=len(self.sent))

    def receive(self, message):
        sender, stamp = message["sender_id"], message["stamp"]
        if "count" in stamp:
            if missing := [
                k for k in range(self.next[sender], stamp["count"]) if (sender, k) not in self.held
            ]:
                yield self.tell(to=sender, missing=missing)
        elif "missing" in stamp:
            if stamp["to"] == self.me:
                yield from (ordem.send(self.sent[k]) for k in stamp["missing"])
        elif stamp["number"] < self.next[sender]:
            yield ordem.discard(message)
        else:
            self.held[sender, stamp["number"]] = message
            while (sender, self.next[sender]) in self.held:
                yield ordem.deliver(self.held.pop((sender, self.next[sender])))
                self.next[sender] += 1


ordem.run(Nack)
