"""Reserves TCP ports, so that tests that run side by side never use the same one."""

import contextlib
import random
import socket


def hold_ports(count):
    """Returns sockets that reserve `count` ports of 127.0.0.1, without listening.

    While a socket is open, the kernel gives its port to no other process, and refuses connections to it. A
    program that gets the number can still listen there, also after a restart, because it sets SO_REUSEADDR.
    """
    probes = [socket.socket(socket.AF_INET, socket.SOCK_STREAM) for _ in range(count)]
    for probe in probes:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        probe.bind(("127.0.0.1", 0))
    return probes


def hold_port():
    """Reserves one port below the range that the kernel uses for outgoing connections.

    The first bind fails if another test holds the port. SO_REUSEADDR is set only after it, so that the test's
    own server can bind the port, too. The reservation lasts while that server is down."""
    while True:
        holder = socket.socket()
        try:
            holder.bind(("127.0.0.1", random.randrange(10000, 32000)))
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            return holder
        except OSError:
            holder.close()


@contextlib.contextmanager
def reserved_port():
    """Reserves one port until the `with` block ends."""
    (held,) = hold_ports(1)
    with held:
        yield held.getsockname()[1]
