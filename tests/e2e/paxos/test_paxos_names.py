#!/usr/bin/python3
"""The names of dead acceptors resolve slowly, as in Docker: the others must stay reachable."""

import socket
import subprocess
import sys

from ordem import SUPPORT, Skip, succeeds
from paxos import Cluster
from tap import main


def write_while_the_name_server_is_silent():
    """Runs in its own network and mount namespaces. A look-up takes minutes longer than the test waits."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with (
        Cluster(proposers=1, acceptors=5, learners=1) as cluster,
        socket.socket(type=socket.SOCK_DGRAM) as silent,
    ):
        silent.bind(("127.0.0.1", 53))
        for name, text in {
            "resolv.conf": "nameserver 127.0.0.1\n" * 3 + "options timeout:30 attempts:5\n",
            "hosts": "127.0.0.1 localhost alive.test\n",
        }.items():
            with open(f"{cluster.folder}/{name}", "w", encoding="ascii") as file:
                file.write(text)
            subprocess.run(["mount", "--bind", file.name, f"/etc/{name}"], check=True)

        cluster.start().write("x", 1)
        for member in cluster.acceptors[:2] + cluster.proposers:
            member.kill()
        hosts = ["dead1.test", "dead2.test", "alive.test", "127.0.0.1", "127.0.0.1"]
        cluster.proposers[0].start(
            ACCEPTORS=",".join(f"{host}:{member.port}" for host, member in zip(hosts, cluster.acceptors))
        )
        cluster.write("x", 2)
        assert cluster.read("x")["value"] == 2


def test_a_silent_name_server_does_not_stop_the_majority():
    isolated = ["unshare", "--net", "--mount"]
    if not succeeds(*isolated, "ip", "link", "set", "lo", "up"):
        raise Skip("namespaces need root and ip")
    command = [*isolated, "env", f"PYTHONPATH={SUPPORT}", sys.executable, __file__, "--inside"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-3000:]


if __name__ == "__main__":
    if sys.argv[1:] == ["--inside"]:
        write_while_the_name_server_is_silent()
    else:
        main(sys.modules[__name__])
