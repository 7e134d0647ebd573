#!/usr/bin/python3
"""The page "Several machines", typed on two network namespaces that share a bridge."""

import pty
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

from logs import read_log
from machines import Machine, classroom, page_commands
from ordem import LIMIT, Skip, paused, wait_until
from tap import main


def wait_for(process, kind):
    def found():
        assert process.poll() is None, process.args
        return read_log(process.log, kind)

    return wait_until(found, lambda: f"{kind} of {process.args}: {read_log(process.log)}")[0]


def test_multicast_reaches_the_other_machine():
    with classroom() as machines:
        lines = [line for line, in page_commands("Parte 1")]
        nodes = [machine.start(line) for machine, line in zip(machines, lines)]
        for node in nodes:
            wait_for(node, "ready")
        nodes[1].communicate("SET x far\n", LIMIT)
        assert wait_for(nodes[0], "deliver")["value"] == "far"


def ask(machine, client, request):
    reply, _ = machine.start(client).communicate(request, LIMIT)
    return reply


def test_the_first_broker_takes_the_port_that_nodes_use_by_default():
    with Machine() as machine:
        brokers = [machine.start("build/lab broker") for _ in range(2)]
        urls = [broker.stdout.readline() for broker in brokers]
        assert all(url.startswith("AMQP_URL=") for url in urls), urls
        assert sum(url.endswith(":5672\n") for url in urls) == 1, urls
        wait_for(machine.start("build/parte2 node"), "ready")


def collect_output(client):
    client.shown = []
    threading.Thread(target=lambda: client.shown.extend(client.stdout), daemon=True).start()


def start_as_the_page_says(heading, machines):
    """Types the exports and the lines for both machines. Returns the members and the client."""
    exports, *blocks = page_commands(heading)
    settings = dict(line.removeprefix("export ").split("=", 1) for line in exports)
    processes = [
        machine.start(line, **settings)
        for machine, block in zip(machines, blocks, strict=True)
        for line in block
    ]
    *members, client = processes
    for member in members:
        wait_for(member, "ready")
    collect_output(client)
    return members, client


def type_until(client, line, words):
    """Types a line, again after each other answer, until the client prints these words."""

    def is_answered():
        before = len(client.shown)
        print(line, file=client.stdin, flush=True)
        wait_until(lambda: len(client.shown) > before, f"an answer to {line}")
        return words in "".join(client.shown[before:])

    wait_until(is_answered, lambda: client.shown)


def test_paxos_runs_on_two_machines_and_outlasts_a_new_address_of_its_leader():
    with classroom() as machines:
        members, client = start_as_the_page_says("Paxos", machines)
        first, second = (member for member in members if member.args[-1] == "proposer")
        with paused(first):
            type_until(client, "SET x far", '"proposerId":2')

        machines[1].change_address(12)
        wait_for_message(second, "has lost the address 192.168.0.11")
        type_until(client, "GET x", "far")

        machines[1].change_address(11)
        with paused(first):
            type_until(client, "SET y back", '"proposerId":2')


def test_the_chat_runs_on_two_machines_and_outlasts_a_new_address():
    with classroom() as machines:
        (*_, backup), laptop = start_as_the_page_says("The chat", machines)
        for line in ("login ana", "create sala", "join sala"):
            type_until(laptop, line, "OK")

        def reaches_the_laptop(text):
            ask(machines[0], "build/parte5 client", f"login bia\npub sala {text}\n")
            return f"[sala] bia: {text}\n" in laptop.shown

        wait_until(lambda: reaches_the_laptop("before"), lambda: laptop.shown)
        machines[1].change_address(12)
        wait_for_message(backup, "has lost the address 192.168.0.11")
        type_until(laptop, "pub sala mine", "OK")
        wait_until(lambda: reaches_the_laptop("after"), lambda: laptop.shown)
        histories = ask(machines[0], "build/parte5 client", "history sala\n" * 4)
        assert histories.count("ana: mine") == 4, histories  # the stale backup answers none

        machines[1].change_address(11)
        copy = machines[1].folder / "data/server2/publications.json"
        wait_until(lambda: "mine" in copy.read_text(), "the backup catches up")


def test_a_chat_client_misses_no_post_while_its_link_is_briefly_down():
    with classroom() as (desk, mobile):
        for role in ("broker", "proxy", "reference", "server"):
            member = desk.start(f"BIND_HOST=0.0.0.0 build/parte5 {role}", SERVERS="server1=127.0.0.1:5560")
        wait_for(member, "elect")
        client = mobile.start("build/parte5 client", BROKER="192.168.0.10:5555", PROXY="192.168.0.10:5558")
        collect_output(client)
        for line in ("login ana", "create sala", "join sala"):
            type_until(client, line, "OK")

        def publish(text):
            ask(desk, "build/parte5 client", f"login bia\npub sala {text}\n")
            return f"[sala] bia: {text}\n"

        wait_until(lambda: publish("before") in client.shown, lambda: client.shown)
        mobile.ip("link set eth0 down", "address delete 192.168.0.11/24 dev eth0")
        during = publish("during")
        time.sleep(10)
        mobile.ip("address add 192.168.0.11/24 dev eth0", "link set eth0 up")
        after = publish("after")
        wait_until(lambda: after in client.shown, lambda: client.shown)
        assert during in client.shown, client.shown


