"""Wrong: Paxos with one object for each role, whose acceptor does not save its promise."""

from roles import Acceptor, Host


class ForgetfulAcceptor(Acceptor):
    def promise(self, ballot):
        self.host.disk.promised = ballot


class Paxos(Host):
    def make_acceptor(self):
        return ForgetfulAcceptor(self)
