"""The systems of the table: their commands, which come from docs/machines.md, and how to use them.

A write is a unique word. It becomes a key in a store, and a post in the chat."""

import json
import re

from logs import read_log
from machines import page_commands, page_section
from ordem import LIMIT

VALUE = "v" * 100


class System:
    """`members` has the command lines for each machine, and `clients` one line for each."""

    broker = None  # the command that starts RabbitMQ on the first machine
    exports = {}
    shared_folder = None
    greeting = ()  # what a client types before its first write
    needs_first_machine = True
    has_data = True
    many_writes = 70_000  # more than every window, except the 1,048,576 ids that Paxos remembers
    far_behind = 12_000  # more than Parte 3 or Parte 4 keeps in its history

    def read_page(self, heading):
        exports, first, (*second, client), *_ = page_commands(heading)
        self.exports = dict(line.removeprefix("export ").split("=", 1) for line in exports)
        self.members = [first, second]
        self.clients = [client, client]

    def write_line(self, word):
        return f"SET {word} {VALUE}"

    def is_readable(self, room, machine, word):
        """Reads several times, because a system may give each read to another replica."""
        return room.ask(machine, [f"GET {word}"] * 6).count(VALUE) == 6


def last_logged_store(machine):
    """Returns the keys of the last PRINT that the machine's node has delivered since its start."""
    for member in machine.members:
        for event in reversed(read_log(member.log)):
            if "snapshot" in event:
                return sorted(event["snapshot"])
            if event["event"] == "start":
                break
    return []


class Part(System):
    """Parte 2, 3 or 4. Its row of the page is: | PART | `COMMAND` and `COMMAND` | `COMMAND` | `CLIENT` |"""

    def __init__(self, number):
        self.name = f"parte{number}"
        self.has_data = number == 4
        self.broker = page_commands("Parts 2 to 4")[0][0]
        row = re.search(rf"^\| {number} \|(.*)\|$", page_section("Parts 2 to 4"), re.M)[1]
        *self.members, client = (cell.split("`")[1::2] for cell in row.split("|"))
        self.clients = client * 2

    def is_acknowledged(self, answer):
        return '"status":"ok"' in answer

    def read_replica(self, machine):
        local_client = self.clients[0].replace("192.168.0.10", "localhost")
        answer, _ = machine.start(local_client).communicate("PRINT\n", LIMIT)
        if (
            "this replica has lost" in answer
        ):  # a node of Parte 3 refuses PRINT then, but still logs its store
            return last_logged_store(machine)
        return sorted(json.loads(json.loads(answer or "{}").get("snapshot", "{}")))


class Paxos(System):
    name = "paxos"
    far_behind = 100_000

    def __init__(self):
        self.read_page("Paxos")

    def is_acknowledged(self, answer):
        return '"status":"decided"' in answer

    def read_replica(self, machine):
        request = f'{{"reads":[{{"all":true}}]}} localhost:{8201 + machine.index}/read'
        answer, _ = machine.start(f"curl --silent --noproxy * --data {request}").communicate("", LIMIT)
        values = json.loads(answer or "{}").get("values")
        return sorted(values[0]["snapshot"]) if values else []


class PaxosOnThree(Paxos):
    """Each of three machines has one member of each role."""

    name = "paxos-three"
    needs_first_machine = False

    def __init__(self):
        ports = {"acceptor": 8100, "learner": 8200, "proposer": 8000}
        line = "NODE_ID={0} PORT={1} DATA_DIR=build/data/{2}-{0} build/paxos {2}"
        self.exports = {"BIND_HOST": "0.0.0.0"} | {
            f"{role.upper()}S": ",".join(f"192.168.0.{9 + n}:{port + n}" for n in (1, 2, 3))
            for role, port in ports.items()
        }
        self.members = [[line.format(n, port + n, role) for role, port in ports.items()] for n in (1, 2, 3)]
        self.clients = [f"build/paxos client --target {self.exports['PROPOSERS']}"] * 3


class Chat(System):
    """One server on each machine. The page's server3 is left out, so no majority would survive a stop."""

    name = "chat"
    greeting = ("login ana", "create sala")
    posts = "data/server{}/publications.json"

    def __init__(self):
        self.read_page("The chat")
        self.members[0].remove("NODE_ID=server3 build/parte5 server")
        self.exports["SERVERS"] = self.exports["SERVERS"].split(",server3=")[0]
        self.exports["QUORUM"] = "none"
        self.clients[0] = "build/parte5 client"

    def write_line(self, word):
        return f"pub sala {word}"

    def is_acknowledged(self, answer):
        return answer.strip() == "OK"

    def is_readable(self, room, machine, word):
        return room.ask(machine, ["history sala"] * 6).count(f"ana: {word}\n") == 6

    def read_replica(self, machine):
        try:
            text = (machine.folder / self.posts.format(machine.index + 1)).read_text(encoding="utf-8")
        except FileNotFoundError:
            return []
        return re.findall(r'"body":"(.*?)"', text)


class ChatWithMajority(Chat):
    name = "chat-majority"

    def __init__(self):
        super().__init__()
        self.exports["QUORUM"] = "majority"
        self.exports["SERVERS"] += ",server3=192.168.0.12:5562"
        self.members.append([line.replace("server2", "server3") for line in self.members[1]])
        self.clients.append(self.clients[1])


class ChatWithLease(Chat):
    """The machines reach the volume over a link of its own, which does not fail."""

    name = "chat-lease"
    shared_folder = "data/shared"
    posts = "data/shared/publicacoes.json"

    def __init__(self):
        super().__init__()
        self.exports = {"BIND_HOST": "0.0.0.0", "COORDINATION": "lease", "VOLUME_ID_DIR": "volume-id"}
        self.members[0].remove("build/parte5 reference")


SYSTEMS = [Part(2), Part(3), Part(4), Paxos(), PaxosOnThree(), Chat(), ChatWithMajority(), ChatWithLease()]
