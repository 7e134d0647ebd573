"""A right UDP lock server at node1. The argument says how it finds the asker:

source   the datagram's source address
lookup   the source port, looked up in PEERS
inside   the PORT written in the message
"""

import json
import os
import socket
import sys
import threading

how, port = sys.argv[1], int(os.environ["PORT"])
peers = {p.split("=")[0]: ("127.0.0.1", int(p.split(":")[1])) for p in os.environ["PEERS"].split(",")}
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("127.0.0.1", port))


def serve(line=[]):
    while True:
        data, source = s.recvfrom(99)
        word, number = data.decode().split()
        if word == "go":
            print(json.dumps({"type": "enter"}), flush=True)
            continue
        if how == "lookup":
            print("from", {a: n for n, a in peers.items()}[source], flush=True)
        if word == "acquire":
            line.append(("127.0.0.1", int(number)) if how == "inside" else source)
        else:
            line.pop(0)
        if line and (word == "release" or len(line) == 1):
            s.sendto(b"go 0", line[0])


threading.Thread(target=serve, daemon=True).start()
for request in sys.stdin:
    s.sendto(f"{json.loads(request)['type']} {port}".encode(), peers["node1"])
