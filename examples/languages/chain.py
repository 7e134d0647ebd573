"""The writes of chain replication (van Renesse and Schneider 2004), for Parte 2.

A write goes to the first node, the head. Each node applies it, and passes it to the next one.
Channels are FIFO, so all nodes apply the writes in the head's order. One dead node breaks the chain.
"""

import ordem


class Chain(ordem.Rule):
    def init(self, node_id, members):
        self.head = members[0]
        self.later = members[members.index(node_id) + 1 :]

    def submit(self, command):
        yield ordem.send(command, to=self.head)

    def receive(self, message):
        yield ordem.deliver(message)
        if self.later:
            yield ordem.send(message, to=self.later[0])


ordem.run(Chain)