def test_a_part_without_arguments_prints_its_usage_only_on_a_terminal():
    """Prints the usage at a terminal. In a script, or with a name, it starts a node that logs its default
    broker."""
    for part in ("parte2", "parte3", "parte4"):
        screen, terminal = pty.openpty()
        with open(screen, "rb") as lines, open(terminal, "wb"), Machine() as machine:
            assert machine.start(f"build/{part}", terminal).wait(LIMIT) == 2
            assert lines.readline().decode().startswith(f"usage: {part}")
            for line, where in ((f"build/{part}", None), (f"NODE_ID=node1 build/{part}", terminal)):
                node = machine.start(line, where)
                assert "AMQP_URL is not set: using 127.0.0.1:5672" in wait_for(node, "connect")["message"]
                node.terminate()
                assert node.wait(LIMIT) == 0


def plug_in(machine, name, address, metric):
    machine.ip(
        f"link add {name} type veth peer name {name}-end",
        f"link set {name} up",
        f"link set {name}-end up",
        f"address add {address}/24 dev {name}",
        f"route add default dev {name} metric {metric}",
    )


def test_each_node_says_which_nodes_it_hears():
    with Machine() as machine:
        plug_in(machine, "wifi", "192.0.2.10", 600)
        closed, opened = machine.start("build/parte1"), machine.start("BIND_HOST=0.0.0.0 build/parte1")
        assert (
            "only the nodes of this computer that run without BIND_HOST"
            in wait_for(closed, "ready")["message"]
        )
        assert "of wifi, but none that runs without BIND_HOST" in wait_for(opened, "ready")["message"]


def test_a_node_follows_the_route_to_another_interface_and_leaves_the_old_one():
    with Machine() as machine:
        plug_in(machine, "wifi", "192.0.2.10", 600)
        node = machine.start("BIND_HOST=0.0.0.0 build/parte1")
        assert wait_for(node, "ready")["interface"] == "wifi"
        plug_in(machine, "cable", "198.51.100.10", 100)
        assert "the route has changed: joined the group on cable" in wait_for(node, "connect")["message"]

        memberships = Path(f"/proc/{node.pid}/net/igmp").read_text()
        interfaces = re.findall(r"^\d+\s+([\w-]+)[^\n]*\n(?:\t[^\n]*\n)*?\s+010000EF", memberships, re.M)
        assert interfaces == ["cable"], memberships
        print("SET x 1", file=node.stdin, flush=True)
        assert wait_for(node, "deliver")["key"] == "x"


def wait_for_message(process, words, count=1):
    def found():
        return sum(words in event.get("message", "") for event in read_log(process.log)) >= count

    wait_until(found, lambda: f"{words}: {read_log(process.log)}")


def test_a_node_outlasts_more_removed_interfaces_than_a_socket_may_have_memberships():
    with Machine() as machine:
        limit = f"nsenter -n -t {machine.pid} tee /proc/sys/net/ipv4/igmp_max_memberships"
        subprocess.run(limit.split(), input=b"2", capture_output=True, check=True)
        plug_in(machine, "usb0", "192.0.2.10", 100)
        nodes = [
            machine.start(f"{named} build/parte1")
            for named in ("BIND_HOST=0.0.0.0", "MULTICAST_INTERFACE=usb0")
        ]
        for node in nodes:
            wait_for(node, "ready")

        for changes in range(1, 4):
            machine.ip("link delete usb0")
            for node in nodes:
                wait_for_message(node, "is gone", changes)
            plug_in(machine, "usb0", "192.0.2.10", 100)
            for node in nodes:
                wait_for_message(node, "joined the group on usb0", changes)
        for node in nodes:
            print("SET x 1", file=node.stdin, flush=True)
        wait_until(lambda: all(len(read_log(node.log, "deliver")) == 2 for node in nodes), "both commands")


def test_a_node_warns_of_a_route_into_a_tunnel():
    with Machine() as machine:
        if machine.start("ip tuntap add tun0 mode tun").wait(LIMIT) != 0:
            raise Skip("this machine cannot create a tunnel")
        machine.ip("link set tun0 up", "address add 10.8.0.2/24 dev tun0", "route add default dev tun0")
        node = machine.start("BIND_HOST=0.0.0.0 build/parte1")
        assert wait_for(node, "ready")["interface"] == "tun0"
        wait_for_message(node, "tun0 is a tunnel")


def test_a_node_warns_if_its_own_command_does_not_come_back():
    with Machine() as machine:
        node = machine.start("build/parte1")
        wait_for(node, "ready")
        # Below the least size of an IPv4 packet, the kernel forgets an interface's memberships.
        machine.ip("link set lo mtu 60", "link set lo mtu 1500", "address replace 127.0.0.1/8 dev lo")
        print("SET x 1", file=node.stdin, flush=True)
        assert "MULTICAST_INTERFACE" in wait_for(node, "disconnect")["message"]


if __name__ == "__main__":
    main(sys.modules[__name__])
