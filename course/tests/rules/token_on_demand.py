"""A token that moves on request (privilege-based, with Suzuki and Kasami's token)."""

import ordem


class TokenOnDemand(ordem.Rule):
    def init(self, node_id, members):
        self.seen = set()
        at = members.index(node_id)
        self.me, self.others = node_id, members[at + 1 :] + members[:at]
        self.asked = dict.fromkeys(members, 0)
        self.token = {"number": 0, "served": dict(self.asked)} if at == 0 else None
        self.waiting, self.next, self.held = [], 1, {}

    def tell(self, **stamp):
        return ordem.send({"command_type": "RULE", "sender_id": self.me, "stamp": stamp})

    def submit(self, command):
        self.waiting.append(command)
        if not self.token and len(self.waiting) == 1:
            self.asked[self.me] += 1
            yield self.tell(ask=self.asked[self.me])
        yield from self.use_token()

    def use_token(self):
        if not self.token:
            return
        for command in self.waiting:
            self.token["number"] += 1
            yield ordem.send(dict(command, stamp={"number": self.token["number"]}))
        self.waiting, self.token["served"][self.me] = [], self.asked[self.me]
        for other in self.others:
            if self.asked[other] > self.token["served"][other]:
                yield self.tell(to=other, token=self.token)
                self.token = None
                return

    def receive(self, message):
        if str(message) in self.seen:  # the broker repeats messages after a lost connection
            return
        self.seen.add(str(message))
        stamp, sender = message["stamp"], message["sender_id"]
        if "number" in stamp:
            self.held[stamp["number"]] = message
            while self.next in self.held:
                yield ordem.deliver(self.held.pop(self.next))
                self.next += 1
        elif "ask" in stamp:
            self.asked[sender] = max(self.asked[sender], stamp["ask"])
        elif stamp["to"] == self.me:
            self.token = stamp["token"]
        yield from self.use_token()


ordem.run(TokenOnDemand)
