#!/usr/bin/python3
"""A composition's RabbitMQ gets its usual ports if they are free, and starts all the same if not.

Prints TAP. `make test-docker` runs it.
"""
import socket
import sys

from containers import ENVIRONMENT, Composition, check, eventually, main

COMPOSITION = Composition("parte2-multipub", ["kv2_rabbitmq"])


def speaks_amqp(port):
    try:
        with socket.create_connection(("127.0.0.1", port), 10) as connection:
            connection.sendall(b"AMQP\0\0\x09\x01")
            return b"RabbitMQ" in connection.recv(4096)
    except OSError:
        return False


def answers_at(port, case, service="relay"):
    status, output = COMPOSITION.compose("up", "--detach", "--wait", service)
    check(
        f"{case}: RabbitMQ answers at {port}", status == 0 and eventually(lambda: speaks_amqp(port)), output
    )
    _, output, _, killed = COMPOSITION.down("--volumes")
    check("SIGTERM stops it", not killed, output)


def story():
    if not COMPOSITION.names_are_free():
        return
    try:
        answers_at(5672, "free ports")
        with socket.create_server(("", 5672)), socket.create_server(("", 15672)):
            answers_at(5682, "taken ports")
        ENVIRONMENT["OS"] = "Windows_NT"
        answers_at(5672, "without the relay, as on Docker Desktop", "rabbitmq")
    finally:
        COMPOSITION.remove()


if __name__ == "__main__":
    sys.exit(main(story))
