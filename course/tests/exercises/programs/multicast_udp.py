"""Multicast with Lamport clocks. Wrong: it delivers the head of its queue without waiting for the ACKs."""

import heapq
import json
import os
import pickle
import socket
import sys
import threading
import time

pid = int(os.environ["NODE_NUMBER"])
group = [("127.0.0.1", int(peer.split(":")[1])) for peer in os.environ["PEERS"].split(",")]
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.bind(("localhost", int(os.environ["PORT"])))
queue, clock, lock = [], 0, threading.Lock()


def receiver():
    global clock
    while True:
        message = pickle.loads(sock.recv(4096))
        with lock:
            clock = max(clock, message[0]) + 1
            heapq.heappush(queue, message)


def application():
    while True:
        time.sleep(0.01)
        with lock:
            if queue:
                print(json.dumps({"type": "deliver", "value": heapq.heappop(queue)[2]}), flush=True)


threading.Thread(target=receiver, daemon=True).start()
threading.Thread(target=application, daemon=True).start()
for line in sys.stdin:
    with lock:
        clock += 1
        for address in group:
            sock.sendto(pickle.dumps((clock, pid, json.loads(line)["value"])), address)
