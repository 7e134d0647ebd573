"""ISIS, or Skeen's algorithm: all nodes propose a time, and the writer announces the largest."""

import ordem


class Isis(ordem.Rule):
    def init(self, node_id, members):
        self.seen = set()
        self.me, self.size, self.clock = node_id, len(members), 0
        self.queue = {}  # id: [time, whether it is final, command]
        self.proposals = {}

    def tell(self, to=None, **stamp):
        return ordem.send({"command_type": "RULE", "sender_id": self.me, "stamp": stamp}, to)

    def submit(self, command):
        yield ordem.send(command)

    def receive(self, message):
        if str(message) in self.seen:  # the broker repeats messages after a lost connection
            return
        self.seen.add(str(message))
        stamp = message.get("stamp")
        if message["command_type"] != "RULE":
            self.clock += 1
            self.queue[message["message_uuid"]] = [[self.clock, self.me], False, message]
            yield ordem.hold(message)
            yield self.tell(
                to=message["sender_id"], id=message["message_uuid"], propose=[self.clock, self.me]
            )
        elif "final" in stamp:
            self.clock = max(self.clock, stamp["final"][0])
            self.queue[stamp["id"]][:2] = stamp["final"], True
            for _, is_final, command in sorted(self.queue.values(), key=lambda entry: entry[0]):
                if not is_final:
                    break
                del self.queue[command["message_uuid"]]
                yield ordem.deliver(command)
        else:
            self.proposals.setdefault(stamp["id"], []).append(stamp["propose"])
            if len(self.proposals[stamp["id"]]) == self.size:
                yield self.tell(id=stamp["id"], final=max(self.proposals.pop(stamp["id"])))


ordem.run(Isis)
