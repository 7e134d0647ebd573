"""Keeps the set of all updates, and sends a peer those that it has not acknowledged. Then the nodes rest."""

from ordem import Node


class Store(Node):
    def on_start(self):
        self.updates = self.load("updates", {})  # by id: Lamport time, key, value
        self.known = {other: set() for other in self.others}
        self.on_timer("spread")

    def on_request(self, body):
        key = body.get("key", "")
        if body["type"] not in ("read", "count"):
            time = 1 + max((each[0] for each in self.updates.values()), default=0)
            self.add({body["id"]: (time, key, body.get("value"))})
        own = sorted((time, name, value) for name, (time, its, value) in self.updates.items() if its == key)
        result = len(own) if key == "" else own[-1][2] if own else None
        self.output({"type": "answer", "id": body["id"], "value": result})

    def add(self, updates):
        if updates.keys() - self.updates.keys():
            self.updates.update(updates)
            self.save("updates", self.updates)
            self.on_timer("spread")

    def on_timer(self, name):
        for other, known in self.known.items():
            news = {name: update for name, update in self.updates.items() if name not in known}
            if news:
                self.send(other, {"type": "updates", "updates": news})
                self.set_timer("spread", 300)

    def on_message(self, sender, body):
        if body["type"] == "updates":
            self.known[sender] |= set(body["updates"])
            self.add(body["updates"])
            self.send(sender, {"type": "ack", "ids": sorted(body["updates"])})
        else:
            self.known[sender] |= set(body["ids"])
