"""Starts a whole chat for a test. The test can kill and restart its processes, and read their disks."""

import json
import os
import shutil
import tempfile

import zmq

from chat_client import Client, Socket
from chat_process import Process
from ordem import BUILD, wait_until
from ports import hold_port

PORTS = {
    "broker": ("CLIENTS_PORT", "SERVERS_PORT"),
    "proxy": ("CLIENTS_PORT", "SERVERS_PORT"),
    "reference": ("REFERENCE_PORT",),
}


def hold_ports_of(*roles):
    """Reserves the ports of these roles, so that a process gets the same ports after a restart."""
    return {role: {name: hold_port() for name in PORTS[role]} for role in roles}


def addresses_of(holders):
    """Returns the value of SERVERS for servers on these ports."""
    return ",".join(f"server{i + 1}=127.0.0.1:{holder.getsockname()[1]}" for i, holder in enumerate(holders))


def read_changes(path):
    """Reads the complete lines with one read(). If the server cut the file between two reads, two lines would
    become one."""
    with open(path, "rb", buffering=0) as file:
        size = os.fstat(file.fileno()).st_size + 1_000_000  # it may grow
        return [json.loads(line) for line in file.read(size).split(b"\n")[:-1]]


class Chat:
    """Broker, proxy, reference server and servers, on free ports."""

    held = ()  # the sockets that reserve the servers' ports

    def __init__(self, servers=3, **settings):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        # A slow server would count as dead, which costs a takeover but no data.
        slow = 4 if "sanitize" in BUILD else 1
        self.settings = {
            "HEARTBEAT_TIMEOUT_MS": str(2000 * slow),
            "REPLICATION_TIMEOUT_MS": str(1000 * slow),
        } | settings
        self.held = [hold_port() for _ in range(servers)]
        self.fixed = hold_ports_of("broker", "proxy", "reference")
        self.ports = [holder.getsockname()[1] for holder in self.held]
        self.settings["SERVERS"] = addresses_of(self.held)
        self.servers = {}
        self.broker = self.start("broker")
        self.proxy = self.start("proxy")
        self.reference = self.start("reference")

        try:
            for process in (self.broker, self.proxy, self.reference):
                process.ready()
            for i in range(servers):
                self.launch_server(i + 1)
            for server in self.servers.values():
                server.ready()
            wait_until(self.strongest_leads, "the first server leads, and all follow it")
        except BaseException:
            self.__exit__()
            raise

    def start(self, role, **settings):
        ports = {name: str(holder.getsockname()[1]) for name, holder in self.fixed.get(role, {}).items()}
        return Process(role, self.folder, **(self.settings | ports | settings))

    def restart(self, role):
        """Kills the broker, the proxy or the reference server, and restarts it at once on the same ports."""
        getattr(self, role).kill()
        setattr(self, role, self.start(role).ready())

    def launch_server(self, number, **settings):
        """Starts a server, and does not wait until it is ready."""
        address = {
            "BROKER": self.broker.address("SERVERS_PORT"),
            "PROXY": self.proxy.address("SERVERS_PORT"),
            "REFERENCE": self.reference.address("REFERENCE_PORT"),
        }
        self.servers[number] = self.start("server", NODE_ID=f"server{number}", **(address | settings))

    def start_server(self, number, **settings):
        self.launch_server(number, **settings)
        self.servers[number].ready()

    def primary(self):
        """Returns the number of the server that leads according to the logs, or None."""
        return next((number for number, server in self.servers.items() if server.leads()), None)

    def leader(self):
        """Waits until a server leads, and returns its number. During a takeover no server leads."""
        return wait_until(self.primary, "a primary")

    def strongest_leads(self):
        """Returns true if the first server leads and every server has the first change of its reign. Another
        server may lead earlier, if the first starts slowly."""
        if self.primary() != 1:
            return False
        reign = self.servers[1].events("elect")[-1]["epoch"]
        return all(data and data[-1]["epoch"] == reign for data in map(self.data, self.servers))

    def in_sync_set(self, number):
        """Returns the last in-sync set on that server's disk."""
        return [change["body"] for change in self.data(number) if change["type"] == "reign"][-1].split(",")

    def wait_until_in_sync(self):
        """Call it before a server is killed or paused. Otherwise, on a busy machine, the others might have to
        wait for that server."""

        def all_are_in_sync():
            if self.primary() is None:
                return False
            running = [number for number in self.servers if f"server{number}" in self.alive()]
            return all(self.in_sync_set(number) == self.alive() for number in running)

        wait_until(all_are_in_sync, "all servers are in sync")

    def kill(self, number):
        self.wait_until_in_sync()
        self.servers[number].kill()

    def kill_in_turn(self, *numbers):
        """Waits until each of these servers leads, and kills it."""
        for number in numbers:
            wait_until(lambda: self.primary() == number, f"server{number} leads")
            self.kill(number)

    def alive(self):
        return [f"server{n}" for n, server in sorted(self.servers.items()) if server.process.poll() is None]

    def addresses(self):
        """Returns the settings with which our client and our bot find this chat."""
        return {"BROKER": self.broker.address("CLIENTS_PORT"), "PROXY": self.proxy.address("CLIENTS_PORT")}

    def client(self, patience_ms=500):
        return Client(self.broker.endpoint("CLIENTS_PORT"), patience_ms)

    def subscriber(self, *topics):
        return Socket(zmq.SUB, self.proxy.endpoint("CLIENTS_PORT"), *topics)

    def data(self, number):
        """Returns all changes on a server's disk, in sequence."""
        folder = os.path.join(self.folder, f"data-server{number}")
        changes = []
        for name in ("users", "channels", "publications", "messages"):
            changes += read_changes(os.path.join(folder, name + ".json"))
        return sorted(changes, key=lambda change: change["seq"])

    def same_data(self):
        """Waits until all live servers have the same changes, and returns these."""

        def same():
            all_data = [self.data(n) for n, server in self.servers.items() if server.process.poll() is None]
            return all_data[0] if all(data == all_data[0] for data in all_data) else None

        return wait_until(same, "equal disks")

    def __enter__(self):
        return self

    def print_last_events(self):
        """The logs are deleted with the chat, so a failed test keeps their ends in its output."""
        for server in self.servers.values():
            for event in [each for each in server.events() if each["level"] != "debug"][-20:]:
                print(f"# {json.dumps(event)}")

    def __exit__(self, failure=None, *_):
        for process in (*self.servers.values(), self.reference, self.proxy, self.broker):
            process.kill()
        if failure:
            self.print_last_events()
        for holder in self.held:
            holder.close()
        for holders in self.fixed.values():
            for holder in holders.values():
                holder.close()
        shutil.rmtree(self.folder, ignore_errors=True)
