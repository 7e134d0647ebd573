"""Ricart-Agrawala with a thread and a connection for each message. It sleeps until the others are up."""

import json
import os
import socket
import sys
import threading
import time

ID = int(os.environ["NODE_NUMBER"])
PORTS = {i + 1: int(peer.split(":")[1]) for i, peer in enumerate(os.environ["PEERS"].split(","))}
lock = threading.Lock()
clock, my_stamp, replies, deferred = 0, None, 0, []


def send(to, kind, stamp=0):
    with socket.create_connection(("127.0.0.1", PORTS[to])) as connection:
        connection.sendall(json.dumps({"type": kind, "from": ID, "ts": stamp}).encode())


def handle(connection):
    global clock, replies
    with connection:
        message = json.loads(connection.recv(1024))
    with lock:
        print(f"[P{ID}] received {message}", flush=True)
        clock = max(clock, message["ts"]) + 1
        if message["type"] == "REPLY":
            replies += 1
            if replies == len(PORTS) - 1:
                print(json.dumps({"type": "enter"}), flush=True)
        elif my_stamp is not None and (my_stamp, ID) < (message["ts"], message["from"]):
            deferred.append(message["from"])
        else:
            send(message["from"], "REPLY", clock)


def serve(server):
    while True:
        threading.Thread(target=handle, args=(server.accept()[0],), daemon=True).start()


threading.Thread(
    target=serve, args=(socket.create_server(("", int(os.environ["PORT"]))),), daemon=True
).start()
time.sleep(2)
for line in sys.stdin:
    with lock:
        if json.loads(line)["type"] == "acquire":
            clock += 1
            my_stamp, replies = clock, 0
            for other in PORTS.keys() - {ID}:
                send(other, "REQUEST", my_stamp)
        else:
            my_stamp = None
            while deferred:
                send(deferred.pop(), "REPLY", clock)
