#!/usr/bin/python3
"""Parts 2 to 4 get their usual ports if these are free. Otherwise they start all the same, and say so.

Prints TAP. `make test-docker` runs it.
"""
import contextlib
import socket
import sys

from containers import (
    AMQP,
    OUTSIDE,
    PROJECT,
    ROOT,
    Composition,
    answers,
    becomes_free,
    check,
    eventually,
    main,
    run,
    state,
)
from host_shell import Shell

COMPOSITION = Composition("parte2-multipub", ["kv2_rabbitmq"])
FOLDER = ROOT / COMPOSITION.folder
HTTP2 = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0"  # with an empty frame of settings


def taken(port):
    return socket.create_server(("", port))


def demo_works(case):
    with Shell(FOLDER, "docker compose run --rm demo") as demo:
        screen = demo.race_screen()
    check(f"{case}: the demo shows the lesson", screen.shows_disagreement(), screen)


@contextlib.contextmanager
def started(variables=""):
    with Shell(FOLDER, f"{variables} docker compose up") as up:
        up.guides_commands()
        yield up
        if up.status() is None:
            up.interrupt()


def on_linux():
    with taken(5672), taken(50051) as passing, started("XDG_RUNTIME_DIR=") as up:
        advice = ["Port 5672 is in use. Use 127.0.0.1:5682", "Port 50051 is in use. Use 127.0.0.1:20051"]
        says_so = eventually(lambda: all(words in up.text() for words in advice))
        check("taken ports: `up` goes on, and names them", says_so and up.status() is None, up.text())
        passing.close()
        check("a node's port that becomes free is taken over", answers(50051, HTTP2))
        check("the ports that it suggests answer", answers(5682, AMQP) and answers(20051, HTTP2))
        check("a free port is still the usual one", answers(50052, HTTP2))
        demo_works("taken ports")


def in_a_login_session():
    """The engine may be rootless there, and then only published ports reach the host."""
    with taken(5672), started("XDG_RUNTIME_DIR=/run/user/1000") as up:
        says_so = eventually(lambda: "Port 5672 is in use" in up.text())
        check("login session: `up` goes on beside another RabbitMQ", says_so, up.text())
        published = run("docker", "port", f"{PROJECT}-node-relay-1")[1]
        check("login session: Docker publishes the nodes' ports", "0.0.0.0:50051" in published, published)
        check("login session: they answer", answers(50051, HTTP2))


def as_on_windows():
    with started("OS=Windows_NT"):
        check("as on Windows: the usual ports answer", answers(5672, AMQP) and answers(50051, HTTP2))

    with taken(15672), started("OS=Windows_NT") as up:
        up.ends()
        words = up.text().replace("\n", "")  # the terminal may wrap Docker's error inside the port's number
        check(
            "as on Windows, with a taken port: the screen names it, and how to stop the group",
            "15672" in words and "docker compose stop" in words,
            up.text(),
        )
        check("as on Windows, with a taken port: the nodes keep theirs", answers(50051, HTTP2))
        demo_works("as on Windows, with a taken port")


def broker_alone():
    """In a classroom, one computer runs only the broker, and the nodes connect from other computers."""
    with Shell(FOLDER, "docker compose up rabbitmq") as up:
        check("`up rabbitmq`: the usual port answers, not only at 127.0.0.1", answers(5672, AMQP, OUTSIDE))
        check("`up rabbitmq` starts no node", not state("kv2_node1").get("Running"))
        up.interrupt()
    check("`up rabbitmq`: Ctrl-C frees the usual ports", becomes_free(5672) and becomes_free(15672))
    run("docker", "start", "kv2_rabbitmq")
    check("the broker gets them back when it starts again", answers(5672, AMQP, OUTSIDE))
    COMPOSITION.down()

    with Shell(FOLDER, "OS=Windows_NT docker compose up rabbitmq") as up:
        advice = up.shows(r"\| +(docker compose up .*)$")
        check("as on Windows, `up rabbitmq` suggests a command for the usual ports", advice, up.text())
        up.interrupt()
    if advice:
        with Shell(FOLDER, f"OS=Windows_NT {advice[1]}") as up:
            check("as on Windows, that command publishes the usual port", answers(5672, AMQP, OUTSIDE))
            check("as on Windows, that command starts no node", not state("kv2_node1").get("Running"))
            up.interrupt()
    COMPOSITION.down()


def story():
    if not COMPOSITION.names_are_free():
        return
    try:
        broker_alone()
        on_linux()
        in_a_login_session()
        as_on_windows()
    finally:
        COMPOSITION.remove()


if __name__ == "__main__":
    sys.exit(main(story))
