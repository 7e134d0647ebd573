#!/usr/bin/python3
"""A port that is taken, or taken for another, is named with the right one."""

import os
import random
import socket
import subprocess
import sys
import threading

from chat import Chat
from chat_process import Process
from ordem import LIMIT, Skip, program, wait_until
from parte1_group import Group
from tap import main


def hold_usual_port(port):
    """Reserves a well-known port at a loopback address of its own, so that no other program is reached."""
    holder = socket.socket()
    try:
        holder.bind((f"127.{random.randrange(1, 255)}.{random.randrange(256)}.1", port))
    except OSError as error:
        holder.close()
        raise Skip(f"the port {port} is in use on this machine") from error
    return holder


def address_of(holder):
    return "{}:{}".format(*holder.getsockname())


def run(command, script="", **settings):
    """Returns the status and the standard error."""
    name, *arguments = command.split()
    environment = os.environ | settings
    done = subprocess.run(
        [program(name), *arguments],
        input=script,
        env=environment,
        capture_output=True,
        text=True,
        timeout=LIMIT,
    )
    return done.returncode, done.stderr


# ---- RabbitMQ's web page ----


def refuse_as_web_server(listener):
    while True:
        connection, _ = listener.accept()
        connection.recv(8)
        connection.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        connection.close()


def start_web_server(port):
    listener = hold_usual_port(port)
    listener.listen()
    threading.Thread(target=refuse_as_web_server, args=[listener], daemon=True).start()
    return f"amqp://{address_of(listener)}"


def first_warning_of_node(url):
    settings = {"AMQP_URL": url, "RPC_PORT": "0", "LOG_LEVEL": "warning"}
    with subprocess.Popen(
        [program("parte2")],
        env=os.environ | settings,
        stdin=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as node:
        warning = node.stderr.readline()
        node.kill()
    return warning


def test_the_port_of_the_brokers_page_gets_that_of_the_broker():
    assert "web page, so try 5683 in AMQP_URL" in first_warning_of_node(start_web_server(15683))
    status, said = run("parte2-short", AMQP_URL=start_web_server(15672))
    assert status == 1 and "so try 5672 in AMQP_URL" in said, said
    with hold_usual_port(15672) as closed:
        assert "so try 5672 in AMQP_URL" in first_warning_of_node(f"amqp://{address_of(closed)}")
    warning = first_warning_of_node(start_web_server(5672))
    assert "AMQP 0-9-1" in warning and "web page" not in warning, warning


def long_a_page_that_waits_for_a_whole_request_gets_it_too():
    with hold_usual_port(15672) as silent:
        silent.listen()
        warning = first_warning_of_node(f"amqp://{address_of(silent)}")
        assert "does not answer" in warning and "so try 5672" in warning, warning


# ---- the chat ----


def test_a_client_or_a_bot_at_the_servers_port_says_so_and_exits():
    with Chat(servers=1) as chat:
        assert run("parte5 client", "login ana\n", **chat.addresses())[0] == 0
        assert not chat.broker.events("discard"), chat.broker.events()

        wrong = chat.addresses() | {"BROKER": chat.broker.address("SERVERS_PORT")}
        for role in "client", "bot":
            status, said = run(f"parte5 {role}", "login bia\n", **wrong)
            assert status == 1 and said.count("is the broker's port for servers") == 1, said
            assert "CLIENTS_PORT, by default 5555" in said, said
            assert run("parte5 client", "login ana\n", **chat.addresses())[0] == 0


def test_the_broker_names_its_port_for_clients_once():
    with Process("broker") as broker, hold_usual_port(0) as proxy:
        settings = {"BROKER": broker.address("SERVERS_PORT"), "PROXY": address_of(proxy)}
        wait_until(
            lambda: run("parte5 client", "login bia\n", REQUEST_TIMEOUT_MS="20", **settings)
            and broker.events("discard"),
            broker.events,
        )
        (event,) = broker.events("discard")
        assert event["message"].endswith(f"its BROKER needs the port {broker.port('CLIENTS_PORT')}"), event


def test_a_client_that_waits_names_the_owner_of_a_default_port():
    for port, advice in (5558, "by default, 5558 is the proxy's port for clients, and BROKER needs 5555"), (
        5555,
        None,
    ):
        with hold_usual_port(port) as closed:
            settings = {"BROKER": address_of(closed), "PROXY": address_of(closed), "REQUEST_TIMEOUT_MS": "20"}
            _, said = run("parte5 client", "login bia\n", **settings)
        assert "no broker at" in said and (advice in said if advice else "by default" not in said), said


def long_a_client_without_a_proxy_does_so_too():
    with Chat(servers=1) as chat, hold_usual_port(5557) as closed:
        settings = chat.addresses() | {"PROXY": address_of(closed)}
        with subprocess.Popen(
            [program("parte5"), "client"],
            env=os.environ | settings,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
        ) as client:
            client.stdin.write(b"login ana\n")
            client.stdin.flush()
            assert any(b"port for servers, and PROXY needs 5558" in line for line in client.stderr)


# ---- a port that is taken ----


def test_a_taken_port_gets_its_setting():
    with Process("broker") as broker:
        second = Process("proxy", SERVERS_PORT=str(broker.port("SERVERS_PORT")))
        second.expect_refusal("SERVERS_PORT cannot be used")

    with Group() as group, socket.socket(type=socket.SOCK_DGRAM) as other:
        other.bind(("", group.port))
        assert run("parte1-short", **group.environment()) == (1, "MULTICAST_PORT: address already in use\n")


if __name__ == "__main__":
    main(sys.modules[__name__])
