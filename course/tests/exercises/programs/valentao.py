"""The bully algorithm over UDP. A process waits two seconds for an OK."""

import json
import os
import socket
import sys
import threading
import time

meu_id = int(os.environ["NODE_NUMBER"])
processos = {i + 1: ("127.0.0.1", int(p.split(":")[1])) for i, p in enumerate(os.environ["PEERS"].split(","))}
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.bind(("0.0.0.0", int(os.environ["PORT"])))
recebeu_ok, em_eleicao = threading.Event(), threading.Lock()


def enviar(destino, tipo):
    sock.sendto(f"{tipo}|{meu_id}".encode(), processos[destino])


def eleicao():
    if not em_eleicao.acquire(blocking=False):
        return
    recebeu_ok.clear()
    for outro in range(meu_id + 1, len(processos) + 1):
        enviar(outro, "ELEICAO")
    time.sleep(2)
    if not recebeu_ok.is_set():
        for outro in processos:
            enviar(outro, "COORDENADOR")
    em_eleicao.release()


def escutar():
    while True:
        tipo, remetente = sock.recv(1024).decode().split("|")
        if tipo == "ELEICAO":
            enviar(int(remetente), "OK")
            threading.Thread(target=eleicao, daemon=True).start()
        elif tipo == "OK":
            recebeu_ok.set()
        else:
            print(json.dumps({"type": "leader", "id": f"node{remetente}"}), flush=True)


threading.Thread(target=escutar, daemon=True).start()
for _ in sys.stdin:
    threading.Thread(target=eleicao, daemon=True).start()
