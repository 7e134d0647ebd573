#!/usr/bin/python3
"""Who can reach the ports of each Compose file, as Compose resolves it. These tests start no container."""

import functools
import json
import shutil
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, Skip, environment_without
from tap import main

PATTERNS = ["docker-compose.yml", "*/docker-compose*.yml", "*/*/docker-compose*.yml"]
FILES = [path for pattern in PATTERNS for path in Path(ROOT).glob(pattern) if path.parent.name != "build"]
RABBITMQ = {5672, 15672}


@functools.cache
def services_of(file, **settings):
    compose = ["docker", "compose"]
    if not shutil.which("docker") or subprocess.run([*compose, "version"], capture_output=True).returncode:
        raise Skip("Docker Compose is not installed")
    environment = environment_without("BIND_HOST", "PORT", "BROKER_PORT", "COMPOSE_") | settings
    command = [*compose, "-f", file, "--profile", "*", "config", "--format", "json"]
    return json.loads(subprocess.check_output(command, env=environment))["services"]


def ports_of(file, **settings):
    """Returns (address, port on the host, port in the container) for each published port."""
    services = services_of(file, **settings).values()
    ports = [port for service in services for port in service.get("ports", [])]
    return {(port.get("host_ip"), int(port["published"]), port["target"]) for port in ports}


def test_each_file_publishes_only_on_loopback():
    assert len(FILES) >= 12
    for file in FILES:
        assert {address for address, _, _ in ports_of(file)} <= {"127.0.0.1"}, file


def test_bind_host_opens_all_ports_but_those_of_rabbitmq():
    for file in FILES:
        for address, _, target in ports_of(file, BIND_HOST="0.0.0.0"):
            assert address == ("127.0.0.1" if target in RABBITMQ else "0.0.0.0"), (file, target)


def test_the_chat_publishes_only_the_ports_for_clients():
    """At the others, any program can pose as a server, and get passwords and private messages."""
    for name in "docker-compose.yml", "docker-compose.ha.yml":
        targets = {target for _, _, target in ports_of(Path(ROOT, "parte5-chat", name), ACCOUNTS="passwords")}
        assert targets - {8800} == {5555, 5558}, name  # `up` omits the lab


def test_no_two_parts_publish_the_same_port():
    files = Path(ROOT).glob("p*/docker-compose.yml")
    ports = [port for file in files for _, port, _ in ports_of(file) if port != 8800]  # `up` omits the lab
    assert {5672, 5682, 5683} < set(ports) and len(ports) == len(set(ports)), sorted(ports)


def test_a_moved_leader_announces_its_published_port():
    """A follower's refusal passes the leader's own port to a client on the host."""
    leader = services_of(Path(ROOT, "parte4-leader/docker-compose.yml"), PORTS="400")["kv4_leader"]
    (port,) = leader["ports"]
    assert leader["environment"]["RPC_PORT"] == port["published"] == str(port["target"]) == "40071"
    assert leader["environment"]["TARGET"] == "kv4_leader:40071"


if __name__ == "__main__":
    main(sys.modules[__name__])
