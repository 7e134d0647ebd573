"""A right lock server at node1. The argument chooses one habit."""

import json
import os
import queue
import socket
import sys
import threading

habit, port = sys.argv[1], int(os.environ["PORT"])
boss = ("127.0.0.1", int(os.environ["PEERS"].split(",")[0].split(":")[1]))
mutex = threading.Lock()


def serve(s):
    with s, mutex:
        if habit == "half-close":  # the question ends with EOF; the answer still travels back
            s.makefile().read()
            s.sendall(b"go\n")
            freed.get()
        else:
            s.sendall(b"x" * (4_000_000 if habit == "big" else 0) + b"go\n")
            s.recv(9)


freed = queue.Queue()


def listen(door):
    while True:
        s = door.accept()[0]
        if habit == "half-close" and s.recv(1) == b"F":
            freed.put(1)
            s.close()
        else:
            threading.Thread(target=serve, args=[s], daemon=True).start()


if habit == "ipv6":
    door = socket.create_server(("::1", port), family=socket.AF_INET6)
elif habit != "client-only" or os.environ["NODE_ID"] == "node1":
    door = socket.create_server(("127.0.0.1", port))
else:
    door = None
if door:
    threading.Thread(target=listen, args=[door], daemon=True).start()
while True:
    input("command> " if habit == "prompt" else "")
    with socket.create_connection(boss) as s:
        if habit == "half-close":
            s.sendall(b"A")
            s.shutdown(socket.SHUT_WR)
        if not s.makefile().readline():
            sys.exit("the server hung up")
        if habit == "latin1":
            sys.stdout.buffer.write("seção crítica\n".encode("latin-1"))
        print(
            {"type": "enter"} if habit == "repr" else json.dumps({"type": "enter"}), flush=habit != "no-flush"
        )
        input()
    if habit == "half-close":
        with socket.create_connection(boss) as s:
            s.sendall(b"F")
