"""The barrier with UDP sockets: a node tells all nodes that its client is here, and counts their names."""

import json
import os
import socket
import sys
import threading

peers = {}
for peer in os.environ["PEERS"].split(","):
    name, address = peer.split("=")
    host, port = address.split(":")
    peers[name] = (host, int(port))

udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", int(os.environ["PORT"])))


def receive():
    arrived = set()
    while len(arrived) < len(peers):
        arrived.add(udp.recv(100))
    print(json.dumps({"type": "leave"}), flush=True)


threading.Thread(target=receive, daemon=True).start()
for line in sys.stdin:
    if json.loads(line)["type"] == "arrive":
        for address in peers.values():
            udp.sendto(os.environ["NODE_ID"].encode(), address)
