"""Right: Paxos with one object for each role."""

from roles import Acceptor, Host


class Paxos(Host):
    def make_acceptor(self):
        return Acceptor(self)
