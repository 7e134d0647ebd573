"""Runs the highly available chat, whose servers share one volume and take turns with a lease."""

import json
import os
import tempfile

from chat import Chat, hold_ports_of, read_changes
from chat_steps import posts_in
from ordem import wait_until


class SharedChat(Chat):
    """Broker, proxy and servers on one volume. `start` is the number of servers to start: by default all."""

    def __init__(self, servers=3, start=None, **settings):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        self.volume = os.path.join(self.folder, "shared")
        self.settings = {
            "COORDINATION": "lease",
            "LEASE_MS": "3000",
            "DATA_DIR": self.volume,
            "SERVERS": ",".join(f"server{i + 1}=127.0.0.1:{5560 + i}" for i in range(servers)),
        } | settings
        self.fixed = hold_ports_of("broker", "proxy")
        self.servers = {}
        self.broker = self.start("broker")
        self.proxy = self.start("proxy")
        self.reference = self.proxy  # this chat has no reference server

        try:
            self.broker.ready()
            self.proxy.ready()
            for i in range(servers if start is None else start):
                self.start_server(i + 1)
            if self.servers:
                self.leader()
        except BaseException:
            self.__exit__()
            raise

    def start_server(self, number, ready=True, **settings):
        address = {"BROKER": self.broker.address("SERVERS_PORT"), "PROXY": self.proxy.address("SERVERS_PORT")}
        self.servers[number] = self.start("server", NODE_ID=f"server{number}", **(address | settings))
        return self.servers[number].ready() if ready else self.servers[number]

    def mount(self, folder):
        """Replaces the content of DATA_DIR in one step, as mount(8) does."""
        os.makedirs(folder, exist_ok=True)
        os.symlink(folder, self.volume + ".next")
        os.replace(self.volume + ".next", self.volume)

    def restart_proxy(self):
        self.restart("proxy")
        self.reference = self.proxy

    def kill(self, number):
        self.servers[number].kill()

    def path(self, *names):
        return os.path.join(self.volume, *names)

    def lock(self):
        with open(self.path("leader.lock")) as file:
            return json.load(file)

    def data(self, number=None):
        """All changes of the current reign, in sequence."""
        changes, reign = [], os.path.realpath(self.path("current"))
        for name in ("usuarios", "canais", "publicacoes", "mensagens"):
            changes += read_changes(os.path.join(reign, "data", name + ".json"))
        return sorted(changes, key=lambda change: change["seq"])

    def posts(self):
        return posts_in(self.data())

    def successor_of(self, first):
        """Waits until a server other than `first` leads, even if `first` believes that it leads. Returns its
        number."""

        def other_leaders():
            return [number for number, server in self.servers.items() if number != first and server.leads()]

        return wait_until(other_leaders, "another leader")[0]
