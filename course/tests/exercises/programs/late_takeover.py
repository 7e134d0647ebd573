"""Wrong: the top node leads at first; five seconds after a suspicion, any node takes the lead."""

import json
import os
import socket
import sys
import threading

me, top = os.environ["NODE_ID"], os.environ["PEERS"].split(",")[-1].split("=")[0]
door = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))


def follow(node):
    print(json.dumps({"type": "leader", "id": node}), flush=True)


follow(top)
for _ in sys.stdin:
    threading.Timer(5, follow, [me]).start()
