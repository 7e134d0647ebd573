"""The processes that the benchmark of parts 2 to 4 starts: a broker, the replicas, and the reference."""

import contextlib
import datetime
import json
import os
import time
import uuid

from harness import LIMIT, Failure, Process, environment_without, program

NODES = 3
WINDOW = PREFETCH = 1000  # a node's defaults, and the reference's
DURABLE = True


class Broker(Process):
    """A RabbitMQ of our own (`lab broker`)."""

    def __init__(self, lab):
        super().__init__(lab, [program("lab"), "broker"])
        self.url = self.read_line().removeprefix("AMQP_URL=")
        self.server = find_descendant(self.pid, "beam.smp")

    def end(self):
        self.process.stdin.close()
        self.process.wait(LIMIT)
        self.process.stdout.close()


def find_descendant(pid, name):
    """Returns the id of the descendant of `pid` that has this name."""
    searched = [pid]
    for pid in searched:
        with open(f"/proc/{pid}/comm") as file:
            if file.read().strip() == name:
                return pid
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):  # it has just ended
                with open(f"/proc/{pid}/task/{thread}/children") as file:
                    searched += [int(child) for child in file.read().split()]
    raise Failure(f"there is no {name}")


class Member(Process):
    """One process of a part."""

    def __init__(self, lab, broker, part, role, name, suffix, level):
        self.name_of_node = name
        self.log = os.path.join(lab.folder, f"{name}.jsonl")
        self.port = lab.reserve_port()
        settings = {
            "NODE_ID": name,
            "MEMBERS": ",".join(f"node{i + 1}" for i in range(NODES)) if role == "sequencer" else "",
            "AMQP_URL": broker.url,
            "QUEUE_SUFFIX": suffix,
            "RPC_PORT": str(self.port),
            "LOG_LEVEL": level,
            "LOG_FILE": self.log,
            "AMQP_DURABLE": "yes" if DURABLE else "no",
            "AMQP_WINDOW": str(WINDOW),
            "AMQP_PREFETCH": str(PREFETCH),
            "DATA_DIR": os.path.join(lab.folder, "data-" + name),
        }
        inherited = environment_without("NET_", "AMQP_", "LOG_", "NODE_ID", "ROLE", "RPC_")
        super().__init__(lab, [program(part), role], inherited | settings)

    def target(self):
        return f"127.0.0.1:{self.port}"

    def deliveries(self):
        """Returns the delivery time of each command by its UUID, in microseconds since 1970."""
        times = {}
        with open(self.log) as file:
            for line in file:
                if '"event":"deliver"' in line:
                    event = json.loads(line)
                    moment = datetime.datetime.fromisoformat(event["ts"].replace("Z", "+00:00"))
                    times[event["message_uuid"]] = round(moment.timestamp() * 1e6)
        return times


class Replicas:
    """The replicas of a part; commands go through the first. `members` are all of its processes."""

    def __init__(self, lab, broker, part, level="warning"):
        suffix = "." + uuid.uuid4().hex[:12]
        roles = ["leader"] + ["follower"] * (NODES - 1) if part == "parte4" else ["node"] * NODES
        self.members = []
        if part == "parte3":
            self.members.append(Member(lab, broker, part, "sequencer", "sequencer", suffix, level))
        self.nodes = [
            Member(lab, broker, part, role, f"node{i + 1}", suffix, level) for i, role in enumerate(roles)
        ]
        self.members += self.nodes
        self.targets = [node.target() for node in self.nodes]


class Bare:
    """bare_amqp: a publisher and the consumers of its exchange."""

    def __init__(self, lab, broker, count, rate):
        name = "bare-" + uuid.uuid4().hex[:12]
        bare_amqp = program("tests/bench/bare_amqp")
        common = [broker.url, name, int(DURABLE)]
        self.consumers = [
            Process(lab, [bare_amqp, "consume", *common, PREFETCH, count, f"{name}-{i + 1}"])
            for i in range(NODES)
        ]
        for consumer in self.consumers:
            consumer.expect("ready")
        self.publisher = Process(lab, [bare_amqp, "publish", *common, WINDOW, count, rate])
        self.publisher.expect("ready")
        self.processes = [self.publisher, *self.consumers]

    def start(self):
        self.started = time.monotonic()
        self.publisher.write("go\n")

    def wait(self):
        """Returns the seconds from the start until the last process finished."""
        return max(float(process.expect("done")[0]) for process in self.processes) - self.started
